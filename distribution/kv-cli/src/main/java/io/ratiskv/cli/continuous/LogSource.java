package io.ratiskv.cli.continuous;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.client.AccessDeniedException;
import io.ratiskv.client.KvException;
import io.ratiskv.client.RefusedException;
import io.ratiskv.client.WrongClusterException;
import io.ratiskv.internal.AdminConnection;
import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.ReadLogReply;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Polls one server for log entries. Every server is polled, because that also keeps the hold on its
 * log, so a backup needs neither a leader nor a failover. One thread calls {@link #poll} and {@link
 * #close}; the other methods are thread-safe.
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
   * @param askedNanos when the request was sent
   * @param appliedIndex -1 unless the server is serving
   */
  record Status(
      State state,
      String problem,
      @Nullable KvException failure,
      List<String> members,
      long askedNanos,
      long appliedIndex) {}

  /**
   * What the sources of one backup share.
   *
   * @param servers a live view of their endpoints
   */
  record Shared(
      Function<String, AdminConnection> connector,
      LogCopy copy,
      Turn turn,
      BackupClock clock,
      Collection<String> servers,
      Consumer<String> notes) {}

  private final String endpoint;
  private final Shared shared;
  private volatile Status status = new Status(State.NOT_ASKED, "", null, List.of(), 0, -1);
  private @Nullable AdminConnection connection;
  private boolean isDiskFailing;
  private long askedNanos;

  /** Whether the server behind this connection has been compared with the copied history. */
  private boolean isCompared;

  LogSource(String endpoint, Shared shared) {
    this.endpoint = endpoint;
    this.shared = shared;
  }

  Status status() {
    return status;
  }

  /**
   * Asks the server once, and returns how long to wait until the next time.
   *
   * @throws CommandException if the backup cannot continue
   */
  Duration poll() throws InterruptedException {
    // A server that has been failing does not take the turn from the others.
    long turn = status.state() == State.SERVING ? shared.turn().take() : -1;
    askedNanos = shared.clock().nanos();
    long askedIndex = shared.copy().nextIndex();
    try {
      connection = connection == null ? shared.connector().apply(endpoint) : connection;
      return accept(
          connection.call(AdminGrpc.getReadLogMethod(), shared.copy().request(!isCompared)),
          askedIndex);
    } catch (WrongClusterException e) {
      return failed(State.OTHER_CLUSTER, CommandException.reason(e), e);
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

  private Duration accept(ReadLogReply reply, long askedIndex) throws IOException {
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
            State.SERVING,
            "",
            null,
            reply.getReady() ? reply.getEndpointsList() : List.of(),
            askedNanos,
            reply.getAppliedIndex());
    Duration duration = shared.clock().since(askedNanos);
    boolean wasCompared = isCompared;
    boolean isOvertaken = askedIndex < shared.copy().nextIndex();
    boolean isCurrent = shared.copy().add(endpoint, reply, shared.servers());
    isCompared |= isCurrent;
    isDiskFailing &= reply.getEntriesCount() == 0;
    // A reply that another has overtaken shows a slow server, and not a slow link.
    if (isCurrent && !isOvertaken && !LogCopy.isPurged(reply)) {
      shared.turn().replied(reply.getSerializedSize(), duration);
    }
    long nextIndex = shared.copy().nextIndex();
    boolean hasMore = reply.getEntriesCount() > 0 && nextIndex <= reply.getAppliedIndex();
    boolean wasComparison = !wasCompared && reply.getFirstIndex() < askedIndex;
    // A comparison does not tell the server how far the copy is.
    if (isCurrent && (wasComparison || (hasMore && askedIndex < nextIndex))) {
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
    status = new Status(state, problem, failure, List.of(), askedNanos, -1);
    close();
    return RETRY_DELAY;
  }

  /** Closes the connection, and withdraws what the server has confirmed. */
  void close() {
    shared.copy().confirmations().forget(endpoint);
    disconnect();
  }

  private void disconnect() {
    isCompared = false;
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
            status.problem()
                + (status.failure() == null
                    ? ". Keep this directory, and give that cluster a new one"
                    : ""))
        : new CommandException(ExitCode.NOT_APPLIED, status.problem());
  }
}
