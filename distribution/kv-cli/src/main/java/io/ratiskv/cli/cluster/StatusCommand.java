package io.ratiskv.cli.cluster;

import static java.util.Objects.requireNonNull;

import io.ratiskv.cli.connection.ClusterIdentity;
import io.ratiskv.cli.connection.ConnectionOptions;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.DurationConverter;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.client.AccessDeniedException;
import io.ratiskv.client.ClusterMembers;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvException;
import io.ratiskv.client.ServerStatus;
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
          + " have one epoch.",
      "With --wait, both cover all members. The exit code is 0 if all follow one leader that"
          + " accepts writes, and none lags far behind or is still being added.",
      "",
      "COMMIT, APPLIED and SNAPSHOT are log indices. DUPLICATES counts retried batches that were"
          + " deduplicated. DIGEST is a hash of the applied state; it is equal on all servers at"
          + " the"
          + " same index."
    },
    footer = {
      "",
      "Examples:",
      "  kv status --endpoints kv1:7001,kv2:7001,kv3:7001",
      "  kv status --watch                   refresh continuously, with throughput",
      "  kv status --wait 1m                 wait before stopping the next server"
    })
public final class StatusCommand implements Callable<Integer> {
  private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("HH:mm:ss");

  private static final Duration BETWEEN_LOOKS = Duration.ofMillis(200);

  private final Shell shell;

  @Mixin private ConnectionOptions connection = new ConnectionOptions();

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      converter = DurationConverter.class,
      description = "How long to wait for each server. Default: 5s.")
  private Duration timeout = Duration.ofSeconds(5);

  @Option(
      names = "--watch",
      paramLabel = "TIME",
      arity = "0..1",
      fallbackValue = "2s",
      converter = DurationConverter.class,
      description = "Refresh at this interval until Ctrl-C. Default interval: 2s.")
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

  /** Shows the last answers. */
  private ExitCode await(List<String> servers, Duration wait) {
    long start = System.nanoTime();
    while (true) {
      List<ServerAnswer> named = ask(servers);
      List<ServerAnswer> answers = named;
      boolean takesWrites = true;
      String problem = "";
      ServerAnswer via = bestInformed(named);
      if (via != null) {
        try (KvAdmin admin = connection.admin(timeout)) {
          answers = askMembers(admin, named, via);
        } catch (AccessDeniedException e) {
          problem = "asked only the servers of --endpoints: " + CommandException.reason(e);
        } catch (KvException e) {
          takesWrites = false;
          problem = "the leader does not accept writes: " + CommandException.reason(e);
        }
      }
      if (ClusterView.of(named).isSplit()) {
        return show(named, "");
      }
      boolean isComplete = takesWrites && ClusterView.of(answers).isComplete();
      if (isComplete || System.nanoTime() - start >= wait.toNanos() || !pause(BETWEEN_LOOKS)) {
        ExitCode code = show(answers, "");
        if (!problem.isEmpty()) {
          shell.note(problem);
        }
        return isComplete ? code : ExitCode.UNHEALTHY;
      }
    }
  }

  /** Returns the server that knows the leader of the latest term; null if none knows a leader. */
  private static @Nullable ServerAnswer bestInformed(List<ServerAnswer> answers) {
    return answers.stream()
        .filter(answer -> answer.status() != null && !answer.status().raft().leader().isEmpty())
        .max(Comparator.comparingLong(answer -> requireNonNull(answer.status()).raft().term()))
        .orElse(null);
  }

  /**
   * Asks all members of one server's cluster. That server asks those whose advertised address leads
   * nowhere from here, or to another cluster.
   *
   * @throws KvException if the leader does not accept writes
   */
  private List<ServerAnswer> askMembers(KvAdmin admin, List<ServerAnswer> named, ServerAnswer via) {
    ServerStatus known = requireNonNull(via.status());
    ClusterIdentity cluster = ClusterIdentity.of(known);
    String leader = at(named, known.raft().leader(), known.raft().leaderEndpoint());
    boolean isDirect =
        !leader.isEmpty() && ServerAnswer.ask(admin, leader).within(cluster).status() != null;
    List<ClusterMembers.Member> members =
        admin.members(isDirect ? leader : via.endpoint()).members();
    List<ServerAnswer> answers = new ArrayList<>();
    ask(members.stream().map(one -> at(named, one.id(), one.endpoint())).toList())
        .forEach(answer -> answers.add(answer.within(cluster)));
    List<ServerAnswer> reached = answers.stream().filter(one -> one.status() != null).toList();
    if (reached.size() < answers.size()) {
      for (ServerAnswer other : otherMembers(via, reached)) {
        answers.replaceAll(
            one -> one.status() == null && one.endpoint().equals(other.endpoint()) ? other : one);
      }
    }
    return answers;
  }

  /** Where a server has answered, else where the cluster says that it is. */
  private static String at(List<ServerAnswer> answers, String server, String otherwise) {
    return answers.stream()
        .filter(answer -> answer.status() != null && answer.status().server().equals(server))
        .map(ServerAnswer::endpoint)
        .findFirst()
        .orElse(otherwise);
  }

  /** Returns when the thread is interrupted. */
  private ExitCode watch(List<String> servers, Duration pause) {
    Map<String, ServerStatus> earlier = new HashMap<>();
    while (true) {
      List<ServerAnswer> answers = ask(servers);
      ClusterView view = ClusterView.of(answers);
      String time = LocalTime.now(ZoneId.systemDefault()).format(TIME);
      String news = time + "  " + view.throughput(earlier);
      view.statuses().forEach(status -> earlier.put(status.server(), status));
      // Moves the cursor to the upper left corner, and clears the screen below.
      if (!json) {
        shell.out().print(shell.writesToPerson() ? "\u001b[H\u001b[J" : "\n");
      }
      ExitCode code = showCluster(answers, news);
      if (!pause(pause)) {
        return code;
      }
    }
  }

  /** Returns false at once if the thread is interrupted. */
  private static boolean pause(Duration pause) {
    try {
      Thread.sleep(pause.toMillis());
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** Shows the named servers and, in the table, the other members. */
  private ExitCode showCluster(List<ServerAnswer> named, String news) {
    List<ServerAnswer> all = new ArrayList<>(named);
    if (!json) {
      all.addAll(otherMembers(named));
    }
    var unused = show(all, news);
    return ClusterView.of(named).isHealthy() && !ClusterView.of(all).isLeaderStalled()
        ? ExitCode.DONE
        : ExitCode.UNHEALTHY;
  }

  private List<ServerAnswer> otherMembers(List<ServerAnswer> named) {
    // The server with the most log knows the latest membership.
    ServerAnswer via =
        named.stream()
            .filter(answer -> answer.status() != null)
            .max(
                Comparator.comparingLong(
                    each -> requireNonNull(each.status()).raft().commitIndex()))
            .orElse(null);
    return via == null ? List.of() : otherMembers(via, named);
  }

  private List<ServerAnswer> otherMembers(ServerAnswer via, List<ServerAnswer> named) {
    List<String> known =
        named.stream().flatMap(answer -> Stream.of(answer.id(), answer.endpoint())).toList();
    try (KvAdmin admin = connection.admin(timeout)) {
      return admin.otherMembers(via.endpoint(), known).stream()
          .map(one -> new ServerAnswer(one.id(), one.endpoint(), one.status(), one.error()))
          .toList();
    } catch (KvException e) {
      // An older server does not know the request. The table then shows the named servers.
      return List.of();
    }
  }

  private ExitCode show(List<ServerAnswer> answers, String news) {
    ClusterView view = ClusterView.of(answers);
    if (json) {
      answers.forEach(answer -> shell.out().println(answer.json()));
    } else {
      ServerAnswer.table(answers).forEach(shell.out()::println);
      shell.out().println();
      view.lines().forEach(shell.out()::println);
      if (!news.isEmpty()) {
        shell.out().println(news.stripTrailing());
      }
    }
    shell.flush();
    return view.isHealthy() ? ExitCode.DONE : ExitCode.UNHEALTHY;
  }

  /** Asks all at once: one that does not answer must not delay the others. */
  private List<ServerAnswer> ask(List<String> servers) {
    ExecutorService threads = Executors.newCachedThreadPool();
    try (KvAdmin admin = connection.admin(timeout)) {
      List<CompletableFuture<ServerAnswer>> answers =
          servers.stream()
              .map(
                  server ->
                      CompletableFuture.supplyAsync(() -> ServerAnswer.ask(admin, server), threads))
              .toList();
      return answers.stream().map(CompletableFuture::join).toList();
    } finally {
      threads.shutdownNow();
    }
  }
}
