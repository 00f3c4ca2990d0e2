package io.ratiskv.ratis.storage;

import io.ratiskv.statemachine.snapshot.DamagedSnapshotsException;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Thrown if a data directory cannot be used. The message names the path, what was expected and
 * found, and the remedy.
 */
public class DataDirectoryException extends IOException {
  private static final long serialVersionUID = 1L;

  private final boolean dataLost;

  /** Creates an exception with a custom message. */
  protected DataDirectoryException(String message, boolean dataLost) {
    super(message);
    this.dataLost = dataLost;
  }

  DataDirectoryException(Path where, String expected, String found, String advice) {
    this(where + ": expected " + expected + ", found " + found + "; " + advice, false);
  }

  /** Returns the exception for intact data that needs an operator's decision. */
  public static DataDirectoryException unusable(String message) {
    return new DataDirectoryException(message, false);
  }

  /**
   * Returns the exception for missing or corrupt data in the server's own directory. A server that
   * started anyway could vote twice, or help elect a leader that lacks acknowledged entries.
   *
   * @param where a path, optionally with an offset in the file
   */
  static DataDirectoryException lost(Object where, String expected, String found) {
    return lost(where, expected, found, "");
  }

  /** Like {@link #lost(Object, String, String)}, with sentences about a likely cause. */
  static DataDirectoryException lost(Object where, String expected, String found, String cause) {
    return new DataDirectoryException(
        where
            + ": expected "
            + expected
            + ", found "
            + found
            + "; nothing was changed. Acknowledged writes or votes may be missing. If the files"
            + " were moved, move them back; otherwise let it rejoin the cluster. "
            + (cause.isEmpty() ? "" : cause + ". ")
            + DamagedSnapshotsException.LAST_COPY,
        true);
  }

  /** Returns whether data is lost, so that the server must rejoin unless the files are restored. */
  public boolean isDataLost() {
    return dataLost;
  }
}
