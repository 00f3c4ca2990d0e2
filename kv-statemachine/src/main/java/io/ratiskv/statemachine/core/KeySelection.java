package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.v1.Selector;
import java.util.Arrays;
import java.util.Comparator;
import java.util.PriorityQueue;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates a {@link Selector} on the store.
 *
 * @param found null if the selector selects no key
 * @param examined the number of keys that were examined. If it exceeds the limit, the search was
 *     abandoned and the result is unknown
 */
record KeySelection(@Nullable Match found, int examined) {
  record Match(Bytes key, Value value) {}

  private static final Comparator<Match> BY_KEY = Comparator.comparing(Match::key);
  private static final Comparator<Match> BY_VERSION =
      Comparator.<Match>comparingLong(match -> match.value().version()).thenComparing(BY_KEY);

  /** Selects among the keys with a prefix, and examines at most {@code limit + 1} of them. */
  static KeySelection of(Store store, Bytes prefix, Selector selector, int limit) {
    Comparator<Match> order =
        switch (selector.getOrder()) {
          case OLDEST -> BY_VERSION;
          case NEWEST -> BY_VERSION.reversed();
          case KEY, UNRECOGNIZED -> BY_KEY;
        };
    long wanted = Integer.toUnsignedLong(selector.getSkip()) + 1;
    // The first matches in the order; its head is the last of them.
    PriorityQueue<Match> first = new PriorityQueue<>(order.reversed());
    RadixWalk walk = store.walk(new KeyRange(prefix, end(prefix)));
    int examined = 0;
    while (walk.next() && ++examined <= limit) {
      if (matches(walk.key(), prefix.length(), selector.getPattern())
          && qualifies(store, walk.key(), walk.value(), selector)) {
        first.add(new Match(walk.key(), walk.value()));
        if (first.size() > wanted) {
          first.remove();
        }
        if (first.size() == wanted && selector.getOrder() == Selector.Order.KEY) {
          break;
        }
      }
    }
    return new KeySelection(first.size() == wanted ? first.peek() : null, examined);
  }

  private static boolean matches(Bytes key, int offset, ByteString pattern) {
    if (key.length() - offset != pattern.size()) {
      return pattern.isEmpty();
    }
    for (int i = 0; i < pattern.size(); i++) {
      if (pattern.byteAt(i) != '?' && pattern.byteAt(i) != key.array()[offset + i]) {
        return false;
      }
    }
    return true;
  }

  private static boolean qualifies(Store store, Bytes key, Value value, Selector selector) {
    long before = selector.getBeforeVersion();
    return (!selector.getLeased() || value.isLeased())
        && (before == 0 || Long.compareUnsigned(value.version(), before) < 0)
        && (selector.getUnlessSuffix().isEmpty()
            || store.get(concat(key, selector.getUnlessSuffix())) == null);
  }

  static Bytes concat(Bytes key, ByteString suffix) {
    return Bytes.copyOf(key.toByteString().concat(suffix));
  }

  /** Returns the first key after all that have the prefix; empty if there is none. */
  private static Bytes end(Bytes prefix) {
    int length = prefix.length();
    while (length > 0 && prefix.array()[length - 1] == -1) {
      length--;
    }
    byte[] end = Arrays.copyOf(prefix.array(), length);
    if (length > 0) {
      end[length - 1]++;
    }
    return Bytes.wrap(end);
  }
}
