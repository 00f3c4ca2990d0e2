package io.ratiskv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.console.Shell;
import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.BackupPart;
import io.ratiskv.protocol.v1.BackupRequest;
import io.ratiskv.protocol.v1.GetStatusRequest;
import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code kv backup -} against a fake leader. */
class PipedBackupTest {
  /** The responses to the next attempts. Further attempts succeed. */
  private final Queue<Consumer<StreamObserver<BackupPart>>> faults = new ConcurrentLinkedQueue<>();

  private ByteString snapshot;
  private Server leader;
  private String[] command;

  @BeforeEach
  void start() throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    SnapshotWriter.write(KvState.empty().view(1, 0), out);
    snapshot = ByteString.copyFrom(out.toByteArray());
    leader =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new Admin())
            .build()
            .start();
    command = new String[] {"backup", "-", "--endpoints", "127.0.0.1:" + leader.getPort()};
  }

  @AfterEach
  void stop() {
    leader.shutdownNow();
  }

  @Test
  void theOutputIsExactlyTheBackupEvenAfterARetry() {
    faults.add(out -> out.onError(Status.ABORTED.asRuntimeException()));
    Run run = Run.kv(command);

    assertThat(run.exitCode()).as(run.err()).isZero();
    assertThat(run.bytes()).isEqualTo(snapshot.toByteArray());
    assertThat(run.err()).startsWith("-: term 1");
  }

  @Test
  void aBackupThatBreaksOffIsNotRetriedIntoTheSameOutput() {
    faults.add(out -> send(out, snapshot.substring(0, 20), snapshot.size()));
    Run run = Run.kv(command);

    assertThat(run.exitCode()).isEqualTo(3);
    assertThat(run.bytes()).hasSize(20);
    assertThat(run.err()).contains("incomplete after 20 bytes");
  }

  @Test
  void corruptionAtTheStartOrAtTheEndFailsTheBackup() {
    faults.add(out -> send(out, ByteString.copyFrom(new byte[1 << 20]), 1 << 20));
    assertThat(Run.kv(command).exitCode()).isEqualTo(7);

    int shorter = snapshot.size() - 1;
    faults.add(out -> send(out, snapshot.substring(0, shorter), shorter));
    assertThat(Run.kv(command).exitCode()).isEqualTo(7);
  }

  @Test
  void aReaderThatHasExitedFailsTheBackup() {
    OutputStream closed =
        new OutputStream() {
          @Override
          public void write(int one) throws IOException {
            throw new IOException("Broken pipe");
          }
        };
    Run run = Run.kv(new Shell.Output(closed), command);

    assertThat(run.exitCode()).isEqualTo(3);
    assertThat(run.err()).contains("no backup was created", "cannot write to standard output");
  }

  @Test
  void aBackupIsNotWrittenToATerminal() {
    Shell terminal =
        new Shell(
            InputStream.nullInputStream(), System.out, System.err, Map.of(), true, true, "kv");
    assertThat(Kv.run(terminal, command)).isEqualTo(2);
  }

  private static void send(StreamObserver<BackupPart> out, ByteString content, int announced) {
    out.onNext(BackupPart.newBuilder().setTotalBytes(announced).setContent(content).build());
    out.onCompleted();
  }

  private final class Admin extends AdminGrpc.AdminImplBase {
    @Override
    public void getStatus(GetStatusRequest request, StreamObserver<ServerStatus> out) {
      out.onNext(ServerStatus.newBuilder().setRole(ServerStatus.Role.LEADER).build());
      out.onCompleted();
    }

    @Override
    public void backup(BackupRequest request, StreamObserver<BackupPart> out) {
      if (faults.isEmpty()) {
        send(out, snapshot, snapshot.size());
      } else {
        faults.remove().accept(out);
      }
    }
  }
}
