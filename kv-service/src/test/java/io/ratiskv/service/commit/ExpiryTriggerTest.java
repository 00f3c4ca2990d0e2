package io.ratiskv.service.commit;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.service.config.ServiceLimits;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Something expires at 100 ms. */
class ExpiryTriggerTest {
  private final FakeRaft raft = new FakeRaft();
  private final AtomicLong nanos = new AtomicLong();
  private final AtomicLong next = new AtomicLong(100);
  private final Committer committer = raft.committer(ServiceLimits.DEFAULT, nanos::get);
  private final ExpiryTrigger trigger = new ExpiryTrigger(next::get, committer);

  @BeforeEach
  void lead() throws InterruptedException {
    raft.applyRaftsOwn();
    var unused = committer.submitEmpty(FeatureLevel.EXPIRY);
    raft.apply(raft.next());
    trigger.check();
    assertThat(raft.nothingSubmitted()).as("not before its time").isTrue();
    nanos.set(TimeUnit.MILLISECONDS.toNanos(100));
  }

  @Test
  void anEmptyEntryIsSubmittedWhenSomethingIsDue() throws Exception {
    trigger.check();
    FakeRaft.Submitted entry = raft.next();
    assertThat(entry.entry().getTimeMillis()).isEqualTo(100);
    assertThat(entry.entry().getCommandsCount()).isZero();
  }

  @Test
  void theTimeIsWrittenNowAndThenWhileSomethingIsGoingToExpire() throws Exception {
    next.set(TimeUnit.HOURS.toMillis(1));
    nanos.set(TimeUnit.SECONDS.toNanos(30));
    trigger.check();
    assertThat(raft.nothingSubmitted()).as("after less than a hundredth of an hour").isTrue();
    nanos.set(TimeUnit.SECONDS.toNanos(36));
    trigger.check();
    raft.apply(raft.next());
    trigger.check();
    assertThat(raft.nothingSubmitted()).as("an entry has just said the time").isTrue();

    next.set(Long.MAX_VALUE);
    nanos.set(TimeUnit.DAYS.toNanos(1000));
    trigger.check();
    assertThat(raft.nothingSubmitted()).as("nothing expires").isTrue();
  }

  @Test
  void aLeaderThatCannotCommitSubmitsOneEntry() throws Exception {
    trigger.check();
    trigger.check();
    raft.next();
    assertThat(raft.nothingSubmitted()).isTrue();
  }

  @Test
  void theNextEntryFollowsAtOnceAsLongAsMoreIsDue() throws Exception {
    trigger.check();
    raft.apply(raft.next());
    raft.apply(raft.next());
    raft.next();
  }

  /** Otherwise a lease that ends after very many keys would wait for the way of each entry. */
  @Test
  void moreAndMoreEntriesAreUnderWayAsLongAsMoreIsDue() throws Exception {
    trigger.check();
    for (int atOnce : new int[] {1, 2, 4, 8, 16, 16}) {
      List<FakeRaft.Submitted> inFlight = new ArrayList<>();
      while (inFlight.size() < atOnce) {
        inFlight.add(raft.next());
      }
      assertThat(raft.nothingSubmitted()).as("after %s entries", atOnce).isTrue();
      inFlight.forEach(raft::apply);
    }
  }

  /** The state's time is behind the leader's reading after an entry without the time. */
  @Test
  void noEntryIsSubmittedBeforeItCouldDeleteWhatIsDue() throws Exception {
    raft.beginTerm(2);
    var unused = committer.submitEmpty(1);
    raft.applyRaftsOwn();
    assertThat(committer.clock().millis()).isEqualTo(100);
    raft.apply(raft.next());
    assertThat(committer.clock().millis()).isZero();

    trigger.check();
    assertThat(raft.nothingSubmitted()).isTrue();
  }

  /** Ratis 3.3.0 may lose it with the leadership. */
  @Test
  void aLostReplyDoesNotStopTheExpiryInTheNextTerm() throws Exception {
    trigger.check();
    raft.next();
    raft.beginTerm(2);
    var unused = committer.submitEmpty(1);
    raft.apply(raft.next());
    next.set(0);
    trigger.check();
    assertThat(raft.next().entry().getTerm()).isEqualTo(2);
  }

  @Test
  void onlyTheLeaderSubmits() {
    FakeRaft other = new FakeRaft();
    ExpiryTrigger ofOther =
        new ExpiryTrigger(() -> 0, other.committer(ServiceLimits.DEFAULT, nanos::get));
    other.loseLeadership();
    ofOther.check();
    assertThat(other.submitter()).isNull();
    other.becomeLeader();
    ofOther.check();
    assertThat(other.submitter()).isNotNull();
  }
}
