package io.ratiskv.ratis.storage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.protocol.FreePorts;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.SizeInBytes;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A Ratis server that restarts with a torn log. */
@Slow
class RatisRestartTest {
  private static final ServerIdentity S1 = new ServerIdentity("orders", "s1");
  private static final int WRITES = 20;

  @TempDir Path temporary;

  private RaftGroup group;
  private int calls;

  /** A state machine that records the applied entries. */
  private static final class Recorder extends BaseStateMachine {
    private final List<String> applied = new CopyOnWriteArrayList<>();

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
      String data = transaction.getLogEntry().getStateMachineLogEntry().getLogData().toStringUtf8();
      applied.add(data);
      return CompletableFuture.completedFuture(Message.valueOf(data));
    }
  }

  @BeforeEach
  void makeGroup() {
    RaftPeer peer =
        RaftPeer.newBuilder().setId("s1").setAddress("127.0.0.1:" + FreePorts.next()).build();
    group = RaftGroup.valueOf(RaftGroupId.valueOf(UUID.randomUUID()), peer);
  }

  @Test
  void aServerStartsWithAllAcknowledgedWritesAfterARepair() throws Exception {
    // Simulate a power loss by copying the disk after some acknowledged writes.
    Path crashed = temporary.resolve("crashed");
    try (DataDirectory directory = DataDirectory.open(temporary.resolve("s1"), S1);
        RaftServer server = start(directory, new Recorder())) {
      for (int i = 0; i < WRITES; i++) {
        assertThat(write(server, "write " + i).isSuccess()).isTrue();
      }
      copy(directory.raft(), DataDirectory.open(crashed, S1));
    }
    // Add a torn entry: only the start of one more write reached the disk.
    Path current = crashed.resolve("raft").resolve(group.getGroupId().getUuid() + "/current");
    Path segment = openSegment(current);
    List<LogEntryProto> entries = RatisSegment.read(segment);
    int end = RatisSegment.of(entries).end();
    long next = entries.getLast().getIndex() + 1;
    byte[] torn = Files.readAllBytes(segment);
    byte[] entry =
        RatisSegment.of(List.of(RatisSegment.entry(next, "not acknowledged".getBytes(UTF_8))))
            .exact();
    System.arraycopy(entry, 8, torn, end, 15);
    Files.write(segment, torn);

    // Ratis alone fails to start with the torn entry.
    try (DataDirectory directory = DataDirectory.open(crashed, S1)) {
      assertThatThrownBy(() -> start(directory, new Recorder()).close())
          .hasStackTraceContaining("ChecksumException");
    }
    assertThat(segment).hasBinaryContent(torn);

    // After the repair, Ratis starts and accepts writes.
    Recorder recorder = new Recorder();
    try (DataDirectory directory = DataDirectory.open(crashed, S1)) {
      RaftLog log = RaftLog.repair(current, RaftLog.Committed.UNKNOWN, unchanged -> {});
      assertThat(log.lastIndex()).isEqualTo(next - 1);
      assertThat(log.tornBytes()).isPositive();
      try (RaftServer server = start(directory, recorder)) {
        assertThat(write(server, "after the crash").isSuccess()).isTrue();
      }
    }
    assertThat(recorder.applied)
        .startsWith("write 0", "write 1")
        .hasSize(WRITES + 1)
        .endsWith("write " + (WRITES - 1), "after the crash");

    // The log is still intact after the restart and a clean shutdown.
    RaftLog log = RaftLog.repair(current, RaftLog.Committed.UNKNOWN, unchanged -> {});
    assertThat(log.tornBytes()).isZero();
    assertThat(log.lastIndex()).isGreaterThan(next);
  }

  private RaftServer start(DataDirectory directory, Recorder recorder) throws IOException {
    RaftPeer peer = group.getPeers().iterator().next();
    String address = String.valueOf(peer.getAddress());
    RaftProperties properties = new RaftProperties();
    GrpcConfigKeys.Server.setHost(properties, "127.0.0.1");
    GrpcConfigKeys.Server.setPort(
        properties, Integer.parseInt(address.substring(address.indexOf(':') + 1)));
    RaftServerConfigKeys.setStorageDir(properties, List.of(directory.raft().toFile()));
    RaftServerConfigKeys.Log.setPreallocatedSize(properties, SizeInBytes.valueOf("64KB"));
    RaftServer server =
        RaftServer.newBuilder()
            .setServerId(peer.getId())
            .setGroup(group)
            .setStateMachine(recorder)
            .setOption(RaftStorage.StartupOption.RECOVER)
            .setProperties(properties)
            .build();
    try {
      server.start();
      return server;
    } catch (IOException | RuntimeException e) {
      server.close();
      throw e;
    }
  }

  private RaftClientReply write(RaftServer server, String data) throws IOException {
    RaftServer.Division division = server.getDivision(group.getGroupId());
    await().until(() -> division.getInfo().isLeaderReady());
    calls++;
    return server.submitClientRequest(
        RaftClientRequest.newBuilder()
            .setClientId(ClientId.randomId())
            .setServerId(server.getId())
            .setGroupId(group.getGroupId())
            .setCallId(calls)
            .setMessage(Message.valueOf(data))
            .setType(RaftClientRequest.writeRequestType())
            .build());
  }

  private static Path openSegment(Path current) throws IOException {
    try (Stream<Path> files = Files.list(current)) {
      return files.filter(f -> f.toString().contains("log_inprogress_")).findFirst().orElseThrow();
    }
  }

  /** Copies Ratis's files into a data directory, and closes that directory. */
  private static void copy(Path from, DataDirectory to) throws IOException {
    try (to;
        Stream<Path> files = Files.walk(from)) {
      for (Path file : files.filter(f -> !f.endsWith("in_use.lock")).toList()) {
        Path target = to.raft().resolve(from.relativize(file).toString());
        if (Files.isDirectory(file)) {
          Files.createDirectories(target);
        } else {
          Files.copy(file, target);
        }
      }
    }
  }
}
