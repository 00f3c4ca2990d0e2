package io.ratiskv.client;

import io.ratiskv.internal.KeyText;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentSkipListSet;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * The prefixes of one client's maps, which show whether one map lies inside another. Thread-safe.
 */
final class MapPrefixes {
  /**
   * Later prefixes are not recorded, because a program may create a map for each request. None is
   * evicted, because the lasting maps usually come first.
   */
  static final int MAX_PREFIXES = 1_024;

  private final NavigableSet<ByteString> prefixes = new ConcurrentSkipListSet<>(KeyRange.ORDER);

  void add(ByteString prefix) {
    if (prefixes.size() < MAX_PREFIXES) {
      prefixes.add(prefix);
    }
  }

  /** Throws if a recorded map lies inside the map with this prefix. */
  void checkNoneInside(ByteString prefix) {
    ByteString next = prefixes.higher(prefix);
    if (next != null && next.startsWith(prefix)) {
      throw new IllegalStateException(
          ("the map %s contains the map %s, so this call would also read or change that map's"
                  + " entries. Give one of them another prefix, or create the outer map with"
                  + " KvMap.ofBarePrefix if that is intended")
              .formatted(KeyText.quote(prefix), KeyText.quote(next)));
    }
  }
}
