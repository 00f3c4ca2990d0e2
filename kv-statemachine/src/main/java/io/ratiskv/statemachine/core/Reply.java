package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.v1.Code;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** The reply to one {@link io.ratiskv.protocol.v1.Command}. */
public sealed interface Reply {
  record Opened(long session) implements Reply {}

  /**
   * The batch was applied.
   *
   * @param duplicate whether it was applied by an earlier entry
   * @param result an encoded {@link io.ratiskv.protocol.v1.BatchResult}
   */
  record Applied(long session, long sequence, boolean duplicate, ByteString result)
      implements Reply {
    /** Omits the result, which may contain client data. */
    @Override
    public String toString() {
      return "Applied[" + session + ", " + sequence + ", " + result.size() + " bytes]";
    }
  }

  /** The session is closed, or never existed. */
  record Closed(long session) implements Reply {}

  /** The batch with this sequence number was not applied and never will be. */
  record Fenced(long session, long sequence) implements Reply {}

  /**
   * The reply to a command that expires a session.
   *
   * @param removed false if the session was used meanwhile, or no longer exists
   */
  record Expired(long session, boolean removed) implements Reply {}

  /** The cluster parameters were set; holds their new values. */
  record Configured(Parameters parameters) implements Reply {}

  /** The command was rejected and changed nothing. */
  record Refused(Code code, long actual, long limit) implements Reply {}
}
