package io.ratiskv.statemachine.core.snapshot;

import java.io.ByteArrayOutputStream;

/**
 * A reusable buffer whose content is read in place. Copies would add up to the size of the data,
 * and callers would notice their garbage collections.
 */
final class SectionBuffer extends ByteArrayOutputStream {
  SectionBuffer() {
    super(2 * SnapshotFormat.SECTION_BYTES);
  }

  /** Returns an array that starts with the content, and is valid until the next write. */
  byte[] array() {
    return buf;
  }
}
