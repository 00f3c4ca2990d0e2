package io.ratiskv.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.ratis.MemberNames;
import io.ratiskv.service.security.ClientLimits;
import io.ratiskv.service.security.SecurityConfig;
import io.ratiskv.service.security.TlsFiles;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class ServerConfigTest {
  private static final Member N1 = member("n1", 7001, 7101);
  private static final Member N2 = member("n2", 7002, 7102);

  @Test
  void aServerIdThatIsNotAmongTheMembersIsRejected() {
    assertThatThrownBy(() -> config("c", "n3", N1, N2)).hasMessageContaining("n3 is not one of");
  }

  @Test
  void aDuplicateIdOrEndpointIsRejected() {
    assertThatThrownBy(() -> config("c", "n1", N1, member("n1", 1, 2)))
        .hasMessageContaining("duplicate server ID n1");
    assertThatThrownBy(() -> config("c", "n1", N1, member("n2", 7101, 2)))
        .hasMessageContaining("duplicate address 127.0.0.1:7101");
  }

  @Test
  void aHostNameWithAnUnderscoreIsRejectedOnlyWithTls() {
    List<Member> members = List.of(N1, Member.of("n2", "kv_2:1", "kv_2:2"));
    ServerConfig.Builder config = ServerConfig.builder("c", "n1", members, Path.of("x"));
    assertThatCode(config::build).doesNotThrowAnyException();
    TlsFiles files = new TlsFiles(Path.of("cert"), Path.of("key"), null);
    SecurityConfig tls = new SecurityConfig(files, null, null, false, ClientLimits.DEFAULT);
    assertThatThrownBy(() -> config.security(tls).build()).hasMessageContaining("n2 has: kv_2");
  }

  @Test
  void autoRejoinRequiresAnIdShortEnoughForASuffix() {
    String longest = "n".repeat(55);
    String later = MemberNames.randomId(longest);
    assertThat(rejoining(longest).as(later).self().id()).isEqualTo(later);
    assertThatThrownBy(() -> rejoining(longest + "n"))
        .hasMessageContaining("an ID of at most 55 characters");
  }

  private static ServerConfig rejoining(String id) {
    return ServerConfig.builder("c", id, List.of(member(id, 7001, 7101)), Path.of("x"))
        .autoRejoin(true)
        .build();
  }

  @Test
  void aSegmentIsAQuarterOfTheLogBetweenTwoSnapshots() {
    assertThat(segment(1 << 20)).isEqualTo(256 << 10);
    assertThat(segment(1)).as("never tiny").isEqualTo(64 << 10);
    assertThat(segment(SnapshotPolicy.NEVER)).isEqualTo(32 << 20);
  }

  @Test
  void errorsNameTheInvalidEndpoint() {
    assertThat(Member.Endpoint.parse("[::1]:7001")).isEqualTo(new Member.Endpoint("[::1]", 7001));
    assertThatThrownBy(() -> Member.Endpoint.parse("host")).hasMessageContaining("'host'");
    assertThatThrownBy(() -> Member.Endpoint.parse("host:x"))
        .hasMessageContaining("no port number");
    assertThatThrownBy(() -> Member.Endpoint.parse("host:65536")).hasMessageContaining("65536");
    assertThatThrownBy(() -> Member.Endpoint.parse("::1:7001")).hasMessageContaining("'::1'");
    assertThatThrownBy(() -> Member.Endpoint.parse("a b:1")).hasMessageContaining("'a b'");
    assertThatThrownBy(() -> Member.Endpoint.parse(":1")).hasMessageContaining("not host:port");
    assertThatThrownBy(() -> member("a b", 1, 2)).hasMessageContaining("'a b'");
  }

  private static long segment(long bytes) {
    return ServerConfig.builder("c", "n1", List.of(N1), Path.of("x"))
        .snapshots(new SnapshotPolicy(bytes, -1))
        .build()
        .segmentBytes();
  }

  private static ServerConfig config(String cluster, String id, Member... members) {
    return ServerConfig.builder(cluster, id, List.of(members), Path.of("x")).build();
  }

  private static Member member(String id, int client, int raft) {
    return new Member(
        id, new Member.Endpoint("127.0.0.1", client), new Member.Endpoint("127.0.0.1", raft));
  }
}
