package io.ratiskv.ratis.server.log;

import io.ratiskv.statemachine.runtime.DaemonThreads;
import io.ratiskv.statemachine.runtime.FileDescriptors;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees the space of purged log segments in the background, one at a time. Thread-safe.
 *
 * <p>Ratis deletes segments on the thread that writes the log, so every write would wait until the
 * file system has freed them all. This class keeps them open meanwhile. Ratis then only removes
 * their names, and closing them does the rest. Segments beyond {@link
 * FileDescriptors#purgedSegments} are left to Ratis.
 */
final class PurgedSegments {
  /** Smaller segments are left to Ratis. */
  static final long MIN_BYTES = 256 << 10;

  private static final Logger LOG = LoggerFactory.getLogger(PurgedSegments.class);
  private static final Pattern CLOSED_SEGMENT = Pattern.compile("log_\\d+-(\\d{1,18})");

  /** Ratis never completes a purge that is queued when the log closes. */
  private static final long PURGE_SECONDS = 2;

  private final File directory;
  private final LongFunction<Future<?>> purge;
  private final Semaphore descriptors;
  private final Executor closing;

  /** Wraps the purge of the log in {@code directory}. */
  PurgedSegments(File directory, LongFunction<Future<?>> purge) {
    this(
        directory,
        purge,
        new Semaphore(FileDescriptors.PROCESS.purgedSegments()),
        DaemonThreads.pool("kv-purge", 1));
  }

  PurgedSegments(
      File directory, LongFunction<Future<?>> purge, Semaphore descriptors, Executor closing) {
    this.directory = directory;
    this.purge = purge;
    this.descriptors = descriptors;
    this.closing = closing;
  }

  /** Starts to purge the segments that end at or before an index. */
  void purge(long index) {
    List<FileChannel> segments = open(index);
    Future<?> purged;
    try {
      purged = purge.apply(index);
    } catch (RuntimeException e) {
      segments.forEach(this::close);
      throw e;
    }
    if (!segments.isEmpty()) {
      closing.execute(() -> closeAfter(purged, segments));
    }
  }

  private List<FileChannel> open(long index) {
    List<FileChannel> segments = new ArrayList<>();
    File[] files = directory.listFiles((parent, name) -> endsBy(name, index));
    for (File file : files == null ? new File[0] : files) {
      if (file.length() >= MIN_BYTES && descriptors.tryAcquire()) {
        try {
          segments.add(FileChannel.open(file.toPath()));
        } catch (IOException e) {
          descriptors.release();
          LOG.debug("cannot open {}, which an earlier purge may have deleted", file, e);
        }
      }
    }
    return segments;
  }

  private static boolean endsBy(String name, long index) {
    Matcher segment = CLOSED_SEGMENT.matcher(name);
    return segment.matches() && Long.parseLong(segment.group(1)) <= index;
  }

  private void closeAfter(Future<?> purged, List<FileChannel> segments) {
    try {
      var _ = purged.get(PURGE_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      // Ratis logs a failure. A segment that it deletes later is freed on its own thread.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    for (FileChannel segment : segments) {
      long startNanos = System.nanoTime();
      close(segment);
      // A disk that discards the freed blocks belongs to the log for half of the time.
      LockSupport.parkNanos(System.nanoTime() - startNanos);
    }
  }

  private void close(FileChannel segment) {
    try {
      segment.close();
    } catch (IOException e) {
      LOG.debug("cannot close a purged segment", e);
    }
    descriptors.release();
  }
}
