package io.ratiskv.ratis.storage;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.ratis.MemberNames;
import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.statemachine.core.MemoryShare;
import io.ratiskv.statemachine.runtime.DurableFiles;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.DamagedSnapshotsException;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import java.io.File;
import java.io.IOException;
import java.io.SyncFailedException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The directory in which one server keeps all its durable state. While it is open, no other process
 * can open it.
 *
 * <pre>
 * identity.properties   which server it belongs to, and how that server became a member
 * lock                  which process has it open
 * init                  until the server is a member; see InitPermission
 * reserve-members       space to restore the members on a full disk; see RaftMetaGuard
 * replaced, split       why the server must not start with this data; see Block
 * raft/                 Ratis's raft.server.storage.dir
 * damaged-ID/           the former data of a server that has rejoined
 * </pre>
 *
 * A data directory belongs to one server of one cluster, until that server {@linkplain #setAside
 * rejoins} under another id. Opening an absent or empty directory initializes it; a directory with
 * unrelated files is rejected. Where the file system supports permissions, access is restricted to
 * the owner, even for an existing directory.
 *
 * <p>Thread-safe.
 */
public final class DataDirectory implements AutoCloseable {
  static final String RAFT = "raft";
  private static final String ASIDE = "damaged-";

  /**
   * Files that are not server data: leftovers of an interrupted creation, the permission to create
   * a cluster, and {@code lost+found}.
   */
  private static final Set<String> IGNORED_FILES =
      Set.of(
          DirectoryLock.FILE_NAME,
          Incarnation.TEMPORARY_FILE_NAME,
          InitPermission.FILE_NAME,
          "lost+found");

  private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);

  private final Path root;
  private final DirectoryLock lock;
  private volatile Incarnation incarnation;

  /** Why a server must not start with data that is otherwise intact. */
  public enum Block {
    /** The server has rejoined without this data. It can rejoin again. */
    REPLACED,
    /** The server is a member of two clusters. An operator has to choose one. */
    SPLIT
  }

  private DataDirectory(Path root, DirectoryLock lock, Incarnation incarnation) {
    this.root = root;
    this.lock = lock;
    this.incarnation = incarnation;
  }

  /**
   * Opens a server's data directory, and creates it if {@code root} is absent or empty. If the
   * server has rejoined, the directory holds its new id: see {@link MemberNames}.
   *
   * @throws DataDirectoryException if the directory is in use, belongs to another server, is not a
   *     data directory, or cannot be restricted to its owner
   * @throws IOException if the file system fails or is full; this may be transient
   */
  public static DataDirectory open(Path root, ServerIdentity server) throws IOException {
    return open(root, server, false);
  }

  /**
   * Opens a data directory like {@link #open(Path, ServerIdentity)}.
   *
   * @param mayStayOpen whether to accept a file system that ignores the change of permissions
   */
  public static DataDirectory open(Path root, ServerIdentity server, boolean mayStayOpen)
      throws IOException {
    Path directory = root.toAbsolutePath();
    try {
      DurableFiles.createDirectory(directory);
      // Check before locking, which would leave a lock file in an unrelated directory.
      rejectUnrelatedFiles(directory);
      FileOwnership.warnIfUnreadable(directory);
      DirectoryAccess.restrict(directory, mayStayOpen).ifPresent(LOG::warn);
      DirectoryLock lock = DirectoryLock.take(directory);
      try {
        return new DataDirectory(directory, lock, openLocked(directory, server));
      } catch (IOException | RuntimeException e) {
        lock.close();
        throw e;
      }
    } catch (IOException | UncheckedIOException e) {
      throw explained(directory, e);
    }
  }

  static void rejectUnrelatedFiles(Path directory) throws IOException {
    List<Path> data = data(directory);
    // List the files first: a process that is creating the directory writes the identity file
    // before any data.
    if (!data.isEmpty() && !Files.exists(directory.resolve(Incarnation.FILE_NAME))) {
      throw new DataDirectoryException(
          directory,
          "an empty directory, or a data directory with its " + Incarnation.FILE_NAME,
          data.get(0).getFileName() + " and no " + Incarnation.FILE_NAME,
          "choose another directory; if a server has used this one, run 'kv rejoin'. "
              + DamagedSnapshotsException.LAST_COPY);
    }
  }

  /**
   * Returns the size of the data that rejoins have {@linkplain #setAside set aside}, in bytes.
   *
   * @param logDirectory the Raft log of the data directory, {@code raft/GROUP/current}
   */
  public static long setAsideBytes(Path logDirectory) {
    File root = logDirectory.resolve("../../..").normalize().toFile();
    return bytes(root.listFiles((in, name) -> name.startsWith(ASIDE)));
  }

  /** Adds up files and directories, which an operator may be deleting. Follows no links. */
  private static long bytes(File @Nullable [] files) {
    return Stream.of(files == null ? new File[0] : files)
        .filter(file -> !Files.isSymbolicLink(file.toPath()))
        .mapToLong(file -> file.isDirectory() ? bytes(file.listFiles()) : file.length())
        .sum();
  }

  /** Returns the server's data and any unrelated files, ignoring the lock and set-aside data. */
  private static List<Path> data(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(file -> !IGNORED_FILES.contains(String.valueOf(file.getFileName())))
          .filter(file -> !String.valueOf(file.getFileName()).startsWith(ASIDE))
          .toList();
    }
  }

  private static Incarnation openLocked(Path directory, ServerIdentity server) throws IOException {
    Incarnation found = Incarnation.read(directory);
    if (found == null) {
      found = Incarnation.create(server);
      found.write(directory);
    } else if (!found.isOf(server)) {
      throw wrongOwner(directory, server, found);
    }
    // Do not recreate Ratis's directory for a server that has run: an operator may have moved it,
    // and must be able to move it back.
    if (!found.ran()) {
      DurableFiles.createDirectory(directory.resolve(RAFT));
    }
    return found;
  }

  private static DataDirectoryException wrongOwner(
      Path directory, ServerIdentity expected, Incarnation found) {
    String remedy =
        found.server().cluster().equals(expected.cluster())
            ? "keep this data. If it is this server's, set id and the server's entry in servers to "
                + MemberNames.nameOf(found.server().server())
                + "; otherwise start the server with its own data directory"
            : "keep this data. If it is this server's, set cluster to "
                + found.server().cluster()
                + "; otherwise start the server with its own data directory";
    return new DataDirectoryException(
        directory, "the data of " + expected, "the data of " + found.server(), remedy);
  }

  static boolean isAbsentOrEmpty(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      return true;
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files.findAny().isEmpty();
    }
  }

  /** Adds troubleshooting advice to a file system failure that has none. */
  static IOException explained(Path directory, Exception failure) {
    return failure instanceof DataDirectoryException || failure instanceof SyncFailedException
        ? (IOException) failure
        : new IOException(
            directory
                + ": expected a directory that this server can read and write, found "
                + failure
                + "; check that it is a directory, that its owner and permissions are right, and"
                + " that"
                + " the disk is neither full nor failing",
            failure);
  }

  /**
   * Prepares a data directory for a server that rejoins under another id. Moves the former data
   * into the subdirectory {@code damaged-ID}, and deletes nothing. The data directory itself stays,
   * because it may be a mount point or a link, or its parent may belong to another user. It is
   * created if absent. If this fails, nothing has changed; after a crash, the next call resumes.
   *
   * @param former the current owner; not checked if the identity file is missing or unreadable
   * @param next the server under its new id; data that already belongs to it stays
   * @param epoch the epoch of the cluster that {@code next} joins
   * @param isFirst whether to fail if that subdirectory holds the data of an earlier rejoin
   * @return the new location of the data; empty if there was none to move
   * @throws DataDirectoryException if the directory is in use, or belongs to a third server
   * @throws IOException if the directory cannot be changed
   */
  public static Optional<Path> setAside(
      Path root, ServerIdentity former, ServerIdentity next, long epoch, boolean isFirst)
      throws IOException {
    Path directory = root.toAbsolutePath();
    try {
      DurableFiles.createDirectory(directory);
      DirectoryAccess.restrict(directory, false).ifPresent(LOG::warn);
      DirectoryLock lock = DirectoryLock.take(directory);
      try (lock) {
        Incarnation owner = readable(directory);
        if (owner != null && owner.server().equals(next)) {
          return Optional.empty();
        }
        if (owner != null && !owner.isOf(former)) {
          throw wrongOwner(directory, former, owner);
        }
        boolean isNew =
            owner != null && !owner.isMember() && isAbsentOrEmpty(directory.resolve(RAFT));
        List<Path> data = isNew ? List.of() : data(directory);
        Path aside = directory.resolve(ASIDE + former.server());
        Optional<Path> moved =
            data.isEmpty() ? Optional.empty() : Optional.of(SetAside.move(data, aside, isFirst));
        Incarnation.create(next).asJoined(epoch).write(directory);
        return moved;
      }
    } catch (IOException | UncheckedIOException e) {
      throw explained(directory, e);
    }
  }

  /** Returns the directory's incarnation, or null if the identity file is missing or unreadable. */
  private static @Nullable Incarnation readable(Path directory) throws IOException {
    try {
      return Incarnation.read(directory);
    } catch (DataDirectoryException e) {
      return null;
    }
  }

  /** Returns this directory's incarnation, as of the last {@link #update}. */
  public Incarnation incarnation() {
    return incarnation;
  }

  /** Stores a change of the incarnation durably. */
  public void update(Incarnation changed) throws IOException {
    if (!changed.equals(incarnation)) {
      changed.write(root);
      incarnation = changed;
    }
  }

  /**
   * Removes what an interrupted bootstrap left in Ratis's directory, durably.
   *
   * @throws IllegalStateException if the server is a member: it may have voted
   */
  public void clearRaft() throws IOException {
    if (incarnation.isMember()) {
      throw new IllegalStateException(incarnation.server() + " is a member: " + root);
    }
    DurableFiles.deleteTree(raft());
    DurableFiles.createDirectory(raft());
  }

  /**
   * Checks the data before Ratis opens it, and repairs what a crash can leave. For the memory
   * engine it converts a database to a snapshot file; the disk engine imports files when it starts.
   *
   * @param self this server, as it is configured now
   * @param members the configured members
   * @throws DataDirectoryException if the data is corrupt, missing or from another epoch
   */
  public void prepareRaft(Peer self, List<Peer> members, StorageConfig storage, LongSteps steps)
      throws IOException {
    for (Block block : Block.values()) {
      if (Files.exists(file(block))) {
        String reason = new String(Files.readAllBytes(file(block)), UTF_8).strip();
        throw new DataDirectoryException(
            block == Block.SPLIT ? reason + " and delete " + file(block) : reason,
            block == Block.REPLACED);
      }
    }
    RaftDirectory raft = raftDirectory().with(steps);
    long heapBytes = MemoryShare.HEAP_BYTES;
    if (!storage.isOnDisk()) {
      raft.checkHeap(heapBytes);
    }
    LongLog.fit(raft, heapBytes, storage.isOnDisk());
    raft.prepare(self, members, storage.isOnDisk());
    if (!storage.isOnDisk()) {
      raft.database().convertToFile(raft.snapshots(), heapBytes);
    }
    // The format is raised before a database is created, and lowered after it was deleted.
    update(incarnation.withDatabase(storage.isOnDisk()));
  }

  /**
   * Runs the check that {@link #prepareRaft} may leave to the engine's load. Changes nothing.
   *
   * @throws DataDirectoryException if the newest snapshot is corrupt, and the log ends before it
   */
  public void checkNewestSnapshot(LongSteps steps) throws IOException {
    RaftDirectory raft = raftDirectory().with(steps);
    raft.checkNewestSnapshot(raft.readLog(entry -> {}));
  }

  /** Durably makes {@link #prepareRaft} fail with this message until the data is set aside. */
  public void block(Block block, String message) throws IOException {
    DurableFiles.write(file(block), out -> out.write((message + "\n").getBytes(UTF_8)));
    DurableFiles.forceDirectory(root);
  }

  private Path file(Block block) {
    return root.resolve(block.name().toLowerCase(Locale.ROOT));
  }

  Path root() {
    return root;
  }

  /** Returns Ratis's storage directory, which has a subdirectory for each Raft group. */
  public Path raft() {
    return root.resolve(RAFT);
  }

  /** Returns whether the last stored Raft configuration includes this server. */
  public boolean wasMember() throws IOException {
    return RaftDirectory.addresses(raftDirectory().members())
        .containsKey(incarnation.server().server());
  }

  /**
   * Returns the members for {@link io.ratiskv.ratis.AddressBook#of}. Call it after {@link
   * #prepareRaft}, before Ratis opens the data.
   */
  public List<List<Peer>> storedMembers(Peer self) throws IOException {
    return StoredMembers.read(raftDirectory(), self);
  }

  /** Returns the directory of this server's Raft group, which may be absent. */
  RaftDirectory raftDirectory() {
    return RaftDirectory.in(root, incarnation);
  }

  /** Unlocks the directory. Nothing may write to it afterwards. Idempotent. */
  @Override
  public void close() throws IOException {
    lock.close();
  }
}
