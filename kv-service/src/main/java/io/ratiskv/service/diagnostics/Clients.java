package io.ratiskv.service.diagnostics;

import io.ratiskv.protocol.v1.ClientList;
import io.ratiskv.service.grpc.CallOrigin;
import io.ratiskv.statemachine.core.KvState;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The clients that have a call open at this server. Thread-safe. */
public final class Clients {
  private static final Comparator<ClientList.Row> MOST_OPEN_FIRST =
      Comparator.<ClientList.Row>comparingLong(
              row -> (long) row.getLeases() + row.getWatches() + row.getReads())
          .thenComparingLong(ClientList.Row::getAgeMillis)
          .reversed();

  final LeaseHolders holders;

  /** The sample that is being taken; null if there is none. */
  volatile @Nullable LoadSample sample;

  private final Map<Client.Id, Client> connected = new ConcurrentHashMap<>();

  public Clients(Supplier<KvState> state) {
    this.holders = new LeaseHolders(state);
  }

  /** Counts a call until {@link #end} is called for it, and returns its client. */
  public Client begin(String principal, CallOrigin origin, Client.Call call) {
    return connected.compute(
        Client.Id.of(principal, origin),
        (id, known) -> {
          Client client = known == null ? new Client(this, id, origin.address()) : known;
          client.opened(call, origin.address());
          return client;
        });
  }

  public void end(Client client, Client.Call call) {
    connected.computeIfPresent(client.id, (id, known) -> known.closed(call) ? known : null);
  }

  /** Forgets the holders of expired leases. Must be called periodically. */
  public void check() {
    holders.forgetExpired();
  }

  boolean isConnected(Client client) {
    return connected.containsKey(client.id);
  }

  ClientList list(int limit) {
    Map<Client.Id, Integer> leases = holders.countByClient();
    long now = System.nanoTime();
    TopRows<ClientList.Row> rows = new TopRows<>(limit, MOST_OPEN_FIRST);
    for (Client client : connected.values()) {
      rows.add(
          ClientList.Row.newBuilder()
              .setClient(client.info())
              .setAgeMillis(TimeUnit.NANOSECONDS.toMillis(Math.max(0, now - client.sinceNanos)))
              .setLeases(leases.getOrDefault(client.id, 0))
              .setWatches(client.open(Client.Call.WATCH))
              .setReads(client.open(Client.Call.READ))
              .build());
    }
    return ClientList.newBuilder().addAllRows(rows.list()).setTotal(rows.total()).build();
  }
}
