package io.ratiskv.client;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;

/** A subscriber that records the keys that a scan publishes. */
final class Collector implements Flow.Subscriber<Entry> {
  private final long first;
  private final List<String> keys = new ArrayList<>();
  private final CompletableFuture<Void> end = new CompletableFuture<>();
  private Flow.@Nullable Subscription subscription;

  /**
   * Creates a subscriber.
   *
   * @param first the number of entries to request on subscription; may be 0
   */
  Collector(long first) {
    this.first = first;
  }

  @Override
  public synchronized void onSubscribe(Flow.Subscription to) {
    subscription = to;
    if (first > 0) {
      to.request(first);
    }
  }

  @Override
  public synchronized void onNext(Entry entry) {
    keys.add(entry.keyAsString());
  }

  @Override
  public void onError(Throwable failure) {
    end.completeExceptionally(failure);
  }

  @Override
  public void onComplete() {
    end.complete(null);
  }

  synchronized Flow.Subscription subscription() {
    if (subscription == null) {
      throw new AssertionError("not subscribed");
    }
    return subscription;
  }

  synchronized List<String> keys() {
    return List.copyOf(keys);
  }

  /** Returns a future that completes when the scan completes or fails. */
  CompletableFuture<Void> end() {
    return end;
  }
}
