package io.ratiskv.server.admin;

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
 * Reads and changes the cluster-wide parameters through the Raft log. Only the leader can do
 * either. Failures are reported as described in {@link AdminFailures}. Thread-safe.
 */
public record ReplicatedParameters(Committer committer) {
  /** Returns the current parameters. Commits a log entry, so the read is linearizable. */
  CompletableFuture<Reply.Configured> current() {
    return change(SetParameters.getDefaultInstance())
        .exceptionally(failure -> {
          // The entry changes nothing, so even an unknown outcome is safe to retry.
          throw AdminFailures.retryable(AdminFailures.why(failure));
        });
  }

  /** Changes the parameters that are present in {@code set}, and returns all parameters. */
  CompletableFuture<Reply.Configured> change(SetParameters set) {
    Request.InternalWrite write =
        Request.InternalWrite.of(Command.newBuilder().setSetParameters(set));
    Refusal.Builder refusal = committer.offer(write);
    if (refusal != null) {
      write.refused(refusal);
    }
    return write
        .reply()
        .handle((reply, failure) -> {
          if (reply instanceof Reply.Configured configured) {
            return configured;
          }
          if (reply instanceof Reply.Refused refused) {
            throw AdminFailures.refused(refused.code() + ", the limit is " + refused.limit());
          }
          if (failure instanceof RefusedException rejected && !rejected.isUnknown()) {
            throw AdminFailures.retryable(String.valueOf(rejected.getMessage()));
          }
          throw AdminFailures.unknown(
              failure == null ? "unexpected response type" : failure.toString());
        });
  }
}
