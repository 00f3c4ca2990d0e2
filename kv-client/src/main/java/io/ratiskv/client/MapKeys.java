package io.ratiskv.client;

import io.ratiskv.internal.KeyText;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Keys of one map for {@link ReadView#fetch}, from {@link KvMap#key} or {@link KvMap#keys}.
 * Immutable.
 */
public final class MapKeys {
  private final List<ByteString> names;

  MapKeys(List<ByteString> names) {
    this.names = names;
  }

  List<ByteString> names() {
    return names;
  }

  @Override
  public boolean equals(@Nullable Object object) {
    return object instanceof MapKeys other && names.equals(other.names);
  }

  @Override
  public int hashCode() {
    return names.hashCode();
  }

  @Override
  public String toString() {
    return "MapKeys" + names.stream().map(KeyText::quote).toList();
  }
}
