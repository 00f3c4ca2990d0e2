package io.ratiskv.server.monitor;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ratiskv.statemachine.runtime.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * When this server last sent a complete backup. A file keeps the time across restarts; failures of
 * that file are only logged. Thread-safe.
 */
public final class LastBackup {
  private static final Logger LOG = LoggerFactory.getLogger(LastBackup.class);

  private final Path file;
  private volatile long millis;

  /** Reads the time from a file, which may be absent. */
  public LastBackup(Path file) {
    this.file = file;
    try {
      millis = Long.parseLong(Files.readString(file, US_ASCII).strip());
    } catch (NoSuchFileException e) {
      millis = 0;
    } catch (IOException | NumberFormatException e) {
      LOG.warn("cannot read the time of the last backup from {}: {}", file, e.toString());
    }
  }

  /** Returns the time in milliseconds since 1970; 0 if no backup is known. */
  long millis() {
    return millis;
  }

  /** Records that a backup is complete now. Blocks on the disk. */
  public synchronized void record() {
    millis = System.currentTimeMillis();
    try {
      DurableFiles.replace(
          file,
          file.resolveSibling(file.getFileName() + ".tmp"),
          (millis + "\n").getBytes(US_ASCII));
    } catch (IOException e) {
      LOG.warn("cannot write the time of the last backup to {}: {}", file, e.toString());
    }
  }
}
