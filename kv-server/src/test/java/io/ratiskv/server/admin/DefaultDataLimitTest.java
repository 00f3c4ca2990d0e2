package io.ratiskv.server.admin;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.BootstrapState;
import io.ratiskv.server.monitor.DiskUsage;
import io.ratiskv.service.commit.ServiceLimits;
import io.ratiskv.statemachine.core.database.Database;
import io.ratiskv.statemachine.snapshot.EngineStatus;
import io.ratiskv.statemachine.snapshot.SnapshotSpace;
import io.ratiskv.statemachine.snapshot.StorageConfig.Engine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests three servers whose disks allow 10, 20 and 30 GiB of data. */
class DefaultDataLimitTest {
  private static final long GIB = 1 << 30;
  private static final long HEAP_DEFAULT = 1_000;

  @TempDir Path directory;
  private final Server n1 = new Server("n1", 31 * GIB);
  private final Server n2 = new Server("n2", 61 * GIB);
  private final Server n3 = new Server("n3", 91 * GIB);
  private final List<Server> servers = new ArrayList<>(List.of(n1, n2, n3));

  private final class Server {
    final String id;
    long free;
    long capacity;
    long setAside;
    Engine engine = Engine.ROCKSDB;
    ServiceLimits limits = ServiceLimits.DEFAULT.toBuilder().defaultDataBytes(HEAP_DEFAULT).build();
    boolean isOldRelease;
    boolean isRestored;
    DefaultDataLimit running;
    long derived;

    Server(String id, long free) {
      this.id = id;
      this.free = free;
      this.capacity = free;
    }

    void start() {
      stop();
      EngineStatus status = new EngineStatus(engine, 0, Database.Counters.NONE, 0);
      running =
          new DefaultDataLimit(
              limits,
              directory.resolve(id),
              isRestored,
              () -> new DiskUsage.Sizes(0, free, capacity, status, SnapshotSpace.AMPLE),
              () -> setAside,
              () ->
                  servers.stream()
                      .filter(each -> !each.id.equals(id))
                      .collect(toMap(each -> each.id, Server::ask)),
              bytes -> derived = bytes);
    }

    void stop() {
      if (running != null) {
        running.close();
      }
      running = null;
      derived = 0;
    }

    Optional<BootstrapState> ask() {
      BootstrapState bare = BootstrapState.newBuilder().setServer(id).build();
      return Optional.ofNullable(running).map(limit -> isOldRelease ? bare : limit.addTo(bare));
    }
  }

  @BeforeEach
  void start() {
    servers.forEach(Server::start);
  }

  /** Lets these servers ask the others, and returns their limits in GiB. */
  private static List<Long> update(Server... asking) {
    List.of(asking).forEach(server -> server.running.update());
    return List.of(asking).stream().map(server -> server.derived / GIB).toList();
  }

  @Test
  void theSmallestDiskDecidesOnceAllMembersHaveResponded() {
    n3.stop();
    assertThat(update(n1, n2)).containsOnly(0L);

    n3.start();

    assertThat(update(n1, n2, n3)).containsOnly(10L);
  }

  @Test
  void aMemberWithTheMemoryEngineOrAnOlderReleaseKeepsTheDefaultOfTheHeapEvenWhileItIsDown() {
    assertThat(update(n1, n2, n3)).containsOnly(10L);
    n3.engine = Engine.MEMORY;
    n3.start();
    assertThat(update(n1, n2)).containsOnly(0L);
    n3.stop();
    assertThat(update(n1, n2)).containsOnly(0L);

    n3.engine = Engine.ROCKSDB;
    n3.isOldRelease = true;
    n3.start();

    assertThat(update(n1, n2)).containsOnly(0L);
  }

  @Test
  void theLimitSurvivesARestartOfAllServersWhileOneStaysDown() {
    update(n1, n2, n3);
    n1.stop();
    n2.start();
    n3.start();

    assertThat(n2.derived).isEqualTo(10 * GIB);
    assertThat(update(n2, n3)).containsOnly(10L);
  }

  @Test
  void theDataThatARejoinHasSetAsideDoesNotLowerTheLimit() throws IOException {
    update(n1, n2, n3);
    Files.delete(directory.resolve("n1"));
    n1.setAside = 10 * GIB;
    n1.free -= n1.setAside;
    n1.start();
    assertThat(update(n1, n2, n3)).containsOnly(10L);
  }

  @Test
  void aServerWithoutItsFileLearnsTheLimitFromAnother() throws IOException {
    update(n1, n2, n3);
    n1.stop();
    Files.writeString(directory.resolve("n3"), "garbage");
    n3.start();

    assertThat(update(n2, n3)).containsOnly(10L);
  }

  @Test
  void aServerThatMissedAChangeToTheMemoryEngineLearnsItFromAnother() {
    update(n1, n2, n3);
    n1.stop();
    n3.engine = Engine.MEMORY;
    n3.start();
    update(n2);
    n3.stop();
    n1.start();

    assertThat(update(n1, n2)).containsOnly(0L);
  }

  @Test
  void theLimitFollowsTheSizeOfADiskButNotItsOtherFiles() {
    n1.free = 4 * GIB;
    n1.capacity = 100 * GIB;
    assertThat(update(n1, n2, n3)).containsOnly(10L);

    n1.free = 46 * GIB;
    assertThat(update(n1, n2, n3)).containsOnly(15L);

    n1.free = 7 * GIB;
    n1.capacity = 7 * GIB;
    assertThat(update(n1, n2, n3)).containsOnly(2L);
  }

  @Test
  void aConfiguredLimitIsNotReplacedAndBoundsTheDefaultOfTheOthers() {
    update(n1, n2, n3);
    n3.limits = ServiceLimits.DEFAULT.toBuilder().dataBytes(5 * GIB).build();
    n3.start();

    assertThat(n3.derived).isEqualTo(5 * GIB);
    assertThat(update(n1, n2)).containsOnly(5L);
  }

  private static void startInMemory(Server server, long defaultBytes) {
    server.engine = Engine.MEMORY;
    server.limits = ServiceLimits.DEFAULT.toBuilder().defaultDataBytes(defaultBytes).build();
    server.start();
  }

  @Test
  void theSmallestHeapDecidesEvenWhileItsMemberIsDownAndUntilItGrows() {
    startInMemory(n1, 9 * GIB);
    startInMemory(n2, 2 * GIB);
    startInMemory(n3, 5 * GIB);
    assertThat(update(n1, n2, n3)).containsOnly(2L);

    n2.stop();
    assertThat(update(n1, n3)).containsOnly(2L);

    n3.stop();
    startInMemory(n2, 7 * GIB);
    assertThat(update(n1)).containsOnly(5L);
  }

  @Test
  void theHeapOfARemovedMemberStopsCountingEvenWhileAnotherMemberIsDown() {
    startInMemory(n1, 9 * GIB);
    startInMemory(n2, 2 * GIB);
    startInMemory(n3, 5 * GIB);
    assertThat(update(n1)).containsOnly(2L);

    n3.stop();
    n2.stop();
    servers.remove(n2);

    assertThat(update(n1)).containsOnly(5L);
  }

  @Test
  void aMemberOfAnOlderReleaseOrWithItsDataOnDiskDoesNotLowerTheLimitOfTheHeaps() {
    startInMemory(n1, 9 * GIB);
    n2.isOldRelease = true;
    startInMemory(n2, 2 * GIB);

    assertThat(update(n1)).containsOnly(9L);
  }

  @Test
  void aSettingIsLoweredToWhatTheHeapsOfTheMemoryEngineHold() {
    servers.forEach(
        server -> server.limits = ServiceLimits.DEFAULT.toBuilder().dataBytes(1L << 50).build());
    n3.engine = Engine.MEMORY;
    servers.forEach(Server::start);
    assertThat(n3.derived).isEqualTo(ServiceLimits.DEFAULT.dataBytes());

    update(n1);

    assertThat(n1.derived).isEqualTo(n3.derived);
  }

  @Test
  void aRestoredClusterDerivesTheLimitFromTheMembersThatHaveStarted() {
    servers.forEach(server -> server.isRestored = true);
    n1.stop();
    n2.start();
    n3.start();

    assertThat(n2.derived).as("before it has asked the others").isEqualTo(20 * GIB);
    assertThat(update(n2, n3)).containsOnly(20L);

    n1.engine = Engine.MEMORY;
    n1.start();
    update(n2, n3);
    n1.stop();
    n2.start();

    assertThat(n2.derived).as("once it knows of a memory engine").isEqualTo(HEAP_DEFAULT);
  }
}
