package io.ratiskv.service.commit;

import io.ratiskv.protocol.WorkSteps;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Limits the {@link WorkSteps} in a log entry, and shares them fairly between the clients.
 *
 * <p>Requests enter the write queue directly until it has one share of steps. A request beyond that
 * is held back, and so are all later writes of its client. Each entry takes a second share from
 * those clients, round-robin. So a client without steps never waits for more than the entries in
 * flight, and any other client for at most one batch of each competitor.
 *
 * <p>Steps are only an upper bound, so an entry can spend its work budget before its last batch.
 * Apply then postpones the remaining batches with steps. They keep their place: each entry starts
 * with a share of the oldest, and its first batch is never postponed.
 *
 * <p>Not thread-safe: guarded by the lock of {@link CommitQueue}.
 */
final class WorkScheduler {
  /** The size of one share, in work steps. A larger batch takes the second share alone. */
  static final int SHARE = 128;

  /** The held requests by client, in round-robin order. The head of each queue has steps. */
  private final Map<Object, Queue<Request.Write>> held = new LinkedHashMap<>();

  private int heldRequests;

  /** The batches that apply has postponed, by the ticket that they got in their first entry. */
  private final NavigableMap<Long, Request.Write> postponed = new TreeMap<>();

  /** The total work steps of the requests in the write queue. */
  private long queuedSteps;

  /** Holds a request back, or returns false if it enters the write queue now. */
  boolean hold(Request.Write request) {
    boolean fits = request.steps() == 0 || queuedSteps + request.steps() <= SHARE;
    if (fits && (held.isEmpty() || !held.containsKey(request.client()))) {
      queuedSteps += request.steps();
      return false;
    }
    held.computeIfAbsent(request.client(), client -> new ArrayDeque<>()).add(request);
    heldRequests++;
    return true;
  }

  /** Moves one share of the held requests to the write queue. */
  void releaseShare(Consumer<Request.Write> to) {
    long steps = 0;
    while (!held.isEmpty()) {
      Map.Entry<Object, Queue<Request.Write>> next = held.entrySet().iterator().next();
      Object client = next.getKey();
      Queue<Request.Write> requests = next.getValue();
      if (steps > 0 && steps + requests.element().steps() > SHARE) {
        break;
      }
      held.remove(client);
      steps += requests.element().steps();
      do {
        to.accept(requests.remove());
        heldRequests--;
      } while (!requests.isEmpty() && requests.element().steps() == 0);
      if (!requests.isEmpty()) {
        held.put(client, requests);
      }
    }
    queuedSteps += steps;
  }

  void postpone(long ticket, Request.Write batch) {
    postponed.put(ticket, batch);
  }

  /** Moves one share of the postponed batches to an empty entry, as far as they fit. */
  void resume(PendingEntry entry) {
    long steps = 0;
    while (!postponed.isEmpty()) {
      Map.Entry<Long, Request.Write> oldest = postponed.firstEntry();
      steps += oldest.getValue().steps();
      if ((entry.size() > 0 && steps > SHARE) || !entry.hasRoomFor(oldest.getValue())) {
        return;
      }
      entry.add(oldest.getValue(), oldest.getKey());
      postponed.remove(oldest.getKey());
    }
  }

  /** Records that a request has left the write queue. */
  void removed(Request.Write request) {
    queuedSteps -= request.steps();
  }

  /** Returns the number of requests that are held back or postponed. */
  int heldRequests() {
    return heldRequests + postponed.size();
  }

  /** Removes and returns all held requests. Call it when the write queue is emptied. */
  List<Request.Write> drain() {
    List<Request.Write> rest = new ArrayList<>(postponed.values());
    postponed.clear();
    held.values().forEach(rest::addAll);
    held.clear();
    heldRequests = 0;
    queuedSteps = 0;
    return rest;
  }
}
