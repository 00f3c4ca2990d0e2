package io.ratiskv.service.commit;

import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.ratis.Lifecycle;
import io.ratiskv.ratis.Raft;
import org.jspecify.annotations.Nullable;

/**
 * Serves reads from this server's local state. Those that wait count as pending requests.
 * Thread-safe.
 */
public final class StaleReads {
  private final Raft raft;
  private final CommitQueue queue;

  StaleReads(Raft raft, CommitQueue queue) {
    this.raft = raft;
    this.queue = queue;
  }

  /**
   * Enqueues a stale read, which is served from this server's local state without a leadership
   * check. Never blocks.
   *
   * @return the refusal, or null if the read was accepted
   */
  public Refusal.@Nullable Builder offer(Request.ReadOnly read) {
    Refusal.Builder refusal = queue.admit(read);
    if (refusal == null) {
      Background.THREADS.execute(() -> {
        queue.release(read);
        Refusal.Builder unable = Refusals.unlessServing(raft.lifecycle());
        if (unable != null) {
          read.refused(unable);
        } else {
          serve(read);
        }
      });
    }
    return refusal;
  }

  /**
   * Like {@link #offer}, but serves the read on the calling thread unless an entry is being
   * applied, which saves a thread handoff. The caller must not hold a lock.
   */
  public Refusal.@Nullable Builder offerAndServe(Request.ReadOnly read) {
    Refusal.Builder refusal = Refusals.unlessServing(raft.lifecycle());
    if (refusal != null || raft.tryBetweenEntries(() -> serve(read))) {
      return refusal;
    }
    return offer(read);
  }

  private void serve(Request.ReadOnly read) {
    if (!raft.readAt(0, read::serve)) {
      read.refused(Refusals.of(Code.UNAVAILABLE, Lifecycle.LOADING.reason()));
    }
  }
}
