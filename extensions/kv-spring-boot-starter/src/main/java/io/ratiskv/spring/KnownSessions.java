package io.ratiskv.spring;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The ids of the web sessions whose end an instance has yet to publish. After a gap in its watch, a
 * comparison with the stored ids yields the events that it has missed. Not thread-safe.
 */
final class KnownSessions {
  /** The creation or the end of a session. */
  record Event(String id, boolean isEnd) {}

  private final Set<String> ids = new HashSet<>();

  /** The events of the last comparison. The watch started earlier, so it may repeat them. */
  private final Set<Event> recovered = new HashSet<>();

  private boolean hasCompared;

  /** Records an event of the watch; returns false if it has already been recovered. */
  boolean record(Event event) {
    apply(event);
    return !recovered.remove(event);
  }

  /** Records that a missed event has been published. Until then, every comparison returns it. */
  void recovered(Event event) {
    apply(event);
    recovered.add(event);
  }

  private void apply(Event event) {
    if (event.isEnd()) {
      ids.remove(event.id());
    } else {
      ids.add(event.id());
    }
  }

  /**
   * Returns the missed events, given the stored ids. The first comparison returns no creations,
   * because those sessions may be older than this instance.
   */
  List<Event> compare(Set<String> stored) {
    if (!hasCompared) {
      hasCompared = true;
      ids.addAll(stored);
    }
    recovered.clear();
    return Stream.concat(
            ids.stream().filter(id -> !stored.contains(id)).map(id -> new Event(id, true)),
            stored.stream().filter(id -> !ids.contains(id)).map(id -> new Event(id, false)))
        .toList();
  }
}
