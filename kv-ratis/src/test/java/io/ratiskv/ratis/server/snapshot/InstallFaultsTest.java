package io.ratiskv.ratis.server.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.ratis.server.ScriptedLeader;
import io.ratiskv.ratis.server.log.ApplyingThread;
import io.ratiskv.ratis.server.log.LogWorkarounds;
import io.ratiskv.statemachine.KvStateMachine;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import io.ratiskv.statemachine.runtime.Fatal;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.runtime.Writeback;
import io.ratiskv.statemachine.snapshot.SnapshotFile;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.util.MD5FileUtil;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/** Tests the last steps of a snapshot install. Ratis's log statements are the only hooks there. */
class InstallFaultsTest extends ScriptedLeader {
  private final LoggerContext logging = (LoggerContext) LoggerFactory.getILoggerFactory();
  private final List<Fatal.Reason> halts = new CopyOnWriteArrayList<>();
  private final CompletableFuture<Void> released = new CompletableFuture<>();
  private final KvStateMachine machine =
      new KvStateMachine(
          new SnapshotPolicy(SnapshotPolicy.NEVER, SnapshotPolicy.NEVER),
          StorageConfig.DEFAULT,
          LongSteps.logged(),
          (reason, message, cause) -> halts.add(reason),
          new LogWorkarounds(),
          entry -> {},
          () -> {});

  @BeforeEach
  void startWithTheRealStateMachine() throws IOException {
    start(machine);
  }

  @AfterEach
  void removeHooks() {
    released.complete(null);
    logging.resetTurboFilterList();
  }

  @Test
  void aSnapshotThatArrivesAtTheEndOfALoadIsRejectedAndLoadedWhenItIsResent() throws Exception {
    CompletableFuture<Void> held = new CompletableFuture<>();
    onLog(
        "StateMachineUpdater",
        "setUnconditionally",
        arguments -> {
          held.complete(null);
          released.join();
        });
    assertThat(install(5)).isEqualTo(InstallSnapshotResult.SUCCESS);
    await().until(held::isDone);

    assertThat(install(20)).isNotEqualTo(InstallSnapshotResult.SUCCESS);
    released.complete(null);
    await().until(new ApplyingThread(n1())::isRunning);

    assertThat(install(20)).isEqualTo(InstallSnapshotResult.SUCCESS);
    await().until(() -> machine.getLastAppliedTermIndex().getIndex() == 20);
    assertThat(halts).isEmpty();
  }

  @Test
  void aServerHaltsIfItCannotRenameASnapshotForWhichItHasPaused() throws Exception {
    onLog(
        "SnapshotManager",
        "renaming temporary dir",
        arguments -> {
          File received = (File) arguments[0];
          assertThat(received.renameTo(new File(received.getParent(), "elsewhere"))).isTrue();
        });

    assertThat(install(5)).isNotEqualTo(InstallSnapshotResult.SUCCESS);
    assertThat(halts).containsExactly(Fatal.Reason.SNAPSHOT_INSTALL_FAILED);
  }

  /** The sync fails because its file is gone. Ratis does not notice, as it writes another file. */
  @Test
  void aTransferEndsBeforeItsInstallIfASyncHasFailed() throws Exception {
    String name = SnapshotFile.name(2, 5);
    var stream = send(part(0, name, emptyState(5), false));
    stream.onNext(part(1, "other", new byte[1], false).build());
    assertThat(List.of(reply(), reply())).containsOnly(InstallSnapshotResult.SUCCESS);
    File temporary = n1().getRaftStorage().getStorageDir().getTmpDir();
    assertThat(new File(temporary, "snapshot-some/" + name).delete()).isTrue();
    stream.onNext(part(2, "other", new byte[2 * (int) Writeback.STEP_BYTES], false).build());
    assertThat(reply()).isEqualTo(InstallSnapshotResult.SUCCESS);

    stream.onNext(part(3, name, emptyState(5), true).build());

    assertThat(reply()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(halts).isEmpty();
  }

  @Test
  void aNewTransferFreesTheSpaceOfOneWhoseStreamIsStillOpen() throws Exception {
    var first = part(0, SnapshotFile.name(2, 5), emptyState(5), false);
    var unusedAbandoned = send(first);
    assertThat(reply()).isEqualTo(InstallSnapshotResult.SUCCESS);

    first.getSnapshotChunkBuilder().setRequestId("retry");
    var unusedRetry = send(first);

    assertThat(reply()).isEqualTo(InstallSnapshotResult.SUCCESS);
    assertThat(n1().getRaftStorage().getStorageDir().getTmpDir().list())
        .containsExactly("snapshot-retry");
  }

  /** Sends an empty state at an index, and returns the result or the failure. */
  private Object install(long index) throws Exception {
    InstallSnapshotRequestProto.Builder request =
        part(0, SnapshotFile.name(2, index), emptyState(index), true);
    request.getSnapshotChunkBuilder().setTermIndex(TermIndex.valueOf(2, index).toProto());
    var _ = send(request);
    return reply();
  }

  private static byte[] emptyState(long index) throws IOException {
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    SnapshotWriter.write(KvState.empty(0, FeatureLevel.NEWEST).view(2, index), file);
    return file.toByteArray();
  }

  /** Returns a request with one whole file of the snapshot at index 5. */
  private InstallSnapshotRequestProto.Builder part(
      int number, String name, byte[] data, boolean isLast) {
    InstallSnapshotRequestProto.Builder request = chunk(isLast);
    request
        .getSnapshotChunkBuilder()
        .setRequestIndex(number)
        .setTermIndex(TermIndex.valueOf(2, 5).toProto())
        .addFileChunks(
            FileChunkProto.newBuilder()
                .setFilename("sm/" + name)
                .setData(ByteString.copyFrom(data))
                .setFileDigest(ByteString.copyFrom(MD5FileUtil.newMD5().digest(data)))
                .setDone(true));
    return request;
  }

  /** Runs an action in each log statement of a class whose format or arguments contain a text. */
  private void onLog(String className, String text, Consumer<Object[]> action) {
    logging.addTurboFilter(
        new TurboFilter() {
          @Override
          public FilterReply decide(
              Marker marker, Logger to, Level level, String format, Object[] with, Throwable e) {
            if (to.getName().endsWith(className)
                && (format + Arrays.toString(with)).contains(text)) {
              action.accept(with);
            }
            return FilterReply.NEUTRAL;
          }
        });
  }
}
