package io.ratiskv.ratis.storage;

import io.ratiskv.statemachine.runtime.DaemonThreads;
import io.ratiskv.statemachine.runtime.DurableFiles;
import io.ratiskv.statemachine.runtime.Fatal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps {@code raft-meta} and {@code raft-meta.conf} usable on a full disk, where Ratis's {@code
 * AtomicFileOutputStream} renames its incomplete temporary file over them.
 *
 * <p>{@link VoteFile} replaces Ratis's writer of the first file. The writer of the second cannot be
 * replaced, and no other file may have the members. So this class restores that file after each
 * write, a few times a second, and before the server stops.
 *
 * <p>Another process can fill the disk at any time, so the space is reserved in advance, in {@code
 * reserve-members}. The new content overwrites the reserve in place, which takes no space unless
 * the file system copies on write; then the reserve is renamed.
 *
 * <p>Thread-safe.
 */
public final class RaftMetaGuard implements Fatal {
  private static final Logger LOG = LoggerFactory.getLogger(RaftMetaGuard.class);

  /** The size of the reserve, which exceeds that of the file of members. */
  static final int RESERVED_BYTES = 16 << 10;

  /** How long a failing server waits for the files to be restored, because its disk may hang. */
  private static final long TIMEOUT_MILLIS = 1000;

  private final RaftDirectory raft;
  private final String server;
  private final Path reserve;
  private final Runnable disconnect;
  private final Fatal fatal;

  /** The latest configuration that Ratis has written. Guarded by this. */
  private LogEntryProto members;

  /** Null until {@link #start}. */
  private volatile @Nullable VoteFile votes;

  private volatile boolean failing;

  /**
   * Creates a guard for a {@linkplain DataDirectory#prepareRaft prepared} directory. Reserves
   * nothing yet.
   *
   * @param disconnect blocks all communication with peers
   * @param fatal called when the server must halt, after the files were restored
   * @throws IOException if the members can't be read
   */
  public RaftMetaGuard(DataDirectory directory, Runnable disconnect, Fatal fatal)
      throws IOException {
    this.raft = directory.raftDirectory();
    this.server = directory.incarnation().server().server();
    this.reserve = directory.root().resolve("reserve-members");
    this.disconnect = disconnect;
    this.fatal = fatal;
    this.members = raft.members();
  }

  /**
   * Reserves the disk space, unless it is reserved already.
   *
   * @throws IOException if the disk is full; {@code fatal} is called first
   */
  public void reserve() throws IOException {
    try {
      keepReserve();
    } catch (IOException e) {
      IOException failure =
          new IOException("cannot reserve space in the data directory: " + e.getMessage(), e);
      fatal.halt(Reason.LOG_FAILED, String.valueOf(failure.getMessage()), failure);
      throw failure;
    }
  }

  private synchronized void keepReserve() throws IOException {
    if (!Files.exists(reserve) || Files.size(reserve) != RESERVED_BYTES) {
      overwriteReserve(new byte[RESERVED_BYTES]);
      DurableFiles.forceParent(reserve);
    }
  }

  private void overwriteReserve(byte[] content) throws IOException {
    if (content.length > RESERVED_BYTES) {
      throw new IOException(
          reserve + ": only " + RESERVED_BYTES + " bytes are reserved, not " + content.length);
    }
    try (FileChannel channel =
        DurableFiles.open(reserve, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      Channels.newOutputStream(channel).write(content);
      channel.truncate(content.length);
      channel.force(true);
    }
  }

  /** Takes over the vote file; to be called before the server is started. */
  public void start(RaftServer ratis, RaftGroupId group) throws IOException {
    votes = VoteFile.attach(ratis.getDivision(group), raft.voteFile(), this);
  }

  /**
   * Records a configuration that Ratis has written, and restores its file if that is damaged. Call
   * it on the thread that wrote the file. While Ratis installs a snapshot it writes the file from
   * two threads; the newer configuration wins.
   */
  public synchronized void membersWritten(LogEntryProto entry) {
    if (!members.hasConfigurationEntry() || entry.getIndex() >= members.getIndex()) {
      members = entry;
    }
    try {
      restoreMembers();
    } catch (IOException e) {
      warn(e);
    }
  }

  /**
   * Makes the term and vote durable before this server leads or follows in that term.
   *
   * @throws UncheckedIOException if that fails; the server is halted first
   */
  public void persistVote() {
    try {
      VoteChecksum.persist(raft.log());
    } catch (IOException e) {
      // An interrupt means that the server is stopping, not that its disk has failed.
      if (!Thread.currentThread().isInterrupted()) {
        halt(Reason.LOG_FAILED, "cannot write the vote: " + e.getMessage(), e);
      }
      throw new UncheckedIOException(e);
    }
  }

  /** Restores the files and the reserve if necessary. */
  public void check() {
    try {
      restore();
      keepReserve();
      failing = false;
    } catch (IOException e) {
      warn(e);
    }
  }

  /**
   * Restores the files, waiting at most a second, and halts the server. Disconnects the peers
   * first, so that no more votes are granted. Does not take Ratis's lock, whose holder may be
   * waiting for the failed log.
   */
  @Override
  public void halt(Reason reason, String message, Throwable cause) {
    try {
      disconnect.run();
      Thread last = DaemonThreads.named("kv-raft-meta").newThread(this::checkStopped);
      last.start();
      last.join(TIMEOUT_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      fatal.halt(reason, message, cause);
    }
  }

  /** Restores the files, but not the reserve, for a server that no longer responds to peers. */
  public void checkStopped() {
    try {
      restore();
    } catch (IOException e) {
      warn(e);
    }
  }

  /** Logs only the first of consecutive failures, because the check repeats frequently. */
  private void warn(IOException cause) {
    if (!failing) {
      failing = true;
      LOG.warn("Cannot check or restore raft-meta and raft-meta.conf", cause);
    }
  }

  /** Returns the log index of the stored configuration, or -1 if the file is corrupt. */
  private long membersIndex() throws IOException {
    try {
      return raft.members().getIndex();
    } catch (DataDirectoryException e) {
      return -1;
    }
  }

  private void restore() throws IOException {
    restoreMembers();
    VoteFile started = votes;
    if (started != null) {
      started.retry();
    }
  }

  /** Restores the configuration durably, if its file is corrupt or outdated. */
  private synchronized void restoreMembers() throws IOException {
    long found = membersIndex();
    if (!members.hasConfigurationEntry() || found >= members.getIndex()) {
      return;
    }
    overwriteReserve(members.toByteArray());
    Files.move(reserve, raft.membersFile(), StandardCopyOption.ATOMIC_MOVE);
    DurableFiles.forceParent(raft.membersFile());
    DurableFiles.forceParent(reserve);
    // An older configuration is not a failure: Ratis writes it when it replays old entries.
    if (found < 0) {
      LOG.warn(
          "{}: Restored the members, which Ratis failed to write; the disk may be full", server);
    }
  }
}
