package io.ratiskv.cli.continuous;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.client.AccessDeniedException;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvException;
import io.ratiskv.client.RefusedException;
import io.ratiskv.internal.AdminConnection;
import io.ratiskv.internal.OperatorCalls;
import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.ReadLogReply;
import io.ratiskv.protocol.v1.ReadLogRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Polls one server for log entries. Every server is polled, because that also keeps the hold on its
 * log, so a backup needs neither a leader nor a failover. One thread calls {@link #run}; the other
 * methods are thread-safe.
 */
final class LogSource {
  private static final Duration INTERVAL = Duration.ofMillis(500);
  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  /** The result of the last request. */
  enum State {
    NOT_ASKED,
    SERVING,
    UNAVAILABLE,
    /** The server is too old, or the caller's role is not allowed. */
    REJECTED,
    OTHER_CLUSTER
  }

  /**
   * What a server has last reported.
   *
   * @param problem empty while it is serving
   * @param failure the error of the last request, if it had one
   * @param members the members' endpoints, if the server is serving and ready
   */
  record Status(State state, String problem, @Nullable KvException failure, List<String> members) {}

  /**
   * What the sources of one backup share.
   *
   * @param servers a live view of their endpoints
   */
  record Shared(
      KvAdmin admin, LogCopy copy, Turn turn, Collection<String> servers, Consumer<String> notes) {}

  private final String endpoint;
  private final Shared shared;
  private volatile Status status = new Status(State.NOT_ASKED, "", null, List.of());
  private @Nullable AdminConnection connection;
  private boolean isDiskFailing;

  LogSource(String endpoint, Shared shared) {
    this.endpoint = endpoint;
    this.shared = shared;
  }

  Status status() {
    return status;
  }

  /**
   * Polls until the thread is interrupted.
   *
   * @throws CommandException if the backup cannot continue
   */
  void run() throws InterruptedException {
    try {
      while (true) {
        Thread.sleep(poll().toMillis());
      }
    } finally {
      disconnect();
    }
  }

  /** Asks the server once, and returns how long to wait until the next time. */
  private Duration poll() throws InterruptedException {
    // A server that has been failing does not take the turn from the others.
    long turn = status.state() == State.SERVING ? shared.turn().take() : -1;
    try {
      connection =
          connection == null ? OperatorCalls.get().connect(shared.admin(), endpoint) : connection;
      LogCopy copy = shared.copy();
      ReadLogRequest request =
          ReadLogRequest.newBuilder()
              .setFirstIndex(copy.nextIndex())
              .setRestorable(copy.isRestorable())
              .build();
      return accept(connection.call(AdminGrpc.getReadLogMethod(), request));
    } catch (KvException e) {
      boolean isRejected = e instanceof RefusedException || e instanceof AccessDeniedException;
      return failed(isRejected ? State.REJECTED : State.UNAVAILABLE, CommandException.reason(e), e);
    } catch (IOException e) {
      if (!isDiskFailing && !Thread.currentThread().isInterrupted()) {
        shared
            .notes()
            .accept(
                "warning: cannot write the log, and will keep trying. If the disk is full, add space or lower --keep: "
                    + e);
      }
      isDiskFailing = true;
      return RETRY_DELAY.multipliedBy(5);
    } finally {
      shared.turn().end(turn);
    }
  }

  private Duration accept(ReadLogReply reply) throws IOException {
    if (!shared.copy().admits(reply.getEpoch())) {
      return failed(
          State.OTHER_CLUSTER,
          "%s belongs to another cluster, or to a restored one: its epoch is %s, not %s"
              .formatted(
                  endpoint,
                  Long.toUnsignedString(reply.getEpoch()),
                  Long.toUnsignedString(shared.copy().epoch())),
          null);
    }
    if (!status.problem().isEmpty()) {
      shared.notes().accept(endpoint + " responds again");
    }
    status =
        new Status(
            State.SERVING, "", null, reply.getReady() ? reply.getEndpointsList() : List.of());
    shared.copy().add(endpoint, reply, shared.servers());
    isDiskFailing &= reply.getEntriesCount() == 0;
    if (reply.getEntriesCount() > 0
        && reply.getFirstIndex() + reply.getEntriesCount() <= reply.getAppliedIndex()) {
      return Duration.ZERO;
    }
    if (!reply.getReady() || LogCopy.isPurged(reply)) {
      // A load balancer may choose a better server next time.
      disconnect();
      return RETRY_DELAY;
    }
    return INTERVAL;
  }

  private Duration failed(State state, String problem, @Nullable KvException failure) {
    if (state != status.state() && !Thread.currentThread().isInterrupted()) {
      shared.notes().accept("warning: " + problem);
    }
    status = new Status(state, problem, failure, List.of());
    disconnect();
    return RETRY_DELAY;
  }

  private void disconnect() {
    if (connection != null) {
      connection.close();
      connection = null;
    }
  }

  /** Returns the error with which a backup ends if no server can serve it. */
  static CommandException failure(Status status) {
    return status.state() == State.OTHER_CLUSTER
        ? new CommandException(
            ExitCode.DATA_UNUSABLE,
            status.problem() + ". Keep this directory, and give that cluster a new one")
        : new CommandException(ExitCode.NOT_APPLIED, status.problem());
  }
}
