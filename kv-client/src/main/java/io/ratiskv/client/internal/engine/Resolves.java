package io.ratiskv.client.internal.engine;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.Failure.Kind;
import io.ratiskv.client.internal.RefusalFailures;
import io.ratiskv.client.internal.leader.Backoff;
import io.ratiskv.client.internal.leader.Connection;
import io.ratiskv.client.internal.leader.Tuning;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Refusal;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Determines the outcomes of writes. If this client has the write's batch in flight, a resolve
 * waits for the response, and fences the batch only once no caller waits for it, because all
 * operations of a batch share one outcome. For any other batch it sends a fence immediately.
 * Guarded by the engine's lock.
 */
final class Resolves {
  private static final int MAX_CACHED = 1024;

  /** The resolves that wait for the fence of one batch. */
  private static final class Request {
    private final BatchId batch;
    private final Set<PendingResolve> resolves = new LinkedHashSet<>();

    /** The earliest unsettled batch of the session, as reported by a refusal; 0 if not known. */
    private long blockedBy;

    Request(BatchId batch) {
      this.batch = batch;
    }
  }

  /** The pending requests in sending order. A rejected request moves to the end. */
  private final Map<BatchId, Request> requests = new LinkedHashMap<>();

  /**
   * The most recent outcomes that no caller received, cached for later resolves, because the
   * servers discard a reply once the client has acknowledged it.
   */
  private final Map<WriteId, WriteOutcome> cached = new LinkedHashMap<>();

  private final Completions completions;
  private final Backoff backoff;

  Resolves(Completions completions, Tuning tuning) {
    this.completions = completions;
    this.backoff = new Backoff(tuning);
  }

  void add(PendingResolve resolve) {
    WriteOutcome known = cached.get(resolve.id());
    if (known == null) {
      requests.computeIfAbsent(resolve.id().batch(), Request::new).resolves.add(resolve);
    } else {
      completions.settle(resolve, known, null);
    }
  }

  /** Returns the result for a write whose outcome can no longer be determined. */
  static WriteOutcome lost(String why) {
    return WriteOutcome.of(new Failure(Kind.SESSION_EXPIRED, why));
  }

  /** Caches an outcome, unless it is {@linkplain #lost lost}, which is not a final result. */
  void remember(WriteId id, WriteOutcome outcome) {
    if (outcome.failure() == null || outcome.failure().kind() != Kind.SESSION_EXPIRED) {
      cached.putIfAbsent(id, outcome);
      if (cached.size() > MAX_CACHED) {
        cached.remove(cached.keySet().iterator().next());
      }
    }
  }

  /**
   * Removes a resolve that was given up, and its request if no other resolve waits for it.
   *
   * @param on the current connection, if there is one
   */
  void remove(PendingResolve resolve, @Nullable Connection on) {
    Request request = requests.get(resolve.id().batch());
    if (request != null && request.resolves.remove(resolve) && request.resolves.isEmpty()) {
      end(request, on);
    }
  }

  private void end(Request request, @Nullable Connection on) {
    requests.remove(request.batch);
    if (on != null) {
      on.end(request);
    }
  }

  long backoffEndOr(long moment) {
    // Without requests, the end of the backoff needs no tick.
    return requests.isEmpty() ? moment : backoff.endOr(moment);
  }

  /** Resets the backoff for a new stream, and drops the cached outcomes of other epochs. */
  void connected(Connection to) {
    backoff.stop();
    // After a restore, a cached outcome may no longer be true.
    cached.keySet().removeIf(id -> id.batch().epoch() != to.epoch());
  }

  /** Sends the fences that are due. Must be called before {@link Writes#pump}. */
  void pump(Connection to, Writes writes, long now) {
    if (requests.isEmpty()) {
      return;
    }
    boolean isBackingOff = backoff.isOn(now);
    for (Request request : List.copyOf(requests.values())) {
      BatchId batch = request.batch;
      WriteBatch own = writes.find(batch);
      if (batch.epoch() != to.epoch()) {
        settle(batch, position -> lost("the write is " + epochs(batch.epoch(), to)), to);
      } else if (writes.isUnsent(batch)) {
        settle(batch, position -> lost("this client has not sent such a request"), to);
      } else if (!isBackingOff && !to.awaits(request)) {
        if (own == null) {
          fence(request, to, now);
        } else if (!own.isAwaited()) {
          long firstUnanswered = writes.firstUnanswered();
          to.send(request, now, () -> own.fence(firstUnanswered));
        }
      }
    }
  }

  static String epochs(long epoch, Connection to) {
    return String.format(
        "from epoch %s, but the cluster is in epoch %s",
        Long.toUnsignedString(epoch), Long.toUnsignedString(to.epoch()));
  }

  /**
   * Fences a batch of another client. If an earlier batch blocks it, that one is fenced too, but
   * only after half of a caller's timeout has passed: if the session's own client is alive, it
   * settles the batch itself.
   */
  private static void fence(Request request, Connection to, long now) {
    BatchId batch = request.batch;
    if (request.blockedBy != 0
        && request.resolves.stream()
            .anyMatch(resolve -> now - resolve.createdNanos() >= resolve.timeoutNanos() / 2)) {
      BatchId earlier = new BatchId(batch.epoch(), batch.session(), request.blockedBy);
      to.send(() -> earlier.fence(0, 0));
    }
    to.send(request, now, () -> batch.fence(0, 0));
    request.blockedBy = 0;
  }

  /** Settles the resolves of a batch, of this client or another, whose outcome is now known. */
  void settle(BatchId batch, IntFunction<WriteOutcome> byPosition, Connection by) {
    Request request = requests.get(batch);
    if (request == null) {
      return;
    }
    end(request, by);
    backoff.reset();
    for (PendingResolve resolve : request.resolves) {
      WriteOutcome outcome = byPosition.apply(resolve.id().position());
      remember(resolve.id(), outcome);
      completions.settle(resolve, outcome, null);
    }
  }

  /** Handles the rejection of a batch's fence. */
  void onRefusal(BatchId batch, Refusal refusal, Connection by, long now) {
    Request request = requests.get(batch);
    if (request == null) {
      return;
    }
    if (refusal.getCode() == Code.SESSION_EXPIRED) {
      String why = "the session is gone: its client was closed or was out of contact for too long";
      settle(batch, position -> lost(why), by);
    } else if (refusal.getCode() == Code.STALE) {
      settle(batch, position -> lost("the servers no longer retain the result"), by);
    } else {
      end(request, by);
      if (RefusalFailures.isRetryable(refusal.getCode())) {
        long next = refusal.getCode() == Code.OUT_OF_ORDER ? refusal.getLimit() : 0;
        request.blockedBy = next < batch.sequence() ? next : 0;
        requests.put(batch, request);
        backoff.start(now);
      } else {
        Failure failure = RefusalFailures.failure(refusal);
        request.resolves.forEach(resolve -> completions.giveUp(resolve, failure));
      }
    }
  }
}
