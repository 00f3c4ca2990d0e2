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
 * Serves the watches of all clients. One thread reads each change once from the {@link
 * ChangeHistory}, and sends it to the matching watches. The only cost to the apply thread is waking
 * that thread, unless it polls under heavy load. The public methods are thread-safe.
 */
public final class Watches extends RangeCalls<Watch> {
  /**
   * The default interval at which an idle watch is sent the server's current version. A watch is
   * closed if its client stops reading the initial state for four intervals.
   */
  public static final Duration PROGRESS = Duration.ofSeconds(15);

  /** The polling interval while changes keep arriving, which saves the apply thread a wake-up. */
  private static final long POLL_MILLIS = 1;

  /** Fewer changes at a time suggest that a client waits for each, so polling would delay it. */
  private static final int POLL_CHANGES = 16;

  final Duration progress;
  final AtomicLong changes = new AtomicLong();
  final AtomicLong restarts = new AtomicLong();

  /** The open watches by key prefix. Confined to the watch thread, as are all fields below. */
  private final Index<Watch> index = new Index<>();

  /** The change history that all open watches read. */
  @Nullable ChangeHistory history;

  /** The position in the history before which all changes were dispatched to the watches. */
  long position;

  /** The store's version at {@link #position}. */
  long version;

  private boolean isPollScheduled;

  public Watches(
      ServerIdentity identity,
      Committer committer,
      RequestMetrics requests,
      int limit,
      Duration progress) {
    super("watches", identity, committer, requests, limit, progress.dividedBy(10));
    this.progress = progress;
  }

  /** Starts a watch, or rejects it. Called from the gRPC method handler. */
  void begin(WatchRequest request, Authorizer access, ServerCallStreamObserver<WatchReply> out) {
    Watch watch = new Watch(this, request, access, out);
    Refusal.Builder full = checkCapacity();
    if (full == null) {
      begin(watch, access);
    } else {
      watch.refused(full);
    }
  }

  /**
   * Subscribes a new or restarted watch to a change history. Called only by the watch thread.
   *
   * @return false if the watch was closed instead
   */
  boolean follow(Watch watch, ChangeHistory of) {
    if (of != history) {
      // A snapshot install replaced the history, so this server was a follower in between.
      endAll(committer.raft().notLeader());
    }
    if (open.isEmpty()) {
      history = of;
      position = of.end();
      version = 0;
    }
    if (watch.ended || !register(watch)) {
      return false;
    }
    index.add(watch.range.getFrom(), watch.range.getEnd(), watch);
    dispatch();
    return true;
  }

  void ended(Watch watch) {
    index.remove(watch.range.getFrom(), watch.range.getEnd(), watch);
  }

  /** Reads the next changes from the history, and sends them to the matching watches. */
  private void dispatch() {
    ChangeHistory from = history;
    if (from == null || open.isEmpty()) {
      return;
    }
    ChangeHistory.Slice slice = from.from(position);
    if (slice == null) {
      position = from.end();
      open.forEach(watch -> watch.run(watch::missed));
      dispatch();
      return;
    }
    Map<Watch, List<ChangeHistory.Change>> changesByWatch = new LinkedHashMap<>();
    for (ChangeHistory.Change change : slice.changes()) {
      ByteString key = change.key().toByteString();
      for (Watch watch : index.candidates(key)) {
        if (watch.matches(key)) {
          changesByWatch.computeIfAbsent(watch, first -> new ArrayList<>()).add(change);
        }
      }
    }
    position = slice.end();
    version = slice.version();
    changesByWatch.forEach((watch, found) -> watch.run(() -> watch.changed(found, slice)));
    if (slice.changes().size() < POLL_CHANGES) {
      from.await(position, () -> thread.execute(this::dispatch));
    } else if (!isPollScheduled) {
      isPollScheduled = true;
      var unused = thread.schedule(this::pollAgain, POLL_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private void pollAgain() {
    isPollScheduled = false;
    dispatch();
  }

  @Override
  void check() {
    if (!committer.raft().isLeader() || committer.raft().state().history() != history) {
      endAll(committer.raft().notLeader());
    }
    dispatch();
    super.check();
  }

  /** Returns the total number of changes sent. */
  public long changes() {
    return changes.get();
  }

  /** Returns how often a watch resent the full state because the history lacked its position. */
  public long restarts() {
    return restarts.get();
  }

  /**
   * Finds the watches that may match a key without visiting all watches. Each watch is indexed by
   * the prefix that all keys in its range share. Not thread-safe.
   *
   * @param <W> the watch type
   */
  static final class Index<W> {
    /** The watches by prefix length, then by prefix. */
    private final NavigableMap<Integer, Map<ByteString, Set<W>>> watches = new TreeMap<>();

    void add(ByteString from, ByteString end, W watch) {
      ByteString prefix = prefix(from, end);
      watches
          .computeIfAbsent(prefix.size(), length -> new HashMap<>())
          .computeIfAbsent(prefix, each -> new LinkedHashSet<>())
          .add(watch);
    }

    void remove(ByteString from, ByteString end, W watch) {
      ByteString prefix = prefix(from, end);
      watches.computeIfPresent(
          prefix.size(),
          (length, ofLength) -> {
            ofLength.computeIfPresent(
                prefix, (each, same) -> same.remove(watch) && same.isEmpty() ? null : same);
            return ofLength.isEmpty() ? null : ofLength;
          });
    }

    /** Returns all watches whose range contains the key, and possibly a few others. */
    List<W> candidates(ByteString key) {
      List<W> found = new ArrayList<>();
      watches
          .headMap(key.size(), true)
          .forEach(
              (length, ofLength) ->
                  found.addAll(ofLength.getOrDefault(key.substring(0, length), Set.of())));
      return found;
    }

    private static ByteString prefix(ByteString from, ByteString end) {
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
