package io.ratiskv.statemachine.core.map;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/** An immutable byte string, ordered by unsigned bytes. */
public final class Bytes implements Comparable<Bytes> {
  public static final byte[] NONE = new byte[0];
  public static final Bytes EMPTY = new Bytes(NONE);

  private final byte[] array;

  private Bytes(byte[] array) {
    this.array = array;
  }

  /** Wraps an array without a copy. The caller must not change it afterwards. */
  public static Bytes wrap(byte[] array) {
    return new Bytes(array);
  }

  /** Copies a range of an array. Empty ranges share one array. */
  public static byte[] slice(byte[] array, int from, int to) {
    return from == to ? NONE : Arrays.copyOfRange(array, from, to);
  }

  public static Bytes copyOf(ByteString bytes) {
    return new Bytes(bytes.toByteArray());
  }

  public static Bytes utf8(String text) {
    return new Bytes(text.getBytes(StandardCharsets.UTF_8));
  }

  public int length() {
    return array.length;
  }

  /** Returns the same bytes without copying them. */
  public ByteString toByteString() {
    return UnsafeByteOperations.unsafeWrap(array);
  }

  /** Returns the first {@code length} bytes. */
  public Bytes head(int length) {
    return new Bytes(slice(array, 0, length));
  }

  /** Returns the lowest byte string above this one. */
  public Bytes successor() {
    return new Bytes(Arrays.copyOf(array, array.length + 1));
  }

  /**
   * Returns the lowest byte string above all that start with the first {@code length} bytes of this
   * one; empty if there is none.
   */
  public Bytes prefixEnd(int length) {
    for (int i = length - 1; i >= 0; i--) {
      if (array[i] != (byte) 0xff) {
        byte[] end = Arrays.copyOf(array, i + 1);
        end[i]++;
        return new Bytes(end);
      }
    }
    return EMPTY;
  }

  /** Returns the backing array, which the caller must not modify. */
  public byte[] array() {
    return array;
  }

  @Override
  public int compareTo(Bytes other) {
    return Arrays.compareUnsigned(array, other.array);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Bytes that && Arrays.equals(array, that.array);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(array);
  }

  /** Returns only the length, because client data must not appear in log files. */
  @Override
  public String toString() {
    return "Bytes[" + array.length + "]";
  }
}
