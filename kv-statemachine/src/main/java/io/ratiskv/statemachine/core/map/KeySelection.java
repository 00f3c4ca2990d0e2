package io.ratiskv.statemachine.core.map;

import io.ratiskv.protocol.WorkSteps;
import io.ratiskv.protocol.v1.Selector;
import java.util.Comparator;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * The evaluation of a {@link Selector}. A subclass finds the keys with the prefix and passes them
 * to {@link #examine} in ascending order. All subclasses must count the same {@link #work}, because
 * it decides whether later operations are rejected.
 */
public abstract class KeySelection {
  public record Match(Bytes key, Value value) {}

  /** A key under examination. */
  protected interface Examined {
    Bytes key();
  }

  /**
   * A key that meets the selector's requirements.
   *
   * @param rank the candidate's position in key order
   */
  private record Candidate(Examined position, Value value, int rank) {}

  private static final Comparator<Candidate> OLDEST_FIRST =
      Comparator.<Candidate>comparingLong(each -> each.value().version())
          .thenComparingInt(Candidate::rank);

  protected final byte[] prefix;
  protected final byte[] pattern;
  protected final byte[] mark;

  /** The inner nodes of the radix tree that were visited in search of marks. */
  protected long markNodes;

  /** The bytes of the radix tree that were compared with the pattern. */
  protected long comparedBytes;

  private final Selector selector;
  private final int limit;
  private final long wanted;

  /** The best candidates so far in version order, as a heap whose head is the last of them. */
  private final PriorityQueue<Candidate> first;

  private @Nullable Candidate found;
  private int candidates;
  private int examined;

  protected KeySelection(Bytes prefix, Selector selector, int limit) {
    this.selector = selector;
    this.prefix = prefix.array();
    this.pattern = selector.getPattern().toByteArray();
    this.mark = selector.getUnlessSuffix().toByteArray();
    this.limit = limit;
    this.wanted = Integer.toUnsignedLong(selector.getSkip()) + 1;
    boolean isOldestFirst = selector.getOrder() == Selector.Order.OLDEST;
    this.first = new PriorityQueue<>(isOldestFirst ? OLDEST_FIRST.reversed() : OLDEST_FIRST);
  }

  /** Returns the number of examined keys. If it exceeds the limit, the result is unknown. */
  public int examined() {
    return examined;
  }

  /** Returns the work that was done, in the units of {@code WorkBudget}. */
  public long work() {
    return examined + markNodes + comparedBytes / WorkSteps.PATTERN_BYTES_PER_UNIT;
  }

  /** Returns the selected key; null if there is none. */
  public @Nullable Match found() {
    return found == null ? null : new Match(found.position().key(), found.value());
  }

  /** Returns whether the part of a key after the prefix matches the pattern, which is not empty. */
  protected abstract boolean matchesPattern(Examined at);

  /** Returns whether the key followed by the mark, which is not empty, is also a key. */
  protected abstract boolean hasMark(Examined at);

  /** Examines one key, and returns whether the search continues. */
  protected final boolean examine(Examined at, Value value) {
    if (++examined > limit) {
      return false;
    }
    if (!qualifies(at, value)) {
      return true;
    }
    Candidate candidate = new Candidate(at, value, ++candidates);
    if (selector.getOrder() == Selector.Order.KEY) {
      found = candidates == wanted ? candidate : null;
      return found == null;
    }
    first.add(candidate);
    if (candidates > wanted) {
      first.remove();
    }
    found = candidates >= wanted ? first.peek() : null;
    return true;
  }

  private boolean qualifies(Examined at, Value value) {
    long before = selector.getBeforeVersion();
    return (pattern.length == 0 || matchesPattern(at))
        && (!selector.getLeased() || value.isLeased())
        && (before == 0 || Long.compareUnsigned(value.version(), before) < 0)
        && (mark.length == 0 || !hasMark(at));
  }
}
