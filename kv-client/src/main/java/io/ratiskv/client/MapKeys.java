package io.ratiskv.client;

import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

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
}
