package io.ratiskv.service.commit;

import io.ratiskv.protocol.Pacing;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The renewals and pings of idle clients, while they {@linkplain Request#lingerNanos linger} and
 * while an entry that holds nothing else is in flight. The reads of other clients may overtake them
 * in both stages, because none of them is acknowledged yet.
 *
 * <p>Not thread-safe: guarded by the lock of {@link CommitQueue}.
 */
final class IdleRequests {
  /** The lingering requests by client, oldest first. */
  private final Map<Object, List<Request>> lingering = new LinkedHashMap<>();

  /** The entries in flight that reads may overtake, with their clients. */
  private final Map<PendingEntry, Set<Object>> entries = new HashMap<>();

  private int requests;
  private int writes;

  /** The shortest {@link Request#lingerNanos} since nothing lingered. */
  private long lingerNanos;

  /** When the lingering requests last had the chance to share an entry or a leadership check. */
  private long releasedNanos;

  IdleRequests(long now) {
    releasedNanos = now;
  }

  void add(Request request) {
    lingerNanos =
        requests == 0 ? request.lingerNanos() : Math.min(lingerNanos, request.lingerNanos());
    lingering.computeIfAbsent(request.client(), client -> new ArrayList<>()).add(request);
    requests++;
    writes += request instanceof Request.Write ? 1 : 0;
  }

  /** Returns the time until the lingering requests are due; zero or less if they are. */
  long waitNanos(long now) {
    return requests == 0 ? Pacing.UNTIL_ACKNOWLEDGED : releasedNanos + lingerNanos - now;
  }

  /** Returns the number of lingering requests. */
  int size() {
    return requests;
  }

  /** Returns whether a renewal lingers. */
  boolean hasWrites() {
    return writes > 0;
  }

  /** Returns the clients whose requests linger. */
  Set<Object> clients() {
    return Set.copyOf(lingering.keySet());
  }

  /** Removes and returns the lingering requests of one client. */
  List<Request> remove(Object client) {
    List<Request> removed = requests == 0 ? null : lingering.remove(client);
    if (removed == null) {
      return List.of();
    }
    requests -= removed.size();
    writes -= (int) removed.stream().filter(Request.Write.class::isInstance).count();
    return removed;
  }

  /** Removes and returns all lingering requests. The next ones linger from {@code now} on. */
  List<Request> removeAll(long now) {
    releasedNanos = now;
    if (requests == 0) {
      return List.of();
    }
    List<Request> removed = new ArrayList<>(requests);
    lingering.values().forEach(removed::addAll);
    lingering.clear();
    requests = 0;
    writes = 0;
    return removed;
  }

  /** Lets the reads of all other clients overtake an entry. */
  void allowOvertaking(PendingEntry entry, Set<Object> clients) {
    entries.put(entry, clients);
  }

  /** Makes all reads wait for the entries of a client, because its next request must. */
  void forbidOvertaking(Object client) {
    if (!entries.isEmpty()) {
      entries.values().removeIf(clients -> clients.contains(client));
    }
  }

  void finished(PendingEntry entry) {
    entries.remove(entry);
  }

  /** Returns the number of entries in flight that reads may overtake. */
  int entriesInFlight() {
    return entries.size();
  }

  /** Returns the number of writes in those entries. */
  int writesInFlight() {
    int sum = 0;
    for (PendingEntry entry : entries.keySet()) {
      sum += entry.writes();
    }
    return sum;
  }
}
