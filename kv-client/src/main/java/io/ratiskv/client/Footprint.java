package io.ratiskv.client;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** The keys and ranges that a transaction uses. */
record Footprint(Set<ByteString> keys, List<KeyRange> ranges) {
  static final Footprint NONE = new Footprint(Set.of(), List.of());

  boolean isEmpty() {
    return keys.isEmpty() && ranges.isEmpty();
  }

  boolean containsAny(Set<ByteString> others) {
    for (ByteString key : others) {
      if (keys.contains(key)) {
        return true;
      }
      for (KeyRange range : ranges) {
        if (range.contains(key)) {
          return true;
        }
      }
    }
    return false;
  }

  boolean overlaps(Footprint other) {
    for (KeyRange range : other.ranges) {
      if (keys.stream().anyMatch(range::contains) || ranges.stream().anyMatch(range::overlaps)) {
        return true;
      }
    }
    return containsAny(other.keys);
  }

  /** Returns the keys and ranges that writes to these keys change. */
  Footprint changedBy(Set<ByteString> written) {
    Set<ByteString> changed = new HashSet<>(written);
    changed.retainAll(keys);
    return new Footprint(
        changed,
        ranges.stream().filter(each -> written.stream().anyMatch(each::contains)).toList());
  }
}
