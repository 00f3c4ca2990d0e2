package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.OperationRefusal;
import io.ratiskv.protocol.v1.TransactionResult;
import java.io.IOException;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;

/**
 * The outcomes of a session's writes, retained after their replies are dropped. Only the writes
 * that had no effect are listed, so the list stays short however many writes there are.
 *
 * <p>Immutable. Adding creates a new instance that shares the array; each instance sees only its
 * first {@code count} elements.
 */
public final class PastWrites {
  /** The position that marks a whole batch as fenced. */
  private static final int FENCED = Limits.MAX_BATCH_OPERATIONS;

  /** Each element packs a sequence number with an operation's position in this many low bits. */
  private static final int POSITION_BITS = 11;

  private static final int POSITIONS = 1 << POSITION_BITS;
  private static final int[] NONE = {};

  /** The lowest sequence number whose outcome is known. */
  private final long first;

  /** The writes without effect, packed, in ascending order. */
  private final long[] failures;

  private final int count;

  private PastWrites(long first, long[] failures, int count) {
    this.first = first;
    this.failures = failures;
    this.count = count;
  }

  /** Returns an empty record that covers the writes starting at a sequence number. */
  static PastWrites from(long sequence) {
    return new PastWrites(sequence, new long[0], 0);
  }

  /** Returns a copy that includes the outcome of a batch, or of the fence that replaced it. */
  PastWrites with(long sequence, BatchResult result) {
    int[] added = result.getFenced() ? new int[] {FENCED} : withoutEffect(result);
    if (added.length == 0) {
      return this;
    }
    int kept = count;
    long from = first;
    if (count + added.length > Limits.SESSION_PAST_FAILURES) {
      int half = Limits.SESSION_PAST_FAILURES / 2;
      kept = Math.min(half, Limits.SESSION_PAST_FAILURES - added.length);
      from = (failures[count - kept - 1] >> POSITION_BITS) + 1;
    }
    int total = kept + added.length;
    long[] all = failures;
    if (kept < count || total > all.length) {
      all = new long[Math.min(2 * total, Limits.SESSION_PAST_FAILURES)];
      System.arraycopy(failures, count - kept, all, 0, kept);
    }
    for (int i = 0; i < added.length; i++) {
      all[kept + i] = sequence << POSITION_BITS | added[i];
    }
    return new PastWrites(from, all, total);
  }

  /** Returns the positions of the operations that had no effect, in ascending order. */
  private static int[] withoutEffect(BatchResult result) {
    if (result.getRefusalsCount() == 0 && result.getTransactionsCount() == 0) {
      return NONE;
    }
    var refused = result.getRefusalsList().stream().mapToInt(OperationRefusal::getPosition);
    var failed =
        result.getTransactionsList().stream()
            .filter(each -> result.getNumbers(each.getPosition()) == 0)
            .filter(each -> each.getNumbersCount() == 0)
            .mapToInt(TransactionResult::getPosition);
    return IntStream.concat(refused, failed).sorted().toArray();
  }

  /** Returns whether the outcome is known for a sequence number that the session has executed. */
  boolean knows(long sequence) {
    return sequence >= first;
  }

  /** Returns whether a fence consumed the sequence number. */
  boolean isFenced(long sequence) {
    return Arrays.binarySearch(failures, 0, count, sequence << POSITION_BITS | FENCED) >= 0;
  }

  /**
   * Returns an encoded {@link BatchResult} that reports which operations of a batch took effect.
   */
  ByteString result(long sequence) {
    BatchResult.Builder result = BatchResult.newBuilder().setShortened(true);
    int from = Arrays.binarySearch(failures, 0, count, sequence << POSITION_BITS);
    for (int i = from < 0 ? -from - 1 : from; i < count; i++) {
      if (failures[i] >> POSITION_BITS != sequence) {
        break;
      }
      result.addWithoutEffect((int) failures[i] & POSITIONS - 1);
    }
    return result.build().toByteString();
  }

  public void write(CodedOutputStream out) throws IOException {
    out.writeUInt64NoTag(first);
    out.writeUInt32NoTag(count);
    for (int i = 0; i < count; i++) {
      out.writeUInt64NoTag(failures[i]);
    }
  }

  /** Reads the numbers of a snapshot. */
  public interface Input {
    /**
     * Returns the next number.
     *
     * @param name what the number is, for error messages
     * @throws IOException if it is missing or outside the inclusive bounds
     */
    long number(String name, long min, long max) throws IOException;
  }

  /**
   * Reads what {@link #write} wrote.
   *
   * @param next the sequence number that the session executes next
   */
  public static PastWrites read(Input in, long next) throws IOException {
    long first = in.number("sequence number since which writes are known", 1, next);
    int count = (int) in.number("number of writes without effect", 0, Limits.SESSION_PAST_FAILURES);
    long[] failures = new long[count];
    long last = 0;
    for (int i = 0; i < count; i++) {
      last = in.number("write without effect", last + 1, (next << POSITION_BITS) - 1);
      failures[i] = last;
    }
    return new PastWrites(first, failures, count);
  }
}
