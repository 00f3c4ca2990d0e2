package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvException;
import io.ratiskv.client.ServerStatus;
import io.ratiskv.server.config.Member;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Waits until a cluster has settled: its leader is ready, and every server follows that leader. A
 * quorum serves calls earlier, while another server is starting or does not know the leader yet.
 */
public final class Settled {
  private Settled() {}

  /** Waits for members that have no TLS. */
  public static void await(List<Member> members) {
    try (KvAdmin admin = KvAdmin.withTimeout(Eventually.TIMEOUT)) {
      await(
          members,
          member -> {
            try {
              return Optional.of(admin.status(member.client().toString()));
            } catch (KvException e) {
              return Optional.empty();
            }
          });
    }
  }

  /** Waits for servers whose status is empty while they do not respond. */
  public static <S> void await(List<S> servers, Function<S, Optional<ServerStatus>> status) {
    Eventually.eventually(
        "all servers follow one leader",
        () -> {
          List<ServerStatus> all = servers.stream().map(status).flatMap(Optional::stream).toList();
          assertThat(all)
              .hasSameSizeAs(servers)
              .anyMatch(each -> each.raft().role() == ServerStatus.Role.LEADER && each.ready());
          assertThat(
                  all.stream()
                      .map(each -> each.raft().leader() + " in term " + each.raft().term())
                      .distinct())
              .hasSize(1);
        });
  }

  /**
   * Waits until the servers have applied the same entries, including every write that was
   * acknowledged before this call, and compares their digests.
   *
   * <p>A leader replies while it is still applying an entry, so only the commit index of a ready
   * leader covers those writes. A status samples the applied index and the digest at different
   * moments, so the digest's own index must match too.
   */
  public static <S> void awaitEqualDigests(
      List<S> servers, Function<S, Optional<ServerStatus>> status) {
    await(servers, status);
    List<ServerStatus> all = new ArrayList<>();
    Eventually.eventually(
        "all servers have applied the same entries",
        () -> {
          all.clear();
          servers.forEach(server -> status.apply(server).ifPresent(all::add));
          assertThat(all)
              .hasSameSizeAs(servers)
              .allMatch(each -> each.raft().commitIndex() == each.raft().appliedIndex())
              .extracting(each -> each.raft().appliedIndex())
              .containsOnly(all.get(0).raft().appliedIndex());
          assertThat(all)
              .extracting(each -> each.data().digestIndex())
              .containsOnly(all.get(0).data().digestIndex());
        });
    assertThat(all.stream().map(each -> each.data().digest()).distinct())
        .as("digests of %s", all)
        .hasSize(1);
  }
}
