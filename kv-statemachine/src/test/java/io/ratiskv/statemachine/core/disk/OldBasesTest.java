package io.ratiskv.statemachine.core.disk;

import static io.ratiskv.statemachine.core.Entries.ALICE;
import static io.ratiskv.statemachine.core.Entries.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.statemachine.core.ClientSession;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.database.StorageException;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.KeyWalk;
import io.ratiskv.statemachine.core.snapshot.Sections;
import io.ratiskv.statemachine.core.snapshot.SnapshotExport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the bound on the old data that readers keep on disk, in a store of one key. */
class OldBasesTest {
  private final DiskReplica replica = DiskReplica.empty();
  private final DiskState disk = replica.disk();
  private final KvState state = replica.replica().state();
  private final ClientSession client = new ClientSession(replica.replica(), ALICE);
  private final long dataBytes;

  OldBasesTest() throws IOException {
    overwrite("0");
    dataBytes = state.dataBytes();
  }

  private void overwrite(String digit) throws IOException {
    client.send(put("a", digit.repeat(1_000)));
    replica.seal();
    disk.releasePrevious();
  }

  @Test
  void theOldestScansAreRevokedUntilAllTogetherAreWithinTheLimit() throws IOException {
    List<KeyWalk> scans = new ArrayList<>();
    for (int i = 1; i <= 4; i++) {
      scans.add(state.freeze().walk(KeyRange.ALL, false));
      overwrite(Integer.toString(i));
    }
    assertThat(disk.kept().pinnedBytes()).isEqualTo(4 * dataBytes);

    disk.limitPinned(2 * dataBytes);

    assertThat(scans).map(KeyWalk::isRevoked).containsExactly(true, true, false, false);
    assertThat(replica.database().openBases).isEqualTo(3);
    assertThatThrownBy(scans.get(0)::next).isInstanceOf(StorageException.class);
    assertThat(scans.get(2).next()).isTrue();
    assertThat(scans.get(2).value().toByteArray()).asString().startsWith("222");
    scans.forEach(KeyWalk::close);
    assertThat(replica.database().openBases).isOne();
    assertThat(disk.kept().pinnedBytes()).isZero();
  }

  @Test
  void anExportKeepsOneCopyAtMostAndOutlastsNewerScans() throws IOException {
    byte[] expected = replica.export();
    try (SnapshotExport export = disk.export()) {
      for (int i = 1; i <= 5; i++) {
        overwrite(Integer.toString(i));
      }
      assertThat(disk.kept().pinnedBytes()).isEqualTo(dataBytes);
      try (KeyWalk scan = state.freeze().walk(KeyRange.ALL, false)) {
        overwrite("6");

        disk.limitPinned(dataBytes);

        assertThat(scan.isRevoked()).isTrue();
      }
      assertThat(export.readAllBytes()).isEqualTo(expected);
    }
  }

  @Test
  void anExportThatIsRevokedHalfwayClosesItsCursorsAtItsNextSection() throws IOException {
    for (String key : List.of("b", "c", "d")) {
      client.send(put(key, "x".repeat(Sections.SECTION_BYTES)));
    }
    overwrite("1");
    try (SnapshotExport export = disk.export()) {
      assertThat(export.readNBytes(Sections.SECTION_BYTES)).isNotEmpty();
      overwrite("2");

      disk.limitPinned(0);

      assertThatThrownBy(export::readAllBytes).isInstanceOf(StorageException.class);
      assertThat(replica.database().openCursors).isZero();
    }
  }

  @Test
  void aRevokedExportFailsInsteadOfEndingEarly() throws IOException {
    try (SnapshotExport export = disk.export()) {
      overwrite("1");

      disk.limitPinned(0);

      assertThatThrownBy(export::readAllBytes).isInstanceOf(StorageException.class);
    }
  }
}
