package io.ratiskv.it.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.If;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.TransactionParts;
import io.ratiskv.it.check.Operation.Status;
import io.ratiskv.it.check.TransactionHistory.Answer;
import io.ratiskv.it.check.TransactionHistory.Attempt;
import io.ratiskv.it.check.TransactionHistory.Cell;
import io.ratiskv.it.check.TransactionHistory.Commit;
import io.ratiskv.it.check.TransactionHistory.Event;
import io.ratiskv.it.check.TransactionHistory.Read;
import io.ratiskv.it.check.TransactionHistory.Seen;
import io.ratiskv.it.check.TransactionHistory.Snapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Tests that correct transaction histories pass, and that one wrong or stale result is detected.
 */
class TransactionCheckerTest {
  private static final String ACCOUNTS = "account/";

  private final ReferenceStore store = new ReferenceStore();
  private final List<Event> history = new ArrayList<>();
  private long version;
  private long nanos;

  /** Executes a transaction that starts 10 ns after the previous event and takes 5 ns. */
  private Commit commit(Transaction transaction) {
    var parts = TransactionParts.of(transaction);
    version += 3;
    Answer answer = store.execute(parts, version);
    nanos += 10;
    Commit commit = new Commit(parts, nanos, nanos + 5, Status.OK, answer);
    history.add(commit);
    return commit;
  }

  private Transaction marked(Transaction transaction) {
    String mark = "mark/" + history.size();
    return transaction.put(mark, "").otherwise().get("account/a").put(mark, "");
  }

  private Commit transfer(long amount) {
    return commit(
        marked(new Transaction().increment("account/a", -amount).increment("account/b", amount)));
  }

  private Read read(String prefix, Map<String, Cell> cells) {
    nanos += 10;
    Read read = new Read(prefix, cells, nanos, nanos + 5);
    history.add(read);
    return read;
  }

  private List<String> check() {
    read("", store.at(version, ""));
    return TransactionChecker.check(history);
  }

  private void replace(Event old, Event changed) {
    history.set(history.indexOf(old), changed);
  }

  private static Commit with(Commit old, Status status, @Nullable Answer answer) {
    return new Commit(old.parts(), old.callNanos(), old.returnNanos(), status, answer);
  }

  @Test
  void transactionsOfEveryKindAreAcceptedIfTheirResultsAreCorrect() {
    Commit first = transfer(5);
    assertThat(first.answer()).isEqualTo(new Answer(3, true, List.of(-5L, 5L, 0L), List.of()));
    read(ACCOUNTS, Map.of("account/a", new Cell("-5", 3), "account/b", new Cell("5", 3)));
    Commit held =
        commit(
            marked(
                new Transaction()
                    .when("account/a", If.version(3), If.exists(), If.value("-5"), If.length(2))
                    .append("account/a", "0")
                    .get("account/a")
                    .delete("account/b")));
    assertThat(held.answer())
        .isEqualTo(new Answer(6, true, List.of(3L, 6L, 1L, 0L), List.of(new Cell("-50", 6))));
    Commit failed = commit(marked(new Transaction().when("account/b", If.exists())));
    assertThat(failed.answer())
        .isEqualTo(new Answer(9, false, List.of(6L, 0L), List.of(new Cell("-50", 6))));
    read(ACCOUNTS, Map.of("account/a", new Cell("-50", 6)));
    assertThat(check()).isEmpty();
  }

  @Test
  void unknownTransactionsMayHaveTakenEffectOrNot() {
    Commit applied = transfer(5);
    replace(applied, new Commit(applied.parts(), 10, Operation.NEVER, Status.INFO, null));
    Transaction never = marked(new Transaction().delete("account/a"));
    history.add(new Commit(TransactionParts.of(never), 20, Operation.NEVER, Status.INFO, null));
    transfer(1);
    assertThat(check()).isEmpty();
  }

  @Test
  void aCompareAndSetThatMissedAnotherWriteIsFound() {
    transfer(5);
    transfer(5);
    Commit stale =
        commit(marked(new Transaction().when("account/a", If.version(3)).put("account/a", "0")));
    replace(stale, with(stale, Status.OK, new Answer(9, true, List.of(1L, 0L), List.of())));
    assertThat(check())
        .singleElement()
        .asString()
        .startsWith("the right answer is Answer[version=9");
  }

  @Test
  void aLostTransactionIsFound() {
    Commit lost = transfer(5);
    Commit other =
        new Commit(
            TransactionParts.of(marked(new Transaction().delete("account/c"))),
            20,
            25,
            Status.OK,
            lost.answer());
    history.add(other);
    assertThat(check()).singleElement().asString().startsWith("acknowledged and lost");
  }

  @Test
  void aFailedTransactionThatTookEffectIsFound() {
    Commit failed = transfer(5);
    replace(failed, with(failed, Status.FAIL, null));
    assertThat(check()).singleElement().asString().startsWith("failed and took effect");
  }

  @Test
  void aTransactionThatTookEffectTwiceIsFound() {
    Commit twice = transfer(5);
    version += 3;
    store.execute(twice.parts(), version);
    assertThat(check()).anyMatch(problem -> problem.startsWith("the right answer is"));
  }

  @Test
  void aReadOfHalfATransactionIsFound() {
    transfer(5);
    transfer(5);
    read(ACCOUNTS, Map.of("account/a", new Cell("-10", 6), "account/b", new Cell("5", 3)));
    assertThat(check()).singleElement().asString().startsWith("not how the keys were");
  }

  @Test
  void aStaleReadIsFound() {
    transfer(5);
    Map<String, Cell> old = store.at(version, ACCOUNTS);
    transfer(5);
    read(ACCOUNTS, old);
    assertThat(check()).singleElement().asString().startsWith("not how the keys were");
  }

  @Test
  void nonMonotonicReadsAreFound() {
    transfer(5);
    Map<String, Cell> old = store.at(version, ACCOUNTS);
    // This transfer overlaps both reads, so each read alone could return either value.
    Commit slow = transfer(5);
    replace(slow, new Commit(slow.parts(), slow.callNanos(), 1000, Status.OK, slow.answer()));
    read(ACCOUNTS, store.at(version, ACCOUNTS));
    read(ACCOUNTS, old);
    nanos = 1000;
    assertThat(check()).singleElement().asString().startsWith("not how the keys were");
  }

  @Test
  void aTransactionWithALowerVersionThanAnEarlierOneIsFound() {
    Commit first = transfer(5);
    Commit second = transfer(5);
    replace(first, new Commit(first.parts(), 40, 45, Status.OK, first.answer()));
    nanos = 40;
    assertThat(check()).singleElement().asString().startsWith("came before what had returned");
    assertThat(second.returnNanos()).isLessThan(40);
  }

  @Test
  void aTornMiscountedOrStaleSnapshotIsDetected() {
    transfer(1);
    Seen old = new Seen("account/a", store.at(version, "account/a"));
    transfer(2);
    Seen current = new Seen("account/b", store.at(version, "account/b"));
    history.add(new Snapshot(List.of(old), List.of(Map.entry("mark/", 1L)), 0, nanos));
    assertThat(check()).isEmpty();

    history.add(new Snapshot(List.of(old, current), List.of(), 0, nanos));
    history.add(new Snapshot(List.of(old), List.of(Map.entry("mark/", 2L)), 0, nanos));
    history.add(new Snapshot(List.of(old), List.of(), nanos, nanos + 1));
    assertThat(check()).hasSize(3).allMatch(problem -> problem.startsWith("not how the keys were"));
  }

  @Test
  void anAttemptWithTornOrOutdatedReadsIsDetected() {
    transfer(1);
    Seen old = new Seen("account/a", store.at(version, "account/a"));
    transfer(2);
    Seen current = new Seen("account/b", store.at(version, "account/b"));
    String mark = transfer(3).mark();
    history.add(new Attempt(List.of(old), "retried", 0, nanos));
    history.add(new Attempt(List.of(current), mark, 0, nanos));
    assertThat(check()).isEmpty();

    history.add(new Attempt(List.of(old, current), "retried", 0, nanos));
    history.add(new Attempt(List.of(old), mark, 0, nanos));
    assertThat(check())
        .satisfiesExactly(
            torn -> assertThat(torn).startsWith("not how the keys were"),
            outdated -> assertThat(outdated).startsWith("committed although"));
  }
}
