package io.ratiskv.service.commit;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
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
 * <p>A read can also follow a write of another stream: a watch or a scan that of its own client,
 * and the retry of a conflict that of any client. It then waits only for the write's first entry,
 * and not for a write that is held back, so that no client's backlog delays another client.
 *
 * <p>Each read is returned exactly once, to be served or rejected. Not thread-safe: guarded by the
 * lock of {@link CommitQueue}.
 */
final class PendingReads {
  private static final class Read {
    private final long number;
    private final Request.ReadOnly request;

    /** The writes for which the read still waits: one on its stream, and one on another. */
    private @Nullable Write own;

    private @Nullable Write other;

    Read(long number, Request.ReadOnly request) {
      this.number = number;
      this.request = request;
    }

    boolean awaitsWrite() {
      return own != null || other != null;
    }
  }

  private static final class Write {
    private final Request.Write request;
    private final Set<Read> followers = new LinkedHashSet<>();
    private boolean isSubmitted;

    Write(Request.Write request) {
      this.request = request;
    }
  }

  private final NavigableMap<Long, Read> unconfirmed = new TreeMap<>();

  /** The writes without a response by {@link Request#client}, oldest first. */
  private final Map<Object, List<Write>> writes = new HashMap<>();

  /**
   * Of those writes, the ones that were {@linkplain #writeQueued queued} last: by origin, and of
   * all.
   */
  private final Map<String, Write> lastByOrigin = new HashMap<>();

  private @Nullable Write lastOfAll;
  private long lastNumber;

  /**
   * Adds a read.
   *
   * @return a write that it follows if that is in no entry yet, otherwise null. That write's entry
   *     will confirm the read, so a leadership check would gain nothing
   */
  Request.@Nullable Write add(Request.ReadOnly request) {
    Read read = new Read(++lastNumber, request);
    unconfirmed.put(read.number, read);
    read.own = predecessor(request);
    read.other = request.followsAllClients() ? lastOfAll : lastByOrigin.get(request.origin());
    Request.Write unsubmitted = null;
    for (Write write : Arrays.asList(read.other, read.own)) {
      if (write != null) {
        write.followers.add(read);
        unsubmitted = write.isSubmitted ? unsubmitted : write.request;
      }
    }
    return unsubmitted;
  }

  private @Nullable Write predecessor(Request.ReadOnly read) {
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
      if (!read.awaitsWrite()) {
        ready.add(read.request);
      }
    }
    confirmed.clear();
    return ready;
  }

  /** Removes the unconfirmed reads above one number and up to another, which must be rejected. */
  List<Request.ReadOnly> removeUnconfirmed(long above, long upTo) {
    return remove(List.copyOf(unconfirmed.subMap(above, false, upTo, true).values()));
  }

  private List<Request.ReadOnly> remove(List<Read> reads) {
    for (Read read : reads) {
      unconfirmed.remove(read.number);
      for (Write write : Arrays.asList(read.other, read.own)) {
        if (write != null) {
          write.followers.remove(read);
        }
      }
    }
    return reads.stream().map(read -> read.request).toList();
  }

  /** Lets the later reads of a write's client follow it, until {@link #writeEnded}. */
  void writeArrived(Request.Write request) {
    writes.computeIfAbsent(request.client(), client -> new ArrayList<>()).add(new Write(request));
  }

  /** Lets the reads of other streams follow a write too, now that nothing holds it back. */
  void writeQueued(Request.Write request) {
    if (request.lingerNanos() == 0) {
      Write write = find(request);
      lastOfAll = write;
      String origin = request.origin();
      if (origin != null) {
        lastByOrigin.put(origin, write);
      }
    }
  }

  void writeSubmitted(Request.Write request) {
    find(request).isSubmitted = true;
  }

  /** Records that apply has postponed a write, and returns the reads that must be served now. */
  List<Request.ReadOnly> writePostponed(Request.Write request) {
    Write write = find(request);
    unqueue(write);
    return release(write, /* isApplied= */ false);
  }

  /**
   * Removes a write. If it was applied, returns the reads that must be served now. Otherwise
   * returns all that follow it. These must be rejected, because the next leader may still apply it.
   */
  List<Request.ReadOnly> writeEnded(Request.Write request, boolean isApplied) {
    Write write = find(request);
    writes.computeIfPresent(
        request.client(), (client, own) -> own.remove(write) && own.isEmpty() ? null : own);
    unqueue(write);
    return isApplied ? release(write, isApplied) : remove(List.copyOf(write.followers));
  }

  private void unqueue(Write write) {
    lastByOrigin.remove(write.request.origin(), write);
    lastOfAll = write.equals(lastOfAll) ? null : lastOfAll;
  }

  /** Ends the wait for a write; for the reads of its own stream only if it was applied. */
  private List<Request.ReadOnly> release(Write write, boolean isApplied) {
    List<Request.ReadOnly> ready = new ArrayList<>();
    for (Read read : write.followers) {
      read.other = write.equals(read.other) ? null : read.other;
      read.own = isApplied && write.equals(read.own) ? null : read.own;
      if (!read.awaitsWrite() && !unconfirmed.containsKey(read.number)) {
        ready.add(read.request);
      }
    }
    write.followers.removeIf(read -> !write.equals(read.own));
    return ready;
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
