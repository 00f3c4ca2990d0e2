package io.ratiskv.service.client;

import com.sun.management.OperatingSystemMXBean;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.service.commit.Committer;
import io.ratiskv.statemachine.core.KvState;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.DoubleSupplier;
import java.util.function.LongBinaryOperator;
import java.util.function.LongSupplier;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCallStreamObserver;
import org.jspecify.annotations.Nullable;

/**
 * The scans of all clients. Their number is limited, since each keeps the values that were replaced
 * since it began in memory; those that end with their first reply don't count. They rest between
 * their pages while there are writes ({@link Pace}). Any thread may call.
 */
public final class Scans extends RangeCalls<Scans.Scan> {
  /** How long a scan waits for a client that reads nothing, usually. */
  public static final Duration TIMEOUT = Duration.ofMinutes(1);

  /** Short, because writes can replace much of a small heap within a second. */
  private static final Duration CHECK_PERIOD = Duration.ofMillis(200);

  private final Duration timeout;
  private final AtomicLong entries = new AtomicLong();
  private final AtomicLong timeouts = new AtomicLong();

  /** {@link Pace#rest}, but for tests. Called only by the scans' thread. */
  LongBinaryOperator pace =
      new Pace(
              Runtime.getRuntime().availableProcessors(),
              ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class)::getCpuLoad,
              System::nanoTime)
          ::rest;

  public Scans(
      ServerIdentity identity,
      Committer committer,
      RequestMetrics requests,
      int limit,
      Duration timeout) {
    super("scans", identity, committer, requests, limit, CHECK_PERIOD);
    this.timeout = timeout;
  }

  /** Begins a scan, or refuses it. To be called while the call starts. */
  void begin(ScanRequest request, Authorizer access, ServerCallStreamObserver<ScanReply> out) {
    begin(new Scan(request, out), access);
  }

  /** Entries sent so far. */
  public long entries() {
    return entries.get();
  }

  /** How many scans ended because their client read nothing. */
  public long timeouts() {
    return timeouts.get();
  }

  /** One scan. It sends one page in each turn, so that other scans get their turns too. */
  final class Scan extends RangeCalls.Call<ScanReply> {
    /** Null before the first turn. */
    private @Nullable ScanPages pages;

    /** Between two pages, so that writes go on. */
    private boolean isResting;

    private Scan(ScanRequest request, ServerCallStreamObserver<ScanReply> out) {
      super(Scans.this, RequestMetrics.Kind.SCAN, request, out);
      // While a page is on its way, the next one is made.
      out.setOnReadyThreshold(Limits.READ_PAGE_BYTES);
    }

    @Override
    public void answered(KvState state) {
      ScanPages found = new ScanPages(range, state, committer.clock().millis());
      later(
          () -> {
            pages = found;
            sentNanos = System.nanoTime();
            proceed();
          });
    }

    @Override
    void proceed() {
      if (pages == null || isResting) {
        return;
      }
      if (!out.isReady()) {
        opens(this);
        return;
      }
      long begin = System.nanoTime();
      ScanReply page = pages.next();
      if (page.getDone()) {
        entries.addAndGet(page.getEntriesCount());
        complete(page);
      } else if (opens(this)) {
        entries.addAndGet(page.getEntriesCount());
        send(page);
        isResting = true;
        long rest = pace.applyAsLong(System.nanoTime() - begin, requests.writes().count());
        var unused = thread.schedule(() -> run(this::resume), rest, TimeUnit.NANOSECONDS);
      }
    }

    private void resume() {
      isResting = false;
      proceed();
    }

    @Override
    void check() {
      if (!out.isReady() && System.nanoTime() - sentNanos >= timeout.toNanos()) {
        timeouts.incrementAndGet();
        fail(
            Status.ABORTED.withDescription(
                "the scan was closed because the client read nothing for "
                    + timeout.toSeconds()
                    + " s"));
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
   * Says how long the scans of a server have to rest, so that they don't take processor time from
   * writes. They needn't while there are no writes, or a processor is free. Not thread-safe.
   */
  static final class Pace {
    /** How often the load is measured while there are scans. */
    private static final long LOAD_NANOS = Duration.ofMillis(100).toNanos();

    /** How much time has to pass for each nanosecond of work, the work included. */
    private static final long TIME_PER_WORK = 50;

    /** How long scans may have rested in advance: enough for some thousand entries at once. */
    private static final long SAVED_NANOS = Duration.ofMillis(200).toNanos();

    /**
     * A client waits for each page, some only for a second. Work that took long was mostly waiting
     * itself, for garbage collection for example.
     */
    private static final long MAX_REST_NANOS = Duration.ofMillis(100).toNanos();

    private final int processors;
    private final DoubleSupplier load;
    private final LongSupplier clock;
    private long lastNanos;
    private long lastWrites;
    private long loadNanos;
    private boolean isAnyFree;

    /** Negative if the scans have rested in advance. */
    private long restNanos = -SAVED_NANOS;

    /**
     * Creates the pace of one server.
     *
     * @param load which part of the processors' time was used since the last call; negative:
     *     unknown
     */
    Pace(int processors, DoubleSupplier load, LongSupplier clock) {
      this.processors = processors;
      this.load = load;
      this.clock = clock;
      this.lastNanos = clock.getAsLong();
      this.loadNanos = lastNanos;
    }

    /**
     * To be called after each page, except the last of a scan.
     *
     * @param workNanos how long it took
     * @param writes the number of writes so far
     * @return the time until the next page; zero or less: it may follow at once
     */
    long rest(long workNanos, long writes) {
      long now = clock.getAsLong();
      restNanos = Math.max(restNanos - (now - lastNanos), -SAVED_NANOS);
      lastNanos = now;
      if (now - loadNanos >= LOAD_NANOS) {
        loadNanos = now;
        isAnyFree = processors * (1 - load.getAsDouble()) >= 1;
      }
      if (!isAnyFree && writes != lastWrites) {
        restNanos = Math.min(restNanos + workNanos * TIME_PER_WORK, MAX_REST_NANOS);
      }
      lastWrites = writes;
      return restNanos;
    }
  }
}
