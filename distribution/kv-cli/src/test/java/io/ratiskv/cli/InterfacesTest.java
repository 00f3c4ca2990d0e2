package io.ratiskv.cli;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.config.Settings;
import io.ratiskv.cli.connection.Endpoints;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.data.DataCommand.Clients;
import io.ratiskv.cli.server.LocalServers;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.statemachine.runtime.Fatal;
import io.ratiskv.testing.Slow;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/**
 * Checks that scripts, settings, dashboards and Redis clients written for the previous release keep
 * working. That release has a list with one line per command, option, metric or other interface.
 * This version's list is written to {@code target/interfaces.txt} for the next release.
 */
@Slow
class InterfacesTest {
  private static final List<Integer> PORTS = FreePorts.next(4);
  private static final Shell SHELL =
      new Shell(
          new ByteArrayInputStream(new byte[0]),
          System.out,
          System.err,
          Map.of(),
          false,
          false,
          "kv");
  private static final Pattern JSON_NAME = Pattern.compile("\"(\\w+)\":");

  /** Matches a command's name and arity in the reply to the Redis command COMMAND. */
  private static final Pattern REDIS_COMMAND = Pattern.compile("\\$\\d+\r\n([\\w|]+)\r\n:-?\\d");

  /** More arguments than any command takes, except for commands that take any number. */
  private static final int MANY = 3;

  private static final String PREVIOUS = "0.15.0";
  private static final Path RELEASES = Path.of("../../integration-tests/releases");
  private static final Set<String> FOUND = new LinkedHashSet<>();

  private static LocalServers server;

  private static Member.Endpoint at(int port) {
    return new Member.Endpoint("127.0.0.1", PORTS.get(port));
  }

  @BeforeAll
  static void start(@TempDir Path directory) {
    Member self = new Member("n1", at(0), at(1));
    ServerConfig config =
        ServerConfig.builder("test", "n1", List.of(self), directory.resolve("n1"))
            .http(at(2))
            .redis(at(3))
            .build();
    server = LocalServers.start(SHELL, List.of(config));
  }

  @AfterAll
  static void stop() throws IOException {
    server.close();
    Files.write(Path.of("target", "interfaces.txt"), FOUND);
  }

  /** Returns the lines of the previous release's list that start with {@code kind}. */
  private static List<String> promised(String kind) throws IOException {
    return Files.readAllLines(RELEASES.resolve(PREVIOUS).resolve("interfaces.txt")).stream()
        .filter(line -> line.startsWith(kind + " "))
        .toList();
  }

  private static void check(String kind, Collection<String> present) throws IOException {
    present.forEach(each -> FOUND.add(kind + " " + each));
    List<String> exceptions = Files.readAllLines(RELEASES.resolve("exceptions.txt"));
    List<String> missing = new ArrayList<>(promised(kind));
    assertThat(missing).isNotEmpty();
    missing.removeAll(FOUND);
    missing.removeIf(line -> exceptions.stream().anyMatch(each -> each.startsWith(line + " | ")));
    assertThat(missing).as("in %s, and missing", PREVIOUS).isEmpty();
  }

  @Test
  void everyReleasedArgumentOptionAndSettingIsStillAccepted() throws IOException {
    CommandLine kv = new Kv(SHELL, new Clients()).withAllCommands();
    Set<String> present = new TreeSet<>();
    addCommand("kv", kv.getCommandSpec(), present);
    check("command", present);
    check(
        "setting",
        Settings.of(kv).values().stream()
            .map(setting -> Settings.name(setting) + " " + Settings.variable(setting))
            .collect(Collectors.toSet()));
  }

  private static void addCommand(String name, CommandSpec command, Set<String> present) {
    for (OptionSpec option : command.options()) {
      for (String each : option.names()) {
        present.add(name + " " + each + (option.arity().max() > 0 ? "=" : ""));
      }
    }
    String required =
        command.options().stream()
            .filter(ArgSpec::required)
            .map(option -> " " + option.longestName())
            .collect(Collectors.joining());
    List<PositionalParamSpec> positions = command.positionalParameters();
    int least = positions.stream().mapToInt(each -> each.arity().min()).sum();
    long most = positions.stream().mapToLong(each -> each.arity().max()).sum();
    for (int i = least; i <= Math.min(most, MANY); i++) {
      present.add(name + required + " with " + i + " arguments");
    }
    command
        .subcommands()
        .forEach((sub, each) -> addCommand(name + " " + sub, each.getCommandSpec(), present));
  }

  @Test
  void everyReleasedExitCodeKeepsItsMeaning() throws IOException {
    Set<String> present = new TreeSet<>();
    for (ExitCode code : ExitCode.values()) {
      present.add(code.number() + " " + code);
    }
    for (Fatal.Reason reason : Fatal.Reason.values()) {
      present.add(reason.exitCode() + " " + reason);
    }
    check("exit", present);
  }

  @Test
  void everyReleasedHttpRouteJsonFieldAndMetricStillExists() throws Exception {
    List<String> responses = new ArrayList<>();
    Set<String> names = new TreeSet<>();
    for (String request : promised("http")) {
      String[] words = request.split(" ", -1);
      HttpResponse<String> response = send(words[1], words[2]);
      responses.add(words[1] + " " + words[2] + " " + response.statusCode());
      addNames(words[2], response.body(), names);
    }
    check("http", responses);
    for (String command : List.of("status", "get", "scan")) {
      addNames("kv " + command, kv(command, "--json", command.equals("status") ? "" : "k"), names);
    }
    check("json", names);
    check(
        "metric",
        send("GET", "/metrics")
            .body()
            .lines()
            .filter(line -> line.startsWith("ratiskv_"))
            .map(line -> line.replaceAll("=\"[^\"]*\"", "").replaceAll(" .*", ""))
            .collect(Collectors.toSet()));
  }

  private static String kv(String... arguments) {
    List<String> words = new ArrayList<>(List.of(arguments));
    words.remove("");
    return Run.kv(
            Map.of(Endpoints.VARIABLE, at(0).toString()), new byte[0], words.toArray(new String[0]))
        .out();
  }

  private static void addNames(String of, String json, Set<String> names) {
    if (json.startsWith("{")) {
      JSON_NAME.matcher(json).results().forEach(name -> names.add(of + " " + name.group(1)));
    }
  }

  private static HttpResponse<String> send(String method, String path) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + at(2) + path))
            .method(method, BodyPublishers.ofString(method.startsWith("P") ? "1" : ""))
            .build();
    return HttpClient.newHttpClient().send(request, BodyHandlers.ofString());
  }

  @Test
  void everyReleasedRedisCommandIsStillSupported() throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), PORTS.get(3))) {
      socket.getOutputStream().write("COMMAND\r\nQUIT\r\n".getBytes(US_ASCII));
      String response = new String(socket.getInputStream().readAllBytes(), US_ASCII);
      check(
          "redis",
          REDIS_COMMAND
              .matcher(response)
              .results()
              .map(command -> command.group(1))
              .collect(Collectors.toSet()));
    }
  }
}
