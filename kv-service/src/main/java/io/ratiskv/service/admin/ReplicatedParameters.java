package io.ratiskv.service.admin;

import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.SetParameters;
import io.ratiskv.ratis.server.AdminFailures;
import io.ratiskv.service.commit.Committer;
import io.ratiskv.service.commit.RefusedException;
import io.ratiskv.service.commit.Request;
import io.ratiskv.statemachine.core.Reply;
import java.util.concurrent.CompletableFuture;

/**
 * The parameters that all servers of the cluster have in common, read and changed through the log.
 * Only the leader can do either. Failures are as {@link AdminFailures} describes them. Thread-safe.
 */
public record ReplicatedParameters(Committer committer) {
  /** As they were after the call. */
  CompletableFuture<Reply.Configured> current() {
    return change(SetParameters.getDefaultInstance())
        .exceptionally(
            failure -> {
              // Nothing would have been changed.
              throw AdminFailures.notNow(AdminFailures.why(failure));
            });
  }

  /** Changes the parameters that are set in {@code set}; returns all. */
  CompletableFuture<Reply.Configured> change(SetParameters set) {
    Request.OwnWrite write = Request.OwnWrite.of(Command.newBuilder().setSetParameters(set));
    Refusal.Builder refusal = committer.offer(write);
    if (refusal != null) {
      write.refused(refusal);
    }
    return write
        .reply()
        .handle(
            (reply, failure) -> {
              if (reply instanceof Reply.Configured configured) {
                return configured;
              }
              if (reply instanceof Reply.Refused refused) {
                throw AdminFailures.refused(refused.code() + ", the limit is " + refused.limit());
              }
              if (failure instanceof RefusedException rejected && !rejected.isUnknown()) {
                throw AdminFailures.notNow(String.valueOf(rejected.getMessage()));
              }
              throw AdminFailures.unknown(
                  failure == null ? "unexpected response type" : failure.toString());
            });
  }
}
