package io.ratiskv.ratis.storage;

import io.ratiskv.ratis.RatisInternals;
import io.ratiskv.statemachine.runtime.DurableFiles;
import io.ratiskv.statemachine.runtime.Fatal;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.server.storage.RaftStorageMetadataFile;
import org.apache.ratis.util.function.CheckedSupplier;

/**
 * Writes {@code raft-meta}, the term and the vote, instead of Ratis. On a full disk, Ratis would
 * replace that file with an empty one, and the server could never start again.
 *
 * <p>A failed write leaves the file unchanged and halts the server, because Ratis would continue in
 * a term that is not on disk. After an interrupt, and on Windows, the server continues, and the
 * owner must call {@link #retry}. Like Ratis, this class does not sync the directory; {@link
 * VoteChecksum} does.
 *
 * <p>Thread-safe.
 */
final class VoteFile implements RaftStorageMetadataFile {
  private final Path file;
  private final Fatal fatal;

  /** What the file contains. Guarded by this. */
  private RaftStorageMetadata stored;

  /** What Ratis has last asked to store. Guarded by this. */
  private RaftStorageMetadata latest;

  VoteFile(Path file, RaftStorageMetadata stored, Fatal fatal) {
    this.file = file;
    this.stored = stored;
    this.latest = stored;
    this.fatal = fatal;
  }

  /**
   * Opens the storage of a division that has not started, and takes over its vote file.
   *
   * @throws IllegalStateException if Ratis's fields are not accessible
   */
  @SuppressWarnings("unchecked") // Ratis uses the referenced object only through its interface.
  static VoteFile attach(RaftServer.Division server, Path file, Fatal fatal) throws IOException {
    Object opener = RatisInternals.get(RatisInternals.get(server, "state"), "raftStorage");
    RaftStorage storage = ((CheckedSupplier<RaftStorage, IOException>) opener).get();
    VoteFile votes = new VoteFile(file, storage.getMetadataFile().getMetadata(), fatal);
    Object writer = RatisInternals.get(RatisInternals.get(storage, "metaFile"), "ref");
    ((AtomicReference<RaftStorageMetadataFile>) writer).set(votes);
    return votes;
  }

  @Override
  public synchronized RaftStorageMetadata getMetadata() {
    return stored;
  }

  @Override
  public void persist(RaftStorageMetadata metadata) throws IOException {
    try {
      store(metadata);
    } catch (IOException e) {
      // An interrupt means that the server is stopping. Windows cannot replace a file while
      // anybody reads it, such as a virus scanner. Neither is a failure of the disk.
      if (!Thread.currentThread().isInterrupted() && File.separatorChar != '\\') {
        fatal.halt(Fatal.Reason.LOG_FAILED, "cannot write the vote: " + e.getMessage(), e);
      }
      throw e;
    }
  }

  /** Repeats the last write if it has failed. Never halts the server. */
  synchronized void retry() throws IOException {
    store(latest);
  }

  private synchronized void store(RaftStorageMetadata metadata) throws IOException {
    latest = metadata;
    if (!metadata.equals(stored)) {
      write(metadata, file);
      stored = metadata;
    }
  }

  private static void write(RaftStorageMetadata metadata, Path file) throws IOException {
    var vote = new RaftDirectory.Vote(metadata.getTerm(), metadata.getVotedFor().toString());
    Path temporary = file.resolveSibling(RaftDirectory.VOTE + ".tmp");
    DurableFiles.write(temporary, out -> out.write(vote.text()));
    Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
  }
}
