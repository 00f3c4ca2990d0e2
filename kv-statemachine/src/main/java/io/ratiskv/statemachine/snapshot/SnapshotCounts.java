package io.ratiskv.statemachine.snapshot;

/**
 * Counts the snapshots that this server has taken since it started.
 *
 * @param nanos the total time spent writing them
 * @param lastMillis when the last one was finished, in Unix milliseconds; 0 if none was
 */
public record SnapshotCounts(long taken, long failed, long nanos, long lastMillis) {}
