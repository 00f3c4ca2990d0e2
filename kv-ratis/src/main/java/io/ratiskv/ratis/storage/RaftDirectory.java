package io.ratiskv.ratis.storage;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.ratis.Peer;
import io.ratiskv.statemachine.core.snapshot.CorruptSnapshotException;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import io.ratiskv.statemachine.database.DatabaseDirectory;
import io.ratiskv.statemachine.runtime.DurableFiles;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.DamagedSnapshotsException;
import io.ratiskv.statemachine.snapshot.InterruptedInstall;
import io.ratiskv.statemachine.snapshot.SnapshotFile;
import java.io.IOException;
import java.io.Reader;
import java.nio.charset.MalformedInputException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.ToLongFunction;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.jspecify.annotations.Nullable;

/**
 * The directory in which Ratis stores a server's Raft group. The directory and each of its files
 * may be absent:
 *
 * <pre>
 * current/           the log, and:
 *   raft-meta        properties: term, and votedFor, which is empty if the server hasn't voted
 *   vote-TERM-CRC    see VoteChecksum
 *   raft-meta.conf   a LogEntryProto with the members; absent until a joining server has them
 * log-checked        empty; present once the log is known to have no uncommitted entries below a
 *                    snapshot, which releases before 0.5.0 could leave
 * committed          how far the data must reach; see CommitRecord
 * sm/                the snapshots
 * db/                the disk engine's snapshot; see DatabaseDirectory
 * </pre>
 *
 * {@link #prepare} checks all of it before Ratis opens it, and repairs what a crash can leave. If
 * {@code raft-meta} were missing, Ratis would start with term 0 and could vote twice in one term.
 * If it can't read the members, it starts without them. The members have no checksum, so a changed
 * address is not detected.
 */
public record RaftDirectory(Path path, Incarnation owner, LongSteps steps) {
  static final String VOTE = "raft-meta";

  /**
   * A server's latest term, and its vote in it.
   *
   * @param votedFor a server's id; empty if it hasn't voted
   */
  public record Vote(long term, String votedFor) {
    byte[] text() {
      return ("term=" + term + "\nvotedFor=" + votedFor + "\n").getBytes(UTF_8);
    }
  }

  RaftDirectory(Path path, Incarnation owner) {
    this(path, owner, LongSteps.logged());
  }

  /** Returns this directory with another tracker of its long steps. */
  RaftDirectory with(LongSteps tracker) {
    return new RaftDirectory(path, owner, tracker);
  }

  /** Returns the directory of the owner's Raft group inside the data directory {@code root}. */
  static RaftDirectory in(Path root, Incarnation owner) {
    String group = owner.raftGroup().getUuid().toString();
    return new RaftDirectory(root.resolve(DataDirectory.RAFT).resolve(group), owner);
  }

  Path log() {
    return path.resolve("current");
  }

  Path snapshots() {
    return path.resolve("sm");
  }

  DatabaseDirectory database() {
    return new DatabaseDirectory(path, steps);
  }

  Path voteFile() {
    return log().resolve(VOTE);
  }

  Path membersFile() {
    return log().resolve("raft-meta.conf");
  }

  /**
   * Reads the vote; null if the file is absent.
   *
   * @throws DataDirectoryException if the file is corrupt
   */
  @Nullable Vote vote() throws IOException {
    return vote(voteFile());
  }

  static @Nullable Vote vote(Path file) throws IOException {
    Properties properties = new Properties();
    try (Reader in = Files.newBufferedReader(file, UTF_8)) {
      properties.load(in);
      long term = Long.parseLong(properties.getProperty("term", ""));
      String votedFor = properties.getProperty("votedFor");
      if (term >= 0 && votedFor != null) {
        return new Vote(term, votedFor);
      }
    } catch (NoSuchFileException e) {
      return null;
    } catch (IllegalArgumentException | MalformedInputException e) {
      // Reported below, like missing lines.
    }
    throw DataDirectoryException.lost(
        file, "the lines term=NUMBER and votedFor=SERVER", "missing or malformed lines");
  }

  /**
   * Reads the entry with the members; an empty entry if the file is absent.
   *
   * @throws DataDirectoryException if the file is corrupt
   */
  LogEntryProto members() throws IOException {
    try {
      LogEntryProto entry = LogEntryProto.parseFrom(Files.readAllBytes(membersFile()));
      if (entry.getConfigurationEntry().getPeersCount() > 0) {
        return entry;
      }
    } catch (NoSuchFileException e) {
      return LogEntryProto.getDefaultInstance();
    } catch (InvalidProtocolBufferException e) {
      // Reported below, like an entry without members.
    }
    throw DataDirectoryException.lost(membersFile(), "an entry with the members", "other bytes");
  }

  /** Returns each member's client and peer address as {@code HOST:PORT/HOST:PORT}, by id. */
  static Map<String, String> addresses(LogEntryProto members) {
    Map<String, String> addresses = new TreeMap<>();
    members
        .getConfigurationEntry()
        .getPeersList()
        .forEach(peer ->
            addresses.put(
                peer.getId().toStringUtf8(), peer.getClientAddress() + "/" + peer.getAddress()));
    return addresses;
  }

  /**
   * Checks and repairs the directory before Ratis opens it.
   *
   * @param self this server, as it is configured now
   * @param members the configured members
   * @param imports whether the engine imports the newest snapshot file, which verifies it
   * @throws DataDirectoryException if the data is corrupt, missing or from another epoch
   */
  void prepare(Peer self, List<Peer> members, boolean imports) throws IOException {
    InterruptedInstall.recover(snapshots());
    new EmptiedFiles(this).delete();
    SupersededLog superseded = supersededLog(Files.exists(checkedMarker()));
    if (!superseded.isEmpty()) {
      checkWith(RaftLog.read(superseded.kept(), this::committed, null));
      superseded.delete();
    }
    RaftLog log = RaftLog.repair(log(), this::committed, this::checkWith);
    // Without an older state to fall back to, a failed import or load rejects the directory too.
    boolean hasOtherState = log.entries() > 0 || database().exists();
    if ((!imports && hasOtherState) || SnapshotFile.list(snapshots()).size() > 1) {
      checkNewestSnapshot(log);
    }
    checkHasMembers();
    anchorMembers(log);
    if (log.entries() == 0 && owner.status() == Incarnation.Status.INITIAL) {
      NewCluster.updateEndpoints(this, members);
    }
    if (Files.isDirectory(log()) && !Files.exists(checkedMarker())) {
      DurableFiles.write(checkedMarker(), out -> {});
    }
    SoleMember.move(this, self);
  }

  /** Returns whether the log has a configuration entry after that index. Reads the whole log. */
  boolean logHasMembersAfter(long index) throws IOException {
    AtomicBoolean isInLog = new AtomicBoolean();
    readLog(entry ->
        isInLog.compareAndSet(false, entry.hasConfigurationEntry() && entry.getIndex() > index));
    return isInLog.get();
  }

  private void checkWith(RaftLog log) throws IOException {
    check(log.lastTerm());
    checkComplete(log);
  }

  /**
   * Checks that the data reaches the {@linkplain CommitRecord recorded commit index}. This is not
   * part of {@link #check}, because a new cluster can still be forked from incomplete data.
   */
  void checkComplete(RaftLog log) throws IOException {
    new CommitRecord(this).check(log, this::snapshotIndex);
  }

  /** Returns the last index that the record or a snapshot shows to be committed, or -1. */
  long committed() throws IOException {
    return Math.max(new CommitRecord(this).read(), snapshotIndex());
  }

  /** Returns the last index in any snapshot or the database, or -1. */
  long snapshotIndex() throws IOException {
    return snapshotEnds().stream().mapToLong(TermIndex::getIndex).max().orElse(-1);
  }

  /** Checks that a founding member still has a configuration. Its settings cannot replace one. */
  private void checkHasMembers() throws IOException {
    if (owner.status() != Incarnation.Status.INITIAL || members().hasConfigurationEntry()) {
      return;
    }
    if (!logHasMembersAfter(-1)) {
      throw DataDirectoryException.lost(
          membersFile(), "the members, which the log does not have", "no such file");
    }
  }

  /**
   * Moves a configuration that came with a leader's snapshot below the log, if no snapshot on this
   * disk has reached its index. An interrupted install leaves such a file, and so could any install
   * before release 0.5.0. The next append would remove the configuration, and the server would have
   * none. Below the log, it holds until the log has a configuration.
   */
  private void anchorMembers(RaftLog log) throws IOException {
    LogEntryProto stored = members();
    // Only a configuration from the log has a term.
    if (!stored.hasConfigurationEntry() || stored.getTerm() != 0) {
      return;
    }
    TreeSet<TermIndex> ends = snapshotEnds();
    if (ends.isEmpty() || stored.getIndex() <= ends.last().getIndex()) {
      return;
    }
    long index = log.entries() == 0 ? ends.last().getIndex() : log.firstIndex() - 1;
    if (index < 0) {
      // The log has every configuration.
      Files.delete(membersFile());
    } else {
      byte[] anchored =
          stored.toBuilder()
              .setIndex(Math.min(index, ends.last().getIndex()))
              .build()
              .toByteArray();
      DurableFiles.replace(membersFile(), log().resolve("raft-meta.conf.tmp"), anchored);
    }
  }

  private Path checkedMarker() {
    return path.resolve("log-checked");
  }

  /**
   * Finds the segments that the newest snapshot supersedes; none if that snapshot is corrupt.
   * Changes nothing.
   *
   * @param isTrusted if false, the segments below the oldest snapshot count too. In a log of an
   *     earlier release, a later snapshot may agree with the log although an installed one did not
   */
  SupersededLog supersededLog(boolean isTrusted) throws IOException {
    return supersededLog(ends -> isTrusted ? 0 : ends.first().getIndex() + 1);
  }

  private SupersededLog supersededLog(ToLongFunction<TreeSet<TermIndex>> keptFrom)
      throws IOException {
    List<RaftLog.Segment> segments = RaftLog.segments(log());
    SupersededLog none = new SupersededLog(segments, 0, false);
    if (segments.isEmpty()) {
      return none;
    }
    List<SnapshotFile> files = SnapshotFile.list(snapshots());
    TreeSet<TermIndex> ends = snapshotEnds();
    if (ends.isEmpty()) {
      return none;
    }
    long neededFrom = ends.first().getIndex() + 1;
    SupersededLog found =
        SupersededLog.find(segments, ends.last(), neededFrom, keptFrom.applyAsLong(ends));
    try {
      if (!found.isEmpty() && !files.isEmpty() && files.get(0).index() == ends.last().getIndex()) {
        files.get(0).check(steps);
      }
      return found;
    } catch (CorruptSnapshotException e) {
      // Reported by a later check, or when the snapshot is loaded.
      return none;
    }
  }

  /** Like {@link #supersededLog(boolean)}, with all segments that the newest snapshot covers. */
  SupersededLog coveredLog() throws IOException {
    return supersededLog(ends -> ends.last().getIndex() + 1);
  }

  /** Reads and checks the log without the segments that a snapshot supersedes. Changes nothing. */
  RaftLog readLog(RaftLog.Visitor visitor) throws IOException {
    return RaftLog.read(supersededLog(true).kept(), this::committed, visitor);
  }

  /** Returns the last entry of each snapshot file and of the database. Verifies none. */
  private TreeSet<TermIndex> snapshotEnds() throws IOException {
    TreeSet<TermIndex> ends = new TreeSet<>();
    for (SnapshotFile file : SnapshotFile.list(snapshots())) {
      ends.add(TermIndex.valueOf(file.term(), file.index()));
    }
    databaseEnd().ifPresent(ends::add);
    return ends;
  }

  /** Returns the last entry in the database; empty if there is none, or it cannot be opened. */
  private Optional<TermIndex> databaseEnd() throws IOException {
    if (!database().exists()) {
      return Optional.empty();
    }
    try (DatabaseDirectory.Opened opened = database().openReadOnly()) {
      SnapshotReader.Loaded loaded = opened.state().loaded();
      return Optional.of(TermIndex.valueOf(loaded.term(), loaded.index()))
          .filter(end -> end.getIndex() >= 0);
    } catch (DamagedSnapshotsException e) {
      // Reported when the database is loaded.
      return Optional.empty();
    }
  }

  /** Checks that the heap is at least as large as the data in the newest snapshot, if readable. */
  void checkHeap(long heapBytes) throws IOException {
    List<SnapshotFile> snapshots = SnapshotFile.list(snapshots());
    try {
      if (!snapshots.isEmpty()) {
        snapshots.get(0).checkHeap(heapBytes);
      }
    } catch (CorruptSnapshotException e) {
      // Reported when the snapshot is loaded.
    }
  }

  /**
   * Checks the vote, the members, and the presence and epoch of snapshots. Does not check the log,
   * or the integrity of snapshots, which is verified when they are loaded.
   *
   * @param lastTerm the term of the last entry in the log; -1 if there is none
   */
  void check(long lastTerm) throws IOException {
    Vote vote = vote();
    if (vote == null && (owner.ran() || lastTerm >= 0)) {
      throw DataDirectoryException.lost(
          voteFile(), "the term and vote of a server that has run", "no such file");
    }
    if (vote != null && vote.term() < lastTerm) {
      throw DataDirectoryException.lost(
          voteFile(), "a term of " + lastTerm + " or more, as in the log", "term " + vote.term());
    }
    if (vote != null) {
      VoteChecksum.check(voteFile(), vote, owner.server().server());
    }
    var _ = new EmptiedFiles(this).remainingMembers();
    List<SnapshotFile> snapshots = SnapshotFile.list(snapshots());
    // An initial member always starts with a snapshot (see NewCluster). If that is gone, it must
    // not start as if its cluster were empty.
    if (snapshots.isEmpty()
        && !database().exists()
        && lastTerm < 0
        && owner.status() == Incarnation.Status.INITIAL
        && InterruptedInstall.renamed(snapshots()).isEmpty()) {
      throw DataDirectoryException.lost(
          path, "a snapshot or a log, which every founding member has", "neither");
    }
    for (SnapshotFile snapshot : snapshots) {
      checkEpoch(snapshot);
    }
    if (database().exists()) {
      checkDatabaseEpoch();
    }
  }

  private void checkEpoch(SnapshotFile snapshot) throws IOException {
    long found;
    try {
      found = SnapshotReader.epoch(snapshot.file());
    } catch (CorruptSnapshotException e) {
      return;
    }
    checkEpoch(snapshot.file(), found);
  }

  private void checkDatabaseEpoch() throws IOException {
    try (DatabaseDirectory.Opened opened = database().openReadOnly()) {
      SnapshotReader.Loaded loaded = opened.state().loaded();
      // A database that precedes the first entry has no epoch yet.
      if (loaded.index() >= 0) {
        checkEpoch(database().path(), loaded.state().clusterEpoch());
      }
    } catch (DamagedSnapshotsException e) {
      // Reported when the database is loaded.
    }
  }

  private void checkEpoch(Path snapshot, long found) throws DataDirectoryException {
    if (found != owner.epoch()) {
      throw DataDirectoryException.lost(
          snapshot,
          "a snapshot of epoch " + Long.toUnsignedString(owner.epoch()) + " of the cluster",
          "one of epoch " + Long.toUnsignedString(found));
    }
  }

  /**
   * Checks that the newest snapshot is intact if the log ends before it. An older snapshot with
   * that log would be a state without entries that this server acknowledged.
   */
  void checkNewestSnapshot(RaftLog log) throws IOException {
    List<SnapshotFile> snapshots = SnapshotFile.list(snapshots());
    if (snapshots.isEmpty() || !snapshots.get(0).isAfter(log.lastTerm(), log.lastIndex())) {
      return;
    }
    try {
      snapshots.get(0).check(steps);
    } catch (CorruptSnapshotException e) {
      throw DataDirectoryException.lost(
          snapshots.get(0).file(),
          "an intact snapshot, since the log ends before it",
          String.valueOf(e.getMessage()));
    }
  }
}
