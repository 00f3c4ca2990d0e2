package io.ratiskv.statemachine.runtime;

import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import java.io.BufferedInputStream;
import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the steps whose duration grows with the data, such as an import or a backup, and reports
 * their progress. Thread-safe.
 */
public final class LongSteps {
  private static final Logger LOG = LoggerFactory.getLogger(LongSteps.class);
  private static final Duration INTERVAL = Duration.ofSeconds(5);

  private final Consumer<String> listener;
  private final long intervalNanos;

  /** The steps in progress, oldest first. */
  private final Queue<Step> open = new ConcurrentLinkedQueue<>();

  /**
   * The progress of a step.
   *
   * @param step what is being done, such as "importing a snapshot"
   * @param totalBytes an estimate, never below {@code doneBytes}; 0 if there is none
   */
  public record Report(String step, long doneBytes, long totalBytes) {
    /** Returns the progress as one human-readable line. */
    public String line() {
      String total = totalBytes == 0 ? "" : " of about " + (totalBytes >> 20);
      return step + ": " + (doneBytes >> 20) + total + " MiB";
    }
  }

  /**
   * Creates a tracker.
   *
   * @param listener receives a line every five seconds while a step advances, on that step's thread
   */
  public LongSteps(Consumer<String> listener) {
    this(listener, INTERVAL);
  }

  LongSteps(Consumer<String> listener, Duration interval) {
    this.listener = listener;
    this.intervalNanos = interval.toNanos();
  }

  /** Returns a tracker that reports to the log. */
  public static LongSteps logged() {
    return logged(line -> {});
  }

  /** Returns a tracker that reports to the log and to a listener. */
  public static LongSteps logged(Consumer<String> listener) {
    return new LongSteps(listener.andThen(LOG::info));
  }

  /** Returns the progress of the oldest open step; null if there is none. */
  public @Nullable Report current() {
    Step oldest = open.peek();
    return oldest == null ? null : oldest.report();
  }

  /**
   * Begins a step, which the caller must close.
   *
   * @param totalBytes an estimate; 0 if there is none
   */
  public Step begin(String name, long totalBytes) {
    Step step = new Step(name, totalBytes);
    open.add(step);
    return step;
  }

  /** Opens a buffered stream of a file, and tracks it as a step until it is closed. */
  public InputStream read(String name, Path file) throws IOException {
    long bytes = Files.size(file);
    return new BufferedInputStream(read(name, bytes, Files.newInputStream(file)), 1 << 16);
  }

  /** Tracks a stream as a step until it is closed. Only bulk reads count. */
  public InputStream read(String name, long totalBytes, InputStream from) {
    Step step = begin(name, totalBytes);
    return new FilterInputStream(from) {
      @Override
      public int read(byte[] into, int offset, int length) throws IOException {
        int count = in.read(into, offset, length);
        step.advance(Math.max(0, count));
        return count;
      }

      @Override
      public void close() throws IOException {
        step.close();
        in.close();
      }
    };
  }

  /** Verifies a snapshot file as a step; see {@link SnapshotReader#check(Path)}. */
  public SnapshotSummary verify(Path snapshot) throws IOException {
    try (InputStream in = read("verifying a snapshot", snapshot)) {
      return SnapshotReader.check(snapshot.toString(), in);
    }
  }

  /** A step in progress. One thread at a time advances it. */
  public final class Step implements AutoCloseable {
    private final String name;
    private final long totalBytes;
    private final AtomicLong doneBytes = new AtomicLong();
    private long reportedNanos = System.nanoTime();

    private Step(String name, long totalBytes) {
      this.name = name;
      this.totalBytes = totalBytes;
    }

    public void advance(long bytes) {
      doneBytes.addAndGet(bytes);
      long now = System.nanoTime();
      if (bytes > 0 && now - reportedNanos >= intervalNanos) {
        reportedNanos = now;
        listener.accept(report().line());
      }
    }

    /** Returns a stream that advances this step by the bytes of each bulk write. */
    public OutputStream counting(OutputStream to) {
      return new FilterOutputStream(to) {
        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
          out.write(bytes, offset, length);
          advance(length);
        }
      };
    }

    private Report report() {
      long done = doneBytes.get();
      return new Report(name, done, totalBytes == 0 ? 0 : Math.max(totalBytes, done));
    }

    /** Ends the step. Idempotent. */
    @Override
    public void close() {
      open.remove(this);
    }
  }
}
