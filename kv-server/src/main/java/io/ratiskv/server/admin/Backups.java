package io.ratiskv.server.admin;

import static io.ratiskv.ratis.server.AdminFailures.retryable;

import io.ratiskv.protocol.v1.BackupPart;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import io.ratiskv.statemachine.snapshot.SnapshotContent;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCallStreamObserver;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams snapshots to operators, one backup at a time. Each backup has a dedicated thread, which
 * blocks while the receiver is slow.
 */
final class Backups {
  private static final Logger LOG = LoggerFactory.getLogger(Backups.class);
  private static final int PART_BYTES = 128 << 10;

  /** The timeout for taking the snapshot, and for each wait for a slow receiver. */
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private final AtomicBoolean busy = new AtomicBoolean();

  /**
   * Starts sending a backup asynchronously. Must be called from the gRPC handler method, because
   * gRPC allows setting the stream's callbacks only there.
   *
   * @param source starts taking a snapshot, without blocking
   * @param onSent runs after the last part, unless the receiver has cancelled; may block
   */
  void send(
      Supplier<CompletableFuture<SnapshotContent.Source>> source,
      ServerCallStreamObserver<BackupPart> out,
      Runnable onSent) {
    if (!busy.compareAndSet(false, true)) {
      out.onError(retryable("another backup is in progress"));
      return;
    }
    CompletableFuture<SnapshotContent.Source> snapshot = source.get();
    Semaphore changes = new Semaphore(0);
    out.setOnReadyHandler(changes::release);
    out.setOnCancelHandler(() -> {
      snapshot.cancel(false);
      changes.release();
    });
    DaemonThreads.named("kv-backup")
        .newThread(() -> {
          Throwable failure;
          try {
            failure = send(snapshot, out, changes, onSent);
          } finally {
            // The receiver may request its next backup as soon as this stream ends.
            busy.set(false);
          }
          if (failure == null) {
            out.onCompleted();
          } else {
            out.onError(failure);
          }
        })
        .start();
  }

  /** Returns the error with which the stream must end, or null if all parts were sent. */
  private static @Nullable Throwable send(
      CompletableFuture<SnapshotContent.Source> snapshot,
      ServerCallStreamObserver<BackupPart> out,
      Semaphore changes,
      Runnable onSent) {
    try {
      try (SnapshotContent content =
          snapshot.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).open()) {
        sendParts(content, out, changes);
      }
      if (!out.isCancelled()) {
        onSent.run();
      }
      return null;
    } catch (CancellationException e) {
      return Status.CANCELLED.asRuntimeException();
    } catch (Exception e) {
      Throwable cause = e instanceof ExecutionException ? e.getCause() : e;
      if (cause instanceof StatusRuntimeException) {
        return cause;
      }
      LOG.warn("could not send a backup", cause);
      return retryable("the snapshot could not be taken or sent. Check the leader's log and retry");
    }
  }

  /** Sends the total length in the first part if it is known, and otherwise in a last part. */
  private static void sendParts(
      SnapshotContent content, ServerCallStreamObserver<BackupPart> out, Semaphore changes)
      throws IOException, InterruptedException, TimeoutException {
    BackupPart.Builder part = BackupPart.newBuilder().setTotalBytes(content.length().orElse(0));
    long sent = 0;
    // gRPC copies a part before onNext returns, so one buffer spares the garbage collector.
    byte[] buffer = new byte[PART_BYTES];
    for (int length = content.bytes().readNBytes(buffer, 0, PART_BYTES);
        length > 0;
        length = content.bytes().readNBytes(buffer, 0, PART_BYTES)) {
      awaitReady(out, changes);
      out.onNext(part.setContent(UnsafeByteOperations.unsafeWrap(buffer, 0, length)).build());
      part.clear();
      sent += length;
    }
    if (content.length().isEmpty()) {
      out.onNext(part.setTotalBytes(sent).build());
    }
  }

  /** Blocks until flow control allows sending the next part. */
  private static void awaitReady(ServerCallStreamObserver<BackupPart> out, Semaphore changes)
      throws InterruptedException, TimeoutException {
    while (!out.isReady()) {
      if (out.isCancelled()) {
        throw new CancellationException();
      }
      if (!changes.tryAcquire(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
        throw new TimeoutException(
            "the backup was aborted because the client read too slowly: nothing could be sent for "
                + TIMEOUT.toSeconds()
                + " s");
      }
    }
  }
}
