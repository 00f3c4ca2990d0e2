package io.ratiskv.server.bootstrap;

import io.ratiskv.protocol.v1.BootstrapState;
import io.ratiskv.ratis.storage.DataDirectoryException;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import io.ratiskv.statemachine.runtime.TaskMonitor;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;

/**
 * Keeps a server that is told to join a cluster from starting with the data of another one. A
 * majority of such servers would revive the cluster that a restore or a fork has replaced.
 *
 * <p>The setting often stays after a join, so a member must still restart while its peers are down.
 * The check therefore asks them concurrently, and relies only on those that respond.
 */
final class JoinCheck {
  /** A configured server that is a member of a cluster with this server's cluster name. */
  private record Reply(String endpoint, long epoch) {}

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
    if (replies.isEmpty()) {
      // The first call of a process loads gRPC and TLS, which can use up its timeout.
      replies = askAll();
    }
    List<Reply> others = replies.stream().filter(reply -> reply.epoch() != epoch).toList();
    if (others.isEmpty()) {
      return;
    }
    List<Reply> led = replies.stream().filter(this::hasLeader).toList();
    if (led.isEmpty() || led.stream().anyMatch(others::contains)) {
      throw DataDirectoryException.unusable(
          String.format(
              "--join: %s has the data of epoch %d, but the server at %s belongs to epoch %d, so a"
                  + " restore, a fork or a new cluster separates them. Nothing was changed. To join"
                  + " that server's cluster, move this data elsewhere. To return to the cluster of"
                  + " this data, start without --join",
              config.data(), epoch, others.get(0).endpoint(), others.get(0).epoch()));
    }
  }

  private List<Reply> askAll() {
    Executor threads = DaemonThreads.pool("kv-join-check", config.members().size());
    List<CompletableFuture<Optional<Reply>>> calls =
        config.members().stream()
            .filter(member -> !member.equals(config.self()))
            .map(member -> TaskMonitor.supplyAsync(() -> ask(member.client().toString()), threads))
            .toList();
    return calls.stream().flatMap(call -> call.join().stream()).toList();
  }

  private Optional<Reply> ask(String endpoint) {
    try {
      BootstrapState state = peers.bootstrapState(endpoint);
      return state.getMember() && state.getCluster().equals(config.cluster())
          ? Optional.of(new Reply(endpoint, state.getEpoch()))
          : Optional.empty();
    } catch (StatusRuntimeException e) {
      return Optional.empty();
    }
  }

  private boolean hasLeader(Reply reply) {
    try {
      return !peers.status(reply.endpoint()).getLeader().isEmpty();
    } catch (StatusRuntimeException e) {
      return false;
    }
  }
}
