package io.ratiskv.service.diagnostics;

import io.ratiskv.protocol.v1.LoadReport;

/** The counts of one row of a load report. Not thread-safe. */
final class Tally {
  enum Event {
    READ,
    WRITE,
    FAILED_CONDITION
  }

  private long reads;
  private long writes;
  private long failedConditions;
  private long bytes;
  private long countedKeys;

  void add(Event event, long size) {
    switch (event) {
      case READ -> reads++;
      case WRITE -> writes++;
      case FAILED_CONDITION -> failedConditions++;
    }
    bytes += size;
  }

  void add(Tally other) {
    reads += other.reads;
    writes += other.writes;
    failedConditions += other.failedConditions;
    bytes += other.bytes;
    countedKeys += other.countedKeys;
  }

  /** Adds the keys that a count has visited. They are not sampled, so they are never scaled. */
  void addCounted(long keys) {
    countedKeys += keys;
  }

  long countedKeys() {
    return countedKeys;
  }

  long events() {
    return reads + writes + failedConditions;
  }

  /** Returns the counts, if each that was added stands for {@code scale} events. */
  LoadReport.Counts times(double scale) {
    return LoadReport.Counts.newBuilder()
        .setReads(Math.round(reads * scale))
        .setWrites(Math.round(writes * scale))
        .setBytes(Math.round(bytes * scale))
        .setFailedConditions(Math.round(failedConditions * scale))
        .setCountedKeys(countedKeys)
        .build();
  }
}
