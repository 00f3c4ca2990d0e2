package io.ratiskv.client;

/**
 * A {@link WatchListener} threw an exception, which terminated its watch. The listener's exception
 * is the cause.
 */
public final class ListenerFailedException extends KvException {
  private static final long serialVersionUID = 1;

  ListenerFailedException(Reason reason) {
    super(reason);
  }
}
