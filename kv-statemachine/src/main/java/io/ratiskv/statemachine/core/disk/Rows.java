package io.ratiskv.statemachine.core.disk;

import io.ratiskv.statemachine.core.database.Base;
import io.ratiskv.statemachine.core.database.Database;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Expiry;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.Value;
import java.nio.ByteBuffer;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/** The layout of the rows in a {@link Database}. {@code docs/internals/formats.md} describes it. */
final class Rows {
  /** A key's version, length and expiry, and its value unless that is long. */
  static final byte DATA = 'd';

  /** The bytes of a long value. */
  static final byte LONG_VALUE = 'v';

  /** An empty row for each key with a TTL, ordered by deadline. */
  static final byte DEADLINE = 'e';

  /** An empty row for each leased key. */
  static final byte LEASED = 'l';

  /** The row that describes everything but the keys and values; see {@link MetaRow}. */
  static final Bytes META = Bytes.wrap(new byte[] {'m'});

  /**
   * A longer value has a separate row, so that it is read only if its bytes are needed. Every write
   * reads its key's data row, and small data rows stay cached.
   */
  static final int MAX_INLINE_BYTES = 256;

  // The first byte of a data row's value.
  private static final byte PERMANENT = 0;
  private static final byte WITH_TTL = 1;
  private static final byte WITH_LEASE = 2;

  private Rows() {}

  static boolean isLong(Value value) {
    return value.length() > MAX_INLINE_BYTES;
  }

  static Bytes data(Bytes key) {
    byte[] row = new byte[1 + key.length()];
    row[0] = DATA;
    System.arraycopy(key.array(), 0, row, 1, key.length());
    return Bytes.wrap(row);
  }

  /** Returns the range of the data rows of a range of keys. */
  static KeyRange data(KeyRange keys) {
    return new KeyRange(
        data(keys.from()), keys.end().length() == 0 ? all(DATA).end() : data(keys.end()));
  }

  /** Returns the range of all rows of one kind. */
  static KeyRange all(byte kind) {
    return new KeyRange(Bytes.wrap(new byte[] {kind}), Bytes.wrap(new byte[] {(byte) (kind + 1)}));
  }

  static boolean isData(Bytes row) {
    return row.array()[0] == DATA;
  }

  /** Returns the key of a data row. */
  static Bytes key(Bytes dataRow) {
    return Bytes.wrap(Bytes.slice(dataRow.array(), 1, dataRow.length()));
  }

  /** Returns the row that holds the long value of a data row. */
  static byte[] longValue(Bytes dataRow) {
    byte[] row = dataRow.array().clone();
    row[0] = LONG_VALUE;
    return row;
  }

  /** Returns the row that holds a part of the {@linkplain MetaRow frame}. */
  static byte[] framePart(int number) {
    return ByteBuffer.allocate(1 + Integer.BYTES).put(META.array()).putInt(number).array();
  }

  /** Returns the index row for a key's TTL or lease. */
  static Bytes index(Expiry expiry) {
    boolean isLeased = expiry.lease() != 0;
    return Bytes.wrap(
        ByteBuffer.allocate(1 + Long.BYTES + expiry.key().length())
            .put(isLeased ? LEASED : DEADLINE)
            .putLong(isLeased ? expiry.lease() : expiry.deadlineMillis())
            .put(expiry.key().array())
            .array());
  }

  /** Returns the range of the index rows of a lease's keys. */
  static KeyRange ofLease(long lease) {
    Bytes prefix = index(new Expiry(0, lease, Bytes.EMPTY));
    return new KeyRange(prefix, prefix.prefixEnd(prefix.length()));
  }

  /** Decodes an {@linkplain #index index row}. */
  static Expiry expiry(Bytes indexRow) {
    ByteBuffer in = ByteBuffer.wrap(indexRow.array());
    boolean isLeased = in.get() == LEASED;
    long number = in.getLong();
    Bytes key = Bytes.wrap(Bytes.slice(in.array(), in.position(), in.limit()));
    return isLeased ? new Expiry(0, number, key) : new Expiry(number, 0, key);
  }

  /** Encodes the value of a data row. */
  static byte[] encode(Value value) {
    Expiry expiry = value.expiry();
    int header = 1 + Long.BYTES + Integer.BYTES + (expiry == null ? 0 : Long.BYTES);
    ByteBuffer out = ByteBuffer.allocate(header + (isLong(value) ? 0 : value.length()));
    out.put(expiry == null ? PERMANENT : value.isLeased() ? WITH_LEASE : WITH_TTL);
    out.putLong(value.version()).putInt(value.length());
    if (expiry != null) {
      out.putLong(value.isLeased() ? expiry.lease() : expiry.deadlineMillis());
    }
    if (!isLong(value)) {
      value.toByteString().copyTo(out);
    }
    return out.array();
  }

  /** Decodes the value of a data row. A long value is read from {@code base} on demand. */
  static Value decode(Bytes dataRow, byte[] encoded, Base base) {
    ByteBuffer in = ByteBuffer.wrap(encoded);
    byte kind = in.get();
    long version = in.getLong();
    int length = in.getInt();
    Expiry expiry =
        switch (kind) {
          case WITH_TTL -> new Expiry(in.getLong(), 0, key(dataRow));
          case WITH_LEASE -> new Expiry(0, in.getLong(), key(dataRow));
          default -> null;
        };
    if (length > MAX_INLINE_BYTES) {
      return Value.stored(version, length, expiry, reader(dataRow, length, base));
    }
    Value value = Value.of(Bytes.wrap(Bytes.slice(encoded, in.position(), in.limit())), version);
    return expiry == null ? value : value.withExpiry(expiry);
  }

  /** Returns the source of the long value of a data row, which has this length. */
  static Value.Source reader(Bytes dataRow, int length, Base base) {
    Supplier<ByteString> head = () -> Value.headOf(read(dataRow, length, base));
    return new Value.Source(
        () -> read(dataRow, length, base),
        base instanceof CachedBase cached
            ? () -> cached.head(Bytes.wrap(longValue(dataRow)), head)
            : head);
  }

  private static ByteString read(Bytes dataRow, int length, Base base) {
    byte[] bytes = base.get(longValue(dataRow));
    if (bytes == null || bytes.length != length) {
      throw base.corrupt(
          "expected a value of %s bytes in the database, found %s"
              .formatted(length, bytes == null ? "none" : bytes.length + " bytes"));
    }
    return UnsafeByteOperations.unsafeWrap(bytes);
  }
}
