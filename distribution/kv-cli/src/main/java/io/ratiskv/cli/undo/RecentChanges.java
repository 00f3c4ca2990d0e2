package io.ratiskv.cli.undo;

import io.ratiskv.cli.console.Count;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.client.AccessDeniedException;
import io.ratiskv.client.Change;
import io.ratiskv.client.Entry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.RefusedException;
import io.ratiskv.client.Watch;
import io.ratiskv.client.WatchListener;
import io.ratiskv.internal.MustStartInTime;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;

/**
 * Finds the keys that were created and deleted again after their last line. A missing key has no
 * version that would show this, so it reads the servers' history of changes, through a watch. That
 * covers the time since {@code kv history}, which has marked the earlier cases in the lines.
 *
 * @param timeout how long each watch may take
 */
record RecentChanges(Shell shell, KvClient kv, Duration timeout) {
  /**
   * Returns those of some missing keys that have a change after their last line. Warns if the
   * history does not reach back that far, or the caller may not watch their common prefix.
   *
   * @throws KvException if a watch fails for another reason
   * @throws UndoStoppedException if a watch does not catch up in time
   */
  IntStream writtenSince(UndoPlan plan, int[] keys) {
    if (keys.length == 0) {
      return IntStream.empty();
    }
    KeyRange range = commonPrefix(plan, keys);
    long first = Arrays.stream(keys).mapToLong(plan::lastVersion).min().orElseThrow();
    Map<ByteBuffer, Long> versions = new ConcurrentHashMap<>();
    try {
      long now = watch(range, "", 0, versions);
      if (!readHistory(range, plan.epoch() + "-" + first, now, versions)) {
        warn(keys, "the servers' watch-history does not reach back to version " + first);
        // Bisect for the start of the history. Each watch reads up to where the last one began.
        for (long lost = first, read = now; read - lost > 1; ) {
          long middle = lost + (read - lost) / 2;
          if (readHistory(range, plan.epoch() + "-" + middle, read, versions)) {
            read = middle;
          } else {
            lost = middle;
          }
        }
      }
    } catch (AccessDeniedException e) {
      warn(keys, "the caller may not read their common prefix");
    }
    return Arrays.stream(keys)
        .filter(key ->
            versions.getOrDefault(ByteBuffer.wrap(plan.name(key)), 0L) > plan.lastVersion(key));
  }

  private void warn(int[] keys, String reason) {
    shell.note(
        "warning: cannot rule out that a client has created and deleted again any of %s: %s"
            .formatted(Count.of(keys.length, "deleted key"), reason));
  }

  private static KeyRange commonPrefix(UndoPlan plan, int[] keys) {
    byte[] first = plan.name(keys[0]);
    int length = first.length;
    for (int key : keys) {
      int mismatch = Arrays.mismatch(first, plan.name(key));
      length = mismatch < 0 ? length : Math.min(length, mismatch);
    }
    return length == 0 ? KeyRange.all() : KeyRange.prefix(Arrays.copyOf(first, length));
  }

  /** Returns false if the history does not reach back to the position. */
  private boolean readHistory(
      KeyRange range, String after, long until, Map<ByteBuffer, Long> into) {
    try {
      var _ = watch(range, after, until, into);
      return true;
    } catch (RefusedException e) {
      if (!e.isPositionLost()) {
        throw e;
      }
      return false;
    }
  }

  /** Collects each key's last version, at least up to a version. Returns the one it has reached. */
  private long watch(KeyRange range, String after, long until, Map<ByteBuffer, Long> into) {
    Collector collector = new Collector(until, into, new CompletableFuture<>());
    Watch watch = kv.watchChanges(range, after, collector);
    try (watch) {
      return collector.result().get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof KvException failure ? failure : new IllegalStateException(e);
    } catch (TimeoutException e) {
      throw new UndoStoppedException(
          "the recent changes did not arrive within "
              + timeout.toMillis()
              + " ms: raise --timeout");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new UndoStoppedException("interrupted");
    }
  }

  private record Collector(long until, Map<ByteBuffer, Long> into, CompletableFuture<Long> result)
      implements WatchListener, MustStartInTime {
    @Override
    public void state(List<Entry> entries) {}

    @Override
    public void changed(List<Change> changes) {
      changes.forEach(
          change -> into.merge(ByteBuffer.wrap(change.key()), change.version(), Math::max));
    }

    @Override
    public void reached(long version) {
      if (version >= until) {
        result.complete(version);
      }
    }

    @Override
    public void ended(KvException why) {
      result.completeExceptionally(why);
    }
  }
}
