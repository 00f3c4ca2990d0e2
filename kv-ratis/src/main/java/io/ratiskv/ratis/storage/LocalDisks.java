package io.ratiskv.ratis.storage;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;

/**
 * Recognizes directories on a local disk, from the mount table of Linux. {@code Files.getFileStore}
 * would report the lowest of several mounts at one path, such as the volume below a mounted bucket.
 */
final class LocalDisks {
  /** The file systems of local disks, and of a container's own files. */
  private static final Set<String> TYPES =
      Set.of("ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "f2fs", "bcachefs", "overlay");

  private LocalDisks() {}

  /** Returns whether a directory is on a local disk; false if that is unknown. */
  static boolean contain(Path directory) {
    try {
      String mounts = new String(Files.readAllBytes(Path.of("/proc/self/mounts")), UTF_8);
      return contain(directory.toRealPath().toString(), mounts);
    } catch (IOException e) {
      // Another operating system, or a chroot.
      return false;
    }
  }

  /**
   * Decides by the innermost mount around a directory.
   *
   * @param directory an absolute path without symbolic links
   * @param mounts a line with the source, the path and the type of each mount, oldest first
   */
  static boolean contain(String directory, String mounts) {
    String innermost = "";
    String type = "";
    for (String mount : mounts.split("\n", -1)) {
      String[] fields = mount.split(" ", -1);
      if (fields.length < 3) {
        continue;
      }
      String prefix = fields[1].equals("/") ? "/" : unescape(fields[1]) + "/";
      if ((directory + "/").startsWith(prefix) && prefix.length() >= innermost.length()) {
        innermost = prefix;
        type = fields[2];
      }
    }
    return TYPES.contains(type);
  }

  private static String unescape(String path) {
    return path.replace("\\040", " ")
        .replace("\\011", "\t")
        .replace("\\012", "\n")
        .replace("\\134", "\\");
  }
}
