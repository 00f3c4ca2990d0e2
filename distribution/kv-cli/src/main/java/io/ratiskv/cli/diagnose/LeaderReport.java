package io.ratiskv.cli.diagnose;

import io.ratiskv.cli.connection.ConnectionOptions;
import io.ratiskv.cli.connection.LeaderCalls;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.DurationConverter;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Printable;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.internal.OperatorCalls;
import io.ratiskv.protocol.v1.ClientGroup;
import io.ratiskv.protocol.v1.ClientInfo;
import io.ratiskv.server.monitor.Json;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * A command that prints what the leader observes.
 *
 * @param <R> the leader's reply
 */
abstract class LeaderReport<R> implements Callable<Integer> {
  static final String NEEDS = "It needs the admin role.";

  static final String GROUPS =
      "Clients with the same name, host, principal and release share a row, with up to three of"
          + " their session numbers for 'kv history --by'. JSON has a row for each client.";

  final Shell shell;

  @Mixin ListOptions list = new ListOptions();

  @Mixin private ConnectionOptions connection = new ConnectionOptions();

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      converter = DurationConverter.class,
      description = "How long to wait for a leader and its reply. Default: 30s.")
  private Duration timeout = Duration.ofSeconds(30);

  LeaderReport(Shell shell) {
    this.shell = shell;
  }

  abstract R fetch();

  abstract void print(R reply);

  abstract Json json(R reply);

  @Override
  public final Integer call() {
    R reply = fetch();
    if (list.json) {
      shell.say(Printable.json(json(reply).toString()));
    } else {
      print(reply);
    }
    return ExitCode.DONE.number();
  }

  /** Calls the leader, and the next one if it changes. The call is expected to take some time. */
  final <Q> R ask(MethodDescriptor<Q, R> method, Q request, Duration expected) {
    OperatorCalls<KvClient, KvAdmin> calls = OperatorCalls.get();
    try (LeaderCalls leader = connection.leader("", timeout.plus(expected))) {
      return leader.call((admin, endpoint) -> calls.call(admin, endpoint, method, request));
    } catch (KvException e) {
      // The call changes nothing, so its outcome is never in doubt.
      throw new CommandException(ExitCode.NOT_APPLIED, CommandException.reason(e), e);
    }
  }

  static Json jsonOf(ClientInfo client) {
    return new Json()
        .put("name", client.getName())
        .put("address", client.getAddress())
        .put("principal", client.getPrincipal())
        .put("release", client.getRelease());
  }

  /** Describes a single client, with its session if the leader knows one. */
  static Json jsonOf(ClientInfo client, ClientGroup group) {
    Json json = jsonOf(client);
    return group.getSessionsCount() == 0 ? json : json.put("session", group.getSessions(0));
  }

  static Json jsonOf(List<Json> rows, long total) {
    return new Json().put("rows", rows).put("omitted", total - rows.size());
  }
}
