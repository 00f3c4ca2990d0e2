package io.ratiskv.ratis.storage;

import io.ratiskv.statemachine.runtime.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Moves a server's data into a subdirectory, in steps that a crash may interrupt anywhere.
 *
 * <p>Ratis's directory moves first, in one rename, so the server never starts with a part of its
 * data. The identity file moves last, so a target without that file is an interrupted move, which
 * the next attempt continues.
 */
final class SetAside {
  private SetAside() {}

  /**
   * Moves all files or, on an I/O error, none.
   *
   * @param name the target; numbered if it holds the data of an earlier rejoin
   * @param isFirst whether to fail instead of numbering it
   * @return the target
   */
  static Path move(List<Path> data, Path name, boolean isFirst) throws IOException {
    Path aside = name;
    for (int i = 2; !isFree(aside, data); i++) {
      if (isFirst) {
        throw new DataDirectoryException(
            "its data is corrupt for the second time. If the cluster lacks some of your data, it may be in "
                + name
                + ", so move that elsewhere. Check the disk, then delete "
                + name,
            true);
      }
      aside = name.resolveSibling(name.getFileName() + "-" + i);
    }
    DurableFiles.createDirectory(aside);
    List<Path> moved = new ArrayList<>();
    try {
      for (Path file : data.stream().sorted(Comparator.comparingInt(SetAside::order)).toList()) {
        Path target = aside.resolve(file.getFileName());
        if (Files.exists(target)) {
          // The file can only be an empty directory, recreated by a start after the crash.
          Files.delete(file);
        } else {
          Files.move(file, target, StandardCopyOption.ATOMIC_MOVE);
          moved.add(0, file);
        }
      }
    } catch (IOException e) {
      for (Path file : moved) {
        Files.move(aside.resolve(file.getFileName()), file, StandardCopyOption.ATOMIC_MOVE);
      }
      if (DataDirectory.isAbsentOrEmpty(aside)) {
        Files.delete(aside);
      }
      throw e;
    }
    DurableFiles.forceDirectory(aside);
    DurableFiles.forceParent(aside);
    return aside;
  }

  private static int order(Path file) {
    if (file.endsWith(DataDirectory.RAFT)) {
      return 0;
    }
    return file.endsWith(Incarnation.FILE_NAME) ? 2 : 1;
  }

  /** Returns whether the target is absent, or an interrupted move that these files complete. */
  private static boolean isFree(Path aside, List<Path> data) throws IOException {
    if (Files.isRegularFile(aside) || Files.exists(aside.resolve(Incarnation.FILE_NAME))) {
      return false;
    }
    for (Path file : data) {
      if (Files.exists(aside.resolve(file.getFileName()))
          && !(Files.isDirectory(file) && DataDirectory.isAbsentOrEmpty(file))) {
        return false;
      }
    }
    return true;
  }
}
