package io.ratiskv.service.diagnostics;

import io.ratiskv.protocol.KeyPrefixes;
import io.ratiskv.service.diagnostics.Tally.Event;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * A uniform random sample of the events on keys, of bounded size (reservoir sampling). A key with a
 * twentieth of the events has about 1,000 in the sample, however many other keys there are, so its
 * estimate has a standard error of 3 %. Not thread-safe.
 */
final class KeySample {
  private static final int MAX_EVENTS = 20_000;

  /** Long keys shrink the sample, to no less than 1,000 events. */
  private static final int MAX_KEY_BYTES = 4 << 20;

  /** Only prefixes of up to this many parts are counted. */
  private static final int MAX_DEPTH = 6;

  /** A key with fewer events in the sample may have them by chance. */
  private static final int MIN_SAMPLED_EVENTS = 10;

  private record Sampled(ByteString key, Event event, long bytes) {}

  private final SplittableRandom random = new SplittableRandom();
  private final List<Sampled> sample = new ArrayList<>();
  private long events;
  private int keyBytes;

  void add(ByteString key, Event event, long bytes) {
    boolean keepsAll = !isEstimate() && sample.size() < MAX_EVENTS;
    events++;
    long place = keepsAll ? sample.size() : random.nextLong(events);
    if (!keepsAll && place >= sample.size()) {
      return;
    }
    if (!keepsAll) {
      remove((int) place);
    }
    // The key may be a part of a large message, which must not be retained.
    sample.add(new Sampled(ByteString.copyFrom(key.asReadOnlyByteBuffer()), event, bytes));
    keyBytes += key.size();
    while (keyBytes > MAX_KEY_BYTES) {
      remove(random.nextInt(sample.size()));
    }
  }

  private void remove(int place) {
    keyBytes -= sample.get(place).key().size();
    sample.set(place, sample.getLast());
    sample.removeLast();
  }

  /** Returns whether some events are not in the sample. */
  boolean isEstimate() {
    return events > sample.size();
  }

  /** Returns the number of events that each in the sample stands for. */
  double scale() {
    return isEstimate() ? (double) events / sample.size() : 1;
  }

  /** Returns whether a tally of this sample is too small to be scaled. */
  boolean isNoise(Tally tally) {
    return isEstimate() && tally.events() < MIN_SAMPLED_EVENTS && tally.countedKeys() == 0;
  }

  Map<ByteString, Tally> byKey() {
    Map<ByteString, Tally> keys = new HashMap<>();
    sample.forEach(each -> count(keys, each.key(), each));
    return keys;
  }

  /** Counts the prefixes of every depth, except those whose events all have a longer one. */
  Map<ByteString, Tally> byPrefix(CountedPrefixes counted) {
    Map<ByteString, Tally> prefixes = new HashMap<>();
    for (Sampled each : sample) {
      prefixesOf(each.key()).forEach(prefix -> count(prefixes, prefix, each));
    }
    counted.addTo(prefixes);
    Set<ByteString> redundant = new HashSet<>();
    prefixes.forEach((prefix, tally) -> {
      for (ByteString shorter : prefixesOf(prefix)) {
        Tally wider = prefixes.get(shorter);
        if (wider != null
            && shorter.size() < prefix.size()
            && wider.events() == tally.events()
            && wider.countedKeys() == tally.countedKeys()) {
          redundant.add(shorter);
        }
      }
    });
    prefixes.keySet().removeAll(redundant);
    return prefixes;
  }

  static List<ByteString> prefixesOf(ByteString key) {
    List<ByteString> prefixes = new ArrayList<>();
    int end = KeyPrefixes.endOfPart(key, 0);
    for (; end > 0 && prefixes.size() < MAX_DEPTH; end = KeyPrefixes.endOfPart(key, end)) {
      prefixes.add(key.substring(0, end));
    }
    return prefixes;
  }

  private static void count(Map<ByteString, Tally> tallies, ByteString name, Sampled each) {
    tallies.computeIfAbsent(name, _ -> new Tally()).add(each.event(), each.bytes());
  }
}
