package io.ratiskv.server.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.protocol.FreePorts;
import io.ratiskv.protocol.v1.BootstrapState;
import io.ratiskv.ratis.storage.DataDirectory;
import io.ratiskv.ratis.storage.DataDirectoryException;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.service.security.Security;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the start of n1, which has the data of epoch 7 and is told to join n2 and n3. */
class JoinCheckTest {
  private static final long OWN = 7;
  private static final long OTHER = 8;

  @TempDir Path directory;

  private StubPeer n2;
  private StubPeer n3;
  private boolean joins = true;

  @BeforeEach
  void startPeers() throws IOException {
    n2 = new StubPeer("n2");
    n3 = new StubPeer("n3");
  }

  @AfterEach
  void stopPeers() {
    n2.close();
    n3.close();
  }

  @Test
  void dataOfAnotherEpochIsRejectedEvenIfTheClusterHasNoLeader() {
    n2.close();
    n3.state = member("c", OTHER);

    assertRejected();
  }

  @Test
  void dataOfAnotherEpochIsRejectedEvenIfASecondServerRunsWithSuchData() {
    n2.state = member("c", OWN);
    n3.state = member("c", OTHER);
    n3.leader = "n3";
    assertRejected();

    n2.leader = "n2";
    assertRejected();
  }

  @Test
  void theRefusalListsTheServersOfEachEpochAndStartsWithTheRemediesThatKeepTheData() {
    n2.state = member("c", OTHER);
    n2.leader = "n2";
    n3.state = member("c", OWN);

    await()
        .untilAsserted(() ->
            assertThatThrownBy(this::start)
                .message()
                .containsSubsequence(
                    "Epoch 7: n1 (this server), n3 at " + n3.member.client() + " (no leader).",
                    "Epoch 8: n2 at " + n2.member.client() + " (has a leader).",
                    "stop the servers of every other epoch",
                    "start without --join",
                    "Only if this data is outdated, move it"));
  }

  @Test
  void aMemberRestartsWithItsCluster() {
    n2.state = member("c", OWN);
    n3.state = member("c", OWN);

    assertStarts();
  }

  @Test
  void aMemberRestartsWhileItsPeersAreDown() {
    stopPeers();

    assertStarts();
  }

  @Test
  void aStrayServerWithOldDataDoesNotKeepAMemberFromItsRunningCluster() {
    n2.state = member("c", OWN);
    n2.leader = "n4";
    n3.state = member("c", OTHER);

    assertStarts();
  }

  @Test
  void neitherANewServerNorAClusterWithAnotherNameKeepsAMemberFromStarting() {
    n2.state = BootstrapState.newBuilder().setCluster("c").build();
    n3.state = member("staging", OTHER);
    n3.leader = "n3";

    assertStarts();
  }

  @Test
  void withoutJoinAServerReturnsToTheClusterOfItsData() {
    joins = false;
    n3.state = member("c", OTHER);

    assertStarts();
  }

  private void assertRejected() {
    await()
        .untilAsserted(() ->
            assertThatThrownBy(this::start)
                .hasMessageContainingAll("data of epoch 7", "Epoch 8: n3 at " + n3.member.client())
                .isInstanceOfSatisfying(
                    DataDirectoryException.class,
                    e -> assertThat(e.isDataLost()).as("would rejoin").isFalse()));
  }

  private void assertStarts() {
    await().untilAsserted(() -> assertThatCode(this::start).doesNotThrowAnyException());
  }

  private void start() throws IOException {
    Member n1 = Member.of("n1", "127.0.0.1:" + FreePorts.next(), "127.0.0.1:1");
    ServerConfig config =
        ServerConfig.builder("c", "n1", List.of(n1, n2.member, n3.member), directory)
            .joins(joins)
            .build();
    try (Security security = Security.open(config.security());
        DataDirectory data = DataDirectory.open(directory, ServersSetting.identity(config))) {
      data.update(data.incarnation().asJoined(OWN));
      FirstStart.run(config, data, security, status -> {});
    }
  }

  private static BootstrapState member(String cluster, long epoch) {
    return BootstrapState.newBuilder().setCluster(cluster).setMember(true).setEpoch(epoch).build();
  }
}
