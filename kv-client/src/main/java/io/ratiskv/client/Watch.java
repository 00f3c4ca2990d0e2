package io.ratiskv.client;

/** A subscription that delivers changes in a key range to a {@link WatchListener} until closed. */
public interface Watch extends AutoCloseable {
  /**
   * Returns the version up to which the listener has received all changes; 0 before the initial
   * state.
   */
  long version();

  /**
   * Returns a token with which {@link AsyncKvClient#watchChanges} resumes after the last delivery
   * to the listener; empty before the first delivery. It is a short string without whitespace.
   */
  String position();

  /**
   * Closes the watch. A running callback completes, and then {@link WatchListener#ended} is called.
   */
  @Override
  void close();
}
