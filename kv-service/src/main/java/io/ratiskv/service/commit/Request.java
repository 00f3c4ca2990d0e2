package io.ratiskv.service.commit;

import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.Reply;
import java.util.concurrent.CompletableFuture;

/**
 * A request for the {@link Committer}. It is answered or refused exactly once. The thread that does
 * so answers other requests too, so none of the methods may throw or block.
 */
public interface Request {
  /** The size that counts towards the limit of pending bytes. */
  int bytes();

  /** Returns the {@link io.ratiskv.protocol.WorkSteps} of its operations. */
  default int steps() {
    return 0;
  }

  /** Returns a key that is equal for the requests that must stay in their order. */
  default Object client() {
    return this;
  }

  /** Called in place of an answer. */
  void refused(Refusal.Builder refusal);

  /** A request that becomes a command of a log entry. */
  interface Write extends Request {
    Command command();

    void replied(Reply reply);
  }

  /** A request that is answered from the state. */
  interface ReadOnly extends Request {
    void answered(KvState state);
  }

  /**
   * A command that the service itself submits.
   *
   * @param reply completed by {@link Background}: a thread that applies entries must not run what
   *     depends on it
   */
  record OwnWrite(Command command, int bytes, CompletableFuture<Reply> reply) implements Write {
    public static OwnWrite of(Command.Builder command) {
      Command built = command.build();
      return new OwnWrite(built, built.getSerializedSize(), new CompletableFuture<>());
    }

    @Override
    public void replied(Reply applied) {
      Background.THREADS.execute(() -> reply.complete(applied));
    }

    @Override
    public void refused(Refusal.Builder refusal) {
      RefusedException refused = new RefusedException(refusal.build());
      Background.THREADS.execute(() -> reply.completeExceptionally(refused));
    }
  }
}
