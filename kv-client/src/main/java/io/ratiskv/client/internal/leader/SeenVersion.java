package io.ratiskv.client.internal.leader;

import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.protocol.v1.Welcome;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The highest version that any server has reported to one client as applied. A cluster that has
 * kept its data never falls below it. Thread-safe.
 */
public final class SeenVersion {
  private final AtomicLong highest = new AtomicLong();

  /** Records the version of a reply; 0 stands for none. */
  public void raise(long version) {
    highest.accumulateAndGet(version, Math::max);
  }

  /** Records the version of a read, or of a batch's last operation. */
  void raise(ServerMessage message) {
    BatchResult batch = message.getApplied().getResult();
    raise(
        Math.max(message.getRead().getVersion(), batch.getVersion() + batch.getNumbersCount() - 1));
  }

  /** Forgets the former epoch's version if the new one is accepted without a comparison. */
  void enter(Welcome first) {
    if (!first.hasVersion()) {
      highest.set(0);
    }
  }

  long get() {
    return highest.get();
  }

  /** Returns false for a server of a release that reports no version. */
  static boolean isBelow(Welcome welcome, long version) {
    return welcome.hasVersion() && welcome.getVersion() < version;
  }
}
