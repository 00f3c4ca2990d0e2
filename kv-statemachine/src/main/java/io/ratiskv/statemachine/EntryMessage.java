package io.ratiskv.statemachine;

import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.statemachine.core.EntryListener;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/**
 * A log entry for the Ratis server in this process, with the listener that waits for its replies.
 * Ratis passes this object to the state machine. Only its bytes go into the log.
 */
public final class EntryMessage implements Message {
  private final ByteString content;
  private final EntryListener listener;
  private volatile boolean appending;

  public EntryMessage(LogEntry entry, EntryListener listener) {
    this.content = UnsafeByteOperations.unsafeWrap(entry.toByteArray());
    this.listener = listener;
  }

  @Override
  public ByteString getContent() {
    return content;
  }

  public EntryListener listener() {
    return listener;
  }

  /** Marks the entry as possibly logged. Must be called before Ratis appends it. */
  void appending() {
    appending = true;
  }

  /**
   * Returns whether the entry may be in the log. If this is false once Ratis has replied, the entry
   * was not appended and never will be.
   */
  public boolean mayBeLogged() {
    return appending;
  }

  /** Returns only the length, because client data must not appear in log files. */
  @Override
  public String toString() {
    return "EntryMessage[" + content.size() + " bytes]";
  }
}
