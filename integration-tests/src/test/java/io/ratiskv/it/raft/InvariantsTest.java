package io.ratiskv.it.raft;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Set;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Shows that the check of log continuity can fire. No mutation depends on that check. */
class InvariantsTest {
  private static final TermIndex ABANDONED = TermIndex.valueOf(2, 1);
  private static final TermIndex AFTER_ABANDONED = TermIndex.valueOf(2, 2);
  private static final TermIndex SNAPSHOT = TermIndex.valueOf(3, 1);
  private static final TermIndex AFTER_SNAPSHOT = TermIndex.valueOf(3, 2);

  private final Invariants invariants = new Invariants();

  /** The leader of term 2 commits nothing, and the leader of term 3 replaces its entries. */
  @BeforeEach
  void replaceALeader() {
    var members = new Invariants.Members(0, Set.of("n1", "n2", "n3"), Set.of());
    invariants.voted("n3", 2, "n1");
    invariants.elected("n1", 2, Lineage.ROOT, members);
    invariants.appended("n1", Lineage.ROOT, ABANDONED, 0);
    invariants.appended("n1", ABANDONED, AFTER_ABANDONED, 0);

    invariants.voted("n3", 3, "n2");
    invariants.elected("n2", 3, Lineage.ROOT, members);
    invariants.appended("n2", Lineage.ROOT, SNAPSHOT, 0);
    invariants.appended("n2", SNAPSHOT, AFTER_SNAPSHOT, 0);
    invariants.synced("n2", SNAPSHOT);
    invariants.synced("n3", SNAPSHOT);
    invariants.committedByLeader("n2", 3, SNAPSHOT, members);
  }

  @Test
  void aLogThatContinuesItsSnapshotIsAccepted() {
    assertThatCode(() -> invariants.hasLog("n1", SNAPSHOT, List.of(AFTER_SNAPSHOT)))
        .doesNotThrowAnyException();
  }

  @Test
  void aLogThatContradictsItsSnapshotIsAViolation() {
    assertThatThrownBy(() -> invariants.hasLog("n1", SNAPSHOT, List.of(AFTER_ABANDONED)))
        .isInstanceOf(Invariants.Violation.class)
        .hasMessageEndingWith("which are not parts of one log");
  }

  @Test
  void aLogThatMixesTheEntriesOfTwoLeadersIsAViolation() {
    assertThatThrownBy(() -> invariants.hasLog("n1", SNAPSHOT, List.of(ABANDONED, AFTER_SNAPSHOT)))
        .isInstanceOf(Invariants.Violation.class)
        .hasMessageEndingWith("which are not parts of one log");
  }
}
