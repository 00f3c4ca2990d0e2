package io.ratiskv.service.diagnostics;

import java.util.HashMap;
import java.util.Map;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * The keys that counts have visited, for each prefix that encloses a counted range. A random sample
 * of the requests would miss one large count among many small requests. Not thread-safe.
 */
final class CountedPrefixes {
  /** Beyond this number, the half with the fewest keys is dropped. */
  private static final int MAX_PREFIXES = 1024;

  private final Map<ByteString, Long> keys = new HashMap<>();
  private boolean hasDropped;

  /** Adds keys of the range from {@code from} to {@code end}, which is empty if unbounded. */
  void add(ByteString from, ByteString end, long visited) {
    for (ByteString prefix : KeySample.prefixesOf(from)) {
      if (end.startsWith(prefix) || end.equals(endOf(prefix))) {
        // The request must not be retained.
        keys.merge(ByteString.copyFrom(prefix.asReadOnlyByteBuffer()), visited, Long::sum);
      }
    }
    if (keys.size() > MAX_PREFIXES) {
      hasDropped = true;
      keys.entrySet().stream()
          .sorted(Map.Entry.comparingByValue())
          .limit(MAX_PREFIXES / 2)
          .map(Map.Entry::getKey)
          .toList()
          .forEach(keys::remove);
    }
  }

  /** Returns the first key after all that have a prefix, which must end with a separator. */
  private static ByteString endOf(ByteString prefix) {
    byte[] end = prefix.toByteArray();
    end[end.length - 1]++;
    return ByteString.copyFrom(end);
  }

  /** Returns whether some keys are missing. */
  boolean isEstimate() {
    return hasDropped;
  }

  void addTo(Map<ByteString, Tally> tallies) {
    keys.forEach(
        (prefix, sum) -> tallies.computeIfAbsent(prefix, _ -> new Tally()).addCounted(sum));
  }
}
