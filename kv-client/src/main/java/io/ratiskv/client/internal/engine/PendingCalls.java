package io.ratiskv.client.internal.engine;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.leader.Connection;
import io.ratiskv.client.internal.leader.Tuning;
import io.ratiskv.protocol.v1.BatchReply;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Fenced;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ServerMessage;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * All calls that aren't settled: writes, reads and resolves. Gives each of them what the leader
 * says of it. Guarded by the engine's lock.
 */
final class PendingCalls {
  /** Stands for any longer timeout, which could overflow the clock. */
  private static final long FAR_NANOS = TimeUnit.HOURS.toNanos(1);

  private final Completions completions;
  private final Resolves resolves;
  private final Writes writes;
  private final Reads reads;

  /** In call order. Settled calls are removed by the next tick, or earlier from the head. */
  private final ArrayDeque<PendingCall<?>> calls = new ArrayDeque<>();

  /** No later than the earliest deadline of {@link #calls}. */
  private long deadlineNanos = System.nanoTime() + FAR_NANOS;

  private long lastTicket;
  private boolean sessionClosed;

  PendingCalls(Completions completions, Tuning tuning) {
    this.completions = completions;
    resolves = new Resolves(completions, tuning);
    writes = new Writes(completions, resolves, tuning);
    reads = new Reads(completions, tuning);
  }

  void add(PendingCall<?> call) {
    while (!calls.isEmpty() && calls.element().isSettled()) {
      calls.remove();
    }
    calls.add(call);
    includeDeadline(call, call.madeNanos());
    call.setTicket(++lastTicket);
    if (call instanceof PendingWrite write) {
      writes.add(write);
    } else if (call instanceof PendingRead read) {
      reads.add(read);
    } else if (call instanceof PendingResolve resolve) {
      resolves.add(resolve);
    }
  }

  private void includeDeadline(PendingCall<?> call, long now) {
    long left = call.timeoutNanos() - (now - call.madeNanos());
    deadlineNanos = now + Math.min(left, deadlineNanos - now);
  }

  /** Returns a time up to which no call times out. */
  long deadlineNanos() {
    return deadlineNanos;
  }

  /** Whether there is nothing for the next tick to look at. */
  boolean isEmpty() {
    return calls.isEmpty();
  }

  /** Whether there are calls to send, or a session to keep alive. */
  boolean needConnection() {
    return completions.unsettled() > 0 || writes.hasSession();
  }

  /** When the next pause ends; the given moment if that is earlier. */
  long pauseEndOr(long moment, long now) {
    long paced = reads.queue.dueOr(writes.queue.dueOr(moment, now), now);
    return resolves.pauseEndOr(reads.pause.endOr(writes.pause.endOr(paced)));
  }

  /** Returns whether the waiting writes or reads fill a batch. */
  boolean hasFullBatch() {
    return writes.queue.isFull() || reads.queue.isFull();
  }

  /** There is a new stream to the leader: what was in flight has to be sent again. */
  void connected(Connection to) {
    resolves.connected(to);
    writes.connected(to);
    reads.connected();
  }

  void pump(Connection to, long now) {
    resolves.pump(to, writes, now);
    writes.pump(to, now);
    reads.pump(to, writes, now);
  }

  /**
   * Fails calls, and forgets those that are settled. Their requests go on.
   *
   * @param reason null for a call that goes on
   * @param on the present stream, if there is one
   */
  void fail(Function<PendingCall<?>, @Nullable Failure> reason, @Nullable Connection on) {
    int before = completions.unsettled();
    long now = System.nanoTime();
    deadlineNanos = now + FAR_NANOS;
    calls.removeIf(
        call -> {
          Failure why = call.isSettled() ? null : reason.apply(call);
          if (why != null) {
            completions.giveUp(call, why);
          } else if (!call.isSettled()) {
            includeDeadline(call, now);
          }
          return call.isSettled();
        });
    if (completions.unsettled() < before) {
      writes.queue.removeSettled();
      reads.queue.removeSettled();
      resolves.removeSettled(on);
    }
  }

  void received(Connection from, ServerMessage message, long now) {
    switch (message.getKindCase()) {
      case OPENED -> writes.opened(message.getOpened(), from);
      case APPLIED -> {
        BatchReply reply = message.getApplied();
        answered(
            new BatchId(from.epoch(), reply.getSession(), reply.getSequence()),
            new BatchAnswer(reply.getResult()),
            from);
      }
      case FENCED -> {
        Fenced fenced = message.getFenced();
        answered(
            new BatchId(from.epoch(), fenced.getSession(), fenced.getSequence()),
            BatchAnswer.FENCED,
            from);
      }
      case READ -> reads.answered(message.getRead(), from);
      case CLOSED -> sessionClosed = true;
      case REFUSAL -> refused(message.getRefusal(), from, now);
      case WELCOME, PROGRESS, KIND_NOT_SET -> {
        // It is about no request, or of a kind that only a newer client knows.
      }
    }
  }

  private void answered(BatchId batch, BatchAnswer answer, Connection by) {
    writes.answered(batch, answer, by);
    resolves.settle(batch, answer::fate, by);
  }

  private void refused(Refusal refusal, Connection by, long now) {
    switch (refusal.getSubjectCase()) {
      case NONCE -> writes.openRefused(refusal, by, now);
      case SEQUENCE, FENCE -> {
        long sequence = refusal.hasFence() ? refusal.getFence() : refusal.getSequence();
        BatchId batch = new BatchId(by.epoch(), refusal.getSession(), sequence);
        if (refusal.getCode() == Code.FENCED) {
          answered(batch, BatchAnswer.FENCED, by);
          return;
        }
        if (refusal.getCode() == Code.SESSION_EXPIRED) {
          writes.expire(refusal.getSession(), by);
        }
        if (refusal.hasFence()) {
          resolves.refused(batch, refusal, by, now);
        } else {
          writes.refused(batch, refusal, by, now);
        }
      }
      case READ -> reads.refused(refusal, writes, by, now);
      case CLOSING -> sessionClosed = true;
      case SUBJECT_NOT_SET -> {
        // It was about the stream.
      }
    }
  }

  /** Ends the session, unless it has unknown outcomes. */
  void closeSession(@Nullable Connection to) {
    sessionClosed = to == null || !to.isReady() || !writes.close(to);
  }

  /** Whether there is no answer to {@link #closeSession} to wait for. */
  boolean isSessionClosed() {
    return sessionClosed;
  }
}
