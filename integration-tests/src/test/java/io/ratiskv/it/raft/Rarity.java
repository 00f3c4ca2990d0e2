package io.ratiskv.it.raft;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Weighs each visit of a site by the time since the previous one. Thread-safe. */
final class Rarity {
  private static final double MAX_CHANCE = 0.5;

  private final Map<Site, Long> lastVisitNanos = new ConcurrentHashMap<>();

  /** Returns a probability that gives each site about one fault in the given time. */
  double even(Site site, int everyMillis) {
    return Math.min(MAX_CHANCE, visit(site) / everyMillis);
  }

  /** Returns a probability that is negligible for a site with many visits in the given time. */
  double steep(Site site, int rareMillis) {
    double millis = visit(site);
    return rareMillis == 0 ? 0 : Math.min(MAX_CHANCE, Math.pow(millis / rareMillis, 2));
  }

  /** Records a visit, and returns the milliseconds since the previous one. */
  private double visit(Site site) {
    long now = System.nanoTime();
    Long last = lastVisitNanos.put(site, now);
    return last == null ? Double.POSITIVE_INFINITY : (now - last) / 1e6;
  }
}
