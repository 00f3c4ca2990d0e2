package io.ratiskv.service.client;

import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.WatchReply;
import io.ratiskv.protocol.v1.WatchRequest;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.service.commit.Committer;
import io.ratiskv.statemachine.core.ChangeHistory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCallStreamObserver;
import org.jspecify.annotations.Nullable;

/**
 * The watches of all clients. One thread reads each change once from the {@link ChangeHistory}, and
 * sends it to the watches concerned. Watches cost the applying thread nothing but a wake-up after a
 * pause. Any thread may call the public methods.
 */
public final class Watches extends RangeCalls<Watch> {
  /**
   * How often a watch without changes hears how far the server is, usually. A client that reads
   * nothing of the state for four times as long loses its watch.
   */
  public static final Duration PROGRESS = Duration.ofSeconds(15);

  /** While changes come, the thread looks for more after this time, and need not be woken. */
  private static final long PAUSE_MILLIS = 1;

  final Duration progress;
  final AtomicLong changes = new AtomicLong();
  final AtomicLong restarts = new AtomicLong();

  /** Used only by the thread, as all below. */
  private final Index<Watch> index = new Index<>();

  /** The one that all watches follow, while there are any. */
  @Nullable ChangeHistory history;

  /** All changes before this position were given to the watches. */
  long position;

  /** The version that belongs to the position. */
  long version;

  private boolean isLookDue;

  public Watches(
      ServerIdentity identity,
      Committer committer,
      RequestMetrics requests,
      int limit,
      Duration progress) {
    super("watches", identity, committer, requests, limit, progress.dividedBy(10));
    this.progress = progress;
  }

  /** Begins a watch, or refuses it. To be called while the call starts. */
  void begin(WatchRequest request, Authorizer access, ServerCallStreamObserver<WatchReply> out) {
    Watch watch = new Watch(this, request, access, out);
    Refusal.Builder full = full();
    if (full == null) {
      begin(watch, access);
    } else {
      watch.refused(full);
    }
  }

  /**
   * A watch begins to follow a history, or begins anew. Called by the thread, as all below.
   *
   * @return false if it has ended instead
   */
  boolean follow(Watch watch, ChangeHistory of) {
    if (of != history) {
      // An installed snapshot: this server didn't lead meanwhile.
      endAll(committer.raft().notLeader());
    }
    if (open.isEmpty()) {
      history = of;
      position = of.end();
      version = 0;
    }
    if (watch.ended || !opens(watch)) {
      return false;
    }
    index.add(watch.range.getFrom(), watch.range.getEnd(), watch);
    look();
    return true;
  }

  void ended(Watch watch) {
    index.remove(watch.range.getFrom(), watch.range.getEnd(), watch);
  }

  /** Gives the next changes to the watches concerned. */
  private void look() {
    ChangeHistory from = history;
    if (from == null || open.isEmpty()) {
      return;
    }
    ChangeHistory.Slice slice = from.from(position);
    if (slice == null) {
      position = from.end();
      open.forEach(watch -> watch.run(watch::missed));
      look();
      return;
    }
    Map<Watch, List<ChangeHistory.Change>> news = new LinkedHashMap<>();
    for (ChangeHistory.Change change : slice.changes()) {
      ByteString key = change.key().toByteString();
      for (Watch watch : index.candidates(key)) {
        if (watch.concerns(key)) {
          news.computeIfAbsent(watch, first -> new ArrayList<>()).add(change);
        }
      }
    }
    position = slice.end();
    version = slice.version();
    news.forEach((watch, found) -> watch.run(() -> watch.changed(found, slice)));
    if (slice.changes().isEmpty()) {
      from.await(position, () -> thread.execute(this::look));
    } else if (!isLookDue) {
      isLookDue = true;
      var unused = thread.schedule(this::lookAgain, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private void lookAgain() {
    isLookDue = false;
    look();
  }

  @Override
  void check() {
    if (!committer.raft().isLeader() || committer.raft().state().history() != history) {
      endAll(committer.raft().notLeader());
    }
    look();
    super.check();
  }

  /** Changes sent so far. */
  public long changes() {
    return changes.get();
  }

  /** How often a watch got the state anew, because the history didn't reach back. */
  public long restarts() {
    return restarts.get();
  }

  /**
   * Finds the watches that may concern a key without a look at the others. Each is filed under what
   * all keys of its range begin with. Not thread-safe.
   *
   * @param <W> a watch
   */
  static final class Index<W> {
    /** By the length of the beginning, and by the beginning. */
    private final NavigableMap<Integer, Map<ByteString, Set<W>>> watches = new TreeMap<>();

    void add(ByteString from, ByteString end, W watch) {
      ByteString beginning = beginning(from, end);
      watches
          .computeIfAbsent(beginning.size(), length -> new HashMap<>())
          .computeIfAbsent(beginning, each -> new LinkedHashSet<>())
          .add(watch);
    }

    void remove(ByteString from, ByteString end, W watch) {
      ByteString beginning = beginning(from, end);
      watches.computeIfPresent(
          beginning.size(),
          (length, ofLength) -> {
            ofLength.computeIfPresent(
                beginning, (each, same) -> same.remove(watch) && same.isEmpty() ? null : same);
            return ofLength.isEmpty() ? null : ofLength;
          });
    }

    /** All watches whose range has the key, and few others. */
    List<W> candidates(ByteString key) {
      List<W> found = new ArrayList<>();
      watches
          .headMap(key.size(), true)
          .forEach(
              (length, ofLength) ->
                  found.addAll(ofLength.getOrDefault(key.substring(0, length), Set.of())));
      return found;
    }

    private static ByteString beginning(ByteString from, ByteString end) {
      int shared = 0;
      int most = Math.min(from.size(), end.size());
      while (shared < most && from.byteAt(shared) == end.byteAt(shared)) {
        shared++;
      }
      boolean isPrefix =
          shared + 1 == from.size()
              && shared + 1 == end.size()
              && from.byteAt(shared) + 1 == end.byteAt(shared);
      return isPrefix ? from : from.substring(0, shared);
    }
  }
}
