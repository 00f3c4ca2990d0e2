package io.ratiskv.service.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.BackupPart;
import io.ratiskv.statemachine.SnapshotContent;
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
    assertThat(second.failure.get(30, TimeUnit.SECONDS).getCode()).isEqualTo(Status.Code.ABORTED);

    call.cancel();
    assertThat(call.failure.get(30, TimeUnit.SECONDS).getCode()).isEqualTo(Status.Code.CANCELLED);
    assertThat(snapshot).isCancelled();
    assertThat(sent).hasValue(0);
  }

  private static final class Call extends ServerCallStreamObserver<BackupPart> {
    private final CompletableFuture<Status> failure = new CompletableFuture<>();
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
      failure.complete(Status.fromThrowable(cause));
    }

    @Override
    public void onNext(BackupPart part) {}

    @Override
    public void onCompleted() {}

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
