package io.ratiskv.client.internal.engine;

import static java.util.Objects.requireNonNull;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.SelectorCost;
import io.ratiskv.protocol.WorkSteps;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operations;
import io.ratiskv.protocol.v1.Transaction;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One write, or a transaction. Its answer is that of its batch. */
public final class PendingWrite extends PendingCall<BatchAnswer> {
  /** What a transaction may have for each operation that it counts as in a batch. */
  private static final int PARTS = Limits.MAX_TRANSACTION_PARTS / Limits.MAX_BATCH_OPERATIONS;

  /** The same for the bytes that its selectors reserve in the reply. */
  private static final int SELECTOR_BYTES =
      Limits.MAX_TRANSACTION_READ_BYTES / Limits.MAX_BATCH_OPERATIONS;

  /** What each of its {@link WorkSteps} counts as. */
  private static final int STEP_WEIGHT = Limits.MAX_BATCH_OPERATIONS / WorkSteps.PER_BATCH;

  /**
   * An encoded {@code Operations} of this one operation. Concatenated encodings of a protobuf
   * message are the encoding of the merged message, so a batch is made without encoding anything
   * twice.
   */
  private final byte[] encoded;

  private final Operation.Kind kind;
  private final int weight;
  private final int featureLevel;

  /** That of its session. Written before {@link #id}, as is the next one. */
  private @Nullable AtomicBoolean resolvable;

  private long sentNanos;

  /** Its place in the batch that it is sent in, which never changes; null as long as it waits. */
  private volatile @Nullable WriteId id;

  /** Copies the operation. */
  public PendingWrite(Operation operation, long timeoutNanos, boolean direct) {
    super(timeoutNanos, direct);
    this.kind = operation.getKind();
    this.weight = weight(operation);
    this.featureLevel = FeatureLevel.of(operation);
    this.encoded = Operations.newBuilder().addOperation(operation).build().toByteArray();
  }

  /** Returns its largest share of any budget of a batch, so that it never runs short of one. */
  private static int weight(Operation operation) {
    int work = Math.min(WorkSteps.of(operation) * STEP_WEIGHT, Limits.MAX_BATCH_OPERATIONS);
    return Math.max(work, operation.hasTransaction() ? weight(operation.getTransaction()) : 1);
  }

  private static int weight(Transaction transaction) {
    // The servers want a transaction that reads alone in its batch. One that deletes ranges might
    // otherwise be refused because of what its neighbours delete.
    boolean isAlone =
        Stream.concat(transaction.getThenList().stream(), transaction.getOtherwiseList().stream())
            .map(Operation::getKind)
            .anyMatch(part -> part == Operation.Kind.GET || part == Operation.Kind.DELETE_RANGE);
    int parts =
        transaction.getWhenCount() + transaction.getThenCount() + transaction.getOtherwiseCount();
    long selectors = (SelectorCost.of(transaction) + SELECTOR_BYTES - 1) / SELECTOR_BYTES;
    return isAlone
        ? Limits.MAX_BATCH_OPERATIONS
        : (int) Math.max(Math.max(1, selectors), (parts + PARTS - 1) / PARTS);
  }

  byte[] encoded() {
    return encoded;
  }

  @Override
  public int bytes() {
    return encoded.length;
  }

  @Override
  int weight() {
    return weight;
  }

  int featureLevel() {
    return featureLevel;
  }

  /** Whether it goes before those that wait; the order must not matter. */
  boolean isUrgent() {
    return kind == Operation.Kind.RENEW_LEASE;
  }

  @Override
  boolean isVital() {
    return isUrgent() || kind == Operation.Kind.CLOSE_LEASE;
  }

  /**
   * It is about to be sent in that place for the first time.
   *
   * @param inSession set when somebody may want to resolve a write of the session
   */
  void numbered(WriteId as, AtomicBoolean inSession, long now) {
    resolvable = inSession;
    sentNanos = now;
    id = as;
  }

  /** Null as long as it wasn't sent. Any thread may ask. */
  @Override
  public @Nullable WriteId id() {
    return id;
  }

  /** As above, for a user who may resolve it at any time. */
  public @Nullable WriteId idToKeep() {
    WriteId known = id;
    if (known != null) {
      requireNonNull(resolvable).set(true);
    }
    return known;
  }

  /** Its place in the answer. */
  public int position() {
    return requireNonNull(id).position();
  }

  /** A moment before it was sent for the first time. Known once it is answered. */
  public long sentNanos() {
    return sentNanos;
  }

  /** Whether its caller still waits for the answer. */
  boolean isAwaited() {
    return !isSettled() && !isDone();
  }

  @Override
  boolean giveUp() {
    return idToKeep() != null;
  }
}
