package io.ratiskv.statemachine.core;

import static io.ratiskv.statemachine.core.Entries.ALICE;
import static io.ratiskv.statemachine.core.Entries.BOB;
import static io.ratiskv.statemachine.core.Entries.open;
import static io.ratiskv.statemachine.core.Entries.refused;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.statemachine.core.decode.ReplayRules;
import io.ratiskv.statemachine.core.disk.DiskReplica;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the limits on sessions and leases that an entry carries. */
class RaisedLimitsTest {
  private static final int LIMIT = 11_000;

  private final Replica replica = Replica.empty();

  private static byte[] entry(int level, Command... commands) {
    return LogEntry.newBuilder()
        .setFeatureLevel(level)
        .setMaxSessions(LIMIT + 1)
        .setMaxSessionsPerPrincipal(LIMIT)
        .addAllCommands(List.of(commands))
        .build()
        .toByteArray();
  }

  /** Tries to open more sessions and leases for one principal than the entries allow. */
  private void fill(int level) {
    ClientSession client = new ClientSession(replica, ALICE);
    for (int from = 1; from <= LIMIT + 1; from += 1_000) {
      List<Integer> ids = IntStream.range(from, from + 1_000).boxed().toList();
      Command[] opens = ids.stream().map(id -> open(ALICE, "n" + id)).toArray(Command[]::new);
      Operation[] leases = ids.stream().map(id -> Leases.open(id, 9)).toArray(Operation[]::new);
      replica.apply(entry(level, opens));
      replica.apply(entry(level, client.batch(leases)));
    }
  }

  @Test
  void theLimitsOfAnEntryAreIgnoredWhileAnOlderServerMayApplyIt() {
    fill(ReplayRules.SESSION_LIMITS - 1);

    assertThat(replica.state().sessions()).isEqualTo(1_000);
    assertThat(replica.state().leases()).isEqualTo(10_000);
  }

  @Test
  void bothEnginesRestoreTheLargerStateAndThenFollowTheLimitsOfEachEntry() throws IOException {
    fill(ReplayRules.SESSION_LIMITS);
    Command append = Entries.batch(ALICE, LIMIT, 1, 1, Entries.append("k", "once"));
    replica.apply(append);
    DiskReplica disk = DiskReplica.imported(replica.snapshot());
    Replica restored = Replica.restored(disk.export());

    for (Replica each : List.of(replica, disk.replica(), restored)) {
      assertThat(each.state().leases()).isEqualTo(LIMIT);
      assertThat(each.apply(entry(1, open(ALICE, "a"), open(BOB, "b"), open(BOB, "c"))))
          .containsExactly(
              refused(Code.TOO_MANY_SESSIONS, LIMIT, LIMIT),
              Entries.opened(LIMIT + 1),
              refused(Code.TOO_MANY_SESSIONS, LIMIT + 1, LIMIT + 1));
      assertThat(each.applyOne(open(BOB, "c")))
          .isEqualTo(refused(Code.TOO_MANY_SESSIONS, LIMIT + 1, 10_000));
      assertThat(each.applyOne(append)).isInstanceOf(Reply.Applied.class);
      assertThat(each.value("k")).isEqualTo("once");
      assertThat(each.digest()).isEqualTo(replica.digest());
    }
  }
}
