package io.ratiskv.server.admin;

import io.ratiskv.protocol.v1.BootstrapState;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lowers a data limit to what the smallest heap of the members can hold. A member that does not
 * respond keeps its last report. One that reports nothing, because of its engine or its release,
 * lowers nothing. Not thread-safe.
 */
final class MemberHeaps {
  private static final Logger LOG = LoggerFactory.getLogger(MemberHeaps.class);

  private final long ownBytes;
  private final Map<String, Long> others = new HashMap<>();

  /** The last limit that was lowered, and logged; 0 if the last one was not lowered. */
  private long logged;

  /** Takes the bytes of data that this server's heap can hold; 0 if its data is on disk. */
  MemberHeaps(long ownBytes) {
    this.ownBytes = ownBytes;
  }

  /** Returns what this server reports to the others. Thread-safe. */
  long ownBytes() {
    return ownBytes;
  }

  /** Records the replies of all other members, by id. That of a silent member is empty. */
  void update(Map<String, Optional<BootstrapState>> replies) {
    others.keySet().retainAll(replies.keySet());
    replies.forEach(
        (id, reply) -> reply.ifPresent(state -> others.put(id, state.getHeapDataLimit())));
  }

  /** Returns as much of a limit as all members can hold, in bytes. */
  long lower(long wanted) {
    long least = ownBytes > 0 ? Math.min(wanted, ownBytes) : wanted;
    String smallest = "this server";
    for (Map.Entry<String, Long> other : others.entrySet()) {
      if (other.getValue() > 0 && other.getValue() < least) {
        least = other.getValue();
        smallest = other.getKey();
      }
    }
    // Heaps of the same size differ slightly between machines and garbage collectors.
    boolean isLowered = least < wanted - wanted / 10;
    if (isLowered && least != logged) {
      LOG.warn(
          "max-data is {} MiB instead of {} MiB, because the heap of {} holds no more. Raise -Xmx"
              + " there, or use the rocksdb engine",
          least >> 20,
          wanted >> 20,
          smallest);
    }
    logged = isLowered ? least : 0;
    return least;
  }
}
