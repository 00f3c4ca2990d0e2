package io.ratiskv.cli.undo;

import static io.ratiskv.cli.undo.Damage.NONE;
import static io.ratiskv.cli.undo.Damage.keys;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.Run;
import io.ratiskv.testing.Slow;
import io.ratiskv.testing.TestSeed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Mixes good and bad writes on a ledger and a queue of payments, and undoes the bad ones. All
 * amounts are equal, so that good writes often put a key back by chance.
 */
@Slow
class UndoPropertyTest {
  private static final int AMOUNT = 10;

  @Test
  void aCompletedUndoKeepsTheSumAndEveryGoodWriteAndARefusedOneChangesNothing(
      @TempDir Path directory) throws IOException {
    long seed = TestSeed.next();
    Random random = new Random(seed);
    Set<Boolean> outcomes = new HashSet<>();
    try (Damage damage = new Damage(directory)) {
      for (int trial = 0; trial < Math.max(80, TestSeed.trials(300)); trial++) {
        try {
          outcomes.add(new Trial(damage, random).run());
        } catch (AssertionError | RuntimeException e) {
          throw new AssertionError("trial " + trial + " of -Dseed=" + seed, e);
        }
      }
    }
    assertThat(outcomes).as("completed and refused undos with -Dseed=%d", seed).hasSize(2);
  }

  private static final class Trial {
    private final Damage damage;
    private final Random random;
    private final int accounts;

    /** Whether the damage has over a thousand keys, so that an undo needs several commits. */
    private final boolean isLarge;

    private final boolean hasPlainCalls;
    private final boolean hasCounter;

    /** What each key must hold after a completed undo. */
    private final Map<String, String> expected = new HashMap<>();

    private final Set<String> damaged = new HashSet<>();

    /** The keys with a good write after a bad one, which the undo must not write afterwards. */
    private final Set<String> contested = new HashSet<>();

    private long sum;
    private int payments;

    Trial(Damage damage, Random random) {
      this.damage = damage;
      this.random = random;
      isLarge = random.nextInt(4) == 0;
      hasPlainCalls = random.nextBoolean();
      hasCounter = random.nextBoolean();
      accounts = isLarge ? 1000 : 3 + random.nextInt(10);
    }

    /** Returns whether the undo completed. */
    boolean run() throws IOException {
      damage.reset();
      expected.putAll(keys("accounts/", 0, accounts, "100"));
      damage.good(expected);
      Map<String, String> queue = keys("queue/0/", 0, isLarge ? 500 : 2, "" + AMOUNT);
      damage.good(queue);
      expected.putAll(queue);
      sum = sumOf(expected);
      for (int i = random.nextInt(3); i >= 0 || (isLarge && damaged.size() <= 1000); i--) {
        write(true);
        maybeWriteGood(isLarge ? 40 : 2);
      }
      for (int i = random.nextInt(4); i > 0; i--) {
        Collections.shuffle(damage.lines, random);
        int lastCommit = random.nextInt(isLarge ? 5 : 3);
        if (damage.undoWhile(
            false,
            commits -> {
              maybeWriteGood(isLarge ? 12 : 4);
              return commits < lastCommit;
            })) {
          assertRepaired();
          return true;
        }
        if (isLarge) {
          consumeRestoredPayments();
        }
      }
      Map<String, String> before = damage.contents();
      Run undo = damage.undo();
      if (undo.exitCode() == 0) {
        assertRepaired();
        return true;
      }
      assertThat(undo.exitCode()).as(undo.err()).isEqualTo(9);
      assertThat(contested).as("the reasons for %s", undo.out()).isNotEmpty();
      assertThat(damage.contents()).isEqualTo(before);
      return false;
    }

    /** Leaves those payments exactly as the bad writes did, so only the record protects them. */
    private void consumeRestoredPayments() {
      Map<String, String> writes = new HashMap<>();
      for (String key : damage.contents().keySet()) {
        if (key.startsWith("queue/0/") && damaged.contains(key)) {
          writes.put(key, NONE);
          sum -= AMOUNT;
        }
      }
      damage.good(writes);
      expected.putAll(writes);
    }

    private void assertRepaired() {
      Map<String, String> contents = damage.contents();
      assertThat(sumOf(contents)).as("the sum").isEqualTo(sum);
      expected.values().removeIf(NONE::equals);
      assertThat(contents).isEqualTo(expected);
    }

    private static long sumOf(Map<String, String> contents) {
      return contents.values().stream().mapToLong(Long::parseLong).sum();
    }

    private void maybeWriteGood(int oneIn) {
      if (random.nextInt(oneIn) == 0) {
        write(false);
      }
    }

    private void write(boolean isBad) {
      Map<String, String> now = damage.contents();
      List<String> queue = now.keySet().stream().filter(key -> key.startsWith("queue/")).toList();
      Map<String, String> writes = new HashMap<>();
      int consumed = 0;
      int more = isBad && isLarge ? random.nextInt(random.nextBoolean() ? 400 : 20) : 0;
      for (int i = more; i >= 0; i--) {
        int kind = random.nextInt(isBad ? 3 : 6);
        if (kind == 0 && consumed < queue.size()) {
          writes.put(queue.get(consumed++), NONE);
          book(AMOUNT, now, writes);
        } else if (kind <= 1) {
          book(-AMOUNT, now, writes);
          writes.put("queue/" + (10_000 + payments++), "" + AMOUNT);
        } else if (kind == 2) {
          book(-AMOUNT, now, writes);
          book(AMOUNT, now, writes);
        } else {
          int deposit = random.nextBoolean() ? AMOUNT : -AMOUNT;
          book(deposit, now, writes);
          sum += deposit;
        }
      }
      if (isBad) {
        if (hasCounter) {
          writes.put("counter", "" + damage.lines.size());
        }
        if (hasPlainCalls && more < 20) {
          writes.forEach((key, value) -> damage.bad(Map.of(key, value)));
        } else {
          damage.bad(writes);
        }
        damaged.addAll(writes.keySet());
        writes.keySet().retainAll(contested);
      } else {
        damage.good(writes);
        writes.keySet().stream().filter(damaged::contains).forEach(contested::add);
      }
      expected.putAll(writes);
    }

    private void book(int amount, Map<String, String> now, Map<String, String> writes) {
      String account = "accounts/" + (1000 + random.nextInt(accounts));
      long balance = Long.parseLong(writes.getOrDefault(account, now.get(account)));
      writes.put(account, Long.toString(balance + amount));
    }
  }
}
