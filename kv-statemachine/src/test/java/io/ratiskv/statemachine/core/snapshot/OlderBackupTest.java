package io.ratiskv.statemachine.core.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.protocol.Limits;
import io.ratiskv.statemachine.core.ClientSession;
import io.ratiskv.statemachine.core.Entries;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.Replica;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class OlderBackupTest {
  private static byte[] snapshot(int level, int retiredServers) {
    Replica replica = Replica.of(KvState.empty(0, level), 0);
    for (int i = 0; i < retiredServers; i++) {
      replica.apply(Entries.retire("%064d".formatted(i)));
    }
    new ClientSession(replica, "").send(Entries.put("k", "v".repeat(200 * retiredServers)));
    return replica.snapshot();
  }

  private static byte[] older(byte[] snapshot, int readable) throws IOException {
    return OlderBackup.of(new ByteArrayInputStream(snapshot), readable).readAllBytes();
  }

  @Test
  void onlyLevelsSevenAndEightAreRelabelledEvenAfterTheMostRetiredServers() throws IOException {
    int most = Limits.MAX_RETIRED_SERVERS;

    assertThat(older(snapshot(7, most), 0)).isEqualTo(snapshot(6, most));
    assertThat(older(snapshot(8, 0), 0)).isEqualTo(snapshot(6, 0));
    assertThat(older(snapshot(8, 0), 7)).isEqualTo(snapshot(7, 0));
    assertThat(older(snapshot(6, 0), 7)).isEqualTo(snapshot(6, 0));
    assertThat(older(snapshot(5, 0), 0)).isEqualTo(snapshot(5, 0));
  }

  @Test
  void aCorruptSnapshotStaysCorrupt() {
    byte[] intact = snapshot(7, 0);
    for (int i = 0; i < intact.length; i++) {
      byte[] corrupt = intact.clone();
      corrupt[i] ^= 1;

      assertThatThrownBy(() -> Replica.restored(older(corrupt, 0)))
          .isInstanceOf(CorruptSnapshotException.class);
    }
  }
}
