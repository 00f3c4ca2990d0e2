package io.ratiskv.statemachine.core;

import static java.util.Objects.requireNonNull;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.Positions;
import io.ratiskv.protocol.WorkSteps;
import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.OperationRefusal;
import io.ratiskv.protocol.v1.Selector;
import io.ratiskv.protocol.v1.Transaction;
import io.ratiskv.protocol.v1.TransactionResult;
import io.ratiskv.statemachine.core.OperationCounts.Kind;
import io.ratiskv.statemachine.core.decode.EntryDecoder;
import io.ratiskv.statemachine.core.decode.PlainPuts;
import io.ratiskv.statemachine.core.decode.ReplayRules;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Expiry;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.KeySelection;
import io.ratiskv.statemachine.core.map.RangeCheck;
import io.ratiskv.statemachine.core.map.Value;
import java.util.List;
import java.util.OptionalLong;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Executes the operations of a batch on the store, in order, and collects their results.
 *
 * <p>Not thread-safe.
 */
final class BatchExecutor {
  private final Store store;
  private final Expiries expiries;
  private final OperationCounts counts;
  private final WorkBudget budget = new WorkBudget();
  private final DataQuota quota;

  private BatchResult.Builder result = BatchResult.newBuilder();

  private int maxLeasesPerPrincipal = Limits.MAX_LEASES_PER_PRINCIPAL;

  /** The principal of the client whose batch is being executed. */
  private String principal = "";

  /** The version of the operation that is being executed. */
  private long version;

  /** The open transaction; null outside a transaction. */
  private @Nullable OpenTransaction transaction;

  /** Why the current operation was rejected; null if it was not. */
  private OperationRefusal.@Nullable Builder refusal;

  BatchExecutor(Store store, OperationCounts counts) {
    this.store = store;
    this.expiries = store.expiries();
    this.counts = counts;
    this.quota = new DataQuota(store);
  }

  /** Starts an entry at the cluster's feature level, with the limits that the entry carries. */
  void beginEntry(int featureLevel, long maxDataBytes, int maxWork) {
    budget.beginEntry(featureLevel, maxWork);
    quota.setLimit(featureLevel >= ReplayRules.ENFORCED_LIMITS ? maxDataBytes : 0);
  }

  /** Sets the limit on the leases of a principal that an entry carries. */
  void setLeaseLimit(int ofPrincipal) {
    maxLeasesPerPrincipal = Math.max(Limits.MAX_LEASES_PER_PRINCIPAL, ofPrincipal);
  }

  /**
   * Returns a rejection if the batch needs work that exceeds this entry's budget, so that it must
   * be retried in a later entry; null if it can be executed now.
   */
  @Nullable Reply postpone(EntryDecoder.Request batch) {
    return budget.isEntrySpent() && WorkSteps.of(batch.operations()) > 0
        ? new Reply.Refused(Code.OVERLOADED, budget.entryWork(), budget.maxEntryWork())
        : null;
  }

  /**
   * Executes a batch.
   *
   * @param firstVersion the version of the first operation; the others get consecutive versions
   */
  BatchResult execute(EntryDecoder.Request batch, long firstVersion) {
    result = BatchResult.newBuilder().setVersion(firstVersion);
    principal = batch.command().getPrincipal();
    budget.beginBatch();
    for (int i = 0; i < batch.size(); i++) {
      version = firstVersion + i;
      refusal = null;
      OperationRefusal byLeader = batch.refusal(i);
      if (byLeader == null) {
        budget.beginOperation();
        result.addNumbers(executeWithinQuota(batch, i));
        counts.count(Kind.of(batch.kind(i)), refusal != null);
      } else {
        // The numeric result is 0, because the client may not be allowed to read the value.
        result.addNumbers(refuse(byLeader.getCode(), byLeader.getActual(), byLeader.getLimit()));
      }
      if (refusal != null) {
        result.addRefusals(refusal.setPosition(i));
        if (refusal.getCode() == Code.DATA_TOO_LARGE) {
          counts.rejectedByLimit(refusal.getActual() - store.dataBytes(), refusal.getLimit());
        }
      }
    }
    return result.build();
  }

  /**
   * Executes an operation. Near the data limit it runs in a store transaction, so that it can be
   * rolled back if it exceeds the limit.
   */
  private long executeWithinQuota(EntryDecoder.Request batch, int position) {
    if (batch.kind(position) == Operation.Kind.TRANSACTION
        || quota.hasRoomFor(batch.valueBytes(position))) {
      return executeAt(batch, position);
    }
    store.begin();
    quota.begin();
    long number = executeAt(batch, position);
    if (exceedsQuota()) {
      store.rollBack();
      return 0;
    }
    store.commit();
    return number;
  }

  /** Returns whether the operation's changes exceed the data limit, and rejects it if so. */
  private boolean exceedsQuota() {
    if (quota.admits()) {
      return false;
    }
    refuse(Code.DATA_TOO_LARGE, store.dataBytes(), quota.limit());
    return true;
  }

  /** Returns whether the batch has spent its work budget, and rejects the operation if so. */
  private boolean exceedsWork() {
    if (budget.isBatchSpent()) {
      refuse(Code.OVERLOADED, budget.batchWork(), Limits.MAX_BATCH_WORK);
    }
    return budget.isBatchSpent();
  }

  private long executeAt(EntryDecoder.Request batch, int position) {
    PlainPuts puts = batch.puts();
    return batch.isPlain()
        ? put(Bytes.wrap(puts.keys().get(position)), Bytes.wrap(puts.values().get(position)))
        : execute(batch.operations().get(position));
  }

  /** Executes an operation and returns its numeric result. */
  private long execute(Operation operation) {
    Bytes key =
        transaction == null ? Bytes.copyOf(operation.getKey()) : transaction.keyOf(operation);
    if (key.length() > Limits.MAX_KEY_BYTES) {
      return refuse(Code.KEY_TOO_LARGE, key.length(), Limits.MAX_KEY_BYTES);
    }
    return switch (operation.getKind()) {
      case PUT -> put(key, Bytes.copyOf(operation.getValue()));
      case PUT_KEEPING_EXPIRY -> replace(key, Bytes.copyOf(operation.getValue()), store.get(key));
      case APPEND -> append(key, Bytes.copyOf(operation.getValue()));
      case DELETE -> store.delete(key, version) ? 1 : 0;
      case DELETE_RANGE -> deleteRange(new KeyRange(key, Bytes.copyOf(operation.getEnd())));
      case INCREMENT -> increment(key, operation.getDelta(), Long.MIN_VALUE);
      case PUT_NEXT -> putNext(operation.getKey(), Bytes.copyOf(operation.getValue()));
      case TRANSACTION -> transaction(operation.getTransaction());
      case GET -> get(key);
      case SELECT ->
          requireNonNull(transaction)
              .selected(select(key, operation.getSelector()), operation.getSelector());
      case EXPIRE -> expire(key, operation.getLease(), operation.getMillis());
      case OPEN_LEASE -> openLease(operation.getLease(), operation.getMillis());
      case RENEW_LEASE -> renewLease(operation.getLease(), operation.getMillis());
      case CLOSE_LEASE -> closeLease(operation.getLease());
      case KIND_UNSPECIFIED, UNRECOGNIZED ->
          throw new IllegalStateException("bug: an invalid command passed validation");
    };
  }

  /** Rejects the current operation and returns 0, its numeric result. */
  private long refuse(Code code, long actual, long limit) {
    return refuse(code, actual, limit, ByteString.EMPTY);
  }

  private long refuse(Code code, long actual, long limit, ByteString found) {
    refusal =
        OperationRefusal.newBuilder()
            .setCode(code)
            .setActual(actual)
            .setLimit(limit)
            .setFound(found);
    return 0;
  }

  /** Decides alone what a put does, because a plain put bypasses {@link #execute(Operation)}. */
  private long put(Bytes key, Bytes value) {
    store.put(key, Value.of(value, version));
    return value.length();
  }

  /** Puts a value, keeping the TTL or lease of the old value. */
  private long replace(Bytes key, Bytes bytes, @Nullable Value old) {
    Value value = Value.of(bytes, version);
    store.put(key, old == null ? value : value.withExpiry(old.expiry()));
    return bytes.length();
  }

  private long append(Bytes key, Bytes tail) {
    long length = store.append(key, tail, version);
    if (length > Limits.MAX_VALUE_BYTES) {
      refuse(Code.VALUE_TOO_LARGE, length, Limits.MAX_VALUE_BYTES);
      length -= tail.length();
    }
    return length;
  }

  /**
   * Deletes as much of a range as the entry's budget allows. If keys remain, the operation is
   * marked as unfinished and the client sends another.
   */
  private long deleteStepwise(KeyRange range) {
    int maxKeys = budget.mayDeleteStepwise();
    List<Bytes> keys = store.keys(range, maxKeys + 1);
    if (keys.size() > maxKeys) {
      result.addUnfinished(result.getNumbersCount());
      keys.remove(maxKeys);
    }
    budget.deletedStepwise(keys.size());
    keys.forEach(key -> store.delete(key, version));
    return keys.size();
  }

  /** Deletes a range: atomically inside a transaction, and otherwise in steps. */
  private long deleteRange(KeyRange range) {
    if (transaction == null) {
      return deleteStepwise(range);
    }
    if (exceedsWork()) {
      return 0;
    }
    List<Bytes> keys = store.keys(range, budget.mayDeleteAtomically() + 1);
    keys.forEach(budget::listed);
    if (!chargeAtomicDeletion(keys.size())) {
      return 0;
    }
    keys.forEach(key -> store.delete(key, version));
    return keys.size();
  }

  /**
   * Charges an atomic deletion to the budget, or rejects the operation and returns false if it
   * would delete too many keys.
   */
  private boolean chargeAtomicDeletion(int keys) {
    int excess = keys - budget.mayDeleteAtomically();
    if (excess > 0) {
      refuse(Code.TOO_MANY_KEYS, Limits.MAX_DELETED_KEYS + excess, Limits.MAX_DELETED_KEYS);
      return false;
    }
    budget.deletedAtomically(keys);
    return true;
  }

  /**
   * The version keeps positions from repeating after a restore, which sets the counter back. The
   * counter keeps them ascending after an import into a cluster with lower versions.
   */
  private long putNext(ByteString counter, Bytes value) {
    long position = increment(Bytes.copyOf(counter), 1, version);
    if (refusal == null) {
      put(Bytes.copyOf(counter.concat(ByteString.copyFromUtf8(Positions.digits(position)))), value);
    }
    return position;
  }

  /** Adds to a number, and raises the sum to {@code floor} if it is lower. */
  private long increment(Bytes key, long delta, long floor) {
    Value old = store.get(key);
    OptionalLong number = Conditions.number(old);
    if (old != null && number.isEmpty()) {
      return refuse(Code.NOT_A_NUMBER, old.length(), Value.MAX_NUMBER_LENGTH, old.head());
    }
    long sum;
    try {
      sum = Math.max(floor, Math.addExact(number.getAsLong(), delta));
    } catch (ArithmeticException e) {
      return refuse(Code.NUMBER_OVERFLOW, number.getAsLong(), delta);
    }
    replace(key, Bytes.utf8(Long.toString(sum)), old);
    return sum;
  }

  private long transaction(Transaction operation) {
    OpenTransaction open = new OpenTransaction(store);
    quota.begin();
    boolean holds = holds(operation.getWhenList(), open.result());
    transaction = open;
    for (Operation each : holds ? operation.getThenList() : operation.getOtherwiseList()) {
      if (refusal != null || open.isCutShort()) {
        break;
      }
      open.result().addNumbers(execute(each));
    }
    transaction = null;
    if (refusal != null || exceedsQuota()) {
      open.rollBack();
      return 0;
    }
    open.commit(version);
    result.addTransactions(open.result().setPosition(result.getNumbersCount()));
    return holds ? 1 : 0;
  }

  private boolean holds(List<Condition> conditions, TransactionResult.Builder inner) {
    for (int i = 0; i < conditions.size() && refusal == null; i++) {
      Condition condition = conditions.get(i);
      Bytes key = Bytes.copyOf(condition.getKey());
      boolean isRange = condition.getKind() == Condition.Kind.RANGE_UNCHANGED;
      Value value = null;
      if (condition.getKind() == Condition.Kind.SELECTS_NONE) {
        KeySelection.Match match = select(key, condition.getSelector());
        value = match == null ? null : match.value();
      } else if (!isRange) {
        value = store.get(key);
      }
      if (isRange ? !isUnchanged(condition) : !Conditions.holds(condition, value)) {
        inner.setFailed(i).setFailedVersion(Conditions.version(value));
        return false;
      }
    }
    return true;
  }

  /** Evaluates a range condition. Also returns false if the operation is rejected. */
  private boolean isUnchanged(Condition range) {
    if (exceedsWork()) {
      return false;
    }
    try (RangeCheck check = new RangeCheck(List.of(range), store.values()::walk)) {
      check.advance(Integer.MAX_VALUE);
      budget.spend(check.work());
      return !check.hasFailed();
    }
  }

  /** Evaluates a selector. Returns null if no key matches, or if the operation is rejected. */
  private KeySelection.@Nullable Match select(Bytes prefix, Selector selector) {
    if (exceedsWork()) {
      return null;
    }
    int limit = budget.mayExamine();
    KeySelection selection = store.values().select(prefix, selector, limit);
    budget.selected(selection);
    if (selection.examined() > limit) {
      refuse(Code.TOO_MANY_KEYS, selection.examined(), limit);
      return null;
    }
    return selection.found();
  }

  private long get(Bytes key) {
    Value value = store.get(key);
    long readBytes = requireNonNull(transaction).read(value);
    return readBytes > Limits.MAX_TRANSACTION_READ_BYTES
        ? refuse(Code.ANSWER_TOO_LARGE, readBytes, Limits.MAX_TRANSACTION_READ_BYTES)
        : Conditions.version(value);
  }

  private long expire(Bytes key, long lease, long millis) {
    Expiry expiry = null;
    if (lease != 0) {
      expiry = new Expiry(0, lease, key);
      if (!mayAttach(expiry)) {
        return 0;
      }
    } else if (millis != 0) {
      expiry = new Expiry(after(millis), 0, key);
    }
    return store.expire(key, expiry) ? 1 : 0;
  }

  /**
   * Returns whether the key exists and can be attached to the lease. Rejects the operation if the
   * lease is full, has ended or belongs to another principal.
   */
  private boolean mayAttach(Expiry expiry) {
    Lease lease = ownedLease(expiry.lease());
    Value value = store.get(expiry.key());
    if (lease == null || value == null) {
      return false;
    }
    if (expiries.countOf(lease) >= Limits.MAX_LEASE_KEYS && !expiry.equals(value.expiry())) {
      refuse(Code.LEASE_FULL, expiries.countOf(lease), Limits.MAX_LEASE_KEYS);
    }
    return refusal == null;
  }

  /** Returns the cluster time {@code millis} milliseconds from now. */
  private long after(long millis) {
    return expiries.time().millis() + millis;
  }

  /**
   * Returns the open lease with this id if the current principal owns it. Otherwise rejects the
   * operation and returns null.
   */
  private @Nullable Lease ownedLease(long id) {
    Lease lease = expiries.lease(id);
    boolean isClosed = transaction != null && transaction.hasClosed(id);
    if (lease != null && !isClosed && lease.principal().equals(principal)) {
      return lease;
    }
    refuse(Code.LEASE_ENDED, 0, 0);
    return null;
  }

  private long openLease(long id, long millis) {
    if (expiries.lease(id) != null) {
      // Reopening a lease renews it, except in a transaction: a renewal cannot be rolled back.
      return transaction == null ? renewLease(id, millis) : refuse(Code.LEASE_ENDED, 0, 0);
    }
    int open = expiries.leases().size();
    if (open >= Limits.MAX_LEASES) {
      return refuse(Code.TOO_MANY_LEASES, open, Limits.MAX_LEASES);
    }
    int own = expiries.leasesOf(principal);
    if (!principal.isEmpty() && own >= maxLeasesPerPrincipal) {
      return refuse(Code.TOO_MANY_LEASES, own, maxLeasesPerPrincipal);
    }
    Lease lease = new Lease(id, principal, after(millis));
    expiries.put(lease);
    if (transaction != null) {
      transaction.opened(lease);
    }
    return 0;
  }

  private long renewLease(long id, long millis) {
    Lease lease = ownedLease(id);
    if (lease != null) {
      expiries.put(lease.until(after(millis)));
    }
    return 0;
  }

  private long closeLease(long id) {
    Lease lease = expiries.lease(id) == null ? null : ownedLease(id);
    if (lease == null || exceedsWork() || !chargeAtomicDeletion(expiries.countOf(lease))) {
      return 0;
    }
    expiries.keysOf(lease).forEach(budget::listed);
    return transaction == null ? store.end(lease, version) : transaction.close(lease, version);
  }
}
