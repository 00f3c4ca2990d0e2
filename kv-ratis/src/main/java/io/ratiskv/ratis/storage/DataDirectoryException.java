package io.ratiskv.ratis.storage;

import java.io.IOException;
import java.nio.file.Path;

/**
 * A data folder can't be used. The message names the path, what was expected and found, and what to
 * do.
 */
public class DataDirectoryException extends IOException {
  private static final long serialVersionUID = 1L;

  private final boolean dataLost;

  /** With a message of its own. */
  protected DataDirectoryException(String message, boolean dataLost) {
    super(message);
    this.dataLost = dataLost;
  }

  DataDirectoryException(Path where, String expected, String found, String advice) {
    this(where + ": expected " + expected + ", found " + found + "; " + advice, false);
  }

  /**
   * For the server's own folder, if something in it is missing or damaged. A server that started
   * all the same could vote twice, or help to elect a leader without acknowledged entries.
   *
   * @param where a path, and perhaps a place in the file
   */
  static DataDirectoryException lost(Object where, String expected, String found) {
    return new DataDirectoryException(
        where
            + ": expected "
            + expected
            + ", found "
            + found
            + "; nothing was changed. Acknowledged writes or votes may be missing. If the files"
            + " were moved, move them back; otherwise let it rejoin the cluster",
        true);
  }

  /** Whether data is lost, so that without these files the server has to rejoin its cluster. */
  public boolean isDataLost() {
    return dataLost;
  }
}
