package io.ratiskv.service.client;

import io.ratiskv.protocol.v1.Change;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.protocol.v1.WatchReply;
import io.ratiskv.protocol.v1.WatchRequest;
import io.ratiskv.service.commit.Refusals;
import io.ratiskv.service.security.AccessRules;
import io.ratiskv.statemachine.core.ChangeHistory;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.Value;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCallStreamObserver;
import org.jspecify.annotations.Nullable;

/**
 * One watch. It has no queue: if its client is slow, the watch keeps its position in the change
 * history and resumes there when the client is ready. If the history has discarded that position,
 * the watch resends the full state, or fails if the client asked only for changes.
 */
final class Watch extends RangeCalls.Call<WatchReply> {
  /** The approximate size of a reply; a single large value may exceed it. */
  private static final int REPLY_BYTES = 32 << 10;

  private final Watches watches;
  private final Authorizer access;
  private final boolean withPrevious;

  private enum Step {
    /** Waiting for the committer to confirm leadership and provide the state. */
    AWAITING_STATE,
    /** Sending the initial state, or changes that other watches have already received. */
    CATCHING_UP,
    /** Caught up: receives new changes as {@link Watches} dispatches them. */
    CURRENT
  }

  private Step step = Step.AWAITING_STATE;

  /** The unsent pages of the initial state; null unless the state is being sent. */
  private @Nullable ScanPages pages;

  /** The position in the change history before which all changes were sent to the client. */
  private long position;

  /** The version up to which the client is current, once any initial state has been sent. */
  private long version;

  /** The cluster epoch that the client's version belongs to. */
  private long epoch;

  private long clusterEpoch;
  private WatchRequest.Start start;
  private AccessRules rules;

  Watch(
      Watches watches,
      WatchRequest request,
      Authorizer access,
      ServerCallStreamObserver<WatchReply> out) {
    super(
        watches,
        RequestMetrics.Kind.WATCH,
        ScanRequest.newBuilder()
            .setCluster(request.getCluster())
            .setFrom(request.getFrom())
            .setEnd(request.getEnd())
            .build(),
        out);
    this.watches = watches;
    this.access = access;
    this.rules = access.rules();
    this.withPrevious = request.getWithPrevious();
    this.version = request.getAfterVersion();
    this.epoch = request.getEpoch();
    this.start = request.getStart();
  }

  boolean matches(ByteString key) {
    var order = ByteString.unsignedLexicographicalComparator();
    return order.compare(key, range.getFrom()) >= 0
        && (range.getEnd().isEmpty() || order.compare(key, range.getEnd()) < 0);
  }

  @Override
  public void serve(KvState state) {
    ChangeHistory history = state.history();
    if (start == WatchRequest.Start.NEXT_CHANGE) {
      start = WatchRequest.Start.CHANGES;
      version = state.version();
      epoch = state.clusterEpoch();
    }
    boolean isStateWanted = start == WatchRequest.Start.STATE;
    boolean resumes = (version > 0 || !isStateWanted) && epoch == state.clusterEpoch();
    long next = resumes ? history.after(version) : ChangeHistory.UNKNOWN;
    if (next != ChangeHistory.UNKNOWN) {
      later(() -> begin(state, next, version, null));
    } else if (isStateWanted) {
      if (version > 0) {
        watches.restarts.incrementAndGet();
      }
      ScanPages found = new ScanPages(range, state);
      long end = history.end();
      long now = state.version();
      later(found, () -> begin(state, end, now, found));
    } else {
      refused(
          Refusals.of(
              Code.CHANGES_FORGOTTEN,
              "the change history no longer reaches back to the requested position"));
    }
  }

  private void begin(KvState state, long next, long known, @Nullable ScanPages found) {
    if (watches.follow(this, state.history())) {
      step = Step.CATCHING_UP;
      position = next;
      version = known;
      pages = found;
      clusterEpoch = state.clusterEpoch();
      sentNanos = System.nanoTime();
      proceed();
    }
  }

  @Override
  void proceed() {
    ChangeHistory history = watches.history;
    if (step != Step.CATCHING_UP || history == null || !out.isReady()) {
      return;
    }
    if (pages != null) {
      sendState(pages);
    } else {
      catchUp(history);
    }
    if (step == Step.CATCHING_UP) {
      // Yield the shared thread to other watches before continuing.
      later(this::proceed);
    }
  }

  private void sendState(ScanPages from) {
    ScanReply page = from.next();
    WatchReply.Builder reply =
        WatchReply.newBuilder().setIsState(true).addAllState(page.getEntriesList());
    if (page.getDone()) {
      pages = null;
      closeView();
      reply.setVersion(version);
    }
    send(reply);
  }

  private void catchUp(ChangeHistory history) {
    ChangeHistory.Slice slice = history.from(position);
    if (slice == null) {
      step = Step.AWAITING_STATE;
      Refusal.Builder refusal = watches.committer.offer(this);
      if (refusal != null) {
        end(refusal);
      }
      return;
    }
    List<ChangeHistory.Change> missed =
        slice.changes().stream().filter(each -> matches(each.key().toByteString())).toList();
    if (send(missed, slice) && position >= watches.position) {
      step = Step.CURRENT;
      if (missed.isEmpty()) {
        sendProgress();
      }
    }
  }

  /** Sends new changes in this watch's range, if the watch is caught up. */
  void changed(List<ChangeHistory.Change> changes, ChangeHistory.Slice slice) {
    if (step == Step.CURRENT) {
      // While catching up, this watch may have read past the shared position.
      List<ChangeHistory.Change> unsent =
          changes.stream().filter(each -> each.position() >= position).toList();
      if (!unsent.isEmpty() && !send(unsent, slice)) {
        step = Step.CATCHING_UP;
      }
    }
  }

  /** Returns to catching up, because the history discarded changes before they were dispatched. */
  void missed() {
    if (step == Step.CURRENT) {
      step = Step.CATCHING_UP;
      proceed();
    }
  }

  /** Sends changes while the client is ready. Returns whether all were sent. */
  private boolean send(List<ChangeHistory.Change> changes, ChangeHistory.Slice slice) {
    int next = 0;
    while (next < changes.size()) {
      if (!out.isReady()) {
        position = changes.get(next).position();
        return false;
      }
      WatchReply.Builder reply = WatchReply.newBuilder();
      ChangeHistory.Change last;
      long bytes = 0;
      do {
        last = changes.get(next);
        Change change = change(last);
        reply.addChanges(change);
        bytes += change.getSerializedSize();
        next++;
      } while (next < changes.size() && bytes < REPLY_BYTES);
      if (next == changes.size()) {
        version = slice.version();
        reply.setVersion(version);
      } else if (changes.get(next).version() > last.version()) {
        version = last.version();
        reply.setVersion(version);
      }
      watches.changes.addAndGet(reply.getChangesCount());
      send(reply);
    }
    position = slice.end();
    return true;
  }

  private Change change(ChangeHistory.Change from) {
    Change.Builder change =
        Change.newBuilder().setKey(from.key().toByteString()).setVersion(from.version());
    Value value = from.value();
    if (value == null) {
      change.setDeleted(true).setExpired(from.isExpired());
    } else {
      change.setValue(value.toByteString());
    }
    Value previous = withPrevious ? from.previous() : null;
    if (previous != null) {
      change.setPreviousVersion(previous.version()).setPreviousValue(previous.toByteString());
    }
    return change.build();
  }

  private void sendProgress() {
    version = Math.max(version, watches.version);
    send(WatchReply.newBuilder().setVersion(version));
  }

  private void send(WatchReply.Builder reply) {
    send(reply.setEpoch(clusterEpoch).build());
  }

  @Override
  void check() {
    if (rules != access.rules()) {
      rules = access.rules();
      Refusal.Builder refusal = access.checkRangeAccess(range);
      if (refusal != null) {
        end(refusal);
        return;
      }
    }
    long progressNanos = watches.progress.toNanos();
    long silentNanos = System.nanoTime() - sentNanos;
    if (step == Step.CURRENT && silentNanos >= progressNanos && out.isReady()) {
      sendProgress();
    } else if (pages != null && silentNanos >= 4 * progressNanos) {
      // Unsent state pages retain overwritten values, so a stalled client must not keep them.
      end(
          Refusals.of(
              Code.UNAVAILABLE, "the client stopped reading the initial state for too long"));
    } else if (pages != null && pages.isOnDisk() && watches.retainsTooMuch(pages)) {
      // With a disk engine, even the view of a small range retains all recent changes.
      end(
          Refusals.of(
              Code.UNAVAILABLE,
              "the server has no heap left for the old values that were overwritten while it sent"
                  + " the initial state"));
    }
  }

  @Override
  WatchReply reply(Refusal.Builder refusal) {
    return WatchReply.newBuilder().setRefusal(refusal).build();
  }

  @Override
  void end() {
    pages = null;
    watches.ended(this);
    super.end();
  }
}
