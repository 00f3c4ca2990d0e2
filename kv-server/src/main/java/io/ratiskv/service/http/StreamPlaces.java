package io.ratiskv.service.http;

import io.ratiskv.service.security.Principal;
import org.apache.ratis.thirdparty.com.google.common.collect.HashMultiset;
import org.apache.ratis.thirdparty.com.google.common.collect.Multiset;

/** Limits the open change streams, so that one principal cannot take them all. Thread-safe. */
final class StreamPlaces {
  /** The limit for all principals together. Each stream keeps one of the port's connections. */
  static final int MAX = 112;

  /** The places that any principal may take. */
  private static final int SHARED = 64;

  /** The streams that a principal may have open even if others have taken the shared places. */
  private static final int OWN = 4;

  private final Multiset<Principal> open = HashMultiset.create();

  /**
   * Counts a stream until its {@link #release}.
   *
   * @throws HttpError if the caller has no place left
   */
  synchronized void acquire(Principal caller) {
    int limit = open.count(caller) < OWN ? MAX : SHARED;
    if (open.size() >= limit) {
      throw new HttpError(503, "too many open streams: the limit is " + limit);
    }
    open.add(caller);
  }

  synchronized void release(Principal caller) {
    open.remove(caller);
  }

  synchronized int size() {
    return open.size();
  }
}
