package io.ratiskv.cli.undo;

import java.util.Locale;

/** How many keys of the {@link UndoSteps} are done, and whether a changed one was skipped. */
record UndoPosition(int keys, boolean hasSkipped) {
  static final UndoPosition START = new UndoPosition(0, false);

  static UndoPosition parse(String text, int allKeys, String place) {
    if (!text.matches("0\\d{9} [01]") || Integer.parseInt(text, 0, 10, 10) > allKeys) {
      throw new UndoStoppedException("the record of this undo is corrupt: delete " + place);
    }
    return new UndoPosition(Integer.parseInt(text, 0, 10, 10), text.endsWith("1"));
  }

  UndoPosition max(UndoPosition other) {
    return new UndoPosition(Math.max(keys, other.keys), hasSkipped || other.hasSkipped);
  }

  /** Returns a text of constant length, so that an update needs no space. */
  String text() {
    return String.format(Locale.ROOT, "%010d %d", keys, hasSkipped ? 1 : 0);
  }
}
