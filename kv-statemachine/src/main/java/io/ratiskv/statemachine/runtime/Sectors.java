package io.ratiskv.statemachine.runtime;

import java.util.Arrays;

/**
 * Finds what a power failure leaves of an append that was not synced. A disk stores each sector
 * completely or not at all, but in any order. A sector that it has not stored reads as zeros from
 * the previous end of the file's data on.
 */
public final class Sectors {
  /** The smallest sector. Larger sectors, blocks and pages are multiples of it. */
  public static final int BYTES = 512;

  private static final byte[] ZEROS = new byte[BYTES];

  private Sectors() {}

  /**
   * Returns where the first sector of a record is missing: the position from which the bytes are
   * zeros up to the end of a sector or of the array. That is {@code from}, or the start of a
   * sector.
   *
   * @param fileOffset the offset of {@code bytes[0]} in its file
   * @param from the position at which the record begins
   * @param to the position at which it ends; at most the length of the array
   * @return -1 if no sector is missing
   */
  public static int firstMissing(byte[] bytes, long fileOffset, int from, int to) {
    int start = from;
    while (start < to) {
      int length = Math.min(bytes.length - start, BYTES - (int) ((fileOffset + start) % BYTES));
      if (Arrays.equals(bytes, start, start + length, ZEROS, 0, length)) {
        return start;
      }
      start += length;
    }
    return -1;
  }
}
