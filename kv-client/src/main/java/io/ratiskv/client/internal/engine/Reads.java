package io.ratiskv.client.internal.engine;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.Failure.Kind;
import io.ratiskv.client.internal.Refusals;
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
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Sends the reads. A read waits until the writes called before it have been sent, and travels with
 * other waiting reads. If it isn't answered it is sent again under another id, since it has no
 * effect. Guarded by the engine's lock.
 */
final class Reads {
  /**
   * Reads that were sent together.
   *
   * @param results for the keys of all reads; null for those that are missing
   */
  private record Request(
      long id,
      long session,
      long sentNanos,
      List<PendingRead> reads,
      List<@Nullable ReadResult> results) {}

  final CallQueue<PendingRead> queue = new CallQueue<>();
  final Backoff pause;

  /** By their ids. Also those of the last stream, until there is another. */
  private final TreeMap<Long, Request> unanswered = new TreeMap<>();

  private final Completions completions;
  private long lastId;

  Reads(Completions completions, Tuning tuning) {
    this.completions = completions;
    this.pause = new Backoff(tuning);
  }

  void add(PendingRead read) {
    if (read.keys().isEmpty()) {
      completions.settle(read, List.of(), null);
    } else {
      queue.add(read);
    }
  }

  /** There is a new stream, on which nothing was sent yet. */
  void connected() {
    pause.stop();
    while (!unanswered.isEmpty()) {
      putBack(unanswered.pollLastEntry().getValue());
    }
  }

  /** Puts its reads first: they were called before those that wait. */
  private void putBack(Request request) {
    for (int i = request.reads.size() - 1; i >= 0; i--) {
      if (!request.reads.get(i).isSettled()) {
        queue.addFirst(request.reads.get(i));
      }
    }
  }

  /** Called after {@link Writes#pump}. */
  void pump(Connection to, Writes writes, long now) {
    while (!pause.isOn(now)
        && queue.isDue(unanswered.size(), oldestSentNanos(now), to.latencyNanos(), now)
        && writes.areUnderWay(to)) {
      List<PendingRead> reads = queue.take(read -> !writes.holdBack(read), now);
      if (reads.isEmpty()) {
        return;
      }
      int keys = reads.stream().mapToInt(PendingRead::weight).sum();
      Request request =
          new Request(
              ++lastId, writes.sessionForReads(), now, reads, Arrays.asList(new ReadResult[keys]));
      long after = request.session == 0 ? 0 : writes.lastSequence();
      unanswered.put(request.id, request);
      to.send(request.id, now, () -> message(request, after));
    }
  }

  private long oldestSentNanos(long now) {
    return unanswered.isEmpty() ? now : unanswered.firstEntry().getValue().sentNanos;
  }

  /** Called by the transport without the lock: uses only what never changes. */
  private static ClientMessage message(Request request, long afterSequence) {
    Read.Builder read =
        Read.newBuilder()
            .setId(request.id)
            .setSession(request.session)
            .setAfterSequence(afterSequence);
    request.reads.forEach(call -> read.addAllKeys(call.keys()));
    return ClientMessage.newBuilder().setRead(read).build();
  }

  private void end(Request request, Connection by) {
    unanswered.remove(request.id);
    by.end(request.id);
  }

  /** Takes a page of the results of a request. */
  void answered(ReadReply reply, Connection by) {
    Request request = unanswered.get(reply.getId());
    if (request == null) {
      return;
    }
    pause.reset();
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
    boolean isWhole = true;
    int next = 0;
    for (PendingRead read : request.reads) {
      isWhole &= settle(read, request.results, next);
      next += read.weight();
    }
    if (isWhole) {
      end(request, by);
    }
  }

  /** Settles the read whose results begin there, if all have come. Returns whether they have. */
  private boolean settle(PendingRead read, List<@Nullable ReadResult> results, int begin) {
    List<ReadResult> own = new ArrayList<>(read.weight());
    boolean isDenied = false;
    for (int i = begin; i < begin + read.weight(); i++) {
      ReadResult result = results.get(i);
      if (result == null) {
        return false;
      }
      isDenied |= result.getDenied();
      own.add(result);
    }
    completions.settle(read, own, isDenied ? Refusals.FORBIDDEN : null);
    return true;
  }

  private void fail(Request request, Failure why, Connection by) {
    end(request, by);
    request.reads.forEach(read -> completions.fail(read, why));
  }

  void refused(Refusal refusal, Writes writes, Connection by, long now) {
    Request request = unanswered.get(refusal.getRead());
    if (request == null) {
      return;
    }
    if (refusal.getCode() == Code.SESSION_EXPIRED) {
      // No write of the session can be applied any more, so the read needn't wait for one.
      writes.expire(request.session, by);
    } else if (!Refusals.isRetryable(refusal.getCode())) {
      fail(request, Refusals.failure(refusal), by);
      return;
    }
    end(request, by);
    pause.start(now);
    putBack(request);
  }
}
