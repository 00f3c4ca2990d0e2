package io.ratiskv.it;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvClient;
import io.ratiskv.client.PutResult;
import io.ratiskv.protocol.v1.BatchReply;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests snapshots, log compaction, and restarts from a snapshot. */
class SnapshotIT {
  private static final int SEGMENT_BYTES = 8 << 10;

  private static long snapshotIndex(KvCluster cluster, String id) {
    SnapshotInfo snapshot = cluster.stateMachine(id).getLatestSnapshot();
    return snapshot == null ? -1 : snapshot.getIndex();
  }

  /** Writes about {@code bytes} bytes to twenty keys, in entries of a few kilobytes. */
  private static Map<String, byte[]> fill(KvClient kv, int bytes) {
    Random random = new Random(bytes);
    Map<String, byte[]> model = new TreeMap<>();
    List<CompletableFuture<PutResult>> puts = new ArrayList<>();
    for (int i = 0; i < bytes / 1024; i++) {
      byte[] value = new byte[1024];
      random.nextBytes(value);
      String key = "fill-" + i % 20;
      model.put(key, value);
      puts.add(kv.async().put(key.getBytes(UTF_8), value));
      if (puts.size() == 8) {
        puts.forEach(CompletableFuture::join);
        puts.clear();
      }
    }
    puts.forEach(CompletableFuture::join);
    return model;
  }

  private static void assertHolds(KvClient kv, Map<String, byte[]> model) {
    model.forEach((key, value) -> assertThat(kv.get(key).value()).as(key).isEqualTo(value));
  }

  /** Snapshots that an idle server takes long before the log reaches the size threshold. */
  @Nested
  class WhenIdle {
    @RegisterExtension
    final KvCluster cluster =
        KvCluster.of(3, new SnapshotPolicy(1L << 30, SnapshotPolicy.NEVER), SEGMENT_BYTES);

    @Test
    void aServerRestartsFromASnapshotWithItsWholeState() throws IOException {
      Map<String, byte[]> model;
      try (KvClient kv = cluster.client()) {
        model = fill(kv, 2 << 20);
      }
      KvState.DigestAt digest = cluster.awaitEqualDigests();
      for (String id : cluster.ids()) {
        Eventually.eventually(
            "the snapshot of " + id,
            () -> assertThat(snapshotIndex(cluster, id)).isGreaterThanOrEqualTo(digest.index()));
      }
      cluster.restartAll();
      try (KvClient kv = cluster.client()) {
        assertHolds(kv, model);
      }
    }

    @Slow
    @Test
    void aDeletedValueIsOnNoDiskAfterASnapshotInEachOfTwoTerms() throws IOException {
      try (KvClient kv = cluster.client()) {
        kv.put("users/4711", "anna@home");
        assertThat(files("anna@home")).isNotEmpty();
        kv.delete("users/4711");
        for (int i = 0; i < 2; i++) {
          cluster.elect(cluster.followers().get(0));
          kv.put("next", "write");
          cluster.awaitEqualDigests();
          cluster.ids().forEach(cluster::snapshot);
        }
        kv.put("last", "write");
        Eventually.eventually("it is gone", () -> assertThat(files("anna@home")).isEmpty());
      }
    }

    /** Returns all servers' files that contain the text. Fails if a file is deleted meanwhile. */
    private List<Path> files(String text) throws IOException {
      List<Path> found = new ArrayList<>();
      for (String id : cluster.ids()) {
        Path root = cluster.division(id).getRaftStorage().getStorageDir().getRoot().toPath();
        try (Stream<Path> all = Files.walk(root)) {
          for (Path file : all.filter(Files::isRegularFile).toList()) {
            if (new String(Files.readAllBytes(file), ISO_8859_1).contains(text)) {
              found.add(file);
            }
          }
        } catch (NoSuchFileException | UncheckedIOException e) {
          throw new AssertionError("a server was deleting files", e);
        }
      }
      return found;
    }
  }

  /** Snapshots triggered by the size of the log. */
  @Nested
  class ByBytes {
    private static final int TRIGGER_BYTES = 64 << 10;

    @RegisterExtension
    final KvCluster cluster =
        KvCluster.of(3, new SnapshotPolicy(TRIGGER_BYTES, SnapshotPolicy.NEVER), SEGMENT_BYTES);

    @Test
    void snapshotsKeepTheLogShort() throws IOException {
      Map<String, byte[]> model;
      try (KvClient kv = cluster.client()) {
        // Write thirty times the snapshot threshold.
        model = fill(kv, 30 * TRIGGER_BYTES);

        // Each server takes its own snapshots. It purges whole log segments, and only after the
        // next write.
        for (String id : cluster.ids()) {
          Eventually.eventually(
              "a short log of " + id,
              () -> {
                kv.put("next", "write");
                assertThat(snapshotIndex(cluster, id)).isPositive();
                assertThat(cluster.logBytes(id)).isLessThanOrEqualTo(8L * TRIGGER_BYTES);
                assertThat(cluster.segments(id))
                    .noneMatch(file -> file.getName().startsWith("log_0-"));
                assertThat(snapshotFiles(id)).hasSizeLessThanOrEqualTo(2);
              });
        }
      }
      KvState.DigestAt digest = cluster.awaitEqualDigests();

      // One server restarts from its snapshot and the remaining log, and reaches the same digest.
      String follower = cluster.followers().get(0);
      int installs = cluster.links().installs(follower);
      cluster.restart(follower);
      assertThat(cluster.awaitEqualDigests()).isEqualTo(digest);
      assertThat(cluster.links().installs(follower)).isEqualTo(installs);

      // The same holds when all servers restart.
      cluster.restartAll();
      for (String id : cluster.ids()) {
        Eventually.eventually(
            "the state of " + id, () -> assertThat(cluster.state(id).digest()).isEqualTo(digest));
      }
      try (KvClient kv = cluster.client()) {
        assertHolds(kv, model);
        kv.put("after", "all");
        assertThat(cluster.awaitEqualDigests().index()).isGreaterThan(digest.index());
      }
    }

    private List<String> snapshotFiles(String id) {
      String[] names =
          cluster
              .division(id)
              .getRaftStorage()
              .getStorageDir()
              .getStateMachineDir()
              .list((folder, name) -> name.startsWith("snapshot."));
      return names == null ? List.of() : Arrays.asList(names);
    }

    @Test
    void aDuplicateIsRecognizedAfterARestartFromASnapshot() throws IOException {
      try (RawSession session = new RawSession(cluster);
          RawSession ended = new RawSession(cluster);
          KvClient kv = cluster.client()) {
        ended.applied(1, 1, Messages.append("ended", "a"));
        ended.end();

        // Write three batches, and acknowledge only the first reply.
        session.applied(1, 1, Messages.append("key", "a"));
        BatchReply second = session.applied(2, 2, Messages.append("key", "b"));
        BatchReply third = session.applied(3, 2, Messages.append("key", "c"));
        long logged = cluster.division(cluster.leader()).getRaftLog().getNextIndex();

        // Keep writing until every server has purged those entries.
        for (String id : cluster.ids()) {
          Eventually.until(
              "the log of " + id + " begins behind them",
              () -> {
                fill(kv, TRIGGER_BYTES);
                return cluster.division(id).getRaftLog().getStartIndex() >= logged;
              });
        }

        // After the restart, the servers know these batches only from a snapshot.
        cluster.awaitEqualDigests();
        cluster.restartAll();
        BatchReply again = session.applied(2, 2, Messages.append("key", "b"));
        assertThat(again).isEqualTo(second.toBuilder().setDuplicate(true).build());
        assertThat(session.applied(3, 2, Messages.append("key", "c")))
            .isEqualTo(third.toBuilder().setDuplicate(true).build());

        // Acknowledged, altered and out-of-order batches are still rejected.
        assertThat(session.refused(1, 1, Messages.append("key", "a")).getCode())
            .isEqualTo(Code.STALE);
        assertThat(session.refused(3, 2, Messages.append("key", "x")).getCode())
            .isEqualTo(Code.SEQUENCE_REUSED);
        assertThat(session.refused(5, 2, Messages.append("key", "e")).getCode())
            .isEqualTo(Code.OUT_OF_ORDER);
        assertThat(session.reopen()).isEqualTo(session.id());
        session.applied(4, 4, Messages.append("key", "d"));
        assertThat(session.read("key")).isEqualTo("abcd");

        // A closed session stays closed, and its id isn't used again.
        try (RawSession fresh = new RawSession(cluster)) {
          assertThat(fresh.id()).isNotIn(session.id(), ended.id());
        }
        assertThat(ended.refused(1, 1, Messages.append("ended", "a")).getCode())
            .isEqualTo(Code.SESSION_EXPIRED);
        cluster.awaitEqualDigests();
      }
    }

    @Slow
    @Test
    void snapshotsUnderLoadDoNotBlockClients() throws IOException {
      try (AppendLoad load = AppendLoad.start(4, cluster::asyncClient);
          KvClient kv = cluster.client()) {
        // Take snapshots continually, both automatic and manual.
        for (int round = 0; round < 3; round++) {
          fill(kv, 2 * TRIGGER_BYTES);
          load.awaitMore(100);
          for (String id : cluster.ids()) {
            assertThat(cluster.snapshot(id)).isPositive();
          }
        }
        // Restart the leader under load.
        cluster.restart(cluster.leader());
        load.awaitMore(200);
        load.stop();
        assertThat(load.failures()).isEmpty();
        load.verify(kv);
        cluster.awaitEqualDigests();
      }
    }
  }

  /** Snapshots triggered by the number of log entries. */
  @Nested
  class ByNumber {
    private static final int TRIGGER_ENTRIES = 50;

    @RegisterExtension
    final KvCluster cluster =
        KvCluster.of(3, new SnapshotPolicy(SnapshotPolicy.NEVER, TRIGGER_ENTRIES), SEGMENT_BYTES);

    @Slow
    @Test
    void manySmallEntriesTriggerASnapshotToo() throws IOException {
      try (KvClient kv = cluster.client()) {
        // Each append is a separate entry, because it waits for the previous one.
        for (int i = 0; i < 10 * TRIGGER_ENTRIES; i++) {
          kv.append("key", "x");
        }
        long applied = cluster.awaitEqualDigests().index();
        for (String id : cluster.ids()) {
          Eventually.eventually(
              "a fresh snapshot of " + id,
              () -> {
                // The log is purged only after the next write.
                kv.put("next", "write");
                assertThat(snapshotIndex(cluster, id)).isGreaterThan(applied - 3 * TRIGGER_ENTRIES);
                assertThat(cluster.division(id).getRaftLog().getStartIndex()).isPositive();
              });
        }
        cluster.restartAll();
        assertThat(kv.get("key").value()).hasSize(10 * TRIGGER_ENTRIES);
        cluster.awaitEqualDigests();
      }
    }
  }

  /** Snapshots that an operator requests. An election would add an entry between two of them. */
  @Nested
  class ByAnOperator {
    @RegisterExtension final KvCluster cluster = KvCluster.of(3).withStableLeader();

    @Test
    void aSnapshotTakenByAnOperatorHoldsTheLatestState() {
      try (KvClient kv = cluster.client()) {
        kv.put("key", "value");
        long applied = cluster.awaitEqualDigests().index();
        for (String id : cluster.ids()) {
          long index = cluster.snapshot(id);
          assertThat(index).isGreaterThanOrEqualTo(applied);
          assertThat(snapshotIndex(cluster, id)).isEqualTo(index);
          // Without new entries, the same snapshot is returned.
          assertThat(cluster.snapshot(id)).isEqualTo(index);
        }
      }
    }
  }
}
