package io.ratiskv.redis;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.AsyncKvClient;
import io.ratiskv.client.Entry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.Scan;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Collects the keys for KEYS and SCAN within bounded memory. The size of a listing is unknown until
 * it ends, so all start at once and share 1/32 of the heap. One that outgrows it starts again, in
 * turn with the other large ones. A long listing regularly yields the event loop to the other
 * clients. Confined to the event loop.
 */
final class Listings {
  /** A listing up to this size never waits for others. */
  private static final long SMALL_BYTES = 16 << 10;

  private static final long MAX_KEY_BYTES = 64L << 20;

  /** The number of keys that a listing requests from its scan at a time. */
  private static final int BATCH_KEYS = 32;

  /** The {@link Glob#steps} after which a listing yields the event loop: about a millisecond. */
  private static final long SLICE_STEPS = 1 << 20;

  /** The cost of receiving a key, in the same steps. */
  private static final long KEY_STEPS = 100;

  private final AsyncKvClient kv;
  private final ScheduledExecutorService loop;
  private final long maxSharedBytes;
  private final long maxReplyBytes;
  private long sharedBytes;

  /** The large listings that wait. A connection has at most one. */
  private final List<Turn> turns = new ArrayList<>();

  private boolean isTurnRunning;

  private record Turn(BooleanSupplier yields, CompletableFuture<Boolean> start) {}

  /**
   * The result of a listing.
   *
   * @param keys the keys that match
   * @param bytes their total length
   * @param listed the number of keys that were examined
   * @param last the last of those
   */
  @SuppressWarnings("ArrayRecordComponent") // Pages are never compared.
  record Page(List<byte[]> keys, long bytes, long listed, byte[] last) {}

  /** Ends a listing for which the shared memory is too small. */
  private static final class OutgrownException extends RuntimeException {
    private static final long serialVersionUID = 1;

    OutgrownException() {
      super("the listing must wait for its turn", null, false, false);
    }
  }

  Listings(
      AsyncKvClient kv, ScheduledExecutorService loop, long maxSharedBytes, long maxReplyBytes) {
    this.kv = kv;
    this.loop = loop;
    this.maxSharedBytes = maxSharedBytes;
    this.maxReplyBytes = maxReplyBytes;
  }

  /** Counts all keys, which takes no memory. */
  CompletableFuture<Long> count() {
    return kv.count(KeyRange.all());
  }

  /**
   * Lists the keys of a scan that match a pattern. Fails with a {@link CommandError} if they alone
   * exceed the limit for a reply.
   *
   * @param pageBytes the listing ends with the key that exceeds this size
   * @param isWanted whether the client is still connected
   * @param yields whether later listings go first, because the client may have given up
   */
  CompletableFuture<Page> list(
      Scan scan, Glob glob, long pageBytes, BooleanSupplier isWanted, BooleanSupplier yields) {
    Supplier<CompletableFuture<Page>> alone =
        () ->
            isWanted.getAsBoolean()
                ? new Collector(glob, pageBytes, false).run(scan)
                : CompletableFuture.failedFuture(new CommandError("ERR the connection is closed"));
    return new Collector(glob, pageBytes, true)
        .run(scan)
        .exceptionallyCompose(failure ->
            failure instanceof OutgrownException
                ? inTurn(yields, alone)
                : CompletableFuture.failedFuture(failure));
  }

  private CompletableFuture<Page> inTurn(
      BooleanSupplier yields, Supplier<CompletableFuture<Page>> listing) {
    Turn turn = new Turn(yields, new CompletableFuture<>());
    turns.add(turn);
    if (!isTurnRunning) {
      startNextTurn();
    }
    return turn.start
        .thenComposeAsync(started -> listing.get(), loop)
        .whenComplete((page, failure) -> startNextTurn());
  }

  /** Starts the oldest turn that does not yield, or else the oldest. */
  private void startNextTurn() {
    isTurnRunning = !turns.isEmpty();
    if (isTurnRunning) {
      Turn next =
          turns.stream()
              .filter(turn -> !turn.yields.getAsBoolean())
              .findFirst()
              .orElse(turns.get(0));
      turns.remove(next);
      next.start.complete(true);
    }
  }

  /** One attempt at a listing. */
  private final class Collector implements Flow.Subscriber<Entry> {
    private final Glob glob;
    private final long pageBytes;
    private final boolean isShared;
    private final List<byte[]> keys = new ArrayList<>();
    private final CompletableFuture<Page> end = new CompletableFuture<>();
    private byte[] last = new byte[0];
    private long listed;
    private long bytes;
    private long heldBytes;
    private long steps;
    private Flow.@Nullable Subscription subscription;

    Collector(Glob glob, long pageBytes, boolean isShared) {
      this.glob = glob;
      this.pageBytes = pageBytes;
      this.isShared = isShared;
    }

    CompletableFuture<Page> run(Scan scan) {
      kv.scan(scan.keysOnly()).subscribe(this);
      return end;
    }

    @Override
    public void onSubscribe(Flow.Subscription scan) {
      // Cancel the scan if the page ends early at a size limit.
      var _ = end.whenComplete((result, failure) -> scan.cancel());
      subscription = scan;
      scan.request(BATCH_KEYS);
    }

    @Override
    public void onNext(Entry entry) {
      if (end.isDone()) {
        return;
      }
      last = entry.key();
      listed++;
      steps += KEY_STEPS + glob.steps(last);
      if (glob.matches(last)) {
        addLast();
      }
      if (listed % BATCH_KEYS == 0 && !end.isDone()) {
        requestBatch();
      }
    }

    private void requestBatch() {
      if (steps < SLICE_STEPS) {
        requireNonNull(subscription).request(BATCH_KEYS);
      } else {
        steps = 0;
        // Unlike a submitted task, a scheduled one runs only after the loop has served its sockets.
        var _ = loop.schedule(this::requestBatch, 0, TimeUnit.NANOSECONDS);
      }
    }

    private void addLast() {
      keys.add(last);
      bytes += last.length;
      hold(Reply.STRING_OVERHEAD_BYTES + last.length);
      if (bytes > MAX_KEY_BYTES) {
        onError(
            new CommandError("ERR the matching keys exceed " + MAX_KEY_BYTES + " bytes; use SCAN"));
      } else if (heldBytes > maxReplyBytes) {
        onError(
            new CommandError(
                "ERR the reply takes at least %d bytes, limit %d; use SCAN"
                    .formatted(heldBytes, maxReplyBytes)));
      } else if (bytes > pageBytes) {
        onComplete();
      } else if (isShared && sharedBytes > maxSharedBytes && heldBytes > SMALL_BYTES) {
        onError(new OutgrownException());
      }
    }

    private void hold(long more) {
      heldBytes += more;
      sharedBytes += isShared ? more : 0;
    }

    @Override
    public void onError(Throwable failure) {
      hold(-heldBytes);
      end.completeExceptionally(failure);
    }

    @Override
    public void onComplete() {
      hold(-heldBytes);
      end.complete(new Page(keys, bytes, listed, last));
    }
  }
}
