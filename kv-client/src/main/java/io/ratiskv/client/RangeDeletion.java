package io.ratiskv.client;

import java.util.concurrent.Future;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The future of a range deletion, which sends one request after another until no key is left. */
final class RangeDeletion extends ClientFuture<Long> {
  static final String PARTIAL =
      "some keys of the range were deleted, so repeat the call to delete the rest";

  private final Supplier<KvFuture<WriteCalls.PartDeleted>> send;
  private final Object lock = new Object();

  /** The latest request. Guarded by {@link #lock}, as is the next field. */
  private @Nullable Future<?> current;

  private boolean isStopped;

  private RangeDeletion(Supplier<KvFuture<WriteCalls.PartDeleted>> send) {
    this.send = send;
  }

  /** Starts a deletion. {@code send} submits one request, and must not block. */
  static RangeDeletion begin(Supplier<KvFuture<WriteCalls.PartDeleted>> send) {
    RangeDeletion deletion = new RangeDeletion(send);
    deletion.next(0);
    return deletion;
  }

  private void next(long before) {
    KvFuture<WriteCalls.PartDeleted> request;
    synchronized (lock) {
      if (isStopped || isDone()) {
        return;
      }
      request = send.get();
      current = request;
    }
    var _ =
        request.whenComplete((part, failure) -> {
          if (failure != null) {
            completeExceptionally(
                failure instanceof KvException e ? e.afterDeleting(before) : failure);
          } else if (part.isLast()) {
            complete(before + part.keys());
          } else {
            next(before + part.keys());
          }
        });
  }

  /** Cancels the request first, so that its capacity is free when any thread's cancel returns. */
  @Override
  public boolean cancel(boolean mayInterruptIfRunning) {
    Future<?> request;
    synchronized (lock) {
      isStopped = true;
      request = current;
    }
    if (request != null && !isDone()) {
      request.cancel(false);
    }
    return super.cancel(mayInterruptIfRunning);
  }
}
