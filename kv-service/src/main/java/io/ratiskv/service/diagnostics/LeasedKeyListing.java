package io.ratiskv.service.diagnostics;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.ClientInfo;
import io.ratiskv.protocol.v1.LeasedKeyList;
import io.ratiskv.protocol.v1.ListLeasedKeysRequest;
import io.ratiskv.ratis.Raft;
import io.ratiskv.ratis.server.AdminFailures;
import io.ratiskv.service.commit.ClusterClock;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.Lease;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Lookup;
import io.ratiskv.statemachine.core.map.Value;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * One listing of the leased keys. It uses the index of the leases, so its work does not depend on
 * the other keys. No entry can be applied while it reads that index, so it takes short steps. Not
 * thread-safe.
 */
final class LeasedKeyListing {
  private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private static final Comparator<LeasedKeyList.Row> OLDEST_FIRST =
      Comparator.comparingLong(LeasedKeyList.Row::getVersion)
          .thenComparing(LeasedKeyList.Row::getKey, ByteString.unsignedLexicographicalComparator());

  private final Raft raft;
  private final ClusterClock clock;
  private final Clients clients;
  private final ByteString prefix;
  private final Iterator<Long> remaining;
  private final TopRows<LeasedKeyList.Row> rows;

  /** The keys of the current step, the lease of each, and their values. */
  private final List<Bytes> keys = new ArrayList<>();

  private final List<Lease> leases = new ArrayList<>();
  private @Nullable Lookup values;

  LeasedKeyListing(Raft raft, ClusterClock clock, Clients clients, ListLeasedKeysRequest request) {
    this.raft = raft;
    this.clock = clock;
    this.clients = clients;
    this.prefix = request.getPrefix();
    this.remaining = raft.state().leaseIndex().ids().iterator();
    this.rows = new TopRows<>(request.getLimit(), OLDEST_FIRST);
  }

  /** Takes a step. Returns the list after the last step, and null before. */
  @Nullable LeasedKeyList step() {
    keys.clear();
    leases.clear();
    values = null;
    if (!raft.readAt(0, this::capture) || values == null) {
      throw AdminFailures.retryable("the server is loading its state");
    }
    try (Lookup captured = values) {
      for (int i = 0; i < keys.size(); i++) {
        Value value = captured.take(i);
        if (value != null) {
          rows.add(row(keys.get(i), value, leases.get(i)));
        }
      }
    }
    return remaining.hasNext()
        ? null
        : LeasedKeyList.newBuilder().addAllRows(rows.list()).setTotal(rows.total()).build();
  }

  private void capture(KvState state) {
    long start = System.nanoTime();
    for (boolean hasTime = true; hasTime && remaining.hasNext(); ) {
      Lease lease = state.leaseIndex().get(remaining.next());
      if (lease != null) {
        for (Bytes key : state.leaseIndex().keysOf(lease)) {
          if (key.toByteString().startsWith(prefix)) {
            keys.add(key);
            leases.add(lease);
          }
        }
      }
      hasTime = keys.size() < Limits.MAX_LEASE_KEYS && System.nanoTime() - start < STEP_NANOS;
    }
    values = state.lookUp(List.copyOf(keys));
  }

  private LeasedKeyList.Row row(Bytes key, Value value, Lease lease) {
    Client holder = clients.holders.of(lease.id());
    return LeasedKeyList.Row.newBuilder()
        .setKey(key.toByteString())
        .setVersion(value.version())
        .setExpiresAfterMillis(Math.max(1, lease.deadlineMillis() - clock.millis()))
        .setClient(
            holder == null
                ? ClientInfo.newBuilder().setPrincipal(lease.principal()).build()
                : holder.info())
        .setConnected(holder != null && clients.isConnected(holder))
        .build();
  }
}
