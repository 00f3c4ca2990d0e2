package io.ratiskv.it.process;

import io.ratiskv.it.Eventually;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.TreeMap;

/** One small file system per server, which a test can fill up. Requires root. */
public final class SmallDisks implements AutoCloseable {
  private static final String FILLER = "filler";
  private static final int PIECE = 4096;

  /** Linux's table of mounted file systems. */
  private static final Path MOUNTS = Path.of("/proc/mounts");

  private final Map<String, Path> mounts = new TreeMap<>();
  private final Thread shutdownHook = new Thread(this::unmountAll, "disks-end");

  public SmallDisks() {
    Runtime.getRuntime().addShutdownHook(shutdownHook);
    dropOrphans();
  }

  private static void dropOrphans() {
    if (!Files.exists(MOUNTS)) {
      return;
    }
    try {
      for (String line : Files.readAllLines(MOUNTS)) {
        String[] parts = line.split(" ", -1);
        if (Leftovers.isOrphan(parts[0])) {
          unmount(Path.of(parts[1]));
        }
      }
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns the placement with its data on a new file system of the given size. */
  public Placement place(Placement placement, String id, int megabytes) throws IOException {
    return placement.on(mount(id, megabytes).resolve("data"));
  }

  /** Mounts a new file system of the given size, and returns its mount point. */
  public Path mount(String id, int megabytes) throws IOException {
    Path folder = Files.createTempDirectory(Leftovers.name(id));
    mounts.put(id, folder);
    String options = "size=" + megabytes + "m,mode=0700";
    Shell.run("mount", "-t", "tmpfs", "-o", options, Leftovers.name(id), folder.toString());
    return folder;
  }

  /** Fills the server's disk completely. */
  public void fill(String id) throws IOException {
    byte[] piece = new byte[PIECE];
    try (OutputStream out = Files.newOutputStream(filler(id))) {
      Eventually.until(
          "no room on the disk of " + id,
          () -> {
            try {
              while (true) {
                out.write(piece);
              }
            } catch (IOException e) {
              // If space is left, the server has just freed some, so keep filling.
              return mounts.get(id).toFile().getUsableSpace() < PIECE;
            }
          });
    }
  }

  /** Frees the space that {@link #fill} took. */
  public void free(String id) throws IOException {
    Files.deleteIfExists(filler(id));
  }

  /** Frees some of the space that {@link #fill} took. */
  public void free(String id, long bytes) throws IOException {
    try (FileChannel filler = FileChannel.open(filler(id), StandardOpenOption.WRITE)) {
      filler.truncate(Math.max(0, filler.size() - bytes));
    }
  }

  /** Returns the mount point of the server's disk. */
  public Path folder(String id) {
    return mounts.get(id);
  }

  private Path filler(String id) {
    return mounts.get(id).resolve(FILLER);
  }

  private static void unmount(Path folder) {
    // Unmount lazily: an exiting process may still have files open there.
    Shell.succeeds("umount", "-l", folder.toString());
    // This also cleans up after a failed mount. It fails harmlessly if the mount is still busy.
    Shell.succeeds("rmdir", folder.toString());
  }

  private void unmountAll() {
    mounts.values().forEach(SmallDisks::unmount);
    mounts.clear();
  }

  /** Unmounts all disks, which discards their contents. */
  @Override
  public void close() {
    unmountAll();
    Hooks.remove(shutdownHook);
  }
}
