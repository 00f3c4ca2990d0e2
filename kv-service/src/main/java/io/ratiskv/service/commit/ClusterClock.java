package io.ratiskv.service.commit;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.ratis.Raft;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's time, in milliseconds. The leader measures it, each log entry carries it, and the
 * state takes it over; {@code log.proto} has the rules.
 *
 * <p>A new leader goes on from the state's time, and adds what has passed since this server applied
 * the last entry. It waits until an entry of its own term is applied for that, because those of
 * earlier leaders are applied then, too. Raft begins each term with such an entry. Any thread may
 * call.
 */
public final class ClusterClock {
  /** In place of a term, says that the time is not known. */
  private static final long UNKNOWN = -1;

  private final Raft raft;
  private final LongSupplier nanoTime;
  private volatile @Nullable Start start;

  /** The cluster's time when this server applied the last entry before it led. */
  private record Start(long term, long millis, long nanos) {}

  ClusterClock(Raft raft, LongSupplier nanoTime) {
    this.raft = raft;
    this.nanoTime = nanoTime;
  }

  /** The present time; that of the last entry applied as long as this server can't measure it. */
  public long millis() {
    Start known = start();
    return known == null
        ? raft.state().timeMillis()
        : raft.state().timeMillis(known.term(), millis(known));
  }

  /** How long ago this server applied an entry, in milliseconds. */
  long sinceEntryMillis() {
    return (nanoTime.getAsLong() - raft.appliedNanos()) / 1_000_000;
  }

  /**
   * Completes a log entry that is submitted next: with the time, if this server measures it, and
   * with the cluster's feature level, unless the entry has a higher one.
   */
  LogEntry stamp(LogEntry.Builder entry) {
    int level = Math.max(FeatureLevel.BASIC, raft.state().featureLevel());
    if (entry.getFeatureLevel() < level) {
      entry.setFeatureLevel(level);
    }
    Start known = start();
    return known == null
        // Without a term, the next reading could jump ahead of what this entry lets expire.
        ? entry.setTerm(UNKNOWN).build()
        : entry.setTerm(known.term()).setTimeMillis(millis(known)).build();
  }

  /** This server's reading. The time may lag behind it; the state knows by how much. */
  private long millis(Start from) {
    return from.millis() + (nanoTime.getAsLong() - from.nanos()) / 1_000_000;
  }

  private @Nullable Start start() {
    long term = raft.term();
    Start known = start;
    if (known != null && known.term() == term) {
      return known;
    }
    if (raft.appliedTerm() != term) {
      return null;
    }
    // In this order, so that neither a pause nor an entry in between makes the time run ahead.
    long millis = raft.state().timeMillis();
    known = new Start(term, millis, raft.appliedNanos());
    start = known;
    return known;
  }
}
