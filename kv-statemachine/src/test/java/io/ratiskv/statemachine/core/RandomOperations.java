package io.ratiskv.statemachine.core;

import static io.ratiskv.statemachine.core.Entries.append;
import static io.ratiskv.statemachine.core.Entries.put;
import static io.ratiskv.statemachine.core.Transactions.atLeast;
import static io.ratiskv.statemachine.core.Transactions.atMost;
import static io.ratiskv.statemachine.core.Transactions.delete;
import static io.ratiskv.statemachine.core.Transactions.deleteRange;
import static io.ratiskv.statemachine.core.Transactions.get;
import static io.ratiskv.statemachine.core.Transactions.increment;
import static io.ratiskv.statemachine.core.Transactions.lengthIs;
import static io.ratiskv.statemachine.core.Transactions.valueIs;
import static io.ratiskv.statemachine.core.Transactions.versionIs;
import static io.ratiskv.statemachine.core.Transactions.versionIsNot;

import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.Operation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Generates random operations on a few keys and leases. Some runs also use a value close to the
 * maximum length.
 */
public final class RandomOperations {
  private static final String NEARLY_FULL = "x".repeat((1 << 20) - 200);

  private final RandomGenerator random;
  private final Model model;
  private final boolean big;

  public RandomOperations(RandomGenerator random, Model model) {
    this.random = random;
    this.model = model;
    this.big = oneIn(20);
  }

  /** Returns the operations of a batch. A transaction that reads values is alone in its batch. */
  public List<Operation> batch() {
    if (oneIn(8)) {
      return List.of(transaction(true));
    }
    List<Operation> writes = new ArrayList<>();
    if (big && oneIn(20)) {
      writes.add(put("big", NEARLY_FULL));
    }
    for (int i = random.nextInt(3); i >= 0; i--) {
      writes.add(oneIn(5) ? transaction(false) : oneIn(6) ? onLease() : write());
    }
    return Collections.unmodifiableList(writes);
  }

  private Operation write() {
    String value = Integer.toString(random.nextInt(1_000));
    if (big && oneIn(3)) {
      return append("big", value.repeat(20));
    }
    return switch (random.nextInt(16)) {
      case 0 -> delete(key());
      case 1 -> deleteRange(key(), key());
      case 2, 3 -> increment(key(), random.nextInt(5) - 2);
      case 4 -> increment(key(), random.nextLong());
      case 5, 6, 7 -> put(key(), value.repeat(random.nextInt(4)));
      case 8, 9 -> Leases.expire(key(), random.nextInt(60));
      case 10 -> Leases.attach(key(), lease());
      case 11 -> Leases.putKeepingExpiry(key(), value.repeat(random.nextInt(4)));
      default -> append(key(), value.repeat(random.nextInt(4)));
    };
  }

  private Operation transaction(boolean reads) {
    if (!reads && oneIn(3)) {
      String key = key();
      Operation lock = put(key, "x".repeat(oneIn(5) ? 510 + random.nextInt(6) : 1));
      return oneIn(2)
          ? Transactions.all(lock, Leases.attach(key, lease()))
          : Transactions.all(lock, Leases.attach(key, lease()), write());
    }
    List<Condition> when = new ArrayList<>();
    List<Operation> then = new ArrayList<>();
    List<Operation> otherwise = new ArrayList<>();
    for (int i = random.nextInt(4); i > 0; i--) {
      when.add(condition(key()));
      then.add(part(reads));
      otherwise.add(part(reads));
    }
    return Transactions.transaction(when, then, otherwise);
  }

  private Operation part(boolean reads) {
    if (reads && oneIn(2)) {
      return get(key());
    }
    return oneIn(8) ? Transactions.putNext(key(), "x".repeat(random.nextInt(4))) : write();
  }

  /** Returns a random condition that usually holds. */
  private Condition condition(String key) {
    ModelStore.Versioned now = model.get(key);
    boolean small = now.value().size() < 1_000;
    return switch (random.nextInt(6)) {
      case 0 -> versionIs(key, oneIn(3) ? random.nextInt(20) : now.version());
      case 1 -> versionIsNot(key, oneIn(3) ? now.version() : random.nextInt(20));
      case 2 -> valueIs(key, small && !oneIn(3) ? now.value().toStringUtf8() : "7");
      case 3 -> atLeast(key, random.nextInt(40) - 20);
      case 4 -> atMost(key, random.nextInt(2_000) - 20);
      default -> lengthIs(key, oneIn(3) ? 3 : now.value().size());
    };
  }

  private String key() {
    return big && oneIn(8) ? "big" : "k" + random.nextInt(6);
  }

  private Operation onLease() {
    return switch (random.nextInt(6)) {
      case 0 -> Leases.close(lease());
      case 1, 2 -> Leases.renew(lease(), 1 + random.nextInt(60));
      default -> Leases.open(lease(), 1 + random.nextInt(60));
    };
  }

  private long lease() {
    return random.nextInt(3) - 3L; // the largest ids when compared as unsigned
  }

  private boolean oneIn(int many) {
    return random.nextInt(many) == 0;
  }
}
