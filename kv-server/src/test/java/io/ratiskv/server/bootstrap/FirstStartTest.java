package io.ratiskv.server.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.BootstrapState;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.ratis.storage.Incarnation;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.junit.jupiter.api.Test;

/** Tests when a server with an empty data directory may bootstrap a new cluster. */
class FirstStartTest {
  private static final String MINE = "0".repeat(32);
  private static final String LOST = "f".repeat(32);

  private static final List<String> LIST = List.of("n1=h:1/h:101", "n2=h:2/h:102", "n3=h:3/h:103");

  private final Map<String, BootstrapState> answers = new HashMap<>();
  private final Map<String, String> incarnations = new HashMap<>();

  @Test
  void aServerStartsWhenAllOthersAreNew() throws IOException {
    answer("n2", "2", false, Map.of());
    answer("n3", "3", false, Map.of());
    assertThat(ask()).isEmpty();
    assertThat(incarnations).isEqualTo(Map.of("n2", "2", "n3", "3"));
  }

  @Test
  void aServerWaitsForUnreachablePeersAndReportsTheReason() throws IOException {
    answer("n2", "2", false, Map.of());
    assertThat(ask()).isEqualTo(Map.of("n3", "cannot resolve the host name h"));
  }

  @Test
  void aServerStartsWhenAMemberListsItsIncarnation() throws IOException {
    answer("n2", "2", true, Map.of("n1", MINE, "n2", "2", "n3", "3"));
    answer("n3", "3", false, Map.of());
    assertThat(ask()).isEmpty();
  }

  /** The other two servers bootstrapped first, and one crashed before this server polled it. */
  @Test
  void oneMemberThatListsItsIncarnationIsEnoughForAServerToStart() throws IOException {
    answer("n3", "3", true, Map.of("n1", MINE, "n2", "2", "n3", "3"));
    assertThat(ask()).isEmpty();
    assertThat(incarnations).isEqualTo(Map.of("n1", MINE, "n2", "2", "n3", "3"));
  }

  /** Rejoined servers have new ids, so the member lists can differ as well. */
  @Test
  void dataLossIsDetectedEvenIfTheMemberListsDiffer() {
    answer("n2", "2", true, Map.of("n1", LOST, "n2", "2", "n4", "4"));
    assertThatThrownBy(this::ask).isInstanceOf(MemberDataLostException.class);
    answers.put("n2", answers.remove("n2").toBuilder().setServer("n2-2").build());
    assertThatThrownBy(this::ask)
        .isInstanceOf(MemberDataLostException.class)
        .hasMessageContaining("n2-2 at h:2 is a member of it");
  }

  @Test
  void aServerDoesNotStartWithFewerMembersThanTheClusterWasCreatedWith() {
    answer("n2", "2", true, Map.of("n1", MINE, "n2", "2", "n3", "3", "n4", "4", "n5", "5"));
    assertThatThrownBy(this::ask)
        .hasMessageContaining(
            "created with the servers [n1, n2, n3, n4, n5], as n2 says, but this server")
        .hasMessageContaining("[n1, n2, n3]");
  }

  @Test
  void aServerDoesNotStartWhenAMemberListsAnotherIncarnation() {
    answer("n2", "2", false, Map.of());
    answer("n3", "3", true, Map.of("n1", LOST, "n2", "2", "n3", "3"));
    assertThatThrownBy(this::ask)
        .isInstanceOf(MemberDataLostException.class)
        .hasMessageContaining("n3 at h:3 is a member of it");
  }

  @Test
  void aServerDoesNotBootstrapWhenAPeerHasJoinedAnExistingCluster() {
    answer("n2", "2", true, Map.of());
    assertThatThrownBy(this::ask).isInstanceOf(MemberDataLostException.class);
  }

  @Test
  void aServerDoesNotStartWithAServerOfAnotherCluster() {
    answers.put(
        "n2",
        BootstrapState.newBuilder()
            .setCluster("other")
            .setServer("n2")
            .setIncarnation("2")
            .build());
    assertThatThrownBy(this::ask).hasMessageContaining("is server n2 of cluster other");
  }

  @Test
  void aServerDoesNotStartWhenAnotherIsConfiguredWithOtherMembers() {
    answer("n2", "2", false, Map.of());
    BootstrapState answer = answers.get("n2");
    assertThat(answer).isNotNull();
    answers.put("n2", answer.toBuilder().setMembers(2, "n4=h:4/h:104").build());
    assertThatThrownBy(this::ask)
        .hasMessageContaining("n3=h:3/h:103] and n2 has [n1=h:1/h:101, n2=h:2/h:102, n4=h:4");
  }

  @Test
  void aServerDoesNotBootstrapWithAPeerOfAnOlderVersion() {
    answer("n2", "2", false, Map.of());
    BootstrapState answer = answers.get("n2");
    assertThat(answer).isNotNull();
    answers.put("n2", answer.toBuilder().setFeatureLevel(1).build());
    assertThatThrownBy(this::ask)
        .hasMessageEndingWith("n2 supports feature level 1, n1 supports " + FeatureLevel.NEWEST);
  }

  private void answer(
      String id, String incarnation, boolean asMember, Map<String, String> initialMembers) {
    answers.put(
        id,
        BootstrapState.newBuilder()
            .setCluster("c")
            .setServer(id)
            .setIncarnation(incarnation)
            .setMember(asMember)
            .putAllInitialMembers(initialMembers)
            .addAllMembers(asMember ? List.of() : LIST)
            .setFeatureLevel(FeatureLevel.NEWEST)
            .build());
  }

  private BootstrapState answerOf(String endpoint) {
    BootstrapState answer = answers.get(endpoint.replace("h:", "n"));
    if (answer == null) {
      throw Status.UNAVAILABLE
          .withDescription("cannot resolve the host name h")
          .asRuntimeException();
    }
    return answer;
  }

  private Map<String, String> ask() throws IOException {
    List<Member> members = List.of(member("n1", 1), member("n2", 2), member("n3", 3));
    ServerConfig config = ServerConfig.builder("c", "n1", members, Path.of("d")).build();
    Incarnation incarnation =
        new Incarnation(
            new ServerIdentity("c", "n1"), MINE, Incarnation.Status.NEW, Map.of(), false, 0);
    return new FirstStart(config, incarnation, this::answerOf).ask(incarnations);
  }

  private static Member member(String id, int port) {
    return new Member(id, new Member.Endpoint("h", port), new Member.Endpoint("h", port + 100));
  }
}
