package io.ratiskv.client.internal.engine;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.Failure.Kind;
import io.ratiskv.client.internal.Refusals;
import io.ratiskv.client.internal.leader.Backoff;
import io.ratiskv.client.internal.leader.Connection;
import io.ratiskv.client.internal.leader.Tuning;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Refusal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Settles resolves. If the write's batch is in flight in this client, a resolve waits for its
 * answer, and has the batch fenced once no caller waits for it. About any other batch it asks the
 * servers, with a fence. Guarded by the engine's lock.
 */
final class Resolves {
  private static final int MAX_KEPT = 1024;

  /** The resolves that wait for the fence of one batch. */
  private static final class Request {
    private final BatchId batch;
    private final List<PendingResolve> resolves = new ArrayList<>();

    /** The earliest unsettled batch of the session, as a refusal said; 0 if not known. */
    private long blockedBy;

    Request(BatchId batch) {
      this.batch = batch;
    }
  }

  /** Refused ones go to the end. */
  private final Map<BatchId, Request> requests = new LinkedHashMap<>();

  /**
   * The newest fates that no caller was told, for later resolves: the servers drop a reply once the
   * client has it.
   */
  private final Map<WriteId, Fate> kept = new LinkedHashMap<>();

  private final Completions completions;
  private final Backoff pause;

  Resolves(Completions completions, Tuning tuning) {
    this.completions = completions;
    this.pause = new Backoff(tuning);
  }

  void add(PendingResolve resolve) {
    Fate known = kept.get(resolve.id());
    if (known == null) {
      requests.computeIfAbsent(resolve.id().batch(), Request::new).resolves.add(resolve);
    } else {
      completions.settle(resolve, known, null);
    }
  }

  /** Nobody can tell what became of a write. */
  static Fate lost(String why) {
    return Fate.of(new Failure(Kind.SESSION_EXPIRED, why));
  }

  /** Ignores a lost one, which is no final answer. */
  void remember(WriteId id, Fate fate) {
    if (fate.failure() == null || fate.failure().kind() != Kind.SESSION_EXPIRED) {
      kept.putIfAbsent(id, fate);
      if (kept.size() > MAX_KEPT) {
        kept.remove(kept.keySet().iterator().next());
      }
    }
  }

  /**
   * Also forgets the requests for which nobody waits any more.
   *
   * @param on the present stream, if there is one
   */
  void removeSettled(@Nullable Connection on) {
    for (Request request : List.copyOf(requests.values())) {
      request.resolves.removeIf(PendingCall::isSettled);
      if (request.resolves.isEmpty()) {
        end(request, on);
      }
    }
  }

  private void end(Request request, @Nullable Connection on) {
    requests.remove(request.batch);
    if (on != null) {
      on.end(request);
    }
  }

  long pauseEndOr(long moment) {
    // If nobody waits for the end any more, nothing happens then.
    return requests.isEmpty() ? moment : pause.endOr(moment);
  }

  /** There is a new stream, on which nothing was sent yet. */
  void connected(Connection to) {
    pause.stop();
    // In another epoch, what was known may no longer be true.
    kept.keySet().removeIf(id -> id.batch().epoch() != to.epoch());
  }

  /** Called before {@link Writes#pump}. */
  void pump(Connection to, Writes writes, long now) {
    if (requests.isEmpty()) {
      return;
    }
    boolean pausing = pause.isOn(now);
    for (Request request : List.copyOf(requests.values())) {
      BatchId batch = request.batch;
      WriteBatch own = writes.find(batch);
      if (batch.epoch() != to.epoch()) {
        settle(batch, position -> lost("the write is " + epochs(batch.epoch(), to)), to);
      } else if (writes.isYetToUse(batch)) {
        settle(batch, position -> lost("this client has not sent such a request"), to);
      } else if (!pausing && !to.awaits(request)) {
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
   * not before half of some caller's time is over: if the session's own client is alive, it settles
   * the batch itself.
   */
  private static void fence(Request request, Connection to, long now) {
    BatchId batch = request.batch;
    if (request.blockedBy != 0
        && request.resolves.stream()
            .anyMatch(resolve -> now - resolve.madeNanos() >= resolve.timeoutNanos() / 2)) {
      BatchId earlier = new BatchId(batch.epoch(), batch.session(), request.blockedBy);
      to.send(() -> earlier.fence(0, 0));
    }
    to.send(request, now, () -> batch.fence(0, 0));
    request.blockedBy = 0;
  }

  /** It is known what became of a batch, of this client or another. */
  void settle(BatchId batch, IntFunction<Fate> byPosition, Connection by) {
    Request request = requests.get(batch);
    if (request == null) {
      return;
    }
    end(request, by);
    pause.reset();
    for (PendingResolve resolve : request.resolves) {
      Fate fate = byPosition.apply(resolve.id().position());
      remember(resolve.id(), fate);
      completions.settle(resolve, fate, null);
    }
  }

  /** The fence of a batch was refused. */
  void refused(BatchId batch, Refusal refusal, Connection by, long now) {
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
      if (Refusals.isRetryable(refusal.getCode())) {
        long next = refusal.getCode() == Code.OUT_OF_ORDER ? refusal.getLimit() : 0;
        request.blockedBy = next < batch.sequence() ? next : 0;
        requests.put(batch, request);
        pause.start(now);
      } else {
        Failure failure = Refusals.failure(refusal);
        request.resolves.forEach(resolve -> completions.giveUp(resolve, failure));
      }
    }
  }
}
