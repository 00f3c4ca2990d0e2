package io.ratiskv.ratis.storage;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.statemachine.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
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
 * The folder in which one server keeps everything that it must not lose. While it is open, no other
 * process can open it.
 *
 * <pre>
 * identity.properties   which server it belongs to, and how that became a member of its cluster
 * lock                  which process has it open
 * reserve-vote          disk space for a vote that doesn't fit on a full disk; see RaftMetaGuard
 * reserve-members
 * replaced, split       why the server must not start with this data; see Block
 * raft/                 Ratis's raft.server.storage.dir
 * damaged-ID/           what the folder had before the server rejoined
 * </pre>
 *
 * A folder belongs to one server of one cluster, until that server {@linkplain #setAside rejoins}
 * under another id. Opening a folder that is absent or empty creates it; one with other files is
 * refused. Only the owner has permissions, where the file system knows owners; an existing folder
 * that lets others in is closed to them.
 *
 * <p>Thread-safe.
 */
public final class DataDirectory implements AutoCloseable {
  static final String RAFT = "raft";
  private static final String ASIDE = "damaged-";

  /** What a crash may leave of a folder that was being created, and what a disk's root has. */
  private static final Set<String> OF_NO_SERVER =
      Set.of(DirectoryLock.FILE_NAME, Incarnation.TEMPORARY_FILE_NAME, "lost+found");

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
   * Opens the data folder of a server; creates it if {@code root} is absent or empty. The server
   * may have got another id since, which is in the folder: see {@link Incarnation#laterId}.
   *
   * @throws DataDirectoryException if the folder is in use, belongs to another server or isn't a
   *     data folder
   * @throws IOException if the file system fails or is full, which may pass: a later start can work
   */
  public static DataDirectory open(Path root, ServerIdentity server) throws IOException {
    Path folder = root.toAbsolutePath();
    try {
      DurableFiles.createFolder(folder);
      // Before the lock, which would leave a file in a folder that isn't ours.
      refuseForeign(folder);
      closeToOthers(folder);
      DirectoryLock lock = DirectoryLock.take(folder);
      try {
        return new DataDirectory(folder, lock, openLocked(folder, server));
      } catch (IOException | RuntimeException e) {
        lock.close();
        throw e;
      }
    } catch (IOException | UncheckedIOException e) {
      throw explained(folder, e);
    }
  }

  private static void refuseForeign(Path folder) throws IOException {
    List<Path> data = data(folder);
    // In this order: a process that is creating the folder writes the identity first.
    if (!data.isEmpty() && !Files.exists(folder.resolve(Incarnation.FILE_NAME))) {
      throw new DataDirectoryException(
          folder,
          "an empty directory, or a data directory with its " + Incarnation.FILE_NAME,
          data.get(0).getFileName() + " and no " + Incarnation.FILE_NAME,
          "choose another directory; if a server has used this one, run 'kv rejoin'");
    }
  }

  /** The files in a data folder that are the data of its server, or somebody else's. */
  private static List<Path> data(Path folder) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files
          .filter(file -> !OF_NO_SERVER.contains(String.valueOf(file.getFileName())))
          .filter(file -> !String.valueOf(file.getFileName()).startsWith(ASIDE))
          .toList();
    }
  }

  /**
   * Ratis creates its files with the process's default permissions, so the folder protects them.
   * Kubernetes opens it to a group each time it mounts the disk ({@code fsGroup}).
   */
  private static void closeToOthers(Path folder) throws IOException {
    if (!DurableFiles.isOpenToOthers(folder)) {
      return;
    }
    String open = DurableFiles.permissions(folder);
    try {
      DurableFiles.closeToOthers(folder);
    } catch (FileSystemException e) {
      throw new DataDirectoryException(
          folder,
          "a directory that only its owner can access",
          open + ", and it belongs to another user",
          "use a subdirectory, which the server creates: " + folder.resolve("kv"));
    }
    LOG.warn("{} was accessible to other users ({}); restricted it to its owner", folder, open);
  }

  private static Incarnation openLocked(Path folder, ServerIdentity server) throws IOException {
    Incarnation found = Incarnation.read(folder);
    if (found == null) {
      found = Incarnation.create(server);
      found.write(folder);
    } else if (!found.isOf(server)) {
      throw ofAnother(folder, server, found);
    }
    // The folder of a server that has run may have been moved, and can then be moved back.
    if (!found.ran()) {
      DurableFiles.createFolder(folder.resolve(RAFT));
    }
    return found;
  }

  private static DataDirectoryException ofAnother(
      Path folder, ServerIdentity expected, Incarnation found) {
    return new DataDirectoryException(
        folder,
        "the data of " + expected,
        "the data of " + found.server(),
        "start the server with its own data directory, or with an absent or empty one");
  }

  static boolean isAbsentOrEmpty(Path folder) throws IOException {
    if (!Files.exists(folder)) {
      return true;
    }
    try (Stream<Path> files = Files.list(folder)) {
      return files.findAny().isEmpty();
    }
  }

  /** Adds what to check if the file system failed. */
  private static IOException explained(Path folder, Exception failure) {
    return failure instanceof DataDirectoryException known
        ? known
        : new IOException(
            folder
                + ": expected a directory that this server can read and write, found "
                + failure
                + "; check that it is a directory, that its owner and permissions are right, and"
                + " that"
                + " the disk is neither full nor failing",
            failure);
  }

  /**
   * Gives a folder to a server that rejoins under another id. Moves the former data into a folder
   * {@code damaged-ID} inside it, and deletes nothing. The data folder itself stays: it may be a
   * mount point or a link, or its parent may belong to somebody else. It may also be absent, and is
   * created. If this fails, nothing has changed; after a crash, the next call continues.
   *
   * @param former the server that the folder belongs to; not checked if the folder doesn't say
   * @param next the server under its new id; data that is already its own stays
   * @param epoch of the cluster, which {@code next} joins
   * @param isFirst whether to refuse this if there is such a folder already
   * @return where the data is; empty if there was none to move
   * @throws DataDirectoryException if the folder is in use, or belongs to a third server
   * @throws IOException if it can't be changed
   */
  public static Optional<Path> setAside(
      Path root, ServerIdentity former, ServerIdentity next, long epoch, boolean isFirst)
      throws IOException {
    Path folder = root.toAbsolutePath();
    try {
      DurableFiles.createFolder(folder);
      closeToOthers(folder);
      DirectoryLock lock = DirectoryLock.take(folder);
      try (lock) {
        Incarnation owner = readable(folder);
        if (owner != null && owner.server().equals(next)) {
          return Optional.empty();
        }
        if (owner != null && !owner.isOf(former)) {
          throw ofAnother(folder, former, owner);
        }
        boolean isNew = owner != null && !owner.isMember() && isAbsentOrEmpty(folder.resolve(RAFT));
        List<Path> data = isNew ? List.of() : data(folder);
        Path aside = folder.resolve(ASIDE + former.server());
        Optional<Path> moved =
            data.isEmpty() ? Optional.empty() : Optional.of(SetAside.move(data, aside, isFirst));
        Incarnation.create(next).asJoined(epoch).write(folder);
        return moved;
      }
    } catch (IOException | UncheckedIOException e) {
      throw explained(folder, e);
    }
  }

  /** Null if the folder doesn't say whose it is. */
  private static @Nullable Incarnation readable(Path folder) throws IOException {
    try {
      return Incarnation.read(folder);
    } catch (DataDirectoryException e) {
      return null;
    }
  }

  /** The server with this folder, as of the last {@link #update}. */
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
   * Removes what an interrupted bootstrap left in Ratis's folder, durably.
   *
   * @throws IllegalStateException if the server is a member: it may have voted
   */
  public void clearRaft() throws IOException {
    if (incarnation.isMember()) {
      throw new IllegalStateException(incarnation.server() + " is a member: " + root);
    }
    DurableFiles.deleteTree(raft());
    DurableFiles.createFolder(raft());
  }

  /**
   * Checks the data before Ratis opens it, and repairs what a crash can leave.
   *
   * @param self this server, as it is configured now
   * @param members the configured members
   * @throws DataDirectoryException if the data is damaged, missing or from another epoch
   */
  public void prepareRaft(Peer self, List<Peer> members) throws IOException {
    for (Block block : Block.values()) {
      if (Files.exists(file(block))) {
        String reason = new String(Files.readAllBytes(file(block)), UTF_8).strip();
        throw new DataDirectoryException(
            block == Block.SPLIT ? reason + " and delete " + file(block) : reason,
            block == Block.REPLACED);
      }
    }
    raftDirectory().prepare(self, members);
  }

  /** Durably makes {@link #prepareRaft} fail with this message until the data is set aside. */
  public void block(Block block, String message) throws IOException {
    DurableFiles.write(file(block), out -> out.write((message + "\n").getBytes(UTF_8)));
    DurableFiles.forceFolder(root);
  }

  private Path file(Block block) {
    return root.resolve(block.name().toLowerCase(Locale.ROOT));
  }

  Path root() {
    return root;
  }

  /** Ratis's storage folder, which has a folder for each Raft group. */
  public Path raft() {
    return root.resolve(RAFT);
  }

  /** Whether Raft's members, as this server knew them last, include it. */
  public boolean wasMember() throws IOException {
    return RaftDirectory.addresses(raftDirectory().members())
        .containsKey(incarnation.server().server());
  }

  /** The folder of this server's Raft group, which may be absent. */
  RaftDirectory raftDirectory() {
    return RaftDirectory.in(root, incarnation);
  }

  /** Unlocks the folder. Nothing may write to it any more. A second call does nothing. */
  @Override
  public void close() throws IOException {
    lock.close();
  }
}
