package io.ratiskv.cli.cluster;

import static java.util.Objects.requireNonNull;

import io.ratiskv.cli.connection.ConnectionOptions;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.DurationConverter;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.console.TerminalStream;
import io.ratiskv.client.AccessDeniedException;
import io.ratiskv.client.ClusterMembers;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvException;
import io.ratiskv.client.ServerStatus;
import io.ratiskv.protocol.ClusterIdentity;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "status",
    header = "Shows the status of each server.",
    description = {
      "The table shows the servers of --endpoints and all other members, so one endpoint is"
          + " enough. --json and the exit code cover only the servers of --endpoints: the exit code"
          + " is 0 if a majority of them responds and agrees on a leader that is ready, and all"
          + " have one epoch. It is not 0 if the access rules of two servers in the output have"
          + " differed for more than a minute.",
      "Below the table, 'releases' shows what each server runs, and 'ID leads' names the leader.",
      "With --wait, --json and the exit code cover all members. The exit code is 0 if all follow one leader that"
          + " accepts writes, and none lags far behind or is still being added.",
      "",
      "COMMIT, APPLIED and SNAPSHOT are log indices. DUPLICATES counts retried batches that were"
          + " deduplicated. DIGEST is a hash of the applied state; it is equal on all servers at"
          + " the same index. During writes, that index can differ from APPLIED, so only the line"
          + " 'DIGESTS DIFFER' reports different data."
    },
    footer = {
      "",
      "Examples:",
      "  kv status --endpoints kv1:7001,kv2:7001,kv3:7001",
      "Refresh continuously, with throughput:",
      "  kv status --watch",
      "Wait before stopping the next server:",
      "  kv status --wait 1m"
    })
public final class StatusCommand implements Callable<Integer> {
  private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("HH:mm:ss");

  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  private final Shell shell;

  @Mixin private ConnectionOptions connection = new ConnectionOptions();

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      converter = DurationConverter.class,
      description = "Timeout for each server. Default: 5s.")
  private Duration timeout = Duration.ofSeconds(5);

  @Option(
      names = "--watch",
      paramLabel = "TIME",
      arity = "0..1",
      fallbackValue = "2s",
      converter = DurationConverter.class,
      description = "Refresh at this interval until Ctrl-C. Without TIME, the interval is 2s.")
  private @Nullable Duration period;

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      converter = DurationConverter.class,
      description =
          "Wait up to this long until all members follow one leader that accepts writes, lag by at"
              + " most "
              + ClusterView.MAX_LAG_ENTRIES
              + " log entries, and have a vote.")
  private @Nullable Duration longest;

  @Option(names = "--json", description = "Print one JSON object per server and line.")
  private boolean json;

  public StatusCommand(Shell shell) {
    this.shell = shell;
  }

  @Override
  public Integer call() {
    List<String> servers = connection.endpoints();
    if (period != null && longest != null) {
      throw new CommandException(ExitCode.USAGE, "--watch and --wait cannot be combined");
    }
    if (longest != null) {
      return await(servers, longest).number();
    }
    return (period == null ? showCluster(ask(servers), "") : watch(servers, period)).number();
  }

  /** Polls until all members are ready or the wait times out, then prints the last responses. */
  private ExitCode await(List<String> servers, Duration wait) {
    long start = System.nanoTime();
    while (true) {
      List<StatusResponse> named = ask(servers);
      List<StatusResponse> responses = named;
      boolean acceptsWrites = true;
      String problem = "";
      StatusResponse via = bestInformed(named);
      if (via != null) {
        try (KvAdmin admin = connection.admin(timeout)) {
          responses = askMembers(admin, named, via);
        } catch (AccessDeniedException e) {
          problem = "asked only the servers of --endpoints: " + CommandException.reason(e);
        } catch (KvException e) {
          acceptsWrites = false;
          problem = "the leader does not accept writes: " + CommandException.reason(e);
        }
      }
      if (ClusterView.of(named).isSplit()) {
        return show(named, "");
      }
      boolean isComplete = acceptsWrites && ClusterView.of(responses).isComplete();
      if (isComplete || System.nanoTime() - start >= wait.toNanos() || !pause(POLL_INTERVAL)) {
        ExitCode code = show(responses, "");
        if (!problem.isEmpty()) {
          shell.note(problem);
        }
        return isComplete ? code : ExitCode.UNHEALTHY;
      }
    }
  }

  /** Returns the server that knows the leader of the latest term; null if none knows a leader. */
  private static @Nullable StatusResponse bestInformed(List<StatusResponse> responses) {
    return responses.stream()
        .filter(
            response -> response.status() != null && !response.status().raft().leader().isEmpty())
        .max(Comparator.comparingLong(response -> requireNonNull(response.status()).raft().term()))
        .orElse(null);
  }

  /**
   * Requests the status of every member of {@code via}'s cluster. If a member's advertised address
   * is unreachable from here or leads to another cluster, {@code via} relays the request.
   *
   * @throws KvException if the leader does not accept writes
   */
  private List<StatusResponse> askMembers(
      KvAdmin admin, List<StatusResponse> named, StatusResponse via) {
    ServerStatus known = requireNonNull(via.status());
    ClusterIdentity cluster = new ClusterIdentity(known.cluster(), known.epoch());
    String leader = at(named, known.raft().leader(), known.raft().leaderEndpoint());
    boolean isDirect =
        !leader.isEmpty() && StatusResponse.ask(admin, leader).within(cluster).status() != null;
    List<ClusterMembers.Member> members =
        admin
            .forCluster(cluster.name(), cluster.epoch())
            .members(isDirect ? leader : via.endpoint())
            .members();
    List<StatusResponse> responses = new ArrayList<>();
    ask(members.stream().map(one -> at(named, one.id(), one.endpoint())).toList())
        .forEach(response -> responses.add(response.within(cluster)));
    List<StatusResponse> reached = responses.stream().filter(one -> one.status() != null).toList();
    if (reached.size() < responses.size()) {
      for (StatusResponse other : otherMembers(via, reached)) {
        responses.replaceAll(
            one -> one.status() == null && one.endpoint().equals(other.endpoint()) ? other : one);
      }
    }
    return responses;
  }

  /** Returns the endpoint at which the server has responded, or {@code otherwise} if it has not. */
  private static String at(List<StatusResponse> responses, String server, String otherwise) {
    return responses.stream()
        .filter(response -> response.status() != null && response.status().server().equals(server))
        .map(StatusResponse::endpoint)
        .findFirst()
        .orElse(otherwise);
  }

  /** Prints the status repeatedly, until the thread is interrupted. */
  private ExitCode watch(List<String> servers, Duration pause) {
    Map<String, ServerStatus> earlier = new HashMap<>();
    while (true) {
      List<StatusResponse> responses = ask(servers);
      ClusterView view = ClusterView.of(responses);
      String time = LocalTime.now(ZoneId.systemDefault()).format(TIME);
      String footer = time + "  " + view.throughput(earlier);
      view.statuses().forEach(status -> earlier.put(status.server(), status));
      // Moves the cursor to the upper left corner, and clears the screen below.
      if (!json) {
        TerminalStream.unescaped(shell.out())
            .print(shell.outputIsTerminal() ? "\u001b[H\u001b[J" : "\n");
      }
      ExitCode code = showCluster(responses, footer);
      if (!pause(pause)) {
        return code;
      }
    }
  }

  /** Sleeps for the given time. Returns false immediately if the thread is interrupted. */
  private static boolean pause(Duration pause) {
    try {
      Thread.sleep(pause.toMillis());
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** Prints the servers of {@code --endpoints}. The table also includes the other members. */
  private ExitCode showCluster(List<StatusResponse> named, String footer) {
    List<StatusResponse> all = new ArrayList<>(named);
    if (!json) {
      all.addAll(otherMembers(named));
    }
    var _ = show(all, footer);
    ClusterView members = ClusterView.of(all);
    return ClusterView.of(named).isHealthy()
            && !members.isLeaderStalled()
            && !members.haveRulesDiverged()
        ? ExitCode.DONE
        : ExitCode.UNHEALTHY;
  }

  private List<StatusResponse> otherMembers(List<StatusResponse> named) {
    // The server with the highest commit index knows the latest membership.
    StatusResponse via =
        named.stream()
            .filter(response -> response.status() != null)
            .max(
                Comparator.comparingLong(
                    each -> requireNonNull(each.status()).raft().commitIndex()))
            .orElse(null);
    return via == null ? List.of() : otherMembers(via, named);
  }

  private List<StatusResponse> otherMembers(StatusResponse via, List<StatusResponse> named) {
    List<String> known =
        named.stream().flatMap(response -> Stream.of(response.id(), response.endpoint())).toList();
    try (KvAdmin admin = connection.admin(timeout)) {
      return admin.otherMembers(via.endpoint(), known).stream()
          .map(one -> new StatusResponse(one.id(), one.endpoint(), one.status(), one.error()))
          .toList();
    } catch (KvException e) {
      // The table then shows only --endpoints.
      return List.of();
    }
  }

  private ExitCode show(List<StatusResponse> responses, String footer) {
    ClusterView view = ClusterView.of(responses);
    if (json) {
      responses.forEach(response -> shell.out().println(shell.json(response.json())));
    } else {
      StatusResponse.table(responses).forEach(shell.out()::println);
      shell.out().println();
      // Scripts rely on the columns of the table, and on the summary at the end.
      shell.out().println(StatusResponse.releases(responses));
      view.backup().ifPresent(shell.out()::println);
      view.lines().forEach(shell.out()::println);
      if (!footer.isEmpty()) {
        shell.out().println(footer.stripTrailing());
      }
    }
    shell.flush();
    return view.isHealthy() ? ExitCode.DONE : ExitCode.UNHEALTHY;
  }

  /** Queries the servers concurrently, so that an unresponsive server does not delay the others. */
  private List<StatusResponse> ask(List<String> servers) {
    ExecutorService threads = Executors.newCachedThreadPool();
    try (KvAdmin admin = connection.admin(timeout)) {
      List<CompletableFuture<StatusResponse>> responses =
          servers.stream()
              .map(server ->
                  CompletableFuture.supplyAsync(() -> StatusResponse.ask(admin, server), threads))
              .toList();
      return responses.stream().map(CompletableFuture::join).toList();
    } finally {
      threads.shutdownNow();
    }
  }
}
