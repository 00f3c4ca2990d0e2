package io.ratiskv.server.grpc;

import io.ratiskv.protocol.Limits;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Accounts for the direct memory in which one relayed call receives the leader's replies: the reply
 * that is arriving, and the flow control window that fills while the call does not read.
 * Thread-safe.
 */
public interface RelayMemory {
  /** How much the leader can send to a call that does not read. */
  int WINDOW_BYTES = Limits.MAX_VALUE_BYTES;

  /** Counts nothing. It serves the admin calls, of which only a few backups have large replies. */
  RelayMemory UNCOUNTED = new RelayMemory() {};

  /** The account of the call that is starting, which {@link ReplyMemory} sets. */
  Context.Key<RelayMemory> CURRENT = Context.keyWithDefault("kv-relay-memory", UNCOUNTED);

  /** Counts a part of a reply. Returns OK, or the status with which the call must fail. */
  default Status receive(long bytes) {
    return Status.OK;
  }

  /** Reports that the reply is complete, and has left the receive buffers. */
  default void received() {}

  /**
   * Reserves the call's window, so that the call may stop reading. If this returns false, the call
   * must keep reading, because only what it reads can be counted.
   */
  default boolean tryPause() {
    return true;
  }

  /** Releases the window, because the call reads again. */
  default void resume() {}

  /** Releases everything, because the call to the leader has ended. */
  default void close() {}
}
