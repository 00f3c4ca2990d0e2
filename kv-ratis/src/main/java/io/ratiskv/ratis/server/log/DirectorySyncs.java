package io.ratiskv.ratis.server.log;

import io.ratiskv.ratis.server.log.LogTasks.Kind;
import io.ratiskv.statemachine.runtime.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.statemachine.StateMachine;

/**
 * Makes each change of a file name durable before anything that depends on it. Ratis syncs no
 * directory, and a file system may keep a later change without an earlier one. Btrfs does so.
 *
 * <ul>
 *   <li>Before a segment is created, its predecessors have their final names. Otherwise a power
 *       failure could leave two open segments.
 *   <li>Before a segment gets entries, its own name is durable.
 *   <li>Before a truncation completes, its segments are gone. A snapshot that contradicts them may
 *       be installed next.
 *   <li>Before segments are purged, an installed snapshot that replaces them has its name.
 * </ul>
 *
 * <p>Only the next segment depends on a purge. If a sync fails, the log stops and reports that,
 * because a later sync that succeeds proves nothing. Thread-safe.
 */
public final class DirectorySyncs {
  private final LogTasks tasks;
  private final StateMachine.EventApi events;
  private final Path group;
  private final Path log;

  /** Creates the syncs of a division whose log is open. Adds none to its log yet. */
  public DirectorySyncs(RaftServer.Division server) {
    tasks = new LogTasks(server.getRaftLog());
    events = server.getStateMachine().event();
    group = server.getRaftStorage().getStorageDir().getRoot().toPath();
    log = server.getRaftStorage().getStorageDir().getCurrentDir().toPath();
  }

  /** Adds the syncs to the tasks of the log. Call it once, before the log is first changed. */
  void attach() {
    tasks.around(Kind.START, () -> before(log), this::after);
    tasks.around(Kind.TRUNCATE, () -> {}, this::after);
    tasks.around(Kind.PURGE, () -> before(group), () -> {});
  }

  /**
   * Makes the name of a snapshot that Ratis has installed durable.
   *
   * @throws IOException if that fails; the log has stopped then
   */
  public void afterInstall() throws IOException {
    sync(group);
  }

  private void before(Path directory) {
    try {
      sync(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void after() {
    try {
      sync(log);
    } catch (IOException e) {
      // The log has stopped. An exception would only keep the task from completing.
    }
  }

  private void sync(Path directory) throws IOException {
    try {
      DurableFiles.forceDirectory(directory);
    } catch (IOException e) {
      // An interrupt means that the server is stopping, not that its disk has failed.
      if (!Thread.currentThread().isInterrupted()) {
        tasks.fail(e, events);
      }
      throw e;
    }
  }
}
