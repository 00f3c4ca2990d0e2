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
import java.util.List;
import java.util.function.LongSupplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restores {@code raft-meta} and {@code raft-meta.conf} when Ratis 3.3.0 has emptied them: a few
 * times a second, after each membership change, and before the server stops. When the disk is full,
 * Ratis's {@code AtomicFileOutputStream} still renames the incomplete temporary file. No server can
 * start without its term and vote, and no other file may have the members.
 *
 * <p>Stopping the server before the disk is full would not be enough: another process can fill the
 * disk between two checks. And when the leader halts on a full disk, the other servers write a vote
 * at that moment, often with full disks of their own.
 *
 * <p>So the space for both files is reserved in advance, in {@code reserve-vote} and {@code
 * reserve-members}. The new content overwrites the reserve in place, which takes no space unless
 * the file system copies on write; then the reserve is renamed.
 *
 * <p>The restored vote is for the server itself, in its current term. The server may already have
 * voted for a peer in that term, so it must not vote for a third server. The vote gives it no
 * advantage: after a restart it is a candidate only in later terms.
 *
 * <p>Thread-safe.
 */
public final class RaftMetaGuard implements Fatal {
  private static final Logger LOG = LoggerFactory.getLogger(RaftMetaGuard.class);

  /** The size of each reserve file, which exceeds that of either metadata file. */
  static final int RESERVED_BYTES = 16 << 10;

  /** How long a failing server waits for the files to be restored, because its disk may hang. */
  private static final long TIMEOUT_MILLIS = 1000;

  private final RaftDirectory raft;
  private final String server;
  private final Path voteReserve;
  private final Path membersReserve;
  private final Runnable disconnect;
  private final Fatal fatal;

  /** The latest configuration that Ratis has written or tried to write. Guarded by this. */
  private LogEntryProto members;

  /** Null until {@link #start}. */
  private volatile RaftServer.@Nullable Division division;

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
    this.voteReserve = directory.root().resolve("reserve-vote");
    this.membersReserve = directory.root().resolve("reserve-members");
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
      keepReserves();
    } catch (IOException e) {
      IOException failure =
          new IOException("cannot reserve space in the data directory: " + e.getMessage(), e);
      fatal.halt(Reason.LOG_FAILED, String.valueOf(failure.getMessage()), failure);
      throw failure;
    }
  }

  private synchronized void keepReserves() throws IOException {
    for (Path reserve : List.of(voteReserve, membersReserve)) {
      if (!Files.exists(reserve) || Files.size(reserve) != RESERVED_BYTES) {
        overwrite(reserve, new byte[RESERVED_BYTES]);
        DurableFiles.forceParent(reserve);
      }
    }
  }

  private static void overwrite(Path reserve, byte[] content) throws IOException {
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

  /** Atomically and durably replaces a file with its reserve. */
  private static void replace(Path file, Path reserve) throws IOException {
    Files.move(reserve, file, StandardCopyOption.ATOMIC_MOVE);
    DurableFiles.forceParent(file);
    DurableFiles.forceParent(reserve);
  }

  /** Starts watching; to be called before the server is started. */
  public void start(RaftServer started, RaftGroupId group) throws IOException {
    division = started.getDivision(group);
  }

  /**
   * Restores the configuration file if Ratis failed to write it. Call it after each attempt, on the
   * thread that made it. While Ratis installs a snapshot it writes the file from two threads; the
   * newer configuration wins.
   */
  public synchronized void membersWritten(LogEntryProto entry) {
    if (!members.hasConfigurationEntry() || entry.getIndex() >= members.getIndex()) {
      members = entry;
    }
    try {
      var _ = restoreMembers();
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

  /**
   * Restores the files if necessary. Takes the division's lock, under which Ratis writes terms and
   * votes.
   *
   * <p>Halts a candidate that could not write its vote: Ratis 3.3.0 abandons the election and never
   * starts another. If all servers' disks were full, no leader would be elected after space is
   * freed.
   */
  public void check() {
    RaftServer.Division watched = division;
    if (watched == null) {
      return;
    }
    try {
      // No term is below 0, so "outdated" here can only mean that the vote file is corrupt.
      if (watched.getInfo().isCandidate() && isVoteOutdated(0)) {
        String message = "cannot write the vote; the disk may be full";
        halt(Reason.LOG_FAILED, message, new IOException(message));
        return;
      }
      if (isOutdated(watched.getInfo().getCurrentTerm())) {
        synchronized (watched) {
          restore(watched.getInfo()::getCurrentTerm);
        }
      }
      keepReserves();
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

  /** Restores the files without Ratis's lock, for a server that no longer responds to peers. */
  public void checkStopped() {
    RaftServer.Division watched = division;
    try {
      if (watched != null) {
        restore(watched.getInfo()::getCurrentTerm);
      }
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

  /**
   * Returns whether a file is corrupt, or older than what Ratis tried to write last.
   *
   * @param term the server's current term
   */
  synchronized boolean isOutdated(long term) throws IOException {
    return isVoteOutdated(term) || areMembersOutdated(membersIndex());
  }

  private boolean isVoteOutdated(long term) throws IOException {
    try {
      RaftDirectory.Vote vote = raft.vote();
      return vote != null && vote.term() < term;
    } catch (DataDirectoryException e) {
      return true;
    }
  }

  private boolean areMembersOutdated(long found) {
    return members.hasConfigurationEntry() && found < members.getIndex();
  }

  /** Returns the log index of the stored configuration, or -1 if the file is corrupt. */
  private long membersIndex() throws IOException {
    try {
      return raft.members().getIndex();
    } catch (DataDirectoryException e) {
      return -1;
    }
  }

  /**
   * Restores the files that are outdated, durably. Warns if Ratis had failed to write one, or was
   * slow.
   *
   * @param term the server's current term, which may grow meanwhile
   * @return whether it warned
   */
  synchronized boolean restore(LongSupplier term) throws IOException {
    boolean hadFailed = restoreVote(term);
    hadFailed |= restoreMembers();
    if (hadFailed) {
      LOG.warn(
          "{}: Ratis failed to write the vote or the membership; the disk may be full or slow."
              + " Restored them in term {}",
          server,
          term.getAsLong());
    }
    return hadFailed;
  }

  /**
   * Restores the vote, and returns whether that was necessary. As a candidate, Ratis may
   * concurrently write a vote for itself in a later term, so this checks again before and after
   * replacing the file.
   */
  private boolean restoreVote(LongSupplier term) throws IOException {
    boolean isRestored = false;
    for (long current = term.getAsLong(); isVoteOutdated(current); current = term.getAsLong()) {
      overwrite(voteReserve, new RaftDirectory.Vote(current, server).text());
      if (isVoteOutdated(current)) {
        replace(raft.voteFile(), voteReserve);
        isRestored = true;
      }
    }
    return isRestored;
  }

  /**
   * Restores the configuration, and returns whether its file was corrupt. An older configuration is
   * not a failure: Ratis rewrites it when it replays old entries after a restart.
   */
  private boolean restoreMembers() throws IOException {
    long found = membersIndex();
    if (!areMembersOutdated(found)) {
      return false;
    }
    overwrite(membersReserve, members.toByteArray());
    replace(raft.membersFile(), membersReserve);
    return found < 0;
  }
}
