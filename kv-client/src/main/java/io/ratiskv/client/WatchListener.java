package io.ratiskv.client;

import java.util.List;

/**
 * Receives the changes in a key range. Its methods run one at a time on the {@link
 * KvClientBuilder#callbackExecutor callback executor}. The client prefetches only a few changes
 * while a method runs, so a method may block and may call a {@link KvClient}. If a method throws,
 * the watch terminates.
 */
public interface WatchListener {
  /**
   * Receives a consistent snapshot of the range in key order, which replaces all earlier state.
   * Called when the watch starts, and again if it missed changes because the client was too slow or
   * disconnected for too long. {@link Entry#version} gives the order in which the entries were
   * written.
   */
  void state(List<Entry> entries);

  /**
   * Receives changes exactly once, in the order in which they were applied. The changes of a
   * transaction are delivered together.
   */
  void changed(List<Change> changes);

  /**
   * Reports that the listener has received all changes up to this version. Called after each {@link
   * #state} and {@link #changed}, and every few seconds while the watch is connected but idle.
   */
  default void reached(long version) {}

  /**
   * Reports that the watch has terminated. This is the last call to the listener. The default logs
   * an error, unless the watch or its client was closed.
   *
   * @param why {@link ClientClosedException} if the watch or its client was closed, {@link
   *     ListenerFailedException} if this listener threw, or otherwise the failure that stopped the
   *     watch, such as {@link AccessDeniedException}
   */
  default void ended(KvException why) {
    OpenWatch.logEnd(this, why);
  }
}
