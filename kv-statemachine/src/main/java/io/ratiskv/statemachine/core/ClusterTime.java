package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.Limits;

/**
 * The replicated cluster time. It never runs faster than a real clock, so nothing expires early.
 *
 * <p>Each leader measures it: to the time in its state when it became leader it adds the time
 * elapsed since, and writes this reading into its entries. If an entry carries a reading from
 * another term, the age of that reading is unknown. The time then stands still until the next
 * reading, and from there advances by the difference between readings. Otherwise the time could
 * jump forward just after a key's deadline was set.
 *
 * @param millis the time in milliseconds
 * @param term the term of the last entry
 * @param ahead how far this term's readings are ahead of the time; {@link #UNKNOWN} until the next
 *     reading
 */
public record ClusterTime(long millis, long term, long ahead) {
  public static final long UNKNOWN = -1;

  /** The maximum time. Adding the longest TTL to a later time would overflow. */
  public static final long MAX_MILLIS = Long.MAX_VALUE - Limits.MAX_EXPIRY_MILLIS;

  public static final ClusterTime START = new ClusterTime(0, 0, 0);

  /**
   * Returns the time after applying an entry.
   *
   * @param entryTerm the entry's term in the log
   * @param readingTerm the term in which the leader read its clock; 0 if the entry has no reading
   */
  ClusterTime after(long entryTerm, long readingTerm, long reading) {
    long before = entryTerm == term ? ahead : 0;
    if (readingTerm == 0) {
      return new ClusterTime(millis, entryTerm, before);
    }
    if (readingTerm != entryTerm) {
      return new ClusterTime(millis, entryTerm, UNKNOWN);
    }
    long shown = Math.clamp(reading, 0, MAX_MILLIS);
    long now = before == UNKNOWN ? Math.max(0, shown - millis) : before;
    return new ClusterTime(Math.max(millis, shown - now), entryTerm, now);
  }
}
