package io.ratiskv.statemachine.core.snapshot;

import java.nio.charset.StandardCharsets;

/**
 * The layout of a snapshot, version 1. {@code docs/internals/formats.md} describes it byte by byte.
 */
final class SnapshotFormat {
  static final int VERSION = 1;

  static final byte[] MAGIC = "RATISKV\0".getBytes(StandardCharsets.US_ASCII);

  // The types of sections.
  static final byte HEADER = 1;
  static final byte SESSIONS = 2;
  static final byte ENTRIES = 3;
  static final byte END = 4;

  /** At most one section, which holds all ids. It is missing if no server was retired. */
  static final byte RETIRED = 5;

  /** One section. It is omitted at the first feature level, which has no cluster time. */
  static final byte TIME = 6;

  static final byte LEASES = 7;
  static final byte EXPIRIES = 8;

  /** The size of a section's header: its type and length. */
  static final int FRAME_BYTES = 5;

  static final int CHECKSUM_BYTES = 4;

  /** The writer ends a section once its content reaches this many bytes. */
  static final int SECTION_BYTES = 64 << 10;

  /**
   * The maximum length of a section's content. The largest item, a session with a full window of
   * replies, may begin just before {@link #SECTION_BYTES}. A reply has at most 360 kB: 28 bytes for
   * each of 8,192 gets, and 64 KiB each for their values and for a selection.
   */
  static final int MAX_SECTION_BYTES = 3 << 20;

  private SnapshotFormat() {}
}
