package io.ratiskv.service.commit;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.statemachine.core.Bytes;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.Value;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Predicts how a sequence of operations changes {@link KvState#dataBytes}. Each operation sees the
 * effect of those before it, so the space of a key is credited once.
 */
final class DataGrowth {
  /** The space that one key takes. */
  record Size(long bytes, boolean expires) {
    static final Size ABSENT = new Size(0, false);

    private long total(ByteString key) {
      return bytes + (expires ? KvState.expiryBytes(key.size()) : 0);
    }
  }

  private final KvState state;
  private final Map<ByteString, Size> earlier;
  private final Map<ByteString, Size> after = new HashMap<>();

  /** Stands for the key that a SELECT finds, and has its length. */
  private ByteString selected = ByteString.EMPTY;

  /**
   * @param earlier the sizes that earlier operations of the batch leave, where they differ from the
   *     state
   */
  DataGrowth(KvState state, Map<ByteString, Size> earlier, List<Operation> operations) {
    this.state = state;
    this.earlier = earlier;
    operations.forEach(this::add);
  }

  /** Returns the net growth in bytes; negative if the data shrinks. */
  long bytes() {
    return after.keySet().stream().mapToLong(this::growth).sum();
  }

  /** Returns the growth without credit for the keys that shrink. */
  long grossBytes() {
    return after.keySet().stream().mapToLong(key -> Math.max(0, growth(key))).sum();
  }

  /**
   * Records the new sizes for later operations of the batch.
   *
   * @param isCertain false for a transaction, which may not take effect. Only the smaller size is
   *     then assumed to be there to be freed
   */
  void remember(boolean isCertain) {
    after.forEach(
        (key, size) -> {
          if (isCertain || growth(key) < 0) {
            earlier.put(key, size);
          }
        });
  }

  private long growth(ByteString key) {
    return present(key).total(key) - before(key).total(key);
  }

  private Size present(ByteString key) {
    Size size = after.get(key);
    return size == null ? before(key) : size;
  }

  private Size before(ByteString key) {
    Size known = earlier.get(key);
    if (known != null) {
      return known;
    }
    Value value = state.get(Bytes.copyOf(key));
    return value == null ? Size.ABSENT : new Size(ofKey(key) + value.length(), value.expires());
  }

  private static long ofKey(ByteString key) {
    return KvState.KEY_OVERHEAD_BYTES + key.size();
  }

  private void add(Operation operation) {
    ByteString key =
        operation.getSuffix().isEmpty()
            ? operation.getKey()
            : selected.concat(operation.getSuffix());
    int value = operation.getValue().size();
    switch (operation.getKind()) {
      case PUT -> after.put(key, new Size(ofKey(key) + value, false));
      case PUT_KEEPING_EXPIRY ->
          after.put(key, new Size(ofKey(key) + value, present(key).expires()));
      case APPEND, INCREMENT -> {
        Size old = present(key);
        after.put(key, new Size(Math.max(old.bytes(), ofKey(key)) + value, old.expires()));
      }
      case DELETE -> after.put(key, Size.ABSENT);
      case EXPIRE -> {
        long bytes = present(key).bytes();
        boolean expires = operation.getLease() != 0 || operation.getMillis() != 0;
        after.put(key, new Size(bytes, expires && bytes > 0));
      }
      case SELECT -> {
        ByteString pattern = operation.getSelector().getPattern();
        selected =
            key.concat(
                pattern.isEmpty() ? ByteString.copyFrom(new byte[Limits.MAX_KEY_BYTES]) : pattern);
      }
      case GET,
          DELETE_RANGE,
          OPEN_LEASE,
          RENEW_LEASE,
          CLOSE_LEASE,
          TRANSACTION,
          KIND_UNSPECIFIED,
          UNRECOGNIZED -> {}
    }
  }
}
