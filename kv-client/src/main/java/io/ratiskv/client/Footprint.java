package io.ratiskv.client;

import java.util.List;
import java.util.Set;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** The keys and ranges that a transaction reads, and the keys that it writes. */
record Footprint(Set<ByteString> keys, List<KeyRange> ranges, Set<ByteString> written) {
  static final Footprint NONE = new Footprint(Set.of(), List.of(), Set.of());

  /** Returns the number of keys and ranges that are read. */
  int reads() {
    return keys.size() + ranges.size();
  }

  boolean scans(ByteString key) {
    return ranges.stream().anyMatch(range -> range.contains(key));
  }
}
