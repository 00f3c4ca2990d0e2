package io.ratiskv.cli.undo;

import io.ratiskv.cli.console.Count;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.undo.KeyStates.State;
import io.ratiskv.internal.KeyText;
import java.util.Arrays;
import java.util.Set;

/**
 * Prints what an undo restores and what it leaves. Not thread-safe.
 *
 * @param namedVersions collects the transactions that it has named
 */
record UndoReport(Shell shell, UndoPlan plan, KeyStates states, Set<Long> namedVersions) {
  void listChanged() {
    boolean isAnyGone = false;
    boolean hasAnyLaterTtl = false;
    for (int key = 0; key < plan.keys(); key++) {
      if (states.isChanged(key)) {
        list(key);
        isAnyGone |= states.version(key) == 0 && plan.expectedVersion(key) > 0;
        hasAnyLaterTtl |= differsOnlyInTtl(key);
      }
    }
    shell.out().flush();
    if (isAnyGone) {
      shell.note(
          "a key that has expired counts as deleted, unless the file has its 'expire' line from a"
              + " later 'kv history'");
    }
    if (hasAnyLaterTtl) {
      shell.note(
          "if the change of a TTL is part of the damage, include it with --by or a later --until"
              + " of 'kv history', or remove \"changedLater\" from the key's lines");
    }
  }

  private boolean differsOnlyInTtl(int key) {
    return states.version(key) == plan.expectedVersion(key) && plan.hasLaterTtl(key);
  }

  void list(int key) {
    long version = states.version(key);
    String how = version == 0 ? "now deleted" : "now has version " + version;
    if (plan.expectedVersion(key) == UndoPlan.NO_VERSION) {
      how = "a change between two of its lines is not in the file";
    } else if (differsOnlyInTtl(key)) {
      how = "a later call changed its TTL";
    } else if (version == 0 && plan.expectedVersion(key) == 0) {
      how = "created and deleted again";
    } else if (states.of(key) == State.BACK) {
      how += "; as before, but this undo has no record of restoring it";
    }
    shell.out().println("changed since: " + KeyText.of(plan.name(key)) + "  (" + how + ")");
  }

  /** Names each transaction that has both restored and skipped keys, once. */
  void namePartialTransactions(String restored) {
    plan.forEachTransaction((keys, version) -> {
      int[] skipped = Arrays.stream(keys).filter(this::isSkipped).toArray();
      boolean restoresAny = Arrays.stream(keys).anyMatch(key -> states.of(key).isUndone());
      if (skipped.length > 0 && restoresAny && namedVersions.add(version)) {
        String others =
            skipped.length == 1 ? "" : " and " + Count.of(skipped.length - 1L, "other key");
        shell.note(
            "warning: the transaction of version %d %s only in part, without %s%s"
                .formatted(version, restored, KeyText.of(plan.name(skipped[0])), others));
      }
    });
  }

  private boolean isSkipped(int key) {
    return states.isChanged(key) || states.of(key) == State.LEASED;
  }

  void summarize(String restored) {
    long back = states.count(State.BACK) + states.count(State.CHANGED) - states.countChanged();
    shell.say(
        Count.of(states.count(State.DAMAGED) + states.count(State.RESTORED), "key")
            + " "
            + restored
            + part(states.count(State.HANDLED), "handled by an earlier run")
            + part(back + states.count(State.TRANSIENT), "already as before")
            + part(states.count(State.EXPIRED), "expired and not revived")
            + part(states.countChanged(), "changed since")
            + part(states.count(State.LEASED), "with a lease"));
  }

  private static String part(long keys, String text) {
    return keys == 0 ? "" : ", " + keys + " " + text;
  }
}
