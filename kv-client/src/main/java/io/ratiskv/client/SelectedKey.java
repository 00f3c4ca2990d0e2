package io.ratiskv.client;

import io.ratiskv.protocol.v1.Selection;
import java.util.Optional;

/** The key that a {@link Transaction#select} found, as it was at that moment. Immutable. */
public final class SelectedKey {
  private final Selection selection;

  SelectedKey(Selection selection) {
    this.selection = selection;
  }

  /** Returns a copy of the key. */
  public byte[] key() {
    return selection.getKey().toByteArray();
  }

  /** Returns the key decoded as UTF-8, with U+FFFD for malformed bytes. */
  public String keyAsString() {
    return selection.getKey().toStringUtf8();
  }

  /** Returns the version of the last write to the key. */
  public long version() {
    return selection.getVersion();
  }

  /** Returns a copy of the value; empty if it exceeds {@link KeySelector#withValueUpTo}. */
  public Optional<byte[]> value() {
    return selection.hasValue()
        ? Optional.of(selection.getValue().toByteArray())
        : Optional.empty();
  }
}
