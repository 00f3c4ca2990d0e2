package io.ratiskv.cli.http;

import io.ratiskv.service.monitor.Answer;

/** Ends the handling of a request with an answer. */
final class HttpError extends RuntimeException {
  private static final long serialVersionUID = 1;

  final transient Answer answer;

  HttpError(Answer answer) {
    super("", null, false, false);
    this.answer = answer;
  }

  /**
   * @param sentence for the caller
   */
  HttpError(int status, String sentence) {
    this(Answer.text(status, sentence));
  }
}
