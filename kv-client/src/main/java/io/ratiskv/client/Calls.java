package io.ratiskv.client;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.CallListener.End;
import io.ratiskv.client.CallListener.Kind;
import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.LimitMessages;
import io.ratiskv.client.internal.engine.BatchResponse;
import io.ratiskv.client.internal.engine.ClientThreads;
import io.ratiskv.client.internal.engine.Engine;
import io.ratiskv.client.internal.engine.PendingCall;
import io.ratiskv.client.internal.engine.PendingRead;
import io.ratiskv.client.internal.engine.PendingResolve;
import io.ratiskv.client.internal.engine.PendingWrite;
import io.ratiskv.client.internal.engine.WriteOutcome;
import io.ratiskv.client.internal.stream.ScanCall;
import io.ratiskv.client.internal.stream.StreamCall;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.SelectorCost;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.protocol.v1.Transaction;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.jspecify.annotations.Nullable;

/**
 * Implements the calls of the API: validates the arguments, encodes the operation, submits it to
 * the {@link Engine}, and converts the reply to a result.
 */
final class Calls {
  /** The progress of one request of a range deletion. */
  record PartDeleted(long keys, boolean isLast) {}

  /** The results of a read, and the epoch and store version at which they were current. */
  record Versioned(List<GetResult> results, long epoch, long version) {}

  /**
   * What all views of one client share.
   *
   * @param running the innermost transaction of each thread that is inside a function
   */
  record Shared(
      Engine engine,
      Turns turns,
      MapPuts puts,
      Map<Thread, TxRunner> running,
      Semaphore retrySnapshots,
      @Nullable CallListener listener,
      @Nullable CallTracer tracer) {
    Shared(Engine engine, @Nullable CallListener listener, @Nullable CallTracer tracer) {
      this(
          engine,
          new Turns(),
          new MapPuts(),
          new ConcurrentHashMap<>(),
          new Semaphore(TxReader.MAX_SNAPSHOTS),
          listener,
          tracer);
    }
  }

  /** Builds the result of a write from the reply to its batch. */
  @FunctionalInterface
  private interface Result<R> {
    R of(BatchResponse response, int position);
  }

  private static final CallReport UNREPORTED = new CallReport(Kind.GET, null, null);

  private final Engine engine;
  private final Shared shared;
  private final long timeoutNanos;
  private final boolean direct;

  /**
   * Creates the calls of one client.
   *
   * @param direct whether the futures are private to the blocking client. Completing them runs no
   *     application code, so any thread may do it
   */
  Calls(Shared shared, long timeoutNanos, boolean direct) {
    this.engine = shared.engine();
    this.shared = shared;
    this.timeoutNanos = timeoutNanos;
    this.direct = direct;
  }

  Calls withTimeout(long nanos) {
    return new Calls(shared, nanos, direct);
  }

  /** Returns a view for the blocking client, whose futures bypass the callback executor. */
  Calls direct() {
    return new Calls(shared, timeoutNanos, true);
  }

  Engine engine() {
    return engine;
  }

  Turns turns() {
    return shared.turns();
  }

  MapPuts puts() {
    return shared.puts();
  }

  Map<Thread, TxRunner> running() {
    return shared.running();
  }

  Semaphore retrySnapshots() {
    return shared.retrySnapshots();
  }

  void reportConflict() {
    CallReport.conflict(shared.listener());
  }

  CallReport startTransactReport() {
    return CallReport.ofTransact(shared.tracer());
  }

  /** Runs a task on the client's own threads instead of the callback executor. */
  void inBackground(Runnable task) {
    engine.execute((ClientThreads.Task) task::run);
  }

  long timeoutNanos() {
    return timeoutNanos;
  }

  KvFuture<GetResult> get(byte[] key) {
    OperationFactory.checkKey(key, "key");
    PendingRead call = new PendingRead(List.of(ByteString.copyFrom(key)), timeoutNanos, direct);
    return submit(Kind.GET, call, results -> new GetResult(results.get(0)));
  }

  /** Starts a stale get, which no listener or tracer sees. */
  KvFuture<StaleReads.Result> getStale(byte[] key) {
    OperationFactory.checkKey(key, "key");
    PendingRead call =
        PendingRead.stale(ByteString.copyFrom(key), Calls::staleScanOf, timeoutNanos, direct);
    return submit(
        Kind.GET,
        UNREPORTED,
        call,
        results -> new StaleReads.Result(new GetResult(results.get(0)), call.storeVersion()));
  }

  private static ScanRequest staleScanOf(ByteString key) {
    return Scan.of(KeyRange.only(key.toByteArray())).stale().request();
  }

  KvFuture<List<GetResult>> getAll(List<byte[]> keys) {
    return read(Kind.GET_ALL, keys, Versioned::results);
  }

  <R> KvFuture<R> read(Kind kind, List<byte[]> keys, Function<Versioned, R> result) {
    if (keys.size() > Limits.MAX_BATCH_OPERATIONS) {
      throw new LimitExceededException(
          LimitMessages.READ_KEYS, keys.size(), Limits.MAX_BATCH_OPERATIONS);
    }
    keys.forEach(key -> OperationFactory.checkKey(key, "key"));
    List<ByteString> copies = keys.stream().map(ByteString::copyFrom).toList();
    return read(kind, new PendingRead(copies, timeoutNanos, direct), result);
  }

  /** Starts a read with the options of {@link PendingRead#inTransaction}. */
  KvFuture<Versioned> readInTransaction(
      List<ByteString> keys, List<Long> knownVersions, boolean skipsQuorumCheck) {
    PendingRead call = new PendingRead(keys, timeoutNanos, direct);
    call.inTransaction(knownVersions, skipsQuorumCheck);
    return read(keys.size() == 1 ? Kind.GET : Kind.GET_ALL, call, Function.identity());
  }

  /** Starts a get without a quorum check, which no listener or tracer sees. */
  KvFuture<Versioned> getUnconfirmed(ByteString key) {
    PendingRead call = new PendingRead(List.of(key), timeoutNanos, direct);
    call.inTransaction(List.of(), true);
    return submit(
        Kind.GET,
        UNREPORTED,
        call,
        all ->
            new Versioned(
                List.of(new GetResult(all.get(0), call.droppedValues())),
                call.epoch(),
                call.storeVersion()));
  }

  private <R> KvFuture<R> read(Kind kind, PendingRead call, Function<Versioned, R> result) {
    if (call.bytes() > Limits.MAX_BATCH_BYTES) {
      throw new LimitExceededException(LimitMessages.REQUEST, call.bytes(), Limits.MAX_BATCH_BYTES);
    }
    return submit(
        kind,
        call,
        all -> {
          List<GetResult> results =
              all.stream().map(one -> new GetResult(one, call.droppedValues())).toList();
          return result.apply(new Versioned(results, call.epoch(), call.storeVersion()));
        });
  }

  KvFuture<PutResult> put(byte[] key, byte[] value, If[] conditions) {
    return put(conditional(OperationFactory.put(key, value), conditions));
  }

  KvFuture<PutResult> put(byte[] key, byte[] value, Expiry expiry, If[] conditions) {
    if (Expiry.keep().equals(expiry)) {
      return put(conditional(OperationFactory.putKeepingExpiry(key, value), conditions));
    }
    Operation put = OperationFactory.put(key, value);
    return put(transaction(conditions, put, OperationFactory.expire(key, expiry)));
  }

  private KvFuture<PutResult> put(Operation put) {
    return write(
        Kind.PUT,
        put,
        (response, i) -> new PutResult(response.isApplied(i), response.keyVersion(i)));
  }

  KvFuture<Boolean> expire(byte[] key, Expiry expiry) {
    Operation expire = OperationFactory.expire(key, expiry);
    return write(Kind.EXPIRE, expire, (response, i) -> response.number(i) == 1);
  }

  KvFuture<AppendResult> append(byte[] key, byte[] value, If[] conditions) {
    return write(
        Kind.APPEND,
        conditional(OperationFactory.append(key, value), conditions),
        (response, i) ->
            new AppendResult(
                response.isApplied(i), response.keyVersion(i), (int) response.number(i)));
  }

  KvFuture<DeleteResult> delete(byte[] key, If[] conditions) {
    return write(
        Kind.DELETE,
        conditional(OperationFactory.delete(key), conditions),
        (response, i) -> {
          boolean deleted = response.number(i) == 1;
          boolean missing = response.isApplied(i) && !deleted;
          return new DeleteResult(deleted, missing ? 0 : response.keyVersion(i));
        });
  }

  KvFuture<PartDeleted> deleteRange(KeyRange range) {
    return write(
        Kind.DELETE_RANGE,
        OperationFactory.deleteRange(range),
        (response, i) -> new PartDeleted(response.number(i), !response.isUnfinished(i)));
  }

  KvFuture<Long> increment(byte[] key, long delta) {
    return write(Kind.INCREMENT, OperationFactory.increment(key, delta), BatchResponse::number);
  }

  KvFuture<TransactionResult> commit(io.ratiskv.client.Transaction transaction) {
    Transaction parts = transaction.parts();
    List<Operation.Kind> then = kinds(parts.getThenList());
    List<Operation.Kind> otherwise = kinds(parts.getOtherwiseList());
    long reserved = SelectorCost.of(parts);
    if (reserved > Limits.MAX_TRANSACTION_READ_BYTES) {
      throw new LimitExceededException(
          LimitMessages.TRANSACTION_READ, reserved, Limits.MAX_TRANSACTION_READ_BYTES);
    }
    List<LeaseStep> leases = transaction.leaseSteps();
    ExecutionOrder order = transaction.executionOrder();
    PendingWrite call = pendingWrite(operation(order.toSend(parts)));
    leases.forEach(step -> step.submitting(call));
    return submit(
        Kind.TRANSACTION,
        call,
        response -> {
          int i = call.position();
          boolean applied = response.isApplied(i);
          var received = response.transaction(i);
          var result = applied ? order.inCallOrder(received) : received;
          int executed = result.getNumbersCount();
          leases.forEach(step -> step.onResponse(call, applied, executed));
          return new TransactionResult(
              applied,
              requireNonNull(call.id()).batch().epoch(),
              response.version(i),
              result,
              applied ? then : otherwise);
        });
  }

  /**
   * Commits a transaction whose conditions name versions of an epoch, and waits for the result.
   *
   * @param onQueued runs once all later calls of this client are ordered after the transaction
   * @return null if it was applied
   */
  @Nullable TxConflict commitInEpoch(Kind kind, Transaction parts, long epoch, Runnable onQueued) {
    PendingWrite call = pendingWrite(operation(parts));
    if (parts.getWhenCount() > 0) {
      call.requireEpoch(epoch);
    }
    try {
      KvFuture<BatchResponse> future = submit(kind, call, Function.identity());
      onQueued.run();
      BatchResponse response = future.await();
      if (response.isApplied(call.position())) {
        return null;
      }
      return TxConflict.of(parts.getWhen(response.transaction(call.position()).getFailed()));
    } catch (WrongClusterException e) {
      if (PendingWrite.OTHER_EPOCH.equals(call.failure())) {
        return TxConflict.ofCluster();
      }
      throw e;
    }
  }

  private static List<Operation.Kind> kinds(List<Operation> operations) {
    return operations.stream().map(Operation::getKind).toList();
  }

  private static Operation conditional(Operation operation, If[] conditions) {
    return conditions.length == 0 ? operation : transaction(conditions, operation);
  }

  /** Wraps operations on one key in a transaction with conditions on that key. */
  private static Operation transaction(If[] conditions, Operation... operations) {
    Transaction.Builder transaction = Transaction.newBuilder().addAllThen(List.of(operations));
    for (If condition : conditions) {
      transaction.addWhen(condition.of(operations[0].getKey()));
    }
    return operation(transaction.build());
  }

  private static Operation operation(Transaction transaction) {
    int parts =
        transaction.getWhenCount() + transaction.getThenCount() + transaction.getOtherwiseCount();
    if (parts > Limits.MAX_BATCH_OPERATIONS) {
      throw new LimitExceededException(
          LimitMessages.OPERATIONS, parts, Limits.MAX_BATCH_OPERATIONS);
    }
    return Operation.newBuilder()
        .setKind(Operation.Kind.TRANSACTION)
        .setTransaction(transaction)
        .build();
  }

  /**
   * Opens, renews or closes a lease. The future's value is a {@link System#nanoTime} from before
   * the request was first sent.
   */
  KvFuture<Long> lease(Operation.Kind kind, long lease, long millis) {
    Operation operation =
        Operation.newBuilder().setKind(kind).setLease(lease).setMillis(millis).build();
    PendingWrite call = new PendingWrite(operation, timeoutNanos, direct);
    return submit(Kind.valueOf(kind.name()), call, response -> call.sentNanos());
  }

  private <R> KvFuture<R> write(Kind kind, Operation operation, Result<R> result) {
    PendingWrite call = pendingWrite(operation);
    return submit(kind, call, response -> result.of(response, call.position()));
  }

  private PendingWrite pendingWrite(Operation operation) {
    PendingWrite call = new PendingWrite(operation, timeoutNanos, direct);
    if (call.bytes() > Limits.MAX_BATCH_BYTES) {
      throw new LimitExceededException(LimitMessages.REQUEST, call.bytes(), Limits.MAX_BATCH_BYTES);
    }
    TxRunner transaction = running().get(Thread.currentThread());
    if (transaction != null) {
      transaction.beforePlainWrite(operation);
    }
    return call;
  }

  KvFuture<Resolution> resolve(RequestId id) {
    PendingResolve call =
        new PendingResolve(requireNonNull(id, "id").write(), timeoutNanos, direct);
    return submit(Kind.RESOLVE, call, Calls::resolution);
  }

  private static Resolution resolution(WriteOutcome outcome) {
    Failure why = outcome.failure();
    if (why == null) {
      return new Resolution.Applied(outcome.version(), outcome.number());
    }
    return switch (why.kind()) {
      case LIMIT -> new Resolution.RefusedByLimit(why.text(), why.actual(), why.limit());
      case SESSION_EXPIRED -> new Resolution.Lost(why.text());
      default -> new Resolution.NeverApplied();
    };
  }

  private <A, R> KvFuture<R> submit(Kind kind, PendingCall<A> call, Function<A, R> result) {
    return submit(kind, new CallReport(kind, shared.listener(), shared.tracer()), call, result);
  }

  private <A, R> KvFuture<R> submit(
      Kind kind, CallReport report, PendingCall<A> call, Function<A, R> result) {
    KvFuture<R> future = new KvFuture<>(engine, call);
    call.onCompletion(
        future,
        () -> {
          report.end(endOf(call), call.createdNanos());
          end(kind, call, result, future);
        });
    engine.submit(call);
    return future;
  }

  private <A, R> void end(
      Kind kind, PendingCall<A> call, Function<A, R> result, KvFuture<R> future) {
    Failure failure = call.failure();
    if (call.isCancelled()) {
      return;
    }
    try {
      if (failure == null) {
        future.complete(result.apply(call.response()));
      } else {
        future.completeExceptionally(exception(kind, failure, call));
      }
    } catch (RuntimeException | Error e) {
      // For example, the value does not fit in memory. The future must still complete.
      future.completeExceptionally(e);
    }
  }

  private static KvException exception(Kind kind, Failure failure, PendingCall<?> call) {
    String name = kind.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    return KvException.of(name, failure, call.id());
  }

  private static End endOf(PendingCall<?> call) {
    Failure failure = call.failure();
    End end = End.DONE;
    if (failure != null) {
      end = failure.isUnknown() ? End.UNKNOWN : End.NOT_APPLIED;
      end = call.isCancelled() ? End.CANCELLED : end;
    }
    return end;
  }

  ScanCall scan(Scan scan) {
    return engine.scan(scan.request(), timeoutNanos);
  }

  /** Waits for the next reply of a scan. Returns null after the last reply. */
  static @Nullable ScanReply next(ScanCall scan) {
    try {
      return taken(scan.take(), scan);
    } catch (InterruptedException e) {
      scan.close();
      throw KvException.interrupted("scan", e);
    }
  }

  /** Returns a polled reply, or throws if it is null because the scan or watch has failed. */
  static <A extends MessageLite> @Nullable A taken(@Nullable A reply, StreamCall<A> from) {
    Failure failure = reply == null ? from.failure() : null;
    if (failure != null) {
      throw KvException.of(from.name(), failure, null);
    }
    return reply;
  }

  /**
   * Encodes text as UTF-8.
   *
   * @throws IllegalArgumentException for an unpaired surrogate: it has no UTF-8 encoding, and
   *     replacing it would make different keys equal
   */
  static byte[] utf8(String text, String name) {
    requireNonNull(text, name);
    for (int i = 0; i < text.length(); i++) {
      if (Character.isSurrogate(text.charAt(i))) {
        if (Character.isBmpCodePoint(text.codePointAt(i))) {
          throw new IllegalArgumentException(
              name + " is not valid Unicode: unpaired surrogate at index " + i);
        }
        i++;
      }
    }
    return text.getBytes(StandardCharsets.UTF_8);
  }

  /** Encodes each key with {@link #utf8(String, String)}. */
  static List<byte[]> utf8(List<String> keys) {
    return keys.stream().map(key -> utf8(key, "key")).toList();
  }
}
