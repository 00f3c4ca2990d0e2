package io.ratiskv.service.commit;

import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.Reply;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A request for the {@link Committer}. It is completed or rejected exactly once. The thread that
 * does so also serves other requests, so no method may throw or block.
 */
public interface Request {
  /** Returns the size in bytes that counts against the limit on pending bytes. */
  int bytes();

  /** Returns the {@link io.ratiskv.protocol.WorkSteps} of the request's operations. */
  default int steps() {
    return 0;
  }

  /**
   * Returns until how long after the previous entry, or the previous leadership check for pings,
   * this request may wait for others to share the next one; 0 if a caller may be waiting for it.
   */
  default long lingerNanos() {
    return 0;
  }

  /** Returns a key that identifies the client's stream. Writes with equal keys keep their order. */
  default Object client() {
    return this;
  }

  /**
   * Returns what a client's writes have in common with its scans and watches, which use other
   * streams but can follow those writes; null for any other request.
   */
  default @Nullable String origin() {
    return null;
  }

  /** Returns whether the client has disconnected. Takes no lock. */
  default boolean isAbandoned() {
    return false;
  }

  /** Called instead of the normal completion if the request is rejected. */
  void refused(Refusal.Builder refusal);

  /** A request that becomes a command of a log entry. */
  interface Write extends Request {
    Command command();

    void replied(Reply reply);
  }

  /** A request that is served from the state and adds no command to the log. */
  interface ReadOnly extends Request {
    void serve(KvState state);

    /** Returns whether this read also waits for the queued writes of all other clients. */
    default boolean followsAllClients() {
      return false;
    }

    /** Returns whether this read must see an earlier write on its stream. Takes no lock. */
    default boolean follows(Write write) {
      return true;
    }
  }

  /**
   * A command that the server itself submits, such as a session expiry.
   *
   * @param reply completed on a {@link Background} thread, because its callbacks must not run on
   *     the apply thread
   */
  record InternalWrite(Command command, int bytes, CompletableFuture<Reply> reply)
      implements Write {
    public static InternalWrite of(Command.Builder command) {
      Command built = command.build();
      return new InternalWrite(built, built.getSerializedSize(), new CompletableFuture<>());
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
