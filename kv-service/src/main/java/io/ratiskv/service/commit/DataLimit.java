package io.ratiskv.service.commit;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.OperationRefusal;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.Transaction;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.MalformedException;
import io.ratiskv.statemachine.core.OperationDecoder;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Rejects the operations that would grow the data beyond {@code max-data}. All others continue, so
 * that the data can shrink. Requests in flight count with all their bytes.
 *
 * <p>Small leased keys may exceed the limit by a bounded reserve, so that a full store can still be
 * locked and its queues drained.
 */
public final class DataLimit {
  /** What the operations of a batch can add to the data beyond their bytes. */
  private static final long MAX_OVERHEAD_BYTES =
      Limits.MAX_BATCH_OPERATIONS * (KvState.KEY_OVERHEAD_BYTES + KvState.expiryBytes(0));

  /** The reserve is 1/64 of the limit, but at least this. */
  private static final long MIN_RESERVE_BYTES = 128 << 10;

  private static final int MAX_RESERVE_VALUE_BYTES = 512;
  private static final int MAX_RESERVE_OPERATIONS = 8;

  private final long reserve;
  private final long limit;
  private final Raft raft;
  private final LongSupplier pendingBytes;

  DataLimit(long limit, Raft raft, LongSupplier pendingBytes) {
    this.limit = limit;
    this.reserve = Math.max(MIN_RESERVE_BYTES, limit / 64);
    this.raft = raft;
    this.pendingBytes = pendingBytes;
  }

  /** The most bytes of data. */
  public long bytes() {
    return limit;
  }

  /**
   * Adds to a batch which of its operations are refused.
   *
   * @param mayWait whether the thread may wait until an entry is applied
   * @return null, or why that can't be said now
   */
  public Refusal.@Nullable Builder check(Command.Builder batch, boolean mayWait) {
    if (raft.state().featureLevel() >= FeatureLevel.ENFORCED_LIMITS) {
      return null;
    }
    ByteString operations = batch.getBatch().getOperations();
    long pending = pendingBytes.getAsLong();
    // The key of an expiring value is stored twice.
    if (raft.state().dataBytes() + pending + 2L * operations.size() + MAX_OVERHEAD_BYTES <= limit) {
      return null;
    }
    if (!mayWait) {
      return Refusals.of(Code.OVERLOADED, "the store is almost full; retry the request");
    }
    try {
      List<Operation> decoded = OperationDecoder.decode(operations, FeatureLevel.NEWEST);
      raft.readAt(0, state -> refuse(batch, decoded, state, pending));
    } catch (MalformedException e) {
      throw new IllegalArgumentException("bug: a validated batch cannot be parsed", e);
    }
    return null;
  }

  private void refuse(
      Command.Builder batch, List<Operation> operations, KvState state, long pending) {
    Map<ByteString, DataGrowth.Size> sizes = new HashMap<>();
    long size = state.dataBytes();
    for (int i = 0; i < operations.size(); i++) {
      if (batch.getDeniedList().contains(i)) {
        continue;
      }
      Operation operation = operations.get(i);
      boolean isTransaction = operation.getKind() == Operation.Kind.TRANSACTION;
      List<DataGrowth> branches =
          branches(operation).map(branch -> new DataGrowth(state, sizes, branch)).toList();
      // Concurrent requests can each claim credit for the same deleted key. That must not carry the
      // data beyond the reserve, so there the credit no longer counts.
      ToLongFunction<DataGrowth> growth =
          size > limit + reserve ? DataGrowth::grossBytes : DataGrowth::bytes;
      long more = branches.stream().mapToLong(growth).max().orElseThrow();
      // Producers that retry rejected writes keep the pending bytes high. They must not block
      // locks.
      long room = mayUseReserve(operation) ? limit + reserve - size : limit - size - pending;
      if (more > 0 && more > room) {
        batch.addRefused(
            OperationRefusal.newBuilder()
                .setPosition(i)
                .setCode(Code.DATA_TOO_LARGE)
                .setActual(size + pending + more)
                .setLimit(limit));
      } else {
        // A transaction may fail, and then frees nothing.
        size += isTransaction ? Math.max(0, more) : branches.get(0).bytes();
        branches.forEach(branch -> branch.remember(!isTransaction));
      }
    }
  }

  private static Stream<List<Operation>> branches(Operation operation) {
    Transaction transaction = operation.getTransaction();
    return operation.getKind() == Operation.Kind.TRANSACTION
        ? Stream.of(transaction.getThenList(), transaction.getOtherwiseList())
        : Stream.of(List.of(operation));
  }

  /** Returns whether an operation writes one small value, with a lease, as locks and claims do. */
  private static boolean mayUseReserve(Operation operation) {
    List<Operation> parts = branches(operation).flatMap(List::stream).toList();
    List<Operation> values =
        parts.stream()
            .filter(
                part ->
                    part.getKind() == Operation.Kind.PUT || part.getKind() == Operation.Kind.APPEND)
            .toList();
    return values.size() == 1
        && parts.size() <= MAX_RESERVE_OPERATIONS
        && values.get(0).getValue().size() <= MAX_RESERVE_VALUE_BYTES
        && parts.stream().anyMatch(part -> attaches(part, values.get(0)));
  }

  private static boolean attaches(Operation expire, Operation write) {
    return expire.getKind() == Operation.Kind.EXPIRE
        && expire.getLease() != 0
        && expire.getKey().equals(write.getKey())
        && expire.getSuffix().equals(write.getSuffix());
  }
}
