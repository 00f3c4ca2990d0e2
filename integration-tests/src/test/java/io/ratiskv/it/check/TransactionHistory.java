package io.ratiskv.it.check;

import io.ratiskv.client.ConflictException;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.OpenTx;
import io.ratiskv.client.Outcome;
import io.ratiskv.client.TransactionParts;
import io.ratiskv.client.TransactionResult;
import io.ratiskv.it.check.Operation.Status;
import io.ratiskv.protocol.v1.Operation.Kind;
import io.ratiskv.protocol.v1.Transaction;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.protobuf.TextFormat;
import org.jspecify.annotations.Nullable;

/** Records transactions and multi-key reads for the {@link TransactionChecker}. Thread-safe. */
public final class TransactionHistory {
  private final long originNanos = System.nanoTime();

  /** The events in completion order. Guarded by its own monitor. */
  private final List<Event> events = new ArrayList<>();

  /** A key's value and version. */
  public record Cell(String value, long version) {
    static final Cell MISSING = new Cell("", 0);
  }

  /**
   * The result of a transaction.
   *
   * @param applied whether its conditions held
   * @param numbers the numeric results of the executed operations
   * @param values the values that its gets read
   */
  record Answer(long version, boolean applied, List<Long> numbers, List<Cell> values) {}

  /** A recorded call. Its return time is {@link Operation#NEVER} if it had no result. */
  public sealed interface Event {
    long callNanos();

    long returnNanos();
  }

  /**
   * A transaction.
   *
   * @param answer null unless the status is OK, and for the writes of an {@link Attempt}
   */
  record Commit(
      Transaction parts, long callNanos, long returnNanos, Status status, @Nullable Answer answer)
      implements Event {

    /** Returns the unique key that the last operation of both branches puts. */
    String mark() {
      return parts.getThen(parts.getThenCount() - 1).getKey().toStringUtf8();
    }

    @Override
    public String toString() {
      String text = TextFormat.printer().shortDebugString(parts);
      return "%s -> %s [%d..%s ns]"
          .formatted(
              text,
              answer == null ? status : answer,
              callNanos,
              returnNanos == Operation.NEVER ? "" : returnNanos);
    }
  }

  /**
   * A read of all keys with a prefix.
   *
   * @param cells the keys that exist
   */
  record Read(String prefix, Map<String, Cell> cells, long callNanos, long returnNanos)
      implements Event {}

  /** The existing keys with a prefix, as one read has shown them. */
  record Seen(String prefix, Map<String, Cell> cells) {}

  /**
   * The reads of one attempt of {@code transact}, even if it was retried.
   *
   * @param mark the key that exists if the attempt has committed writes
   */
  record Attempt(List<Seen> seen, String mark, long callNanos, long returnNanos) implements Event {}

  /**
   * The reads of one run of a function of {@code read}, even if it ran again.
   *
   * @param counts the results of counts, by prefix
   */
  record Snapshot(
      List<Seen> seen, List<Map.Entry<String, Long>> counts, long callNanos, long returnNanos)
      implements Event {}

  private long nowNanos() {
    return System.nanoTime() - originNanos;
  }

  private void add(Event event) {
    synchronized (events) {
      events.add(event);
    }
  }

  /**
   * Commits a transaction. Its last operation, in both branches, must put a key that no other
   * transaction uses.
   */
  public TransactionResult commit(KvClient kv, io.ratiskv.client.Transaction transaction) {
    Transaction parts = TransactionParts.of(transaction);
    long call = nowNanos();
    try {
      TransactionResult result = kv.commit(transaction);
      add(new Commit(parts, call, nowNanos(), Status.OK, answer(parts, result)));
      return result;
    } catch (KvException e) {
      Status status = e.outcome() == Outcome.NOT_APPLIED ? Status.FAIL : Status.INFO;
      add(new Commit(parts, call, Operation.NEVER, status, null));
      throw e;
    }
  }

  /**
   * Runs {@code transact}. Each attempt that writes also puts a key that starts with {@code mark}.
   */
  public void transact(KvClient kv, String mark, Consumer<RecordedTx> function) {
    long call = nowNanos();
    List<Transaction> attempts = new ArrayList<>();
    Status last = Status.OK;
    try {
      kv.transact(tx -> {
        int number = attempts.size();
        attempts.add(Transaction.getDefaultInstance());
        return attempts.set(number, attempt(new RecordedTx(tx), mark + "/" + number, function));
      });
    } catch (KvException e) {
      last = e.outcome() == Outcome.NOT_APPLIED ? Status.FAIL : Status.INFO;
      throw e;
    } finally {
      for (int i = 0; i < attempts.size(); i++) {
        addWrites(attempts.get(i), call, i == attempts.size() - 1 ? last : Status.FAIL);
      }
    }
  }

  /**
   * Runs a function once, between {@code begin} and the commit. If it writes, it also puts a key
   * that starts with {@code mark}.
   */
  public void beginAndCommit(KvClient kv, String mark, Consumer<RecordedTx> function) {
    long call = nowNanos();
    Transaction writes = Transaction.getDefaultInstance();
    Status status = Status.FAIL;
    try (OpenTx tx = kv.begin()) {
      writes = attempt(new RecordedTx(tx), mark + "/0", function);
      tx.commit();
      status = Status.OK;
    } catch (ConflictException expected) {
      // The checker verifies that nothing was written.
    } catch (KvException e) {
      status = e.outcome() == Outcome.NOT_APPLIED ? Status.FAIL : Status.INFO;
      throw e;
    } finally {
      addWrites(writes, call, status);
    }
  }

  private void addWrites(Transaction writes, long callNanos, Status status) {
    if (writes.getThenCount() > 0) {
      long end = status == Status.OK ? nowNanos() : Operation.NEVER;
      add(new Commit(writes, callNanos, end, status, null));
    }
  }

  /** Records the reads of an attempt, and returns its writes. */
  private Transaction attempt(RecordedTx tx, String mark, Consumer<RecordedTx> function) {
    long call = nowNanos();
    try {
      function.accept(tx);
      if (TransactionParts.of(tx.writes).getThenCount() > 0) {
        tx.put(mark, "");
      }
      return TransactionParts.of(tx.writes);
    } finally {
      add(new Attempt(tx.seen, mark, call, nowNanos()));
    }
  }

  /** Runs a function on a snapshot. */
  public void snapshot(KvClient kv, Consumer<RecordedView> function) {
    long call = nowNanos();
    kv.read(view -> {
      RecordedView recorded = new RecordedView(view);
      try {
        function.accept(recorded);
        return null;
      } finally {
        add(new Snapshot(recorded.seen, recorded.counts, call, nowNanos()));
      }
    });
  }

  private static Answer answer(Transaction parts, TransactionResult result) {
    List<Long> numbers = new ArrayList<>();
    List<Cell> values = new ArrayList<>();
    var executed = result.applied() ? parts.getThenList() : parts.getOtherwiseList();
    for (int i = 0; i < executed.size(); i++) {
      numbers.add(result.number(i));
      if (executed.get(i).getKind() == Kind.GET) {
        values.add(new Cell(result.value(i).valueAsString(), result.value(i).version()));
      }
    }
    return new Answer(result.version(), result.applied(), numbers, values);
  }

  /**
   * Reads all keys with a prefix. A failed read is not recorded.
   *
   * @param send reads the existing keys at one log position
   */
  public Map<String, Cell> read(String prefix, Supplier<Map<String, Cell>> send) {
    long call = nowNanos();
    Map<String, Cell> cells = send.get();
    add(new Read(prefix, cells, call, nowNanos()));
    return cells;
  }

  /** Returns the events that have completed so far. */
  public List<Event> events() {
    synchronized (events) {
      return List.copyOf(events);
    }
  }
}
