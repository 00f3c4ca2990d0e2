package io.ratiskv.service.monitor;

import io.ratiskv.service.security.Action;
import io.ratiskv.service.security.Principal;
import org.jspecify.annotations.Nullable;

/** A fully read HTTP request, and the means to respond to it. Thread-safe. */
public abstract class HttpCall {
  /** For the HTTP server. */
  protected HttpCall() {}

  public abstract String method();

  /** Path and query as they were sent, with a character for each byte. */
  public abstract String target();

  /** The part of the target before the query. */
  public abstract String path();

  /** All lines of a header in one, separated by commas; null if there is none. */
  public abstract @Nullable String header(String name);

  public abstract byte[] body();

  /** Who has the certificate of the connection; {@link Principal#NOBODY} if there is none. */
  public abstract Principal caller();

  /**
   * Whether the present access rules allow this to the caller.
   *
   * @param key a key, or the beginning of all the keys that it is about
   */
  public abstract boolean may(Action action, byte[] key);

  /** Answers the request. Nothing happens if the client is gone. */
  public abstract void answer(Answer answer);

  /**
   * Begins an answer, in place of {@link #answer}. {@link #send} goes on with it, {@link #end} ends
   * it.
   *
   * @param gone called when the client is gone, or the answer has ended
   */
  public abstract void begin(Answer beginning, Runnable gone);

  /**
   * Sends a part of the answer, and waits until it is on its way.
   *
   * @return false if the client is gone, or has read nothing for a minute
   */
  public abstract boolean send(byte[] part);

  public abstract void end();
}
