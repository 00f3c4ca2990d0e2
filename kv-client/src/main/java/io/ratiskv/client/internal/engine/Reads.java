package io.ratiskv.client.internal.engine;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.Failure.Kind;
import io.ratiskv.client.internal.RefusalFailures;
import io.ratiskv.client.internal.leader.Backoff;
import io.ratiskv.client.internal.leader.Connection;
import io.ratiskv.client.internal.leader.Tuning;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Read;
import io.ratiskv.protocol.v1.ReadReply;
import io.ratiskv.protocol.v1.ReadResult;
import io.ratiskv.protocol.v1.Refusal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Sends the linearizable reads, those that skip the quorum check, or the stale gets. A read is
 * batched with other queued reads, and a linearizable one waits until the writes of its {@link
 * ReadOrder} have been sent. A read without a response is retried under a new ID, which is safe
 * because it has no side effects. Guarded by the engine's lock.
 */
final class Reads {
  /**
   * Reads that were sent together.
   *
   * @param reads those that still lack results; each is removed with its values when it has all
   * @param results one per key of all the reads that were sent; null until received
   */
  private record Request(
      long id,
      long session,
      long sentNanos,
      List<PendingRead> reads,
      List<@Nullable ReadResult> results) {
    /** Returns the position of the first result of {@link #reads}. */
    int begin() {
      int begin = results.size();
      for (PendingRead read : reads) {
        begin -= read.weight();
      }
      return begin;
    }

    long bufferedBytes() {
      return results.stream().mapToLong(one -> one == null ? 0 : one.getValue().size()).sum();
    }

    /** Drops the received values before a position. The rest of their results remains. */
    void dropValues(int end) {
      results
          .subList(0, end)
          .replaceAll(one ->
              one == null || one.getValue().isEmpty() ? one : one.toBuilder().clearValue().build());
    }
  }

  final CallQueue<PendingRead> queue = new CallQueue<>();
  final Backoff backoff;

  /** The requests in flight, by ID. Those of a closed stream remain until the next stream opens. */
  private final TreeMap<Long, Request> inFlight = new TreeMap<>();

  private final Completions completions;

  /** The writes that the reads must see; null unless they are linearizable. */
  private final @Nullable Writes writes;

  /** The instances whose incomplete reads count against one limit, including this one. */
  private List<Reads> sharers = List.of(this);

  private long lastId;

  /** The last request with a contended read. While it is in flight, later ones wait as it does. */
  private long lastContendedId;

  /** The last request that waits for all writes. No later request may overtake it. */
  private long lastWaitingId;

  /** Numbers the requests after {@code lastId}. Instances on one stream need disjoint IDs. */
  Reads(Completions completions, @Nullable Writes writes, Tuning tuning, long lastId) {
    this.completions = completions;
    this.writes = writes;
    this.backoff = new Backoff(tuning);
    this.lastId = lastId;
  }

  /** Makes instances share the limit on the values of incomplete reads. */
  static void shareLimit(List<Reads> all) {
    all.forEach(each -> each.sharers = all);
  }

  void add(PendingRead read) {
    if (read.keys().isEmpty()) {
      completions.settle(read, List.of(), null);
    } else {
      queue.add(read);
    }
  }

  /** Returns whether no read is queued or in flight. */
  boolean isEmpty() {
    return queue.isEmpty() && inFlight.isEmpty();
  }

  /** Requeues all in-flight reads, for a new stream. */
  void connected() {
    backoff.stop();
    while (!inFlight.isEmpty()) {
      requeue(inFlight.pollLastEntry().getValue());
    }
  }

  /** Requeues a request's reads at the head, because they were called before the queued reads. */
  private void requeue(Request request) {
    for (int i = request.reads.size() - 1; i >= 0; i--) {
      if (!request.reads.get(i).isSettled()) {
        queue.addFirst(request.reads.get(i));
      }
    }
  }

  /** Sends the reads that are due. Must be called after {@link Writes#pump}. */
  void pump(Connection to, long now) {
    while (!backoff.isOn(now) && isDue(to, now)) {
      boolean followsContended = inFlight.containsKey(lastContendedId);
      if (!followsContended && inFlight.containsKey(lastWaitingId)) {
        // If the next request waited too, a busy client would never overtake writes again.
        return;
      }
      long firstUnsent = writes == null ? Long.MAX_VALUE : writes.firstUnsentTicket(to);
      List<PendingRead> reads = queue.take(read -> read.afterTicket() < firstUnsent, now);
      if (reads.isEmpty()) {
        return;
      }
      int keys = 0;
      long afterTicket = 0;
      boolean isContended = false;
      for (PendingRead read : reads) {
        keys += read.weight();
        isContended |= writes != null && read.isContended();
        afterTicket = Math.max(afterTicket, read.afterTicket());
      }
      Request request =
          new Request(
              ++lastId,
              writes == null ? 0 : writes.sessionForReads(),
              now,
              new ArrayList<>(reads),
              Arrays.asList(new ReadResult[keys]));
      long after = writes == null || request.session == 0 ? 0 : writes.lastSequence(afterTicket);
      inFlight.put(request.id, request);
      boolean waits = isContended || followsContended;
      lastContendedId = isContended ? request.id : lastContendedId;
      lastWaitingId = waits ? request.id : lastWaitingId;
      to.send(request.id, now, () -> message(request, reads, after, waits));
    }
  }

  /** Returns whether reads are waiting, and pacing allows their batch. */
  boolean isDue(Connection to, long now) {
    long oldestSentNanos = inFlight.isEmpty() ? now : inFlight.firstEntry().getValue().sentNanos;
    return queue.isDue(inFlight.size(), oldestSentNanos, to.latencyNanos(), now);
  }

  /**
   * Builds the request. The transport calls this without the lock, so it reads only immutable
   * state.
   */
  private ClientMessage message(
      Request request, List<PendingRead> reads, long afterSequence, boolean waits) {
    Read.Builder read =
        Read.newBuilder()
            .setId(request.id)
            .setSession(request.session)
            .setAfterSequence(afterSequence)
            .setMayOvertake(writes != null && !waits);
    reads.forEach(call -> read.addAllKeys(call.keys()));
    if (reads.stream().anyMatch(PendingRead::knowsVersions)) {
      reads.forEach(call -> read.addAllKnownVersions(call.knownVersions()));
    }
    read.setSkipsQuorumCheck(reads.get(0).skipsQuorumCheck());
    ClientMessage.Builder message = ClientMessage.newBuilder();
    return (reads.get(0).isStale() ? message.setStaleRead(read) : message.setRead(read)).build();
  }

  private void end(Request request, Connection by) {
    inFlight.remove(request.id);
    by.end(request.id);
  }

  /** Handles one page of a request's results. */
  void onResponse(ReadReply reply, Connection by) {
    Request request = inFlight.get(reply.getId());
    if (request == null) {
      return;
    }
    backoff.reset();
    int first = reply.getFirst();
    int size = request.results.size();
    if (first < 0 || first > size - reply.getResultsCount()) {
      fail(
          request,
          new Failure(
              Kind.PROTOCOL,
              "invalid response: results at offset "
                  + first
                  + " don't fit a read of "
                  + size
                  + " keys"),
          by);
      return;
    }
    for (int i = 0; i < reply.getResultsCount(); i++) {
      request.results.set(first + i, reply.getResults(i));
    }
    boolean isComplete = true;
    int completed = 0;
    int next = request.begin();
    for (PendingRead read : request.reads) {
      read.setEpoch(by.epoch());
      isComplete &= settle(read, request.results, next, reply.getVersion());
      completed += isComplete ? 1 : 0;
      next += read.weight();
    }
    if (isComplete) {
      queue.answered(request.sentNanos);
      end(request, by);
    } else {
      // The values of a whole request may exceed the heap.
      request.reads.subList(0, completed).clear();
      PendingRead partial = request.reads.get(0);
      boolean needsValues = !partial.isSettled() && partial.droppedValues() == null;
      request.dropValues(request.begin() + (needsValues ? 0 : partial.weight()));
      limitBuffered();
    }
  }

  /** Drops the values of the largest incomplete read if those of all exceed the limit. */
  private void limitBuffered() {
    List<Request> all = sharers.stream().flatMap(each -> each.inFlight.values().stream()).toList();
    long bytes = all.stream().mapToLong(Request::bufferedBytes).sum();
    if (bytes > completions.maxReadBytes()) {
      Request largest = Collections.max(all, Comparator.comparingLong(Request::bufferedBytes));
      PendingRead read = largest.reads.get(0);
      String text =
          "the values of incomplete reads take %s bytes, limit %s; read fewer keys at a time"
              .formatted(bytes, completions.maxReadBytes());
      read.dropValues(new Failure(Kind.OVERLOADED, text));
      largest.dropValues(largest.begin() + read.weight());
    }
  }

  /**
   * Settles a read if all its results, starting at {@code begin}, have arrived; else returns false.
   */
  private boolean settle(
      PendingRead read, List<@Nullable ReadResult> results, int begin, long storeVersion) {
    List<ReadResult> own = new ArrayList<>(read.weight());
    Failure denial = null;
    for (int i = begin; i < begin + read.weight(); i++) {
      ReadResult result = results.get(i);
      if (result == null) {
        return false;
      }
      if (denial == null && result.getDenied()) {
        denial = read.denial(i - begin);
      }
      own.add(result);
    }
    read.setStoreVersion(storeVersion);
    completions.settle(read, own, denial);
    return true;
  }

  private void fail(Request request, Failure why, Connection by) {
    end(request, by);
    request.reads.forEach(read -> completions.fail(read, why));
  }

  void onRefusal(Refusal refusal, Connection by, long now) {
    Request request = inFlight.get(refusal.getRead());
    if (request == null) {
      return;
    }
    if (writes != null && refusal.getCode() == Code.SESSION_EXPIRED) {
      // The session's writes can no longer be applied, so the read need not wait for them.
      writes.expire(request.session, by);
    } else if (!RefusalFailures.isRetryable(refusal.getCode())) {
      fail(request, RefusalFailures.failure(refusal), by);
      return;
    }
    end(request, by);
    backoff.start(now);
    requeue(request);
  }
}
