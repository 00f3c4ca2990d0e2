package io.ratiskv.server.admin;

import static java.util.concurrent.CompletableFuture.allOf;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.BackupPart;
import io.ratiskv.statemachine.snapshot.SnapshotContent;
import java.io.InputStream;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCallStreamObserver;
import org.junit.jupiter.api.Test;

class BackupsTest {
  /** A snapshot that never completes. */
  private final CompletableFuture<SnapshotContent.Source> snapshot = new CompletableFuture<>();

  private final Backups backups = new Backups();
  private final AtomicInteger sent = new AtomicInteger();

  @Test
  void aBackupThatIsCancelledStopsWaitingForItsSnapshot() throws Exception {
    Call call = new Call();
    backups.send(() -> snapshot, call, sent::incrementAndGet);
    Call second = new Call();
    backups.send(() -> snapshot, second, sent::incrementAndGet);
    assertThat(second.end.get(30, TimeUnit.SECONDS).getCode()).isEqualTo(Status.Code.ABORTED);

    call.cancel();
    assertThat(call.end.get(30, TimeUnit.SECONDS).getCode()).isEqualTo(Status.Code.CANCELLED);
    assertThat(snapshot).isCancelled();
    assertThat(sent).hasValue(0);
  }

  @Test
  void theNextBackupCanStartAsSoonAsThePreviousOneHasEnded() throws Exception {
    SnapshotContent.Source empty =
        () -> new SnapshotContent(1, OptionalLong.empty(), InputStream.nullInputStream());
    Call unreadable = new Call();
    Call second = new Call();
    Call third = new Call();
    // These stages run on the thread that ends the stream, before it does anything else.
    var secondStart =
        unreadable.end.thenRun(
            () -> backups.send(() -> completedFuture(empty), second, sent::incrementAndGet));
    var thirdStart =
        second.end.thenRun(
            () -> backups.send(() -> completedFuture(empty), third, sent::incrementAndGet));

    backups.send(
        () -> failedFuture(Status.UNAVAILABLE.asRuntimeException()),
        unreadable,
        sent::incrementAndGet);

    assertThat(third.end.get(30, TimeUnit.SECONDS).getCode()).isEqualTo(Status.Code.OK);
    assertThat(allOf(secondStart, thirdStart)).succeedsWithin(30, TimeUnit.SECONDS);
    assertThat(sent).hasValue(2);
  }

  private static final class Call extends ServerCallStreamObserver<BackupPart> {
    private final CompletableFuture<Status> end = new CompletableFuture<>();
    private Runnable onCancel = () -> {};
    private volatile boolean cancelled;

    void cancel() {
      cancelled = true;
      onCancel.run();
    }

    @Override
    public boolean isCancelled() {
      return cancelled;
    }

    @Override
    public void setOnCancelHandler(Runnable handler) {
      onCancel = handler;
    }

    @Override
    public void onError(Throwable cause) {
      end.complete(Status.fromThrowable(cause));
    }

    @Override
    public void onNext(BackupPart part) {}

    @Override
    public void onCompleted() {
      end.complete(Status.OK);
    }

    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void setOnReadyHandler(Runnable handler) {}

    @Override
    public void request(int count) {}

    @Override
    public void setCompression(String compression) {}

    @Override
    public void disableAutoInboundFlowControl() {}

    @Override
    public void disableAutoRequest() {}

    @Override
    public void setMessageCompression(boolean enable) {}
  }
}
