package io.ratiskv.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.ServerIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the stored member addresses of a new cluster, and when the settings may change them. */
class MemberAddressesTest {
  @TempDir Path temp;

  private DataDirectory directory;
  private RaftDirectory raft;

  @BeforeEach
  void write() throws IOException {
    directory = DataDirectory.open(temp.resolve("data"), new ServerIdentity("orders", "n1"));
    raft = directory.raftDirectory();
    NewCluster.write(
        directory,
        directory.incarnation(),
        members("n1=h:1/a:1", "n2=h:2/b:1"),
        FeatureLevel.NEWEST);
  }

  @AfterEach
  void close() throws IOException {
    directory.close();
  }

  @Test
  void anEmptyClusterAdoptsItsMembersNewAddresses() throws IOException {
    NewCluster.updateEndpoints(raft, members("n1=h:1/a:1", "n2=h:3/c:2"));
    assertThat(addresses()).containsExactly("a:1", "c:2");
  }

  @Test
  void anEmptyClusterKeepsItsMembersWhenOthersAreConfigured() throws IOException {
    NewCluster.updateEndpoints(raft, members("n1=h:1/a:1", "n3=h:2/b:1"));
    NewCluster.updateEndpoints(raft, members("n1=h:1/d:1"));
    assertThat(addresses()).containsExactly("a:1", "b:1");
  }

  @Test
  void membersFromTheLogKeepTheirEndpoints() throws IOException {
    LogEntryProto initial = raft.members();
    Files.write(
        raft.membersFile(), initial.toBuilder().setTerm(1).setIndex(1).build().toByteArray());
    NewCluster.updateEndpoints(raft, members("n1=h:1/a:1", "n2=h:3/c:2"));
    assertThat(addresses()).containsExactly("a:1", "b:1");
  }

  @Test
  void matchingPortsCauseNoWarningEvenIfTheHostDiffers() throws IOException {
    assertThat(raft.addressWarning(peer("n1=h:1/a:1"))).isEmpty();
    assertThat(raft.addressWarning(peer("n1=10.0.0.1:1/10.0.0.1:1"))).isEmpty();
  }

  @Test
  void aChangedPortCausesAWarningThatNamesBothAddresses() throws IOException {
    assertThat(raft.addressWarning(peer("n1=h:8001/a:1")).orElseThrow())
        .contains("n1", "h:8001", "h:1", "kv rejoin");
    assertThat(raft.addressWarning(peer("n1=h:1/a:8101")).orElseThrow()).contains("a:8101", "a:1");
  }

  @Test
  void aJoiningServerGetsNoAddressWarning() throws IOException {
    assertThat(raft.addressWarning(peer("n3=h:3/a:3"))).isEmpty();
  }

  private List<String> addresses() throws IOException {
    return raft.members().getConfigurationEntry().getPeersList().stream()
        .map(RaftPeerProto::getAddress)
        .toList();
  }

  private static List<Peer> members(String... members) {
    return Stream.of(members).map(MemberAddressesTest::peer).toList();
  }

  private static Peer peer(String text) {
    String[] parts = text.split("[=/]", -1);
    return new Peer(parts[0], parts[1], parts[2]);
  }
}
