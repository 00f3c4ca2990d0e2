package io.ratiskv.server.http;

import io.ratiskv.service.security.Action;
import io.ratiskv.service.security.Principal;
import org.jspecify.annotations.Nullable;

/** A fully read HTTP request, and the means to respond to it. Thread-safe. */
public abstract class HttpCall {
  /** Creates a call. Only the HTTP server is meant to subclass this class. */
  protected HttpCall() {}

  public abstract String method();

  /** Returns the path and query as sent, undecoded, with one character per byte. */
  public abstract String target();

  /** Returns the part of the target before the query. */
  public abstract String path();

  /** Returns all values of a header, joined by commas; null if the header is absent. */
  public abstract @Nullable String header(String name);

  public abstract byte[] body();

  /** Returns the principal of the client certificate; {@link Principal#NOBODY} if there is none. */
  public abstract Principal caller();

  /**
   * Returns whether the current access rules allow the caller to perform the action.
   *
   * @param key a key, or the common prefix of all affected keys
   */
  public abstract boolean may(Action action, byte[] key);

  /**
   * Returns whether this request must see the port's pending writes, because it may come from a
   * caller that has stopped waiting for one of them.
   */
  public boolean followsPendingWrites() {
    return true;
  }

  /** Sends the response. Does nothing if the client has disconnected. */
  public abstract void answer(Answer answer);

  /**
   * Starts a streaming response, as an alternative to {@link #answer}. Continue it with {@link
   * #send}, and finish it with {@link #end}.
   *
   * @param gone called when the client disconnects or the response is finished
   */
  public abstract void begin(Answer beginning, Runnable gone);

  /**
   * Sends a part of a streaming response, and blocks until it is written to the socket.
   *
   * @return false if the client has disconnected, or has read nothing for a minute
   */
  public abstract boolean send(byte[] part);

  public abstract void end();
}
