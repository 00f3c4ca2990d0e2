package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.FeatureLevel;
import java.io.ByteArrayInputStream;
import java.io.IOException;

/** A {@link Replica} with a disk engine over a {@link MemoryDatabase}. */
record DiskReplica(MemoryDatabase database, DiskState disk, Replica replica) {
  static DiskReplica empty() throws IOException {
    return imported(Replica.of(KvState.empty(0, FeatureLevel.NEWEST), 0).snapshot());
  }

  static DiskReplica imported(byte[] snapshot) throws IOException {
    MemoryDatabase database = new MemoryDatabase();
    DiskState.importSnapshot("test", new ByteArrayInputStream(snapshot), database);
    return opened(database);
  }

  /** Loads the last seal, as a restart does. */
  static DiskReplica opened(MemoryDatabase database) throws IOException {
    DiskState disk = new DiskState(database);
    return new DiskReplica(
        database, disk, Replica.of(disk.loaded().state(), disk.loaded().index()));
  }

  DiskState.Seal beginSeal() {
    return disk.seal(Replica.TERM, replica.index());
  }

  void seal() throws IOException {
    DiskState.Seal seal = beginSeal();
    seal.write();
    seal.finish();
  }

  byte[] export() throws IOException {
    try (SnapshotExport export = disk.export()) {
      return export.readAllBytes();
    }
  }
}
