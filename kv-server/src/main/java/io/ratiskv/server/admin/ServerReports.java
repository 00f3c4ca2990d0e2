package io.ratiskv.server.admin;

import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.ratis.AppliedIndices;
import io.ratiskv.ratis.Peer;
import io.ratiskv.server.bootstrap.PeerAdminClient;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import io.ratiskv.statemachine.runtime.TaskMonitor;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Asks other servers, on their client ports, what a membership change depends on. Thread-safe. */
public final class ServerReports implements AppliedIndices {
  /** Enough for one request to each member of a large cluster. Idle threads exit. */
  private static final int THREADS = 8;

  private final Executor threads = DaemonThreads.pool("kv-server-reports", THREADS);
  private final Supplier<PeerAdminClient> client;

  /** Creates an instance whose requests use a client that is bound to this server's cluster. */
  public ServerReports(Supplier<PeerAdminClient> client) {
    this.client = client;
  }

  @Override
  public CompletableFuture<OptionalLong> of(Peer server) {
    return ask(
        () -> {
          ServerStatus status = client.get().status(server.client());
          return status.getServer().equals(server.id())
              ? OptionalLong.of(status.getAppliedIndex())
              : OptionalLong.empty();
        },
        OptionalLong.empty());
  }

  /** Completes with the highest feature level that a server supports; 0 if it does not respond. */
  public CompletableFuture<Integer> featureLevel(Peer server) {
    return ask(() -> client.get().featureLevel(server.client()), 0);
  }

  private <T> CompletableFuture<T> ask(Supplier<T> request, T unknown) {
    return TaskMonitor.supplyAsync(request, threads).exceptionally(failure -> unknown);
  }
}
