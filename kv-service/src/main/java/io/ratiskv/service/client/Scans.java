package io.ratiskv.service.client;

import com.sun.management.OperatingSystemMXBean;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.ratis.Raft;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.service.commit.ClusterClock;
import io.ratiskv.service.commit.Committer;
import io.ratiskv.service.commit.Refusals;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.decode.MalformedException;
import io.ratiskv.statemachine.core.decode.OperationDecoder;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.DoubleSupplier;
import java.util.function.LongBinaryOperator;
import java.util.function.LongSupplier;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCallStreamObserver;
import org.jspecify.annotations.Nullable;

/**
 * Serves the scans of all clients. The number of open scans is limited, because each retains the
 * values that were overwritten since it started; a scan that fits in one reply does not count.
 * Scans are throttled while there are writes ({@link Pace}). Thread-safe.
 */
public final class Scans extends RangeCalls<Scans.Scan> {
  /** The default time after which a scan is closed if its client has no room for a page. */
  public static final Duration TIMEOUT = Duration.ofMinutes(1);

  /** How often open scans are checked. Short, as writes can replace much of a small heap in 1 s. */
  static final Duration CHECK_PERIOD = Duration.ofMillis(200);

  private final Duration timeout;
  private final AtomicLong timeouts = new AtomicLong();

  /** Computes the delay between pages; tests replace it. Called only by the scan thread. */
  LongBinaryOperator pace = Pace.ofThisMachine(1)::delayNanos;

  /** Serves the requests that open or read a view. */
  final Views sharedViews;

  private final ClusterClock clusterClock;

  public Scans(
      ServerIdentity identity,
      Committer committer,
      Raft raft,
      ClusterClock clock,
      RequestMetrics requests,
      int limit,
      Duration timeout) {
    super("scans", identity, committer, raft, requests, limit, CHECK_PERIOD);
    this.timeout = timeout;
    this.clusterClock = clock;
    this.sharedViews = new Views(identity, committer, raft, requests, limit, open::size);
  }

  @Override
  public void close() {
    sharedViews.close();
    super.close();
  }

  /** Starts a scan, or rejects it. Called from the gRPC method handler. */
  void begin(ScanRequest request, Authorizer access, ServerCallStreamObserver<ScanReply> out) {
    List<Condition> conditions = List.of();
    Refusal.Builder refusal;
    try {
      conditions = OperationDecoder.scanConditions(request.getConditions());
      refusal = access.checkConditions(conditions);
    } catch (MalformedException e) {
      refusal = Refusals.of(e);
    }
    if (refusal == null && request.getSession() != 0) {
      refusal = access.checkSessionOwner(request.getSession());
    }
    Scan scan = new Scan(request, conditions, access, out);
    scan.listen();
    if (refusal == null) {
      begin(scan, access);
    } else {
      scan.refused(refusal);
    }
  }

  /** Returns the number of open views. */
  public int openViews() {
    return sharedViews.open();
  }

  /** Returns the number of views that wait because the limit is reached. */
  public int waitingViews() {
    return sharedViews.waiting();
  }

  /** Returns the total number of entries sent, including those of stale reads. */
  public long entries() {
    return requests.entriesScanned();
  }

  /** Returns the number of scans that timed out because their client read too slowly. */
  public long timeouts() {
    return timeouts.get();
  }

  /** One scan. It yields the shared thread after each page, so that other scans make progress. */
  final class Scan extends RangeCalls.Call<ScanReply> {
    private final List<Condition> conditions;
    private final Authorizer access;

    /** Null until the committer has provided the state, and after the scan is closed. */
    private @Nullable ScanPages pages;

    /** Whether the scan is waiting for its next turn, or for the delay between two pages. */
    private boolean isThrottled;

    private Scan(
        ScanRequest request,
        List<Condition> conditions,
        Authorizer access,
        ServerCallStreamObserver<ScanReply> out) {
      super(Scans.this, RequestMetrics.Kind.SCAN, request, out);
      this.conditions = conditions;
      this.access = access;
      // Lets the next page be built while the previous one is still being sent.
      out.setOnReadyThreshold(Limits.READ_PAGE_BYTES);
    }

    @Override
    public void serve(KvState state) {
      if (rejectIfTooEarly(state)) {
        return;
      }
      ScanPages found = new ScanPages(range, conditions, state, clusterClock.millis());
      later(
          found,
          () -> {
            pages = found;
            sentNanos = System.nanoTime();
            proceed();
          });
    }

    @Override
    void proceed() {
      if (pages == null || isThrottled || abortIfRevoked()) {
        return;
      }
      if (!out.isReady()) {
        register(this);
        return;
      }
      long begin = System.nanoTime();
      ScanReply page = tryNext(pages);
      if (page == null) {
        isThrottled = true;
        later(this::resume);
      } else if (page.getDone()) {
        requests.scanned(page.getEntriesCount());
        complete(page);
      } else if (register(this)) {
        requests.scanned(page.getEntriesCount());
        send(page);
        isThrottled = true;
        long delayNanos = pace.applyAsLong(System.nanoTime() - begin, requests.writes().count());
        var _ = thread.schedule(() -> run(this::resume), delayNanos, TimeUnit.NANOSECONDS);
      }
    }

    /** Ends the scan if it has lost its permission or its view. Returns whether it has ended. */
    private boolean abortIfRevoked() {
      Refusal.Builder denied = access.checkRangeAccess(range);
      if (denied != null) {
        end(denied);
      } else if (pages != null && pages.isRevoked()) {
        fail(
            Status.ABORTED.withDescription(
                "the server has no disk space left for the old values that were overwritten during"
                    + " the scan. Read faster or scan smaller ranges"));
      }
      return ended;
    }

    private void resume() {
      isThrottled = false;
      proceed();
    }

    @Override
    void check() {
      if (abortIfRevoked()) {
        return;
      }
      if (!out.isReady() && System.nanoTime() - sentNanos >= timeout.toNanos()) {
        timeouts.incrementAndGet();
        fail(
            Status.ABORTED.withDescription(
                "the scan was closed because the client read too slowly: no page could be sent for "
                    + timeout.toSeconds()
                    + " s. Read faster or scan smaller ranges"));
      } else if (pages != null && retainsTooMuch(pages)) {
        fail(
            Status.ABORTED.withDescription(
                "the server has no heap left for the old values that were overwritten during the"
                    + " scan. Read faster, scan smaller ranges or increase the server's heap"));
      }
    }

    @Override
    ScanReply reply(Refusal.Builder refusal) {
      return ScanReply.newBuilder().setRefusal(refusal).build();
    }

    @Override
    void end() {
      pages = null;
      super.end();
    }
  }

  /**
   * Throttles a server's scans so that they do not take CPU time from writes: an unthrottled scan
   * of a million keys cuts write throughput to a quarter. There is no delay while there are no
   * writes, or while a core is idle. Not thread-safe.
   */
  static final class Pace {
    /** How often the CPU load is sampled while scans are running. */
    private static final long LOAD_NANOS = Duration.ofMillis(100).toNanos();

    /** Throttled scans get one nanosecond of work per this many nanoseconds of elapsed time. */
    private static final long TIME_PER_WORK = 50;

    /** The maximum credit that idle time earns: enough for a burst of a few thousand entries. */
    private static final long MAX_CREDIT_NANOS = Duration.ofMillis(200).toNanos();

    /**
     * The maximum delay between pages, because some clients wait only one second for a page. A page
     * that took very long was probably stalled, for example by a GC pause, and used little CPU
     * time.
     */
    private static final long MAX_DELAY_NANOS = Duration.ofMillis(100).toNanos();

    private final int shares;
    private final int processors;
    private final DoubleSupplier load;
    private final LongSupplier clock;
    private long lastNanos;
    private long lastWrites;
    private long loadNanos;
    private boolean isCoreIdle;

    /** The delay that scans still owe; negative if they have credit from idle time. */
    private long owedNanos = -MAX_CREDIT_NANOS;

    /** Returns a throttle that allows {@code shares} times the usual work. */
    static Pace ofThisMachine(int shares) {
      // A runtime from jlink may lack the module. The machine then counts as busy.
      DoubleSupplier load =
          ModuleLayer.boot().findModule("jdk.management").isPresent()
              ? ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class)::getCpuLoad
              : () -> 1;
      return new Pace(shares, Runtime.getRuntime().availableProcessors(), load, System::nanoTime);
    }

    /**
     * Creates the throttle of one server.
     *
     * @param load supplies the CPU load since its last call, from 0 to 1; negative if unknown
     */
    Pace(int shares, int processors, DoubleSupplier load, LongSupplier clock) {
      this.shares = shares;
      this.processors = processors;
      this.load = load;
      this.clock = clock;
      this.lastNanos = clock.getAsLong();
      this.loadNanos = lastNanos;
    }

    /**
     * Returns the delay before the next page, in nanoseconds; zero or less if there is none. Call
     * it after each page except the last of a scan.
     *
     * @param workNanos the time spent on the page
     * @param writes the total number of writes so far
     */
    long delayNanos(long workNanos, long writes) {
      long now = clock.getAsLong();
      owedNanos = Math.max(owedNanos - (now - lastNanos), -MAX_CREDIT_NANOS);
      lastNanos = now;
      if (now - loadNanos >= LOAD_NANOS) {
        loadNanos = now;
        isCoreIdle = processors * (1 - load.getAsDouble()) >= 1;
      }
      if (!isCoreIdle && writes != lastWrites) {
        owedNanos =
            Math.min(owedNanos + workNanos * TIME_PER_WORK / shares, MAX_DELAY_NANOS / shares);
      }
      lastWrites = writes;
      return owedNanos;
    }
  }
}
