package io.ratiskv.server.http;

/** Handles the requests of the data API, under {@code /kv/}. */
@FunctionalInterface
public interface HttpData {
  /** Handles a request, and responds synchronously or later. Called concurrently. */
  void handle(HttpCall call);
}
