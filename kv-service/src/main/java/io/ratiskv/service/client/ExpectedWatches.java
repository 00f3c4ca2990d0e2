package io.ratiskv.service.client;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.protocol.v1.WatchRequest;
import io.ratiskv.service.commit.Request;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.watch.ChangeHistory;
import io.ratiskv.statemachine.core.watch.WatchCursor;
import io.ratiskv.statemachine.core.watch.WatchedRanges;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;

/**
 * Keeps the changes for watches that a batch of their client has overtaken, since the history may
 * overflow before they arrive. An announcement is only a hint: without it, a watch depends on the
 * history. Thread-safe.
 */
final class ExpectedWatches {
  /** The limit on ranges that wait for the watch thread. */
  private static final int MAX_PENDING = 2048;

  private final Watches watches;
  private final Semaphore pending = new Semaphore(MAX_PENDING);

  ExpectedWatches(Watches watches) {
    this.watches = watches;
  }

  /** Starts keeping the ranges that the client may watch. Call it before the batch is offered. */
  void announce(List<WatchRequest> requests, Authorizer access) {
    if (requests.isEmpty() || watches.committer.checkLeader() != null) {
      return;
    }
    List<Range> ranges =
        requests.stream()
            .limit(Limits.MAX_STARTING_WATCHES)
            .filter(request -> isAllowed(request, access))
            .map(Range::of)
            .toList();
    if (!ranges.isEmpty() && pending.tryAcquire(ranges.size())) {
      Announcement announcement = new Announcement(ranges, watches.raft.state().version());
      Refusal.Builder refusal = watches.committer.staleReads().offerAndServe(announcement);
      if (refusal != null) {
        announcement.refused(refusal);
      }
    }
  }

  private static boolean isAllowed(WatchRequest request, Authorizer access) {
    ScanRequest range =
        ScanRequest.newBuilder().setFrom(request.getFrom()).setEnd(request.getEnd()).build();
    return Math.max(range.getFrom().size(), range.getEnd().size()) <= Limits.MAX_KEY_BYTES
        && access.checkRangeAccess(range) == null;
  }

  private record Range(KeyRange keys, boolean withPrevious) {
    static Range of(WatchRequest request) {
      return new Range(
          new KeyRange(Bytes.copyOf(request.getFrom()), Bytes.copyOf(request.getEnd())),
          request.getWithPrevious());
    }
  }

  private final class Announcement implements Request.ReadOnly {
    private final List<Range> ranges;

    /** The version on arrival. The batch may be applied before this request is served. */
    private final long version;

    Announcement(List<Range> ranges, long version) {
      this.ranges = ranges;
      this.version = version;
    }

    @Override
    public int bytes() {
      return ranges.stream()
          .mapToInt(range -> range.keys.from().length() + range.keys.end().length())
          .sum();
    }

    @Override
    public void serve(KvState state) {
      ChangeHistory history = state.history();
      WatchedRanges watched = history.watched();
      long maxBytes = watches.maxBytes(history);
      List<WatchCursor> cursors = new ArrayList<>();
      for (Range range : ranges) {
        if (watched.mayOpen(range.keys, version)) {
          cursors.add(watched.open(range.keys, range.withPrevious, version, maxBytes, () -> {}));
        }
      }
      watches.thread.execute(() -> {
        pending.release(ranges.size());
        watches.follow(history);
        cursors.forEach(cursor -> watched.expect(cursor, System.nanoTime()));
      });
    }

    @Override
    public void refused(Refusal.Builder refusal) {
      pending.release(ranges.size());
    }
  }
}
