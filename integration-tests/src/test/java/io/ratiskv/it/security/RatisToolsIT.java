package io.ratiskv.it.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Comparator.comparing;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.ratiskv.it.Eventually;
import io.ratiskv.it.JvmServers;
import io.ratiskv.it.Settled;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.service.security.SecurityConfig;
import io.ratiskv.testing.Slow;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.protocol.GroupInfoReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.retry.RetryPolicies;
import org.apache.ratis.shell.cli.sh.RatisShell;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests Ratis's own tools against the {@code --ratis-admin} port. */
@Slow
class RatisToolsIT {
  private static final Pattern LEADER = Pattern.compile("leader info: (\\w+)\\(");

  /** Far less than the six minutes for which the shell retries. */
  private static final Duration TIMEOUT = Duration.ofSeconds(40);

  /** Each server has another port, so that a tool can reach only the one that it was given. */
  private final Map<String, Integer> adminPorts = new HashMap<>();

  private final JvmServers servers = new JvmServers();

  /** The shell's credentials; null for plaintext. */
  private Parameters tls;

  @TempDir Path folder;

  @AfterEach
  void stop() throws IOException {
    servers.killAll();
    assertThat(servers.halts).isEmpty();
  }

  private List<Member> start(int size, Function<String, SecurityConfig> security) {
    List<Member> members =
        IntStream.rangeClosed(1, size)
            .mapToObj(i -> new Member("n" + i, endpoint(), endpoint()))
            .toList();
    servers.startTogether(
        members.stream().map(each -> config(each, members, security.apply(each.id()))).toList());
    return members;
  }

  private static Member.Endpoint endpoint() {
    return new Member.Endpoint("127.0.0.1", FreePorts.next());
  }

  private ServerConfig config(Member member, List<Member> members, SecurityConfig security) {
    Member.Endpoint admin = endpoint();
    adminPorts.put(member.id(), admin.port());
    return ServerConfig.builder("tools", member.id(), members, folder.resolve(member.id()))
        .security(security)
        .ratisAdmin(admin)
        .build();
  }

  /** Runs the shell, with its own retry policy, on a member's host. Returns what it prints. */
  private String shell(boolean succeeds, Member host, String command) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(bytes, true, UTF_8);
    RatisShell shell =
        tls == null
            ? new RatisShell(out)
            : RatisShell.newBuilder().setPrintStream(out).setParameters(tls).build();
    String[] words = (command + " -peers 127.0.0.1:" + adminPorts.get(host.id())).split(" ", -1);
    PrintStream original = System.out;
    // The shell prints some failures there.
    System.setOut(out);
    try {
      int result = assertTimeoutPreemptively(TIMEOUT, () -> shell.run(words), command);
      assertThat(result == 0).as("%s: %s", command, bytes.toString(UTF_8)).isEqualTo(succeeds);
      return bytes.toString(UTF_8);
    } finally {
      System.setOut(original);
    }
  }

  /** Returns the members in this order: the leader, once all know it, and then its followers. */
  private List<Member> byRole(List<Member> members) {
    Set<String> named = new HashSet<>();
    Eventually.eventually(
        "one leader",
        () -> {
          named.clear();
          members.forEach(each -> named.add(leader(shell(true, each, "group info"))));
          assertThat(named).hasSize(1);
        });
    return members.stream().sorted(comparing(each -> !named.contains(each.id()))).toList();
  }

  /** Runs a command that changes the leader, which fails while a new leader is not ready. */
  private void elect(Member host, String command) {
    Eventually.eventually(command, () -> shell(true, host, command));
  }

  private void assertTransferAndSnapshotsWorkFromAFollower(List<Member> members)
      throws IOException {
    List<Member> roles = byRole(members);
    Member host = roles.get(1);
    Member next = roles.get(2);
    elect(host, "election transfer -address " + next.raft());
    assertThat(byRole(members).get(0)).isEqualTo(next);

    for (Member member : List.of(host, next)) {
      String said = shell(true, host, "snapshot create -peerId " + member.id());
      String index =
          said.substring(said.indexOf("index is ") + "index is ".length()).split("\\D", 2)[0];
      try (Stream<Path> files = Files.walk(folder.resolve(member.id()))) {
        assertThat(files.map(file -> file.getFileName().toString()))
            .anyMatch(name -> name.matches("snapshot\\.\\d+_" + index));
      }
    }
  }

  @Test
  void everyCommandOfTheShellWorksOnAFollowersHostOrNamesTheCommandToUse() throws IOException {
    List<Member> members = start(3, id -> SecurityConfig.NONE);
    assertTransferAndSnapshotsWorkFromAFollower(members);
    List<Member> roles = byRole(members);
    Member host = roles.get(1);
    Member other = roles.get(2);
    assertThat(shell(true, host, "group list -peerId " + other.id())).contains("is in 1 groups");

    for (String refused :
        List.of(
            "peer add -peerId n4 -address " + endpoint(),
            "peer remove -peerId " + other.id(),
            "peer setPriority -addressPriority " + other.raft() + "|2",
            "election pause -address " + other.raft(),
            "election resume -address " + other.raft())) {
      assertThat(shell(false, host, refused)).contains("use 'kv member");
    }

    elect(host, "election stepDown");
    assertThat(byRole(members).get(0)).isEqualTo(host);
    elect(host, "election transfer -timeout 10 -address " + other.raft());
    assertThat(byRole(members).get(0)).isEqualTo(other);

    Member dead = roles.get(0);
    servers.kill(dead.id());
    assertThat(shell(false, host, "snapshot create -peerId " + dead.id()))
        .contains("'kv snapshot'");
    assertThat(shell(false, host, "election transfer -address " + dead.raft()))
        .contains("'kv member transfer'", "TransferLeadershipException");
    elect(byRole(List.of(host, other)).get(0), "election stepDown");
  }

  @Test
  void membersWithTheSamePortOnTheirOwnLoopbackAddressesAreAdvertisedThere() throws IOException {
    int admin = FreePorts.next();
    List<Member> members =
        List.of(
            new Member("n1", endpoint(), endpoint()),
            new Member("n2", endpoint(), new Member.Endpoint("127.0.0.2", FreePorts.next())));
    servers.startTogether(
        members.stream()
            .map(each ->
                ServerConfig.builder("tools", each.id(), members, folder.resolve(each.id()))
                    .ratisAdmin(new Member.Endpoint(each.raft().host(), admin))
                    .build())
            .toList());
    RaftPeer first = RaftPeer.newBuilder().setId("n1").setAddress("127.0.0.1:" + admin).build();
    try (RaftClient client =
        RaftClient.newBuilder()
            .setProperties(new RaftProperties())
            .setRaftGroup(RaftGroup.valueOf(RaftGroupId.randomId(), first))
            .build()) {
      var groups = client.getGroupManagementApi(first.getId());
      assertThat(groups.info(groups.list().getGroupIds().get(0)).getGroup().getPeers())
          .extracting(RaftPeer::getAdminAddress)
          .containsExactlyInAnyOrder("127.0.0.1:" + admin, "127.0.0.2:" + admin);
    }
  }

  @Test
  void aMovedClusterShowsOnlyItsNewAddresses() throws IOException {
    List<Member> before = twoMembers();
    servers.startTogether(before.stream().map(each -> config(each, before).build()).toList());
    Settled.await(before);
    servers.killAll();
    List<Member> after = twoMembers();
    Member.Endpoint admin = endpoint();
    servers.startTogether(
        List.of(
            config(after.get(0), after).ratisAdmin(admin).build(),
            config(after.get(1), after).build()));
    Settled.await(after);

    RaftPeer first = RaftPeer.newBuilder().setId("n1").setAddress(admin.toString()).build();
    try (RaftClient client =
        RaftClient.newBuilder()
            .setProperties(new RaftProperties())
            .setRaftGroup(RaftGroup.valueOf(RaftGroupId.randomId(), first))
            .build()) {
      var groups = client.getGroupManagementApi(first.getId());
      GroupInfoReply info = groups.info(groups.list().getGroupIds().get(0));
      String shown =
          List.of(info.getGroup(), info.getRoleInfoProto(), info.getCommitInfos(), info.getConf())
              .toString();
      assertThat(shown)
          .contains(after.stream().map(each -> each.raft().toString()).toList())
          .doesNotContain(before.stream().map(each -> each.raft().toString()).toList());
    }
  }

  private static List<Member> twoMembers() {
    return List.of(
        new Member("n1", endpoint(), endpoint()), new Member("n2", endpoint(), endpoint()));
  }

  private ServerConfig.Builder config(Member self, List<Member> members) {
    return ServerConfig.builder("tools", self.id(), members, folder.resolve(self.id()));
  }

  @Test
  void withTlsAFollowerActsForAnAdminOnTheOtherMembers() throws IOException {
    TlsFolder files = new TlsFolder(folder);
    Map<String, SecurityConfig> security = new HashMap<>();
    for (String id : List.of("n1", "n2", "n3")) {
      security.put(id, files.server(id, null));
    }
    files.client(files.clients, "admin", "ops");
    tls = parameters(files, "ops");
    assertTransferAndSnapshotsWorkFromAFollower(start(3, security::get));
  }

  private static String leader(String info) {
    Matcher matcher = LEADER.matcher(info);
    assertThat(matcher.find()).as(info).isTrue();
    return matcher.group(1);
  }

  @Test
  void withTlsOnlyTheAdminRoleReachesTheRatisAdminService() throws IOException {
    TlsFolder files = new TlsFolder(folder);
    SecurityConfig security = files.server("n1", null);
    start(1, id -> security);
    files.client(files.clients, "admin", "ops");
    files.client(files.clients, "client", "nosy");
    RaftPeerId server = RaftPeerId.valueOf("n1");
    try (RaftClient ops = client(files, "ops");
        RaftClient nosy = client(files, "nosy")) {
      assertThat(ops.getGroupManagementApi(server).list().getGroupIds()).hasSize(1);
      assertThatThrownBy(() -> nosy.getGroupManagementApi(server).list())
          .hasStackTraceContaining("with the admin role");
    }
  }

  private static Parameters parameters(TlsFolder files, String name) {
    Parameters parameters = new Parameters();
    GrpcConfigKeys.TLS.setConf(
        parameters,
        new GrpcTlsConfig(
            files.path(name + ".key").toFile(),
            files.path(name + ".crt").toFile(),
            files.path("peers-ca.crt").toFile(),
            true));
    return parameters;
  }

  private RaftClient client(TlsFolder files, String name) {
    return RaftClient.newBuilder()
        .setProperties(new RaftProperties())
        .setParameters(parameters(files, name))
        .setRetryPolicy(RetryPolicies.noRetry())
        .setRaftGroup(
            RaftGroup.valueOf(
                RaftGroupId.randomId(),
                RaftPeer.newBuilder()
                    .setId("n1")
                    .setAddress("127.0.0.1:" + adminPorts.get("n1"))
                    .build()))
        .build();
  }
}
