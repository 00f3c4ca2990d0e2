package io.ratiskv.recipes;

import io.ratiskv.client.BackgroundWatchListener;
import io.ratiskv.client.Change;
import io.ratiskv.client.Entry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Watch;
import io.ratiskv.internal.MustStartInTime;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A watch that fires once, independently of the application's executors. */
final class Trigger implements AutoCloseable {
  private final CompletableFuture<Optional<String>> fired = new CompletableFuture<>();
  private final Watch watch;

  /** Creates a trigger that fires when the key is absent or is written. */
  Trigger(KvClient kv, String key) {
    watch = kv.watch(KeyRange.of(key, key + "\0"), new Listener(key));
  }

  /** Returns a future for the key that changed; it completes empty if the watch fails first. */
  CompletableFuture<Optional<String>> fired() {
    return fired;
  }

  boolean hasFiredFor(String key) {
    return fired.getNow(Optional.empty()).equals(Optional.of(key));
  }

  @Override
  public void close() {
    watch.close();
  }

  private final class Listener implements BackgroundWatchListener, MustStartInTime {
    private final String key;

    Listener(String key) {
      this.key = key;
    }

    @Override
    public void state(List<Entry> entries) {
      if (entries.isEmpty()) {
        fired.complete(Optional.of(key));
      }
    }

    @Override
    public void changed(List<Change> changes) {
      fired.complete(Optional.of(changes.get(0).keyAsString()));
    }

    @Override
    public void ended(KvException why) {
      fired.complete(Optional.empty());
    }
  }
}
