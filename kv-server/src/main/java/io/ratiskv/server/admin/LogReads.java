package io.ratiskv.server.admin;

import io.ratiskv.protocol.v1.ReadLogReply;
import io.ratiskv.protocol.v1.ReadLogRequest;
import io.ratiskv.ratis.server.AdminFailures;
import io.ratiskv.ratis.server.AppliedLog;
import io.ratiskv.server.monitor.StatusReport;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import io.ratiskv.statemachine.runtime.TaskMonitor;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;

/**
 * Serves the log to a continuous backup, and tracks how current that backup is. Reading a segment
 * blocks, so one dedicated thread serves all requests. Thread-safe.
 */
final class LogReads {
  private static final int MAX_PENDING = 8;

  private final Executor thread = DaemonThreads.pool("kv-read-log", 1);
  private final Semaphore pending = new Semaphore(MAX_PENDING);
  private final StatusReport status;
  private final AppliedLog log;

  LogReads(StatusReport status) {
    this.status = status;
    this.log = new AppliedLog(status.raft());
  }

  /** Serves a request asynchronously. */
  CompletableFuture<ReadLogReply> read(ReadLogRequest request) {
    if (request.getFirstIndex() < 0) {
      throw AdminFailures.refused(
          "first_index must be below 2^63, got " + Long.toUnsignedString(request.getFirstIndex()));
    }
    if (!pending.tryAcquire()) {
      throw AdminFailures.retryable("too many reads of the log are pending: limit " + MAX_PENDING);
    }
    return TaskMonitor.supplyAsync(() -> serve(request), thread)
        .whenComplete((reply, failure) -> pending.release());
  }

  private ReadLogReply serve(ReadLogRequest request) {
    try {
      long nowMillis = System.currentTimeMillis();
      boolean isReady = status.now().getReady();
      ReadLogReply.Builder reply = log.read(request.getFirstIndex());
      long copiedIndex = reply.getFirstIndex() - 1;
      status.backup().requested(request, nowMillis);
      if (isReady && request.getRestorable() && copiedIndex <= status.raft().lastIndex()) {
        status.backup().copied(copiedIndex, reply.getAppliedIndex(), nowMillis);
      }
      return reply.setReady(isReady).addAllEndpoints(status.raft().endpoints().values()).build();
    } catch (IOException | IllegalStateException e) {
      // Ratis throws the latter once it has closed its log.
      throw AdminFailures.retryable("cannot read the log: " + e.getMessage());
    }
  }
}
