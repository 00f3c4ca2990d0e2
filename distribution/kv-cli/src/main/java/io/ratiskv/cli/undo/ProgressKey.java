package io.ratiskv.cli.undo;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

/** The key in which an undo stores its {@link UndoPosition}. It stays after the undo. */
final class ProgressKey {
  /** The condition and the operation that the progress key adds to a commit. */
  static final int PARTS = 2;

  private static final String PREFIX = "ratiskv/undo/";

  private ProgressKey() {}

  static String of(String undoId) {
    return PREFIX + undoId;
  }

  static boolean matches(byte[] name) {
    return new String(name, ISO_8859_1).startsWith(PREFIX);
  }
}
