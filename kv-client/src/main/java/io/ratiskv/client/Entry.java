package io.ratiskv.client;

import io.ratiskv.internal.KeyText;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * A key and its value, as returned by a scan or a watch. Immutable. Two entries are equal if key,
 * value and version are equal.
 */
public final class Entry {
  private static final long UNKNOWN_EXPIRY = -1;

  private final ByteString key;
  private final ByteString value;
  private final long version;

  /** The remaining TTL; 0 if the key never expires, or {@link #UNKNOWN_EXPIRY}. */
  private final long expiresAfterMillis;

  Entry(ByteString key, ByteString value, long version) {
    this(key, value, version, UNKNOWN_EXPIRY);
  }

  private Entry(ByteString key, ByteString value, long version, long expiresAfterMillis) {
    this.key = key;
    this.value = value;
    this.version = version;
    this.expiresAfterMillis = expiresAfterMillis;
  }

  static Entry of(io.ratiskv.protocol.v1.Entry entry) {
    long millis = entry.hasExpiresAfterMillis() ? entry.getExpiresAfterMillis() : UNKNOWN_EXPIRY;
    return new Entry(entry.getKey(), entry.getValue(), entry.getVersion(), millis);
  }

  ByteString keyBytes() {
    return key;
  }

  ByteString valueBytes() {
    return value;
  }

  /** Returns a copy of the key. */
  public byte[] key() {
    return key.toByteArray();
  }

  /** Returns the key decoded as UTF-8, with U+FFFD for malformed bytes. */
  public String keyAsString() {
    return key.toStringUtf8();
  }

  /** Returns a copy of the value; empty in a keys-only scan. */
  public byte[] value() {
    return value.toByteArray();
  }

  /**
   * Returns the value decoded as UTF-8, with U+FFFD for malformed bytes; empty in a keys-only scan.
   */
  public String valueAsString() {
    return value.toStringUtf8();
  }

  /** Returns the version of the last write to the key. */
  public long version() {
    return version;
  }

  /**
   * Returns the TTL that the key had left when the scan started; for a key with a lease, that of
   * the lease. Empty if the key never expires.
   *
   * @throws IllegalStateException if {@link #isExpiryKnown} is false
   */
  public Optional<Duration> expiresAfter() {
    if (!isExpiryKnown()) {
      throw GetResult.unknownExpiry();
    }
    return expiresAfterMillis > 0
        ? Optional.of(Duration.ofMillis(expiresAfterMillis))
        : Optional.empty();
  }

  /**
   * Returns whether the key's expiry is known. A client's scan reports it, but a transaction, a
   * read view, a mirror or a watch does not.
   */
  public boolean isExpiryKnown() {
    return expiresAfterMillis != UNKNOWN_EXPIRY;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Entry entry
        && version == entry.version
        && key.equals(entry.key)
        && value.equals(entry.value);
  }

  @Override
  public int hashCode() {
    return Objects.hash(key, version);
  }

  @Override
  public String toString() {
    return KeyText.of(key()) + ", version " + version();
  }
}
