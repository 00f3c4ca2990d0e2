package io.ratiskv.cli.transfer;

import io.ratiskv.cli.console.Shell;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;

/**
 * Counts keys, and reports the count on standard error every few seconds. Only one thread may add,
 * but any thread may read the count.
 */
public final class Progress {
  private static final long PERIOD_NANOS = Duration.ofSeconds(2).toNanos();

  private final Shell shell;
  private final LongFunction<String> message;
  private long reportedNanos = System.nanoTime();
  private final AtomicLong count = new AtomicLong();

  public Progress(Shell shell, LongFunction<String> message) {
    this.shell = shell;
    this.message = message;
  }

  public void add(long keys) {
    long total = count.addAndGet(keys);
    long now = System.nanoTime();
    if (now - reportedNanos >= PERIOD_NANOS) {
      reportedNanos = now;
      shell.note(message.apply(total));
    }
  }

  public long count() {
    return count.get();
  }
}
