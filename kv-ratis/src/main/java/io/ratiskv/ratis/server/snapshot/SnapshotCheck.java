package io.ratiskv.ratis.server.snapshot;

import io.ratiskv.ratis.server.settings.RaftSettings;
import io.ratiskv.ratis.server.settings.Timeouts;
import io.ratiskv.statemachine.KvStateMachine;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import io.ratiskv.statemachine.runtime.TaskMonitor;
import io.ratiskv.statemachine.snapshot.SnapshotFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Iterator;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.jspecify.annotations.Nullable;

/**
 * Verifies a snapshot file while a leader sends it, and takes a new snapshot if the file is corrupt
 * or unreadable. Ratis computes its digest from the bytes that it sends, so a follower would
 * acknowledge a corrupt file, replace its own data with it, and halt.
 *
 * <p>Another thread verifies the file, because the chunks take the place of heartbeats. Only the
 * end of the file waits for it, while empty chunks keep the follower responding. Used only by the
 * thread of the log appender.
 */
public final class SnapshotCheck {
  /** A transfer to a follower that is down never gets this far, and so costs no verification. */
  private static final int FIRST_CHUNK = 2 * RaftSettings.SNAPSHOT_WINDOW;

  private record Check(SnapshotInfo snapshot, Future<Boolean> task) {}

  private final RaftServer.Division leader;
  private @Nullable Check last;

  public SnapshotCheck(RaftServer.Division leader) {
    this.leader = leader;
  }

  /** Returns the same chunks. Their iterator throws instead of completing a damaged file. */
  public Iterable<InstallSnapshotRequestProto> of(
      SnapshotInfo snapshot, KvStateMachine machine, Iterable<InstallSnapshotRequestProto> chunks) {
    return () -> new Chunks(snapshot, machine, chunks.iterator());
  }

  /** Starts a verification, unless that of an abandoned transfer of this file still runs. */
  private Check begin(SnapshotInfo snapshot) {
    Check check = last;
    if (check == null || !check.snapshot().equals(snapshot) || check.task().isDone()) {
      check =
          new Check(
              snapshot,
              TaskMonitor.supplyAsync(
                  () -> verify(snapshot), DaemonThreads.pool("kv-snapshot-check", 1)));
      last = check;
    }
    return check;
  }

  /** Returns false if a later snapshot has deleted the file, which the transfer still has open. */
  private static boolean verify(SnapshotInfo snapshot) {
    try {
      var _ = new SnapshotFile(file(snapshot), snapshot.getTerm(), snapshot.getIndex()).check();
      return true;
    } catch (NoSuchFileException e) {
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Path file(SnapshotInfo snapshot) {
    return snapshot.getFiles().get(0).getPath();
  }

  /** Returns what identifies the file that has the snapshot's name now; null if that is unknown. */
  private static @Nullable Object fileKey(SnapshotInfo snapshot) {
    try {
      return Files.readAttributes(file(snapshot), BasicFileAttributes.class).fileKey();
    } catch (IOException e) {
      return null;
    }
  }

  private final class Chunks implements Iterator<InstallSnapshotRequestProto> {
    private final SnapshotInfo snapshot;
    private final KvStateMachine machine;
    private final Iterator<InstallSnapshotRequestProto> chunks;
    private final @Nullable Object sentFile;
    private @Nullable Check check;

    /** The chunk that completes the file, while it waits for the verification. */
    private @Nullable InstallSnapshotRequestProto end;

    Chunks(
        SnapshotInfo snapshot,
        KvStateMachine machine,
        Iterator<InstallSnapshotRequestProto> chunks) {
      this.snapshot = snapshot;
      this.machine = machine;
      this.chunks = chunks;
      this.sentFile = fileKey(snapshot);
    }

    @Override
    public boolean hasNext() {
      return end != null || chunks.hasNext();
    }

    @Override
    public InstallSnapshotRequestProto next() {
      InstallSnapshotRequestProto chunk = nextVerified();
      // Without new entries, the replacement of a corrupt file has the same name.
      Object verified = chunk.getSnapshotChunk().getDone() ? fileKey(snapshot) : null;
      if (verified != null && !verified.equals(sentFile)) {
        throw new IllegalStateException("the snapshot was replaced, and will be sent again");
      }
      return chunk;
    }

    private boolean awaitBriefly(Check running) throws InterruptedException, ExecutionException {
      try {
        var _ = running.task().get(Timeouts.of(leader).heartbeat().toNanos(), TimeUnit.NANOSECONDS);
        return true;
      } catch (TimeoutException e) {
        return false;
      }
    }

    /** Returns the data of the last chunk as an ordinary chunk, and keeps an empty last one. */
    private InstallSnapshotRequestProto postponeEnd(InstallSnapshotRequestProto chunk) {
      InstallSnapshotRequestProto.Builder rest = chunk.toBuilder();
      FileChunkProto.Builder file = rest.getSnapshotChunkBuilder().getFileChunksBuilder(0);
      file.setOffset(file.getOffset() + file.getData().size()).clearData();
      end = rest.build();
      InstallSnapshotRequestProto.Builder data = chunk.toBuilder();
      data.getSnapshotChunkBuilder()
          .setDone(false)
          .getFileChunksBuilder(0)
          .setDone(false)
          .clearFileDigest();
      return data.build();
    }

    private InstallSnapshotRequestProto nextVerified() {
      try {
        InstallSnapshotRequestProto chunk = end == null ? chunks.next() : end;
        end = null;
        boolean isLast = chunk.getSnapshotChunk().getDone();
        if (isLast || chunk.getSnapshotChunk().getRequestIndex() == FIRST_CHUNK) {
          Check running = check == null ? begin(snapshot) : check;
          check = running;
          if (isLast && !awaitBriefly(running)) {
            return postponeEnd(chunk);
          }
        }
        return chunk;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("the transfer has stopped", e);
      } catch (ExecutionException | IllegalStateException e) {
        if (snapshot.equals(machine.getLatestSnapshot())
            && !Thread.currentThread().isInterrupted()) {
          var _ = machine.snapshots().request();
          // Ratis would try again without a pause.
          LockSupport.parkNanos(Timeouts.of(leader).heartbeat().toNanos());
        }
        throw new IllegalStateException(
            "cannot read the snapshot, and will send the next. Check the disk of this server", e);
      }
    }
  }
}
