package io.ratiskv.service.client;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.ratis.Raft;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.service.commit.Committer;
import io.ratiskv.service.commit.Refusals;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.decode.MalformedException;
import io.ratiskv.statemachine.core.decode.OperationDecoder;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import org.apache.ratis.thirdparty.com.google.common.collect.LinkedHashMultimap;
import org.apache.ratis.thirdparty.com.google.common.collect.Multimap;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCallStreamObserver;
import org.jspecify.annotations.Nullable;

/**
 * The views that clients keep open for several reads. One call holds a view, and each {@link
 * ViewRead} names it. Views are counted separately from scans, and those beyond the limit wait in
 * arrival order, unless their principal has only a few. The mutable fields are confined to the
 * registry's thread.
 */
final class Views extends RangeCalls<Views.View> {
  /** The limit on open, waiting and revoked views together. Clients retry beyond it. */
  private static final int MAX_CALLS = 10_000;

  /** A view has one deadline for all its pages, so it is throttled less than a scan. */
  private static final int PACE_SHARES = 2;

  /** With nested views, this many times the limit may be open. */
  private static final int MAX_NESTING = 5;

  /** A proxy ends a silent call, and thereby its view. Only tests change this. */
  volatile long keepaliveNanos = TimeUnit.SECONDS.toNanos(10);

  final Scans.Pace pace = Scans.Pace.ofThisMachine(PACE_SHARES);

  private final ServerIdentity identity;
  private final IntSupplier openScans;
  private final long nestedLimit;

  /** IDs are random, so that a read never finds the view of another server or an earlier start. */
  private final SecureRandom random = new SecureRandom();

  private final Map<Long, View> byId = new HashMap<>();

  /** The waiting views by principal. Their iteration order is that of their arrival. */
  private final Multimap<String, View> waiting = LinkedHashMultimap.create();

  /** The size of {@link #waiting}, for other threads. */
  private volatile int waitingCount;

  /** False until the first view, because a check can run before the constructor has finished. */
  private boolean isUsed;

  Views(
      ServerIdentity identity,
      Committer committer,
      Raft raft,
      RequestMetrics requests,
      int limit,
      IntSupplier openScans) {
    super("views", identity, committer, raft, requests, limit, Scans.CHECK_PERIOD);
    this.identity = identity;
    this.openScans = openScans;
    this.nestedLimit = (long) limit * MAX_NESTING;
  }

  /** Opens a view, queues it or rejects it. Called from the gRPC method handler. */
  void openView(ScanRequest request, Authorizer access, ServerCallStreamObserver<ScanReply> out) {
    View view = new View(request, out);
    start(view, access, view::enqueue);
  }

  /** Starts a read in a view, or rejects it. Called from the gRPC method handler. */
  void read(ScanRequest request, Authorizer access, ServerCallStreamObserver<ScanReply> out) {
    ViewRead read = new ViewRead(this, request, out);
    start(read, access, read::takeTurn);
  }

  private void start(Call<ScanReply> call, Authorizer access, Runnable firstStep) {
    call.attribute(access);
    call.listen();
    Refusal.Builder refusal = admit(call.range, access);
    if (refusal == null) {
      call.later(firstStep);
    } else {
      call.refused(refusal);
    }
  }

  private Refusal.@Nullable Builder admit(ScanRequest request, Authorizer access) {
    if (request.getStale() || request.hasConditions()) {
      return Refusals.of(Code.MALFORMED, "a view cannot be stale or have conditions");
    }
    try {
      checkKeys(request);
    } catch (MalformedException e) {
      return Refusals.of(e);
    }
    Refusal.Builder refusal = Refusals.wrongCluster(request.getCluster(), identity);
    if (refusal == null) {
      refusal = access.checkRateLimit(Math.max(1, request.getInView().getKeysCount()), false);
    }
    if (refusal == null) {
      refusal = checkAccess(request, access);
    }
    if (refusal == null && request.getSession() != 0) {
      refusal = access.checkSessionOwner(request.getSession());
    }
    return refusal == null ? committer.checkLeader() : refusal;
  }

  private static void checkKeys(ScanRequest request) throws MalformedException {
    OperationDecoder.checkKeyLength(request.getFrom().size());
    OperationDecoder.checkKeyLength(request.getEnd().size());
    List<ByteString> keys = request.getInView().getKeysList();
    if (keys.size() > Limits.MAX_BATCH_OPERATIONS) {
      throw new MalformedException(
          Code.TOO_MANY_OPERATIONS,
          "number of keys in a read",
          keys.size(),
          Limits.MAX_BATCH_OPERATIONS);
    }
    for (ByteString key : keys) {
      OperationDecoder.checkKey(key.size());
    }
  }

  private static Refusal.@Nullable Builder checkAccess(ScanRequest request, Authorizer access) {
    if (request.hasOpenView()) {
      return access.checkReadAccess();
    }
    List<ByteString> keys = request.getInView().getKeysList();
    if (keys.isEmpty()) {
      return access.checkRangeAccess(request);
    }
    return access.deniedReads(keys).isEmpty()
        ? null
        : Refusals.of(Code.DENIED, "the access rules do not permit reading one of the keys");
  }

  /** Returns a principal's view, or null if it has none with this ID. */
  @Nullable View find(long id, String principal) {
    View view = byId.get(id);
    return view != null && view.principal.equals(principal) ? view : null;
  }

  @Override
  void check() {
    if (isUsed) {
      List.copyOf(byId.values()).forEach(view -> view.run(view::check));
    }
  }

  /** Returns the number of views that wait for a turn. Thread-safe. */
  int waiting() {
    return waitingCount;
  }

  /** Opens the waiting views that fit, now that a view of this principal has ended. */
  private void admitWaiting(String principal) {
    while (waiting.containsKey(principal) && hasOwnPlace(principal)) {
      giveTurn(waiting.get(principal).iterator().next());
    }
    while (!waiting.isEmpty() && checkCapacity() == null) {
      giveTurn(waiting.values().iterator().next());
    }
  }

  private void giveTurn(View next) {
    waiting.remove(next.principal, next);
    waitingCount = waiting.size();
    addOpen(next);
    Refusal.Builder refusal = committer.offer(next);
    if (refusal != null) {
      next.refused(refusal);
    }
  }

  /** The call that holds one view. It outlives a revocation, so that reads learn the reason. */
  final class View extends RangeCalls.Call<ScanReply> {
    private final long startNanos = System.nanoTime();
    private long id;

    /** An unread scan, which retains the state. Null unless the view is open. */
    private @Nullable ScanPages frozen;

    private String revocation = "";

    private View(ScanRequest request, ServerCallStreamObserver<ScanReply> out) {
      super(Views.this, RequestMetrics.Kind.SCAN, request, out);
    }

    private void enqueue() {
      boolean hasOwnPlace = hasOwnPlace(principal);
      if (byId.size() >= MAX_CALLS && !hasOwnPlace) {
        end(Refusals.of(Code.OVERLOADED, byId.size() + 1L, MAX_CALLS));
        return;
      }
      isUsed = true;
      do {
        id = random.nextLong();
      } while (id == 0 || byId.putIfAbsent(id, this) != null);
      boolean isNested = range.getOpenView().getNested();
      if (hasOwnPlace || (isNested ? open.size() < nestedLimit : checkCapacity() == null)) {
        giveTurn(this);
      } else if (isNested) {
        // The client retries. In the queue, it would wait for the view that it holds itself.
        end(
            Refusals.of(
                Code.OVERLOADED,
                "nested read views have reached the limit of "
                    + nestedLimit
                    + " open ones; pass the outer view on instead"));
      } else {
        waiting.put(principal, this);
        waitingCount = waiting.size();
        send(ScanReply.getDefaultInstance());
      }
    }

    @Override
    public void serve(KvState state) {
      if (rejectIfTooEarly(state)) {
        return;
      }
      ScanPages found = new ScanPages(ScanRequest.getDefaultInstance(), state);
      ScanReply.Builder opened =
          ScanReply.newBuilder().setVersion(state.version()).setEpoch(state.clusterEpoch());
      later(
          found,
          () -> {
            frozen = found;
            send(opened.setView(id).build());
          });
    }

    /** Returns the view's state; null if it is not open, for example after a revocation. */
    @Nullable ScanPages frozen() {
      revokeIfOverLimit();
      return frozen;
    }

    /** Returns the limit that the view has exceeded, and the remedy; empty if there is none. */
    String revocation() {
      return revocation;
    }

    @Override
    void check() {
      long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
      Refusal.Builder deposed = committer.checkLeader();
      if (deposed != null) {
        end(deposed);
      } else if (Long.compareUnsigned(millis, range.getOpenView().getTimeoutMillis()) > 0) {
        end(Refusals.of(Code.UNAVAILABLE, "the view has reached its timeout"));
      } else {
        revokeIfOverLimit();
        if (System.nanoTime() - sentNanos >= keepaliveNanos && out.isReady()) {
          send(ScanReply.getDefaultInstance());
        }
      }
    }

    private void revokeIfOverLimit() {
      if (frozen == null) {
        return;
      }
      // Views count the scans but not the reverse, so views give way when the heap is short.
      long retained = frozen.retainedBytes(raft.state(), views + openScans.getAsInt());
      long allowed = maxRetainedBytes();
      if (frozen.isRevoked()) {
        revoke(
            "overwritten values exceed their limit on the server's disk, which is one copy of the"
                + " data plus 256 MiB, or half of the free space of a nearly full disk. Shorten the"
                + " function, or run it when there are fewer writes");
      } else if (retained > allowed) {
        revoke(
            "overwritten values take up to %d bytes of the server's heap, the limit is %d. Shorten the function or increase the server's heap"
                .formatted(retained, allowed));
      }
    }

    private void revoke(String why) {
      revocation = why;
      release();
    }

    /** Frees the state, and gives the view's place to the next. */
    private void release() {
      frozen = null;
      closeView();
      removeOpen(this);
      admitWaiting(principal);
    }

    /** Does nothing: the call's few small replies need no flow control. */
    @Override
    void proceed() {}

    @Override
    ScanReply reply(Refusal.Builder refusal) {
      return ScanReply.newBuilder().setRefusal(refusal).build();
    }

    @Override
    void end() {
      super.end();
      byId.remove(id);
      waiting.remove(principal, this);
      waitingCount = waiting.size();
      release();
    }
  }
}
