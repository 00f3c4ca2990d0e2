package io.ratiskv.statemachine.core.disk;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.Replica;
import io.ratiskv.statemachine.core.snapshot.SnapshotExport;
import java.io.ByteArrayInputStream;
import java.io.IOException;

/** A {@link Replica} with a disk engine over a {@link MemoryDatabase}. */
public record DiskReplica(MemoryDatabase database, DiskState disk, Replica replica) {
  public static DiskReplica empty() throws IOException {
    return imported(Replica.of(KvState.empty(0, FeatureLevel.NEWEST), 0).snapshot());
  }

  public static DiskReplica imported(byte[] snapshot) throws IOException {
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

  public void seal() throws IOException {
    DiskState.Seal seal = beginSeal();
    seal.write();
    seal.finish();
  }

  public byte[] export() throws IOException {
    try (SnapshotExport export = disk.export()) {
      return export.readAllBytes();
    }
  }
}
