package io.ratiskv.service.storage;

import io.ratiskv.ratis.storage.DataDirectoryException;

/**
 * The released name of {@link DataDirectoryException}. {@code KvServer.start} always throws this
 * subclass, so that programs can catch either.
 */
public class DataFolderException extends DataDirectoryException {
  private static final long serialVersionUID = 1L;

  protected DataFolderException(String message, boolean dataLost) {
    super(message, dataLost);
  }

  /** Returns the same failure as an instance of this class. */
  public static DataFolderException of(DataDirectoryException failure) {
    if (failure instanceof DataFolderException same) {
      return same;
    }
    DataFolderException renamed =
        new DataFolderException(String.valueOf(failure.getMessage()), failure.isDataLost());
    renamed.initCause(failure.getCause());
    renamed.setStackTrace(failure.getStackTrace());
    return renamed;
  }
}
