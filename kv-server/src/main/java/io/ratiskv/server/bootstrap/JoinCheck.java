package io.ratiskv.server.bootstrap;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.mapping;

import io.ratiskv.protocol.v1.BootstrapState;
import io.ratiskv.ratis.storage.DataDirectoryException;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;

/**
 * Keeps a server that is told to join a cluster from starting with the data of another one. A
 * majority of such servers would revive the cluster that a restore or a fork has replaced.
 *
 * <p>The setting often stays after a join, so a member must still restart while its peers are down.
 * The check therefore asks them concurrently, and relies only on those that respond.
 */
final class JoinCheck {
  private record Reply(Member server, BootstrapState state) {
    long epoch() {
      return state.getEpoch();
    }
  }

  private final ServerConfig config;
  private final PeerAdminClient peers;

  JoinCheck(ServerConfig config, PeerAdminClient peers) {
    this.config = config;
    this.peers = peers;
  }

  /**
   * Rejects the data if a configured server has another epoch, unless only the data's own cluster
   * has a leader. Waits for silent servers for two seconds, or for four if no server responds.
   *
   * @param epoch the epoch of this server's data
   */
  void run(long epoch) throws DataDirectoryException {
    List<Reply> replies = askAll();
    List<Reply> others = replies.stream().filter(reply -> reply.epoch() != epoch).toList();
    if (others.isEmpty()) {
      return;
    }
    List<Reply> led = replies.stream().filter(this::hasLeader).toList();
    if (led.isEmpty() || led.stream().anyMatch(others::contains)) {
      throw DataDirectoryException.unusable(refusal(epoch, replies, led));
    }
  }

  /** Returns the servers that respond as members of a cluster with this server's cluster name. */
  private List<Reply> askAll() {
    return PeerAdminClient.askOthersPatiently(
            config,
            PeerAdminClient.ALL_REPLIES,
            server -> new Reply(server, peers.bootstrapState(server.client().toString())))
        .stream()
        .filter(reply ->
            reply.state().getMember() && reply.state().getCluster().equals(config.cluster()))
        .toList();
  }

  /** This server cannot tell which epoch is current, so the remedy that keeps its data is first. */
  private String refusal(long epoch, List<Reply> replies, List<Reply> led) {
    Reply own = new Reply(config.self(), BootstrapState.newBuilder().setEpoch(epoch).build());
    Map<Long, String> serversByEpoch =
        Stream.concat(Stream.of(own), replies.stream())
            .collect(
                groupingBy(
                    Reply::epoch,
                    LinkedHashMap::new,
                    mapping(reply -> describe(reply, led.contains(reply)), joining(", "))));
    String epochs =
        serversByEpoch.entrySet().stream()
            .map(each -> "Epoch " + Long.toUnsignedString(each.getKey()) + ": " + each.getValue())
            .collect(joining(". "));
    return String.format(
        "--join: %s has the data of epoch %s, but a restore, a fork or a new cluster separates the"
            + " servers that respond. %s. Nothing was changed. If this data is current, keep it:"
            + " stop the servers of every other epoch, remove them from the servers setting, or"
            + " start without --join. Only if this data is outdated, move it elsewhere to join the"
            + " other cluster",
        config.data(), Long.toUnsignedString(epoch), epochs);
  }

  private String describe(Reply reply, boolean hasLeader) {
    Member server = reply.server();
    return server.equals(config.self())
        ? server.id() + " (this server)"
        : "%s at %s (%s)"
            .formatted(server.id(), server.client(), hasLeader ? "has a leader" : "no leader");
  }

  private boolean hasLeader(Reply reply) {
    try {
      return !peers.status(reply.server().client().toString()).getLeader().isEmpty();
    } catch (StatusRuntimeException e) {
      return false;
    }
  }
}
