package io.ratiskv.client;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Receives the changes to a {@link KvMap}. As with a {@link WatchListener}, its methods run one at
 * a time on the client's callback executor, and the watch terminates if one of them throws.
 *
 * @param <K> the type of the keys
 * @param <V> the type of the values
 */
public interface MapListener<K, V> {
  /**
   * Receives a consistent snapshot of all entries, which replaces all earlier state. Called when
   * the watch starts, and again if it missed changes because the client was too slow or
   * disconnected for too long.
   */
  void state(Map<K, V> entries);

  /**
   * Receives each change once, in the order in which the changes took effect.
   *
   * @param previous null if the entry was created, or if its previous value could not be decoded
   * @param current null if the entry was deleted or has expired
   */
  void changed(K key, @Nullable V previous, @Nullable V current);

  /**
   * Reports a key or a new value that cannot be decoded. When such a value is replaced or deleted,
   * {@link #changed} is called as usual. The default throws the exception, which terminates the
   * watch.
   *
   * <p>If several stored keys decode to the same key, such as {@code 042} and {@code 42}, only one
   * is reported, preferably the one that {@link KvMap#get} reads. The others count as undecodable.
   */
  default void undecodable(DecodingException failure) {
    throw failure;
  }

  /** Reports that the watch has terminated; see {@link WatchListener#ended}. */
  default void ended(KvException reason) {
    OpenWatch.logEnd(this, reason);
  }
}
