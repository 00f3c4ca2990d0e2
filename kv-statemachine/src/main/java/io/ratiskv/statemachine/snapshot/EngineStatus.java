package io.ratiskv.statemachine.snapshot;

import io.ratiskv.statemachine.core.database.Database;

/**
 * The state of a server's storage engine. The counters are 0 for the memory engine.
 *
 * @param diskBytes the size of the database, or of the newest snapshot file
 * @param database the counters since the database was opened
 * @param sealWaitNanos how long apply has waited for seals since the server started
 * @param temporaryBytes the part of {@code diskBytes} that running compactions have written
 */
public record EngineStatus(
    StorageConfig.Engine engine,
    long diskBytes,
    Database.Counters database,
    long sealWaitNanos,
    long temporaryBytes) {
  /** Creates the status of an engine that is not compacting. */
  public EngineStatus(
      StorageConfig.Engine engine, long diskBytes, Database.Counters database, long sealWaitNanos) {
    this(engine, diskBytes, database, sealWaitNanos, 0);
  }

  /** Returns the total time that writes were stalled, by the database or by a seal. */
  public long stallMillis() {
    return database.stallMicros() / 1_000 + sealWaitNanos / 1_000_000;
  }
}
