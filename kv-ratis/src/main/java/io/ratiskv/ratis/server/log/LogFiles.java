package io.ratiskv.ratis.server.log;

import io.ratiskv.ratis.RatisInternals;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * Notices that the log is written to a file which the next start would not find. Writes and fsyncs
 * of an open file still succeed after it was deleted, moved or replaced.
 *
 * <p>Ratis drops its stream before it renames or deletes the open segment, and publishes the next
 * one after it has created the file. So a file must exist if its stream is current both before and
 * after the lookup, however slow the disk is. A replacement shows in the file key. Keys are
 * compared only for the open segment and the group's directory, which has Ratis's open lock file:
 * some file systems renumber what is not in use.
 *
 * <p>Thread-safe. Takes no lock.
 */
public final class LogFiles {
  /** The open segment, and its key when it was first seen. */
  private record Segment(Object stream, @Nullable Object key) {}

  private final Object worker;
  private final Path group;
  private final Path log;
  private final @Nullable Object groupKey;
  private final AtomicReference<@Nullable Segment> segment = new AtomicReference<>();

  /** A loss that Ratis's thread saw just before it closed the segment. */
  private volatile @Nullable String lossAtRoll;

  /** Watches the log of a division that has started. */
  public LogFiles(RaftServer.Division server) throws IOException {
    worker = RatisInternals.get(server.getRaftLog(), "fileLogWorker");
    group = server.getRaftStorage().getStorageDir().getRoot().toPath();
    log = server.getRaftStorage().getStorageDir().getCurrentDir().toPath();
    groupKey = key(group);
    // A segment can be replaced before the first periodic check, or closed before the next one.
    LogTasks tasks = new LogTasks(server.getRaftLog());
    tasks.around(LogTasks.Kind.START, () -> {}, this::findLoss);
    tasks.around(LogTasks.Kind.FINALIZE, this::checkBeforeRoll, () -> {});
    var _ = findLoss();
  }

  private void checkBeforeRoll() {
    Optional<String> loss = findLoss();
    // The roll needs the file too, so a second look could only confirm this.
    loss.ifPresent(found -> lossAtRoll = found);
  }

  /**
   * Looks at the files once. Blocks on the disk.
   *
   * @return what has happened to which file; empty if nothing has, or an I/O error hides it
   */
  public Optional<String> findLoss() {
    if (lossAtRoll != null) {
      return Optional.of(lossAtRoll);
    }
    try {
      if (!Objects.equals(groupKey, key(group))) {
        return replaced(group);
      }
      var _ = key(log);
      return checkSegment();
    } catch (NoSuchFileException e) {
      return Optional.of(e.getFile() + " was deleted or moved");
    } catch (IOException e) {
      // If the disk is really failing, the next write reports it.
      return Optional.empty();
    }
  }

  private Optional<String> checkSegment() throws IOException {
    Segment known = segment.get();
    Object stream = stream();
    if (stream == null) {
      return Optional.empty();
    }
    // The name has the form CLASS(FILE).
    String name = (String) RatisInternals.get(stream, "name");
    Path file = log.resolve(name.substring(name.indexOf('(') + 1, name.length() - 1));
    Object key;
    try {
      key = key(file);
    } catch (NoSuchFileException e) {
      if (stream.equals(stream())) {
        throw e;
      }
      return Optional.empty();
    }
    if (!stream.equals(stream())) {
      return Optional.empty();
    }
    if (known == null || !known.stream().equals(stream)) {
      segment.compareAndSet(known, new Segment(stream, key));
      return Optional.empty();
    }
    return Objects.equals(known.key(), key) ? Optional.empty() : replaced(file);
  }

  private @Nullable Object stream() {
    try {
      return RatisInternals.read(worker.getClass(), "out", worker);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot access SegmentedRaftLogWorker.out", e);
    }
  }

  private static Optional<String> replaced(Path path) {
    return Optional.of(path + " was replaced");
  }

  /** Returns the identity of a file, through any links; null if the file system has none. */
  private static @Nullable Object key(Path path) throws IOException {
    return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
  }
}
