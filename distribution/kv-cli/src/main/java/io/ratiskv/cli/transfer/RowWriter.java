package io.ratiskv.cli.transfer;

import io.ratiskv.client.AsyncKvClient;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Outcome;
import io.ratiskv.client.Transaction;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Writes rows in the order in which they are added, as a pipeline of transactions. Holds a few
 * megabytes at most. Its methods throw the {@link KvException} of a failed write. For one thread.
 */
final class RowWriter {
  /** A row with a TTL is two of the 1,024 operations that a transaction may have. */
  private static final int BATCH_ROWS = 500;

  private static final int BATCH_BYTES = 256 << 10;
  private static final int MAX_IN_FLIGHT = 8;

  private record Sent(CompletableFuture<?> result, int rows) {}

  private final AsyncKvClient kv;
  private final Progress progress;
  private final Queue<Sent> inFlight = new ArrayDeque<>();
  private Transaction batch = new Transaction();
  private int rows;
  private long bytes;

  /**
   * @param progress counts the acknowledged rows
   */
  RowWriter(AsyncKvClient kv, Progress progress) {
    this.kv = kv;
    this.progress = progress;
  }

  void add(Row row) {
    long size = 2L * row.key().length + row.value().length;
    if (rows == BATCH_ROWS || bytes + size > BATCH_BYTES) {
      send();
    }
    if (row.ttlMillis() == 0) {
      batch.put(row.key(), row.value());
    } else {
      batch.put(row.key(), row.value(), Expiry.after(Duration.ofMillis(row.ttlMillis())));
    }
    rows++;
    bytes += size;
  }

  /** Returns when all rows are acknowledged. */
  void finish() {
    send();
    awaitUntil(0);
  }

  private void send() {
    if (rows > 0) {
      awaitUntil(MAX_IN_FLIGHT - 1);
      inFlight.add(new Sent(kv.commit(batch), rows));
      batch = new Transaction();
      rows = 0;
      bytes = 0;
    }
  }

  /** After a failure, waits for the later writes and returns whether none of them took effect. */
  boolean awaitNoneApplied() {
    return inFlight.stream()
        .map(sent -> sent.result.handle((result, failure) -> isNotApplied(failure)))
        .allMatch(CompletableFuture::join);
  }

  private static boolean isNotApplied(@Nullable Throwable failure) {
    return failure instanceof KvException known && known.outcome() == Outcome.NOT_APPLIED;
  }

  private void awaitUntil(int remaining) {
    while (inFlight.size() > remaining) {
      Sent oldest = inFlight.remove();
      try {
        oldest.result.join();
      } catch (CompletionException e) {
        throw e.getCause() instanceof KvException failure ? failure : e;
      }
      progress.add(oldest.rows);
    }
  }
}
