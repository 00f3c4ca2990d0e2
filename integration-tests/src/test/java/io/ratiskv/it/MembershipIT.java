package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.it.process.KvProcesses;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.bootstrap.MemberDataLostException;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.server.config.TestHooks;
import io.ratiskv.statemachine.runtime.Fatal;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Membership changes neither split a cluster nor leave a live majority without a leader. */
@Slow
class MembershipIT extends RejoiningServers {
  @Test
  void theFirstServerOfAGrownClusterNeverServesASecondClusterAfterLosingItsDisk()
      throws IOException {
    startCluster(1);
    Member first = members.get(0);
    add("n2");
    add("n3");
    try (KvClient client = client()) {
      client.put("k", "v");
      kill(first);
      KvProcesses.delete(data(first));
      client.put("k", "the others have a leader");
    }
    Start<KvServer> withStaleSettings =
        () -> withFormerClusterCheck(() -> open(first, List.of(first), data(first)));

    // The cluster contacts the server during startup, or on an overloaded machine just after it.
    try {
      withStaleSettings.run();
      assertThat(awaitHalt(first)).isEqualTo(Fatal.Reason.MEMBERSHIP_CONFLICT);
    } catch (MemberDataLostException e) {
      assertThat(e).hasMessageContaining("is a member of an existing cluster");
    }

    // This time, the cluster contacts the server only after it has started.
    KvProcesses.delete(data(first));
    List<Member> others = members.subList(1, 3);
    for (Member other : others) {
      kill(other);
    }
    withStaleSettings.run();
    startAll(others);
    assertThat(awaitHalt(first)).isEqualTo(Fatal.Reason.MEMBERSHIP_CONFLICT);
    assertThatThrownBy(withStaleSettings::run)
        .hasMessageContaining("set servers to " + members.get(0) + "," + members.get(1));
  }

  /** Follows the steps of the manual's section "Two clusters at the same addresses". */
  @Test
  void theRealDataReturnsAfterAllServersHaveStartedWithoutTheirVolumes() throws IOException {
    startCluster(3, 0);
    try (KvClient client = client()) {
      client.put("order", "paid");
    }
    for (Member member : members) {
      kill(member);
    }
    for (Member member : members) {
      Files.move(data(member), folder.resolve("volume-" + member.id()));
    }
    startAll(members);
    Member first = members.get(0);
    kill(first);
    mountVolume(first);
    open(first, members, data(first));
    assertThat(awaitHalt(first)).isEqualTo(Fatal.Reason.MEMBERSHIP_CONFLICT);
    Path split = data(first).resolve("split");
    assertThatThrownBy(() -> start(first))
        .hasMessageContainingAll(
            "Either can be the wrong one", "kv offline verify", "do not rejoin", "delete " + split)
        .hasMessageNotContainingAny("new cluster", "earlier");

    for (Member other : members.subList(1, 3)) {
      kill(other);
      mountVolume(other);
    }
    Files.delete(split);
    startAll(members);

    try (KvClient client = client()) {
      assertThat(client.get("order").valueAsString()).isEqualTo("paid");
    }
  }

  private void mountVolume(Member server) throws IOException {
    KvProcesses.delete(data(server));
    Files.move(folder.resolve("volume-" + server.id()), data(server));
  }

  @Test
  void aClusterWithAnotherNameDoesNotStopAServerThatHasTheIdAndAddressOfItsMember()
      throws IOException {
    startCluster(3);
    Member reused = members.get(2);
    kill(reused);
    AtomicInteger contacts = new AtomicInteger();
    running.put(
        "other",
        withFormerClusterCheck(() ->
            KvServer.start(
                ServerConfig.builder("other", reused.id(), List.of(reused), folder.resolve("other"))
                    .build(),
                (reason, message, cause) -> halted.put("other", reason),
                sender -> contacts.incrementAndGet() > 0)));

    // The leader retries about twice a second, and the server checks four times a second.
    Eventually.until(
        "the leader keeps contacting it", () -> contacts.get() > 10 || !halted.isEmpty());

    assertThat(halted).isEmpty();
  }

  @Test
  void aMajorityElectsALeaderAlthoughOneOfThemMissedTheAdditionOfTheOther() throws IOException {
    startCluster(3);
    Member absent = members.get(2);
    kill(absent);
    add("n4");
    askLeader((admin, leader) -> admin.removeMember(leader, "n2"));
    kill(members.get(1));
    halted.remove("n2");
    try (KvClient client = client()) {
      client.put("k", "v");
      kill(members.get(0));

      start(absent);

      assertThat(client.get("k").valueAsString()).isEqualTo("v");
    }
  }

  @ParameterizedTest(name = "its vote requests reach the leader: {0}")
  @ValueSource(booleans = {true, false})
  void aServerThatStartsWithItsFormerDiskBeforeTheOthersRejoins(boolean reachesLeader)
      throws IOException {
    startCluster(3);
    Member replaced = members.get(0);
    takeSnapshot(replaced);
    kill(replaced);
    Path formerDisk = Files.move(data(replaced), folder.resolve("former"));
    start(replaced);
    for (Member member : members) {
      kill(member);
    }
    KvProcesses.delete(data(replaced));
    Files.move(formerDisk, data(replaced));

    // They would not reach it if the others had new ids too.
    if (!reachesLeader) {
      isolated.add(replaced.id());
    }
    start(replaced);
    startAll(members.subList(1, 3));
    assertThat(awaitHalt(replaced)).isEqualTo(Fatal.Reason.MEMBERSHIP_CONFLICT);

    isolated.clear();
    start(replaced);
    assertThat(data(replaced).resolve("damaged-n1")).isDirectory();
    assertThat(ids()).hasSize(3).doesNotContain("n1");
  }

  @Test
  void aServerThatWasRemovedWhileItWasDownLearnsThatFromMembersThatItsSettingsDoNotList()
      throws IOException {
    startCluster(1);
    Member first = members.get(0);
    add("n2");
    add("n3");
    takeSnapshot(first);
    kill(first);
    askLeader((admin, leader) -> admin.removeMember(leader, first.id()));

    open(first, List.of(first), data(first));

    assertThat(awaitHalt(first)).isEqualTo(Fatal.Reason.REMOVED);
  }

  @Test
  void aRemovedServerStopsAtEveryStartAlthoughItsSettingsListNoMember() throws IOException {
    startCluster(1);
    Member first = members.get(0);
    add("n2");
    askLeader((admin, leader) -> admin.removeMember(leader, first.id()));
    assertThat(awaitHalt(first)).isEqualTo(Fatal.Reason.REMOVED);

    open(first, List.of(first), data(first));

    assertThat(awaitHalt(first)).isEqualTo(Fatal.Reason.REMOVED);
  }

  /** After a restart, only a snapshot tells Ratis that the server was a member. */
  private void takeSnapshot(Member server) {
    try (KvClient client = client();
        KvAdmin admin = KvAdmin.withTimeout(Eventually.TIMEOUT)) {
      client.put("before", "the snapshot");
      Eventually.until(
          server.id() + " has a snapshot", () -> admin.snapshot(server.client().toString()) > 0);
    }
  }

  /** Starts a server with the check that tests usually skip. */
  private static KvServer withFormerClusterCheck(Start<KvServer> start) throws IOException {
    System.setProperty(TestHooks.SKIP_FORMER_CLUSTER_CHECK, "false");
    try {
      return start.run();
    } finally {
      System.setProperty(TestHooks.SKIP_FORMER_CLUSTER_CHECK, "true");
    }
  }
}
