package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.v1.Code;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * A reply of the model. A real {@link Reply} is converted to this form for comparison.
 *
 * @param code the code of a refusal; otherwise CODE_UNSPECIFIED
 * @param first the session, the actual value of a refusal, or the value of the parameters
 * @param second the sequence number, or the limit of a refusal
 * @param result the encoded result of a batch; otherwise empty
 */
record SimResponse(Kind kind, Code code, long first, long second, ByteString result) {

  enum Kind {
    OPENED,
    APPLIED,
    DUPLICATE,
    CLOSED,
    FENCED,
    EXPIRED,
    NOT_EXPIRED,
    CONFIGURED,
    REFUSED
  }

  static SimResponse of(Kind kind, long first, long second) {
    return new SimResponse(kind, Code.CODE_UNSPECIFIED, first, second, ByteString.EMPTY);
  }

  static SimResponse applied(Kind kind, long session, long sequence, ByteString result) {
    return new SimResponse(kind, Code.CODE_UNSPECIFIED, session, sequence, result);
  }

  static SimResponse refused(Code code, long actual, long limit) {
    return new SimResponse(Kind.REFUSED, code, actual, limit, ByteString.EMPTY);
  }

  /** Converts a reply of the code under test. */
  static SimResponse of(Reply reply) {
    if (reply instanceof Reply.Opened opened) {
      return of(Kind.OPENED, opened.session(), 0);
    } else if (reply instanceof Reply.Applied applied) {
      Kind kind = applied.duplicate() ? Kind.DUPLICATE : Kind.APPLIED;
      return applied(kind, applied.session(), applied.sequence(), applied.result());
    } else if (reply instanceof Reply.Closed closed) {
      return of(Kind.CLOSED, closed.session(), 0);
    } else if (reply instanceof Reply.Fenced fenced) {
      return of(Kind.FENCED, fenced.session(), fenced.sequence());
    } else if (reply instanceof Reply.Expired expired) {
      return of(expired.removed() ? Kind.EXPIRED : Kind.NOT_EXPIRED, expired.session(), 0);
    } else if (reply instanceof Reply.Configured configured) {
      return of(Kind.CONFIGURED, configured.parameters().sessionTtlMillis(), 0);
    }
    Reply.Refused refused = (Reply.Refused) reply;
    return refused(refused.code(), refused.actual(), refused.limit());
  }
}
