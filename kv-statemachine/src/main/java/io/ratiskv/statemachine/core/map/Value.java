package io.ratiskv.statemachine.core.map;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.ratiskv.statemachine.core.database.StorageException;
import java.util.Arrays;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/**
 * The value of a key, with its version. It is immutable, but cheap to append to. There is one
 * object for each key, so its size matters: a value without appends is this object and one array.
 * Only a value that expires needs a larger object.
 *
 * <p>Large values and appended values are stored in chunks of at most {@value #MAX_CHUNK_BYTES}
 * bytes. G1 rounds an array of half a region or more up to whole regions, which would double the
 * heap usage of a 512 KiB value.
 *
 * <p>An append to a short value copies it. Any other append copies only the appended bytes: it
 * fills the last chunk and adds new chunks for the rest. Earlier values share the chunk but not the
 * new bytes, because each value knows its own length. A new chunk reserves at most an eighth of the
 * value's length for later appends.
 *
 * <p>With a disk engine, the leading bytes of a long value may be <i>stored</i>: they are not on
 * the heap, and are read each time that the bytes are requested.
 *
 * <p>Only the newest value of a key may be appended to, by the one writing thread of {@code Store}.
 * Any thread may read a value that was safely published to it.
 */
public class Value extends RadixTree.Branch {
  /** The length of "-9223372036854775808". */
  public static final int MAX_NUMBER_LENGTH = 20;

  /** How many bytes of a non-numeric value are returned with the error of an increment. */
  private static final int HEAD_BYTES = 32;

  private static final int MAX_CHUNK_BYTES = 32 << 10;

  /** Up to this length an append copies the value, because chunks would cost more memory. */
  private static final int MAX_COPIED_BYTES = 1 << 10;

  private static final int GROWTH_DIVISOR = 8;
  private static final byte[][] NO_CHUNKS = new byte[0][];

  public static final Value EMPTY = new Value(Bytes.NONE);

  private final long version;
  private final byte[] last;

  /** The chunk layout; null if {@link #last} holds the whole value. */
  private final @Nullable Chunks chunks;

  /**
   * Describes the chunks of a value.
   *
   * @param full all chunks before the last
   * @param lastUsed how many bytes of the last chunk belong to the value
   * @param length the length of the whole value
   * @param isAppended whether the chunks are shared with the preceding value of the key
   * @param stored the bytes before the chunks; null if there are none
   */
  @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
  private record Chunks(
      byte[][] full, int lastUsed, int length, boolean isAppended, @Nullable Stored stored) {}

  private record Stored(int length, Source reader) {}

  /** Reads the stored bytes of a value, of which there are more than {@link #HEAD_BYTES}. */
  public record Source(Supplier<ByteString> all, Supplier<ByteString> head) {}

  /** A value with a TTL or a lease. */
  private static final class Expiring extends Value {
    private final Expiry expiry;

    Expiring(long version, byte[] keyEnd, byte[] last, @Nullable Chunks chunks, Expiry expiry) {
      super(version, keyEnd, last, chunks);
      this.expiry = expiry;
    }

    @Override
    public Expiry expiry() {
      return expiry;
    }
  }

  private Value(long version, byte[] keyEnd, byte[] last, @Nullable Chunks chunks) {
    super(keyEnd);
    this.version = version;
    this.last = last;
    this.chunks = chunks;
  }

  /** Creates a leaf without bytes. */
  protected Value(byte[] keyEnd) {
    this(0, keyEnd, Bytes.NONE, null);
  }

  /** Creates a long value, all of whose bytes are stored. */
  public static Value stored(long version, int length, @Nullable Expiry expiry, Source reader) {
    Chunks chunks = new Chunks(NO_CHUNKS, 0, length, false, new Stored(length, reader));
    return create(version, Bytes.NONE, Bytes.NONE, chunks, expiry);
  }

  /** Returns the same value, with another source for its stored bytes. */
  public Value storedIn(Source reader) {
    Chunks old = chunks();
    Stored stored = new Stored(storedLength(), reader);
    Chunks same = new Chunks(old.full, old.lastUsed, old.length, old.isAppended, stored);
    return create(version, shared, last, same, expiry());
  }

  /** Returns how many leading bytes are stored. */
  public int storedLength() {
    return chunks == null || chunks.stored == null ? 0 : chunks.stored.length;
  }

  /** Creates a value that is not in a tree yet. */
  public static Value of(Bytes bytes, long version) {
    byte[] all = bytes.array();
    if (all.length <= MAX_CHUNK_BYTES) {
      return new Value(version, Bytes.NONE, all, null);
    }
    byte[][] full = withFullChunks(NO_CHUNKS, all, 0);
    byte[] last = Arrays.copyOfRange(all, full.length * MAX_CHUNK_BYTES, all.length);
    return new Value(
        version, Bytes.NONE, last, new Chunks(full, last.length, all.length, false, null));
  }

  /**
   * Returns {@code chunks} plus the full chunks of {@code bytes} from {@code offset}, leaving at
   * least one byte for the last chunk.
   */
  private static byte[][] withFullChunks(byte[][] chunks, byte[] bytes, int offset) {
    int added = (bytes.length - offset - 1) / MAX_CHUNK_BYTES;
    byte[][] all = added == 0 ? chunks : Arrays.copyOf(chunks, chunks.length + added);
    for (int i = 0; i < added; i++) {
      int start = offset + i * MAX_CHUNK_BYTES;
      all[chunks.length + i] = Arrays.copyOfRange(bytes, start, start + MAX_CHUNK_BYTES);
    }
    return all;
  }

  private static Value create(
      long version, byte[] keyEnd, byte[] last, @Nullable Chunks chunks, @Nullable Expiry expiry) {
    return expiry == null
        ? new Value(version, keyEnd, last, chunks)
        : new Expiring(version, keyEnd, last, chunks, expiry);
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // Only the same array needs no copy.
  protected Value moved(byte[] keyEnd, int generation) {
    return keyEnd == shared ? this : create(version, keyEnd, last, chunks, expiry());
  }

  /** Returns the same value with another expiry; with none if {@code newExpiry} is null. */
  public Value withExpiry(@Nullable Expiry newExpiry) {
    return create(version, shared, last, chunks, newExpiry);
  }

  /** Returns this value followed by {@code tail}, for the same key and with the same expiry. */
  public Value append(Bytes tail, long newVersion) {
    Chunks old = chunks();
    byte[] from = tail.array();
    int length = old.length + from.length;
    if (chunks == null && length <= MAX_COPIED_BYTES) {
      byte[] copy = Arrays.copyOf(last, length);
      System.arraycopy(from, 0, copy, old.length, from.length);
      return create(newVersion, shared, copy, null, expiry());
    }
    int fits = Math.min(last.length - old.lastUsed, from.length);
    System.arraycopy(from, 0, last, old.lastUsed, fits);
    if (fits == from.length) {
      Chunks same = new Chunks(old.full, old.lastUsed + fits, length, true, old.stored);
      return create(newVersion, shared, last, same, expiry());
    }
    byte[][] filled = Arrays.copyOf(old.full, old.full.length + 1);
    filled[old.full.length] = last;
    byte[][] full = withFullChunks(filled, from, fits);
    int left = from.length - fits - (full.length - filled.length) * MAX_CHUNK_BYTES;
    int reserved = Math.min(MAX_CHUNK_BYTES, (length - storedLength()) / GROWTH_DIVISOR);
    byte[] chunk = new byte[Math.max(left, reserved)];
    System.arraycopy(from, from.length - left, chunk, 0, left);
    return create(
        newVersion, shared, chunk, new Chunks(full, left, length, true, old.stored), expiry());
  }

  private Chunks chunks() {
    return chunks == null ? new Chunks(NO_CHUNKS, last.length, last.length, false, null) : chunks;
  }

  /** Returns the version of the operation that wrote the value. */
  public long version() {
    return version;
  }

  /** Returns the length in bytes. */
  public int length() {
    return chunks == null ? last.length : chunks.length;
  }

  /** Returns whether this value resulted from an append and shares bytes with its predecessor. */
  public boolean isAppended() {
    return chunks != null && chunks.isAppended;
  }

  /**
   * Returns whether this value is known to start with the one that it replaced. That holds after
   * every append of at least one byte. It compares only short values, and never reads from disk.
   */
  public boolean continues(Value replaced) {
    if (chunks != null) {
      return chunks.isAppended;
    }
    int common = replaced.length();
    return replaced.chunks == null
        && common < last.length
        && last.length <= MAX_COPIED_BYTES
        && Arrays.equals(last, 0, common, replaced.last, 0, common);
  }

  /** Returns the bytes from an offset on, without copying them. None of them may be stored. */
  public ByteString tailFrom(int offset) {
    int count = length() - offset;
    int lastUsed = chunks().lastUsed;
    return count <= lastUsed
        ? UnsafeByteOperations.unsafeWrap(last, lastUsed - count, count)
        : heapPart().substring(offset - storedLength());
  }

  /** Returns whether the key has a TTL or belongs to a lease. */
  public boolean expires() {
    return expiry() != null;
  }

  /** Returns whether the key is attached to a lease. */
  public boolean isLeased() {
    Expiry expiry = expiry();
    return expiry != null && expiry.lease() != 0;
  }

  /** Returns the total size of the arrays that hold the bytes, including unused capacity. */
  public int capacity() {
    return last.length + length() - storedLength() - chunks().lastUsed;
  }

  /** Returns the value's TTL or lease; null if it never expires. */
  public @Nullable Expiry expiry() {
    return null;
  }

  /** Parses the value as a decimal integer; returns empty if it is not one. */
  public OptionalLong number() {
    if (length() > MAX_NUMBER_LENGTH) {
      return OptionalLong.empty();
    }
    String text = new String(toByteArray(), ISO_8859_1);
    try {
      long number = Long.parseLong(text);
      // Accept only the form of Long.toString, so not "+1", "007" or non-ASCII digits.
      return Long.toString(number).equals(text) ? OptionalLong.of(number) : OptionalLong.empty();
    } catch (NumberFormatException e) {
      return OptionalLong.empty();
    }
  }

  /**
   * Returns the bytes without copying them.
   *
   * @throws StorageException if they are stored and cannot be read
   */
  public ByteString toByteString() {
    Stored stored = chunks == null ? null : chunks.stored;
    return stored == null ? heapPart() : stored.reader.all().get().concat(heapPart());
  }

  /** Returns the first {@link #HEAD_BYTES}, or fewer. Repeated calls do not read from disk. */
  public ByteString head() {
    Stored stored = chunks == null ? null : chunks.stored;
    return stored == null ? headOf(heapPart()) : stored.reader.head().get();
  }

  /** Returns a copy of the head, because a substring would retain the whole value. */
  public static ByteString headOf(ByteString all) {
    return ByteString.copyFrom(all.substring(0, Math.min(all.size(), HEAD_BYTES)).toByteArray());
  }

  /** Returns this value as the stored bytes of another. */
  public Source asSource() {
    return new Source(this::toByteString, this::head);
  }

  /** Returns the bytes after the stored ones, without copying them. */
  public ByteString heapPart() {
    if (chunks == null) {
      return UnsafeByteOperations.unsafeWrap(last);
    }
    ByteString joined = ByteString.EMPTY;
    for (byte[] chunk : chunks.full) {
      joined = joined.concat(UnsafeByteOperations.unsafeWrap(chunk));
    }
    return joined.concat(UnsafeByteOperations.unsafeWrap(last, 0, chunks.lastUsed));
  }

  /** Returns a copy of the bytes. */
  public byte[] toByteArray() {
    return toByteString().toByteArray();
  }

  @Override
  public String toString() {
    return "Value[" + length() + "]";
  }
}
