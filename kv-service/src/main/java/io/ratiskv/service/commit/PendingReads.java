package io.ratiskv.service.commit;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a read may be served: <b>once a leadership check or a log entry that began after it
 * has succeeded, and once the write that it follows has been applied.</b>
 *
 * <p>The first half makes the read linearizable. Reads are numbered on arrival, and a check or an
 * entry <em>confirms</em> only the numbers that existed when it began, however late it succeeds.
 * The second half keeps a client's order. No read sees a write that its client sent after it,
 * because that write's entry confirms the read before its first command is applied.
 *
 * <p>Each read is returned exactly once, to be served or rejected. Not thread-safe: guarded by the
 * lock of {@link CommitQueue}.
 */
final class PendingReads {
  private static final class Read {
    private final long number;
    private final Request.ReadOnly request;

    /** The write for which the read still waits. */
    private @Nullable Write after;

    Read(long number, Request.ReadOnly request, @Nullable Write after) {
      this.number = number;
      this.request = request;
      this.after = after;
    }
  }

  private static final class Write {
    private final Request.Write request;
    private final List<Read> followers = new ArrayList<>();
    private boolean isSubmitted;

    Write(Request.Write request) {
      this.request = request;
    }
  }

  private final NavigableMap<Long, Read> unconfirmed = new TreeMap<>();

  /** The writes without a response by {@link Request#client}, oldest first. */
  private final Map<Object, List<Write>> writes = new HashMap<>();

  /** Of those writes, the one that was {@linkplain #writeQueued queued} last for each origin. */
  private final Map<String, Write> lastByOrigin = new HashMap<>();

  private long lastNumber;

  /**
   * Adds a read.
   *
   * @return the write that it follows if that is in no entry yet, otherwise null. That write's
   *     entry will confirm the read, so a leadership check would gain nothing
   */
  Request.@Nullable Write add(Request.ReadOnly request) {
    Write after = predecessor(request);
    Read read = new Read(++lastNumber, request, after);
    unconfirmed.put(read.number, read);
    if (after == null) {
      return null;
    }
    after.followers.add(read);
    return after.isSubmitted ? null : after.request;
  }

  private @Nullable Write predecessor(Request.ReadOnly read) {
    if (read.origin() != null) {
      return lastByOrigin.get(read.origin());
    }
    List<Write> own = writes.getOrDefault(read.client(), List.of());
    for (int i = own.size() - 1; i >= 0; i--) {
      if (read.follows(own.get(i).request)) {
        return own.get(i);
      }
    }
    return null;
  }

  /** Returns the number of the newest read; 0 before the first. */
  long lastNumber() {
    return lastNumber;
  }

  /** Returns the lowest unconfirmed number above this one, or {@link Long#MAX_VALUE}. */
  long firstUnconfirmedAfter(long number) {
    Long first = unconfirmed.higherKey(number);
    return first == null ? Long.MAX_VALUE : first;
  }

  /** Counts the unconfirmed reads with a higher number, in linear time. */
  int unconfirmedAfter(long number) {
    return unconfirmed.tailMap(number, false).size();
  }

  /** Confirms the reads up to a number, and returns those that must be served now. */
  List<Request.ReadOnly> confirm(long upTo) {
    List<Request.ReadOnly> ready = new ArrayList<>();
    Map<Long, Read> confirmed = unconfirmed.headMap(upTo, true);
    for (Read read : confirmed.values()) {
      if (read.after == null) {
        ready.add(read.request);
      }
    }
    confirmed.clear();
    return ready;
  }

  /** Removes the unconfirmed reads above one number and up to another, which must be rejected. */
  List<Request.ReadOnly> removeUnconfirmed(long above, long upTo) {
    List<Request.ReadOnly> rejected = new ArrayList<>();
    Map<Long, Read> removed = unconfirmed.subMap(above, false, upTo, true);
    for (Read read : removed.values()) {
      rejected.add(read.request);
      if (read.after != null) {
        read.after.followers.remove(read);
      }
    }
    removed.clear();
    return rejected;
  }

  /** Lets the later reads of a write's client follow it, until {@link #writeEnded}. */
  void writeArrived(Request.Write request) {
    writes.computeIfAbsent(request.client(), client -> new ArrayList<>()).add(new Write(request));
  }

  /**
   * Lets the scans and watches of a write's origin follow it too, now that nothing holds it back.
   * Several clients can share an origin, and must not wait for each other's backlog.
   */
  void writeQueued(Request.Write request) {
    String origin = request.origin();
    if (origin != null && request.lingerNanos() == 0) {
      lastByOrigin.put(origin, find(request));
    }
  }

  void writeSubmitted(Request.Write request) {
    find(request).isSubmitted = true;
  }

  /**
   * Removes a write. If it was applied, returns the reads that must be served now. Otherwise
   * returns all that follow it. These must be rejected, because the next leader may still apply it.
   */
  List<Request.ReadOnly> writeEnded(Request.Write request, boolean isApplied) {
    Write write = find(request);
    writes.computeIfPresent(
        request.client(), (client, own) -> own.remove(write) && own.isEmpty() ? null : own);
    lastByOrigin.remove(request.origin(), write);
    List<Request.ReadOnly> ended = new ArrayList<>();
    for (Read read : write.followers) {
      read.after = null;
      if (!isApplied || !unconfirmed.containsKey(read.number)) {
        unconfirmed.remove(read.number);
        ended.add(read.request);
      }
    }
    return ended;
  }

  @SuppressWarnings("ReferenceEquality") // A resent batch is another request.
  private Write find(Request.Write request) {
    for (Write write : writes.getOrDefault(request.client(), List.of())) {
      if (write.request == request) {
        return write;
      }
    }
    throw new IllegalStateException("the write is not pending");
  }
}
