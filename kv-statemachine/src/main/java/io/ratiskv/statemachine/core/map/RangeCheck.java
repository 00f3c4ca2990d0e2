package io.ratiskv.statemachine.core.map;

import io.ratiskv.protocol.v1.Condition;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates {@code RANGE_UNCHANGED} conditions, at once or in turns. Versions only increase, so a
 * range without a newer key can only have lost keys, which its count reveals. At most one key more
 * than that count is examined. Not thread-safe.
 */
public final class RangeCheck implements AutoCloseable {
  /** The units of work for finding the start of a range. */
  private static final int SEEK_UNITS = 64;

  /** Keeps the largest range with the longest keys within one of the {@code WorkSteps}. */
  private static final int KEY_BYTES_PER_UNIT = 512;

  private final List<Condition> conditions;
  private final Function<KeyRange, KeyWalk> walks;

  /** The position of the current condition, its walk if that has begun, and its keys so far. */
  private int position;

  private @Nullable KeyWalk walk;
  private int keys;
  private long work;
  private boolean hasFailed;

  /** Prepares a check. All {@code walks} must show the same state. */
  public RangeCheck(List<Condition> conditions, Function<KeyRange, KeyWalk> walks) {
    this.conditions = conditions;
    this.walks = walks;
  }

  /** Continues for about this many units of work, where a recently deleted key also counts as 1. */
  public void advance(int units) {
    long end = work + units;
    while (!isDone() && work < end) {
      Condition condition = conditions.get(position);
      if (walk == null) {
        Bytes from = Bytes.copyOf(condition.getKey());
        walk = walks.apply(new KeyRange(from, Bytes.copyOf(condition.getEnd())));
        keys = 0;
        work += SEEK_UNITS;
      } else {
        end -= walk.skipDeleted((int) (end - work));
        if (work < end) {
          step(walk, condition);
        }
      }
    }
    if (walk != null) {
      walk.pause();
    }
  }

  private void step(KeyWalk range, Condition condition) {
    if (range.next()) {
      work += 1 + range.key().length() / KEY_BYTES_PER_UNIT;
      boolean isNewer = Long.compareUnsigned(range.value().version(), condition.getNumber()) > 0;
      hasFailed = ++keys > condition.getCount() || isNewer;
    } else {
      hasFailed = keys < condition.getCount();
      position++;
      close();
    }
  }

  public boolean isDone() {
    return hasFailed || position == conditions.size();
  }

  public boolean hasFailed() {
    return hasFailed;
  }

  /** Returns the work so far, in the units of {@code WorkBudget}. It is equal for all engines. */
  public long work() {
    return work;
  }

  @Override
  public void close() {
    if (walk != null) {
      walk.close();
      walk = null;
    }
  }
}
