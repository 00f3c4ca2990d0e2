package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.KvClient;
import io.ratiskv.it.process.KvProcesses;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.bootstrap.MemberDataLostException;
import io.ratiskv.server.config.Member;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Servers that lost their data rejoin automatically, but never replace a running member. */
@Slow
class AutoRejoinIT extends RejoiningServers {
  @Test
  void eachServerRejoinsAfterLosingItsDisk() throws IOException {
    startCluster(3, KvCluster.LARGE_INDEX);
    try (KvClient client = client()) {
      client.put("k", "v");
      for (Member lost : members) {
        kill(lost);
        KvProcesses.delete(data(lost));
        start(lost);
        assertThat(ids())
            .hasSize(3)
            .filteredOn(id -> id.matches(lost.id() + "-[0-9a-f]{8}"))
            .hasSize(1);
      }
      // Every server that originally stored the value has been replaced.
      assertThat(client.get("k").valueAsString()).isEqualTo("v");

      // A restart keeps the new id, although the settings still name the old one.
      List<String> before = ids();
      kill(members.get(0));
      start(members.get(0));
      assertThat(client.get("k").valueAsString()).isEqualTo("v");
      assertThat(ids()).isEqualTo(before);
    }
  }

  @Test
  void twoOfFiveServersRejoinAfterLosingTheirDisksTogether() throws IOException {
    startCluster(5);
    try (KvClient client = client()) {
      client.put("k", "v");
      List<Member> lost = members.subList(1, 3);
      for (Member each : lost) {
        kill(each);
        KvProcesses.delete(data(each));
      }
      startAll(lost);
      assertThat(ids()).hasSize(5).doesNotContain("n2", "n3");
      // Stop two other servers, so that the quorum needs both rejoined servers.
      kill(members.get(3));
      kill(members.get(4));
      client.put("k", "w");
      assertThat(client.get("k").valueAsString()).isEqualTo("w");
    }
  }

  @Test
  void aDiskThatReappearsWithOldDataAndIsLostAgainLosesNoWrite() throws IOException {
    startCluster(3);
    try (KvClient client = client()) {
      client.put("k", "old");
      Member flapping = members.get(0);
      kill(flapping);
      Path disk = folder.resolve("disk");
      Files.move(data(flapping), disk);
      start(flapping);
      client.put("k", "new");

      // The old disk reappears.
      kill(flapping);
      KvProcesses.delete(data(flapping));
      Files.move(disk, data(flapping));
      start(flapping);
      assertThat(data(flapping).resolve("damaged-n1")).isDirectory();

      // The disk is lost again.
      kill(flapping);
      KvProcesses.delete(data(flapping));
      start(flapping);
      assertThat(ids()).hasSize(3);
      kill(members.get(1));
      assertThat(client.get("k").valueAsString()).isEqualTo("new");
    }
  }

  @Test
  void aPartitionedServerIsNotReplacedByAnotherWithItsId() throws IOException {
    startCluster(3);
    List<String> before = ids();
    Member alive = members.get(2);
    isolated.add(alive.id());

    // An operator accidentally starts a second server with the same id.
    Member twin = member(alive.id());
    List<Member> settings = new ArrayList<>(members.subList(0, 2));
    settings.add(twin);
    assertThatThrownBy(() -> open(twin, settings, folder.resolve("twin")))
        .isInstanceOf(MemberDataLostException.class)
        .hasMessageContaining("the cluster has no member " + twin);
    assertThat(ids()).isEqualTo(before);

    isolated.clear();
    kill(members.get(0));
    try (KvClient client = client()) {
      client.put("k", "with the vote of the one that was cut off");
    }
  }

  @Test
  void onlyOneOfTwoNewServersWithTheSameIdRejoins() throws IOException {
    startCluster(3);
    Member lost = members.get(0);
    kill(lost);
    List<CompletableFuture<KvServer>> twins =
        IntStream.range(0, 2)
            .mapToObj(i -> folder.resolve("twin-" + i))
            .map(data -> inBackground(() -> open(lost, members, data)))
            .toList();
    twins.forEach(twin -> Eventually.until("a twin has started or ended", twin::isDone));
    assertThat(twins).filteredOn(twin -> !twin.isCompletedExceptionally()).hasSize(1);
    assertThat(ids()).hasSize(3).contains("n2", "n3");
  }

  /** Each attempt is allowed twice as many messages as the previous one, until one completes. */
  @Test
  void aRejoinThatIsInterruptedAtEveryStageCompletes() throws Exception {
    startCluster(3);
    try (KvClient client = client()) {
      client.put("k", "v");
      Member lost = members.get(0);
      kill(lost);
      KvProcesses.delete(data(lost));
      int crashes = 0;
      while (!rejoinsWithin(lost, 1 << crashes)) {
        crashes++;
      }
      assertThat(crashes).isGreaterThan(2);
      assertThat(ids()).hasSize(3).doesNotContain(lost.id());
      kill(members.get(1));
      assertThat(client.get("k").valueAsString()).isEqualTo("v");
    }
  }

  /**
   * Starts a server, and isolates and interrupts it after {@code limit} messages. Returns whether
   * it finished starting.
   */
  private boolean rejoinsWithin(Member server, int limit) throws IOException {
    CompletableFuture<Thread> starting = new CompletableFuture<>();
    AtomicInteger left = new AtomicInteger(limit);
    messages =
        id -> {
          if (id.equals(server.id()) && left.decrementAndGet() == 0) {
            isolated.add(id);
            starting.join().interrupt();
          }
        };
    KvServer started =
        inBackground(
                () -> {
                  starting.complete(Thread.currentThread());
                  return open(server, members, data(server));
                })
            .exceptionally(failure -> null)
            .join();
    messages = id -> {};
    assertThat(started != null || left.get() <= 0).as("started or interrupted").isTrue();
    isolated.clear();
    return started != null;
  }
}
