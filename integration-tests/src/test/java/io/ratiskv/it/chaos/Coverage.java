package io.ratiskv.it.chaos;

import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts the rare events of a run, because an event that never occurred was not tested.
 * Thread-safe.
 */
final class Coverage {

  /** The events that are counted. */
  enum Event {
    LEADER_CHANGE,
    /** A server was restarted. */
    RESTART,
    /** A server was sent a snapshot by the leader. */
    SNAPSHOT_INSTALL,
    /** A resent batch got its stored reply from the session table. */
    DUPLICATE,
    /** A resent batch, or its fence, got a stored reply that was restored from a snapshot. */
    ANSWER_FROM_SNAPSHOT,
    /** A batch arrived after its reply had been discarded, and was rejected. */
    STALE,
    SESSION_EXPIRED,
    /** A write failed with an unknown outcome. */
    INDETERMINATE,
    RESOLVED_APPLIED,
    RESOLVED_NEVER,
    /** A transaction's condition failed because another client had changed the key. */
    CONFLICT,
    /** A read-only function completed on a snapshot. */
    SNAPSHOT_READ,
    /** A client held a key with a lease for as long as it wanted. */
    LEASE_HELD,
    /** A client lost its lease before it was done. */
    LEASE_LOST,
    KEY_EXPIRED,
    /** A read succeeded that was called after a leader change had been observed. */
    READ_AT_NEW_LEADER
  }

  private final Map<Event, AtomicLong> counts = new EnumMap<>(Event.class);

  Coverage() {
    for (Event event : Event.values()) {
      counts.put(event, new AtomicLong());
    }
  }

  void count(Event event) {
    add(event, 1);
  }

  void add(Event event, long times) {
    counts.get(event).addAndGet(times);
  }

  long of(Event event) {
    return counts.get(event).get();
  }

  /** Adds the counts of another instance. */
  void addAll(Coverage other) {
    other.counts.forEach((event, count) -> add(event, count.get()));
  }

  @Override
  public String toString() {
    return counts.toString();
  }
}
