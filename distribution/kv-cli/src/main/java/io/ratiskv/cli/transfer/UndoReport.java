package io.ratiskv.cli.transfer;

import io.ratiskv.cli.console.Count;
import io.ratiskv.cli.console.Printable;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.transfer.KeyStates.State;
import java.util.Arrays;
import java.util.BitSet;

/** Prints what an undo restores and what it leaves. Not thread-safe. */
final class UndoReport {
  private final Shell shell;
  private final UndoPlan plan;
  private final KeyStates states;

  /** The positions of the transactions that were already named. */
  private final BitSet named = new BitSet();

  UndoReport(Shell shell, UndoPlan plan, KeyStates states) {
    this.shell = shell;
    this.plan = plan;
    this.states = states;
  }

  void listChanged() {
    boolean isAnyGone = false;
    for (int key = 0; key < plan.keys(); key++) {
      if (states.of(key).isChanged()) {
        list(key);
        isAnyGone |= states.version(key) == 0 && plan.expectedVersion(key) > 0;
      }
    }
    shell.out().flush();
    if (isAnyGone) {
      shell.note(
          "a key that has expired counts as deleted, unless the file has its 'expire' line from a"
              + " later 'kv history'");
    }
  }

  void list(int key) {
    long version = states.version(key);
    String how = version == 0 ? "now deleted" : "now has version " + version;
    if (plan.expectedVersion(key) == UndoPlan.NO_VERSION) {
      how = "a change between two of its lines is not in the file";
    } else if (states.of(key) == State.CHANGED_BACK) {
      how += "; as before, but without the rest of its transaction";
    }
    shell.out().println("changed since: " + Printable.of(plan.name(key)) + "  (" + how + ")");
  }

  /** Names each transaction that has both restored and skipped keys, once. */
  void namePartialTransactions(String restored) {
    int[] position = {0};
    plan.forEachTransaction(
        (keys, version) -> {
          int[] skipped = Arrays.stream(keys).filter(this::isSkipped).distinct().toArray();
          if (skipped.length > 0 && restoresAny(keys) && !named.get(position[0])) {
            named.set(position[0]);
            shell.note(
                "warning: the transaction of version %d %s only in part, without %s%s"
                    .formatted(
                        version,
                        restored,
                        Printable.of(plan.name(skipped[0])),
                        skipped.length == 1
                            ? ""
                            : " and " + Count.of(skipped.length - 1L, "other key")));
          }
          position[0]++;
        });
  }

  private boolean isSkipped(int key) {
    return states.of(key).isChanged() || states.of(key) == State.LEASED;
  }

  private boolean restoresAny(int[] keys) {
    return states.any(keys, State.DAMAGED)
        || states.any(keys, State.RESTORED)
        || states.any(keys, State.BACK);
  }

  void summarize(String restored) {
    shell.say(
        Count.of(states.count(State.DAMAGED) + states.count(State.RESTORED), "key")
            + " "
            + restored
            + part(states.count(State.BACK) + states.count(State.TRANSIENT), "already as before")
            + part(states.count(State.EXPIRED), "expired and not revived")
            + part(states.countChanged(), "changed since")
            + part(states.count(State.LEASED), "with a lease"));
  }

  private static String part(long keys, String text) {
    return keys == 0 ? "" : ", " + keys + " " + text;
  }
}
