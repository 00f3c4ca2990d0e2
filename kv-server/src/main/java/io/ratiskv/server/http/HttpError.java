package io.ratiskv.server.http;

/** Aborts the handling of a request with an error response. */
final class HttpError extends RuntimeException {
  private static final long serialVersionUID = 1;

  final transient Answer answer;

  HttpError(Answer answer) {
    super("", null, false, false);
    this.answer = answer;
  }

  /**
   * Creates an error with a plain-text response.
   *
   * @param message the message for the client
   */
  HttpError(int status, String message) {
    this(Answer.text(status, message));
  }
}
