package io.ratiskv.service.diagnostics;

import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.Lease;
import io.ratiskv.statemachine.core.Reply;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The client that last opened or renewed each lease at this server. A new leader learns them from
 * the next renewals. Thread-safe.
 */
final class LeaseHolders {
  private final Supplier<KvState> state;
  private final Map<Long, Client> byLease = new ConcurrentHashMap<>();

  LeaseHolders(Supplier<KvState> state) {
    this.state = state;
  }

  /** Returns the observer that updates the holders of a batch's leases once it is applied. */
  Consumer<Reply> observer(Client client, List<Operation> batch) {
    List<Long> leases = addLeases(batch, null);
    if (leases == null) {
      return Client.NO_OBSERVER;
    }
    return reply -> leases.forEach(id -> update(id, client));
  }

  /** Creates the list only if it is needed, which it is not for most batches. */
  private static @Nullable List<Long> addLeases(
      List<Operation> operations, @Nullable List<Long> found) {
    List<Long> leases = found;
    for (int i = 0; i < operations.size(); i++) {
      Operation operation = operations.get(i);
      switch (operation.getKind()) {
        case OPEN_LEASE, RENEW_LEASE, CLOSE_LEASE -> {
          leases = leases == null ? new ArrayList<>() : leases;
          leases.add(operation.getLease());
        }
        case TRANSACTION -> {
          leases = addLeases(operation.getTransaction().getThenList(), leases);
          leases = addLeases(operation.getTransaction().getOtherwiseList(), leases);
        }
        default -> {}
      }
    }
    return leases;
  }

  private void update(long id, Client client) {
    Lease lease = state.get().leaseIndex().get(id);
    if (lease == null) {
      byLease.remove(id);
    } else if (lease.principal().equals(client.id.principal())) {
      byLease.put(id, client);
    }
  }

  @Nullable Client of(long lease) {
    return byLease.get(lease);
  }

  Map<Client.Id, Integer> countByClient() {
    Map<Client.Id, Integer> counts = new HashMap<>();
    byLease.forEach((id, client) -> {
      if (isOpen(id)) {
        counts.merge(client.id, 1, Integer::sum);
      }
    });
    return counts;
  }

  /** Bounds the map by the number of open leases, without passing over it at each call. */
  void forgetExpired() {
    int open = state.get().leases();
    if (byLease.size() > open + open / 8) {
      byLease.keySet().removeIf(id -> !isOpen(id));
    }
  }

  private boolean isOpen(long id) {
    return state.get().leaseIndex().get(id) != null;
  }
}
