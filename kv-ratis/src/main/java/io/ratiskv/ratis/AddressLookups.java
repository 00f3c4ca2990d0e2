package io.ratiskv.ratis;

import io.ratiskv.protocol.HostNames;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import io.ratiskv.statemachine.runtime.TaskMonitor;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadFactory;

/**
 * Compares addresses by what they resolve to. It resolves each address once, so its answers agree
 * with each other. A comparison blocks until its lookups have ended. Not thread-safe.
 */
final class AddressLookups {
  private final ThreadFactory threads = DaemonThreads.named("kv-lookup");
  private final Map<String, CompletableFuture<List<InetSocketAddress>>> lookups = new HashMap<>();

  /** Starts the lookups for these servers together, so that their timeouts do not add up. */
  void start(List<Peer> servers) {
    for (Peer server : servers) {
      var _ = lookup(server.raft());
      var _ = lookup(server.client());
    }
  }

  /** Returns whether two addresses are equal, or resolve to a common IP address and port. */
  boolean isSame(String one, String other) {
    return one.equals(other) || !Collections.disjoint(lookup(one).join(), lookup(other).join());
  }

  boolean bothResolve(String one, String other) {
    return !lookup(one).join().isEmpty() && !lookup(other).join().isEmpty();
  }

  private CompletableFuture<List<InetSocketAddress>> lookup(String address) {
    return lookups.computeIfAbsent(
        address,
        key ->
            TaskMonitor.supplyAsync(() -> resolve(key), task -> threads.newThread(task).start()));
  }

  private static List<InetSocketAddress> resolve(String address) {
    try {
      return HostNames.addresses(address);
    } catch (UnknownHostException e) {
      return List.of();
    }
  }
}
