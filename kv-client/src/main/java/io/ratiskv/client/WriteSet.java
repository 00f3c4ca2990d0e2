package io.ratiskv.client;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.LimitMessages;
import io.ratiskv.internal.KeyText;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.Positions;
import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.Operation;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The buffered writes of one attempt of a transaction, and their effect on reads. Not thread-safe.
 */
final class WriteSet {
  /** The operations on one key, in call order, and what the first of them make of its value. */
  private static final class KeyWrites {
    final List<Operation> operations = new ArrayList<>();

    /** The sum of the increments; null once another operation has changed the value. */
    @Nullable BigInteger added = BigInteger.ZERO;

    /** How many operations have turned {@link #stored} into {@link #value}. */
    private int applied;

    private @Nullable ByteString stored;
    private @Nullable ByteString value;

    void add(Operation operation) {
      operations.add(operation);
      if (added != null && operation.getKind() != Operation.Kind.EXPIRE) {
        boolean increments = operation.getKind() == Operation.Kind.INCREMENT;
        added = increments ? added.add(BigInteger.valueOf(operation.getDelta())) : null;
      }
    }

    /** Applies only the operations since the last call, unless the stored value is another. */
    @Nullable ByteString applyTo(@Nullable ByteString before) {
      if (!Objects.equals(before, stored)) {
        stored = before;
        value = before;
        applied = 0;
      }
      for (; applied < operations.size(); applied++) {
        Operation operation = operations.get(applied);
        value =
            switch (operation.getKind()) {
              case PUT, PUT_KEEPING_EXPIRY -> operation.getValue();
              case APPEND ->
                  value == null ? operation.getValue() : value.concat(operation.getValue());
              case INCREMENT -> sum(value == null ? 0 : number(value), operation.getDelta());
              case DELETE -> null;
              default -> value;
            };
      }
      return value;
    }
  }

  private final Map<ByteString, KeyWrites> byKey = new LinkedHashMap<>();
  private final CounterBounds bounds = new CounterBounds();

  /** The puts whose keys the commit chooses. They follow all other writes. */
  private final List<Operation> nextPuts = new ArrayList<>();

  /** The keys that those puts may get, by counter. */
  private final Map<ByteString, KeyRange> nextKeys = new HashMap<>();

  private int size;
  private long bytes;

  void add(Operation operation) {
    if (operation.getKind() == Operation.Kind.PUT_NEXT) {
      nextPuts.add(operation);
      nextKeys.computeIfAbsent(operation.getKey(), WriteSet::positionsOf);
    } else {
      addToKey(operation);
    }
    size++;
    bytes += operation.getSerializedSize();
    LimitExceededException.check(LimitMessages.REQUEST, bytes, Limits.MAX_BATCH_BYTES);
  }

  private static KeyRange positionsOf(ByteString counter) {
    // The colon follows the digits.
    return new KeyRange(
        counter.concat(ByteString.copyFromUtf8(Positions.digits(0))),
        counter.concat(ByteString.copyFromUtf8(":")));
  }

  private void addToKey(Operation operation) {
    KeyWrites writes = byKey.get(operation.getKey());
    if (writes != null
        && (operation.getKind() == Operation.Kind.PUT
            || operation.getKind() == Operation.Kind.DELETE)) {
      size -= writes.operations.size();
      writes.operations.forEach(replaced -> bytes -= replaced.getSerializedSize());
      writes = null;
    }
    if (writes == null) {
      writes = new KeyWrites();
      byKey.put(operation.getKey(), writes);
    }
    writes.add(operation);
  }

  /** Throws {@link IllegalStateException} if a get of the key could miss an own {@code putNext}. */
  void checkReadable(ByteString key) {
    nextKeys.forEach((counter, items) -> {
      boolean isItem = key.size() == counter.size() + Positions.DIGITS && items.contains(key);
      if (isItem || key.equals(counter)) {
        throw unreadable(counter);
      }
    });
  }

  /** Throws {@link IllegalStateException} if a scan could miss an own {@code putNext}. */
  void checkReadable(KeyRange range) {
    nextKeys.forEach((counter, items) -> {
      if (range.overlaps(items) || range.contains(counter)) {
        throw unreadable(counter);
      }
    });
  }

  private static IllegalStateException unreadable(ByteString counter) {
    return new IllegalStateException(
        ("a transaction cannot read the log %s after it has appended to it, because only the commit"
                + " chooses the positions. Read before the append, or after the commit")
            .formatted(KeyText.quote(counter.toByteArray())));
  }

  /**
   * Requires that the value of a key is within bounds after its latest operation, an increment.
   *
   * @param read returns the key's value with these writes; called unless they only add to it
   */
  void bound(ByteString key, long min, long max, Supplier<byte[]> read) {
    BigInteger added = requireNonNull(byKey.get(key)).added;
    if (added == null) {
      CounterBounds.check(key, number(ByteString.copyFrom(read.get())), min, max);
    } else {
      bounds.require(key, added, min, max);
    }
  }

  /** Returns the conditions that keep the increments within their bounds. */
  List<Condition> bounds() {
    return bounds.conditions();
  }

  /** Returns the number of operations and bounds. */
  int size() {
    return size + bounds.size();
  }

  Set<ByteString> keys() {
    return byKey.keySet();
  }

  /** Returns the operations to commit. */
  List<Operation> operations() {
    List<Operation> all = new ArrayList<>(size);
    byKey.values().forEach(writes -> all.addAll(writes.operations));
    all.addAll(nextPuts);
    return all;
  }

  /** Returns whether {@link #apply} needs the stored entry of a key. */
  boolean dependsOnStored(ByteString key) {
    KeyWrites writes = byKey.get(key);
    return writes == null
        || writes.operations.get(0).getKind() == Operation.Kind.APPEND
        || writes.operations.get(0).getKind() == Operation.Kind.INCREMENT;
  }

  boolean deletes(ByteString key) {
    KeyWrites writes = byKey.get(key);
    return writes != null && writes.operations.getLast().getKind() == Operation.Kind.DELETE;
  }

  /** Returns what the servers would make of a stored entry. Null stands for a missing key. */
  @Nullable Entry apply(ByteString key, @Nullable Entry stored) {
    KeyWrites writes = byKey.get(key);
    if (writes == null) {
      return stored;
    }
    ByteString value = writes.applyTo(stored == null ? null : stored.valueBytes());
    return value == null ? null : new Entry(key, value, 0);
  }

  private static long number(ByteString value) {
    String text = value.toStringUtf8();
    try {
      long number = Long.parseLong(text);
      if (Long.toString(number).equals(text)) {
        return number;
      }
    } catch (NumberFormatException e) {
      // Its message would show the stored value.
    }
    throw refused(Failure.Kind.NOT_A_NUMBER, "the value is not a 64-bit decimal integer");
  }

  private static ByteString sum(long number, long delta) {
    try {
      return ByteString.copyFromUtf8(Long.toString(Math.addExact(number, delta)));
    } catch (ArithmeticException e) {
      throw refused(Failure.Kind.OVERFLOW, "adding " + delta + " would overflow a 64-bit integer");
    }
  }

  private static KvException refused(Failure.Kind kind, String text) {
    return KvException.of("increment", new Failure(kind, text), null);
  }
}
