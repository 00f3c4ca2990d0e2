package io.ratiskv.cli.continuous;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;

/** What another process may do to a file of a backup. */
enum FileDamage {
  DELETED,
  EMPTIED,
  HALVED,
  LAST_BYTE_CUT,
  BYTE_ALTERED,
  EXTENDED,
  REPLACED_BY_TEXT;

  void apply(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    long modified = Files.getLastModifiedTime(file).toMillis();
    switch (this) {
      case DELETED -> Files.delete(file);
      case EMPTIED -> Files.write(file, new byte[0]);
      case HALVED -> Files.write(file, Arrays.copyOf(bytes, bytes.length / 2));
      case LAST_BYTE_CUT -> Files.write(file, Arrays.copyOf(bytes, Math.max(0, bytes.length - 1)));
      case BYTE_ALTERED -> {
        if (bytes.length > 0) {
          bytes[bytes.length * 3 / 4]++;
        }
        Files.write(file, bytes);
      }
      case EXTENDED -> Files.write(file, Arrays.copyOf(bytes, bytes.length + 100));
      case REPLACED_BY_TEXT ->
          Files.move(
              Files.writeString(file.resolveSibling("other"), "x".repeat(bytes.length)),
              file,
              StandardCopyOption.ATOMIC_MOVE);
    }
    if (this != DELETED) {
      // Simulated time is faster than the file system's clock.
      Files.setLastModifiedTime(file, FileTime.fromMillis(modified + 1000));
    }
  }
}
