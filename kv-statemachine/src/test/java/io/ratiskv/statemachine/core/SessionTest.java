package io.ratiskv.statemachine.core;

import static io.ratiskv.statemachine.core.Entries.ALICE;
import static io.ratiskv.statemachine.core.Entries.BOB;
import static io.ratiskv.statemachine.core.Entries.append;
import static io.ratiskv.statemachine.core.Entries.applied;
import static io.ratiskv.statemachine.core.Entries.batch;
import static io.ratiskv.statemachine.core.Entries.close;
import static io.ratiskv.statemachine.core.Entries.closed;
import static io.ratiskv.statemachine.core.Entries.duplicate;
import static io.ratiskv.statemachine.core.Entries.open;
import static io.ratiskv.statemachine.core.Entries.opened;
import static io.ratiskv.statemachine.core.Entries.refused;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.statemachine.core.map.Bytes;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/** Tests opening and closing sessions, and the limits on their number. */
class SessionTest {
  private static final long NOBODY = 999;

  private final Replica replica = Replica.empty();

  @Nested
  class Opening {
    @Test
    void sessionIdsAreAssignedInTheOrderOfOpening() {
      replica.skipTo(41);
      assertThat(replica.apply(open(ALICE, "n"), open(BOB, "n")))
          .containsExactly(opened(1), opened(2));
      assertThat(replica.applyOne(open(ALICE, "m"))).isEqualTo(opened(3));
      assertThat(replica.state().sessions()).isEqualTo(3);
      assertThat(replica.state().lastSequence(3)).isZero();
    }

    @Test
    void openingAgainWithTheSameNonceReturnsTheSameSession() {
      long session = replica.openSession(ALICE, "n");
      replica.applyOne(batch(ALICE, session, 1, 1, append("k", "x")));
      assertThat(replica.applyOne(open(ALICE, "n"))).isEqualTo(opened(session));
      assertThat(replica.state().sessions()).isEqualTo(1);
      assertThat(replica.applyOne(batch(ALICE, session, 1, 1, append("k", "x"))))
          .isEqualTo(duplicate(session, 1, 1, 1));
    }

    @Test
    void theSameNonceTwiceInOneEntryOpensOneSession() {
      assertThat(replica.apply(open(ALICE, "n"), open(ALICE, "n")))
          .containsExactly(opened(1), opened(1));
      assertThat(replica.state().sessions()).isEqualTo(1);
    }

    @Test
    void anotherNonceOpensAnotherSession() {
      assertThat(replica.openSession(ALICE, "n")).isNotEqualTo(replica.openSession(ALICE, "m"));
      assertThat(replica.state().sessions()).isEqualTo(2);
    }

    @Test
    void theSameNonceOfAnotherPrincipalOpensAnotherSession() {
      assertThat(replica.openSession(ALICE, "n")).isNotEqualTo(replica.openSession(BOB, "n"));
      assertThat(replica.state().sessions()).isEqualTo(2);
    }

    @Test
    void twoClientsThatOpenSessionsInOneEntryGetDifferentOnes() {
      List<Reply> replies = replica.apply(open(ALICE, "n"), open(BOB, "m"), open(ALICE, "o"));
      Set<Long> sessions = new HashSet<>();
      int opens = 0;
      for (Reply reply : replies) {
        if (reply instanceof Reply.Opened opened) {
          opens++;
          sessions.add(opened.session());
        }
      }
      assertThat(sessions).hasSize(opens);
      assertThat(replica.state().sessions()).isEqualTo(opens);
    }

    @Test
    void theIdOfAClosedSessionIsNotReusedInTheSameEntry() {
      List<Reply> replies = replica.apply(open(ALICE, "n"), close(ALICE, 1), open(ALICE, "m"));
      assertThat(replies.subList(0, 2)).containsExactly(opened(1), closed(1));
      assertThat(replies.get(2)).isNotEqualTo(opened(1));
    }

    @Test
    void theNonceOfAClosedSessionOpensANewSession() {
      long first = replica.openSession(ALICE, "n");
      replica.applyOne(close(ALICE, first));
      assertThat(replica.openSession(ALICE, "n")).isEqualTo(first + 1);
    }

    @Test
    void aPrincipalAtItsSessionLimitMustCloseOneToOpenAnother() {
      long first = replica.openSession(ALICE, "first");
      for (int i = 1; i < Limits.MAX_SESSIONS_PER_PRINCIPAL; i++) {
        replica.openSession(ALICE, "n" + i);
      }
      Reply full = refused(Code.TOO_MANY_SESSIONS, 1_000, 1_000);
      assertThat(replica.applyOne(open(ALICE, "more"))).isEqualTo(full);
      assertThat(replica.applyOne(open(ALICE, "first"))).isEqualTo(opened(first));
      replica.openSession(BOB, "others go on");
      replica.applyOne(close(ALICE, first));
      assertThat(replica.openSession(ALICE, "more"))
          .isEqualTo(Limits.MAX_SESSIONS_PER_PRINCIPAL + 2);
      assertThat(replica.applyOne(open(ALICE, "one too many"))).isEqualTo(full);
    }

    @Test
    void aClusterAtItsSessionLimitOpensNoMoreUntilOneIsClosed() {
      for (int i = 0; i < Limits.MAX_SESSIONS; i++) {
        replica.openSession("", "n" + i);
      }
      Reply full = refused(Code.TOO_MANY_SESSIONS, 10_000, 10_000);
      assertThat(replica.applyOne(open(ALICE, "more"))).isEqualTo(full);
      assertThat(replica.applyOne(open("", "more"))).isEqualTo(full);
      assertThat(replica.applyOne(open("", "n7"))).isEqualTo(opened(8));
      assertThat(replica.state().sessions()).isEqualTo(Limits.MAX_SESSIONS);
      replica.applyOne(close("", 1));
      assertThat(replica.openSession(ALICE, "more")).isEqualTo(Limits.MAX_SESSIONS + 1);
    }

    @Test
    void aRejectedOpenSucceedsWhenItIsRetriedAfterAClose() {
      SessionTable table = new SessionTable(0);
      for (int i = 0; i < Limits.MAX_SESSIONS_PER_PRINCIPAL; i++) {
        table.open(i + 1, ALICE, Bytes.utf8("n" + i));
      }
      Bytes more = Bytes.utf8("more");
      assertThat(table.open(5_000, ALICE, more)).isInstanceOf(Reply.Refused.class);
      table.close(ALICE, 1);
      assertThat(table.open(5_001, ALICE, more)).isEqualTo(opened(1_001));
    }
  }

  @Nested
  class Closing {
    @Test
    void aClosedSessionAcceptsNoMoreBatches() {
      long session = replica.openSession(ALICE, "n");
      replica.applyOne(batch(ALICE, session, 1, 1, append("k", "x")));
      assertThat(replica.applyOne(close(ALICE, session))).isEqualTo(closed(session));
      assertThat(replica.state().lastSequence(session)).isEqualTo(-1);
      assertThat(replica.applyOne(batch(ALICE, session, 2, 1, append("k", "y"))))
          .isEqualTo(refused(Code.SESSION_EXPIRED, 0, 0));
      // A retry of an executed batch no longer gets its stored reply.
      assertThat(replica.applyOne(batch(ALICE, session, 1, 1, append("k", "x"))))
          .isEqualTo(refused(Code.SESSION_EXPIRED, 0, 0));
      assertThat(replica.value("k")).isEqualTo("x");
    }

    @Test
    void closingASessionTwiceSucceeds() {
      long session = replica.openSession(ALICE, "n");
      replica.applyOne(close(ALICE, session));
      assertThat(replica.applyOne(close(ALICE, session))).isEqualTo(closed(session));
      assertThat(replica.state().sessions()).isZero();
    }

    @Test
    void closingAnUnknownSessionSucceeds() {
      assertThat(replica.applyOne(close(ALICE, NOBODY))).isEqualTo(closed(NOBODY));
    }

    @Test
    void closingTheSessionOfAnotherPrincipalIsDenied() {
      long session = replica.openSession(ALICE, "n");
      assertThat(replica.applyOne(close(BOB, session))).isEqualTo(refused(Code.DENIED, 0, 0));
      assertThat(replica.applyOne(close("", session))).isEqualTo(refused(Code.DENIED, 0, 0));
      assertThat(replica.state().sessions()).isEqualTo(1);
    }

    @Test
    void aBatchIsExecutedBeforeButNotAfterTheCloseInTheSameEntry() {
      long session = replica.openSession(ALICE, "n");
      assertThat(
              replica.apply(
                  batch(ALICE, session, 1, 1, append("k", "x")),
                  close(ALICE, session),
                  batch(ALICE, session, 2, 1, append("k", "y"))))
          .containsExactly(
              applied(session, 1, 1, 1), closed(session), refused(Code.SESSION_EXPIRED, 0, 0));
      assertThat(replica.value("k")).isEqualTo("x");
    }
  }
}
