package io.ratiskv.client;


import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.LimitMessages;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Operation;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The buffered writes of one attempt of a transaction, and their effect on reads. Not thread-safe.
 */
final class WriteSet {
  /** The operations on each key, in call order. */
  private final Map<ByteString, List<Operation>> byKey = new LinkedHashMap<>();

  private int size;
  private long bytes;

  void add(Operation operation) {
    List<Operation> earlier = byKey.computeIfAbsent(operation.getKey(), key -> new ArrayList<>());
    if (operation.getKind() == Operation.Kind.PUT || operation.getKind() == Operation.Kind.DELETE) {
      size -= earlier.size();
      earlier.forEach(replaced -> bytes -= replaced.getSerializedSize());
      earlier.clear();
    }
    earlier.add(operation);
    size++;
    bytes += operation.getSerializedSize();
    LimitExceededException.check(LimitMessages.REQUEST, bytes, Limits.MAX_BATCH_BYTES);
  }

  int size() {
    return size;
  }

  Set<ByteString> keys() {
    return byKey.keySet();
  }

  /** Returns the operations to commit. */
  List<Operation> operations() {
    List<Operation> all = new ArrayList<>(size);
    byKey.values().forEach(all::addAll);
    return all;
  }

  /** Returns whether {@link #apply} needs the stored entry of a key. */
  boolean dependsOnStored(ByteString key) {
    List<Operation> operations = byKey.get(key);
    return operations == null
        || operations.get(0).getKind() == Operation.Kind.APPEND
        || operations.get(0).getKind() == Operation.Kind.INCREMENT;
  }

  boolean deletes(ByteString key) {
    List<Operation> operations = byKey.get(key);
    return operations != null
        && operations.get(operations.size() - 1).getKind() == Operation.Kind.DELETE;
  }

  /** Returns what the servers would make of a stored entry. Null stands for a missing key. */
  @Nullable Entry apply(ByteString key, @Nullable Entry stored) {
    List<Operation> operations = byKey.get(key);
    if (operations == null) {
      return stored;
    }
    ByteString value = stored == null ? null : stored.valueBytes();
    for (Operation operation : operations) {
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
