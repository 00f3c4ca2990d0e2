package io.ratiskv.cli.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.cli.HelpExamples;
import io.ratiskv.cli.config.Settings;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.server.config.PlainText;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

class ServerOptionsTest {
  /** Generated from the options, so that a new option is covered without a change here. */
  @Test
  void thePrintedCommandLineHasEveryOptionAndStartsAServerWithTheSameSettings() {
    List<String> names = new ArrayList<>();
    List<String> arguments = new ArrayList<>();
    for (OptionSpec option : new CommandLine(new ServerOptions()).getCommandSpec().options()) {
      // --config is never printed; the file's settings are printed as individual options.
      if (!option.longestName().equals("--config")) {
        names.add(option.longestName());
        arguments.add(option.longestName() + unusualValue(option, 7_300 + names.size()));
      }
    }
    ServerOptions options = parse(arguments);
    ServerConfig config = options.config(false);

    List<String> words = options.allWords("kv", "rejoin", config);

    assertThat(words).containsAll(names);
    assertThat(parse(words.subList(2, words.size())).config(false)).isEqualTo(config);
  }

  @Test
  void aMillionSnapshotEntriesAreLoweredForTheHeapOnlyIfNobodyHasSetThem() {
    assertThat(snapshots(Map.of())).isEqualTo(SnapshotPolicy.DEFAULT);
    assertThat(snapshots(Map.of("KV_SNAPSHOT_ENTRIES", "1000000")).logEntries())
        .isEqualTo(1_000_000);
  }

  @Test
  void aDataPathFromTheEnvironmentKeepsANameThatIsNoVariableOrThatADirectoryHas(
      @TempDir Path parent) throws IOException {
    assertThat(data(parent, "a${no.such}/kv")).isEqualTo("a${no.such}/kv");

    Files.createDirectory(parent.resolve("${java.version}"));
    assertThat(data(parent, "${java.version}/kv")).isEqualTo("${java.version}/kv");
  }

  @Test
  void aDataPathFromTheEnvironmentStaysWhereEarlierReleasesHavePutTheData(@TempDir Path parent)
      throws IOException {
    assertThat(data(parent, "${java.version}")).isEqualTo(System.getProperty("java.version"));

    Files.createDirectory(parent.resolve("anull"));
    assertThat(data(parent, "a${no.such}")).isEqualTo("anull");
  }

  private static String data(Path parent, String path) {
    ServerOptions options = new ServerOptions();
    new CommandLine(options)
        .setDefaultValueProvider(new Settings(Map.of("KV_DATA", parent + "/" + path)))
        .parseArgs("--id=n1", "--servers=n1=127.0.0.1:7001");
    return parent.relativize(options.config(false).data()).toString();
  }

  private static SnapshotPolicy snapshots(Map<String, String> environment) {
    ServerOptions options = new ServerOptions();
    new CommandLine(options)
        .setDefaultValueProvider(new Settings(environment))
        .parseArgs("--id=n1", "--servers=n1=127.0.0.1:7001", "--data=data");
    return options.config(false).snapshots();
  }

  private static String unusualValue(OptionSpec option, int unique) {
    if (option.arity().max() == 0) {
      return "";
    }
    return switch (option.paramLabel()) {
      case "ID" -> "=n1";
      case "ID=HOST:PORT/HOST:PORT,..." -> "=n1=127.0.0.1:7001/127.0.0.1:7101";
      case "HOST:PORT" -> "=127.0.0.1:" + unique;
      case "FILE", "DIR" -> "=/path" + unique;
      case "ENGINE" -> "=rocksdb";
      case "NUMBER" -> "=" + unique;
      case "SIZE" -> "=" + unique + "KiB";
      case "DURATION" -> "=" + unique + "ms";
      default -> "=name" + unique;
    };
  }

  @Test
  void aNewClusterInheritsTheSettingsThatAreNotHostSpecific() {
    SharedSettings shared =
        SharedSettings.of(
            new Settings(
                Map.of(
                    "KV_ID", "old",
                    "KV_ENDPOINTS", "h:1",
                    "KV_MAX_CONNECTIONS", "77",
                    "KV_AUTO_REJOIN", "true",
                    "KV_LOG_JSON", "false",
                    "KV_HTTP", "h1:7201",
                    "KV_TLS_KEY", "n1.key")));
    assertThat(shared.words()).containsExactly("--auto-rejoin", "--max-connections", "77");
    assertThat(shared.perHost()).containsExactly("--http", "--tls-key");
  }

  @ParameterizedTest
  @ValueSource(strings = {"server", "rejoin"})
  void theFirstExampleInTheHelpIsAllowedOnANetwork(String command) throws IOException {
    // Addresses need no name lookup, and the check opens no socket.
    List<String> arguments =
        Stream.of(HelpExamples.of(command).get(0))
            .skip(1)
            .map(word -> word.replaceAll("h(\\d):", "192.0.2.$1:"))
            .toList();
    ServerConfig config = parse(arguments).config(false);

    assertThat(config.security().plainTextAllowed()).isFalse();
    assertThatCode(() -> PlainText.check(config)).doesNotThrowAnyException();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aServerThatRequiresClientCertificatesAlsoRequiresAccessRules(boolean joins) {
    List<String> arguments =
        new ArrayList<>(List.of("--id=n1", "--servers=n1=127.0.0.1:7001", "--data=data"));
    arguments.addAll(List.of("--tls-cert=n1.crt", "--tls-key=n1.key"));
    assertThat(parse(arguments).config(joins).security().rules()).isNull();

    arguments.add("--tls-ca=ca.crt");
    assertThatThrownBy(() -> parse(arguments).config(joins))
        .isInstanceOf(CommandException.class)
        .hasMessageContainingAll(
            "--tls-ca requires --access-rules", "'client/* read,write *' and 'read-only/* read *'");

    arguments.add("--access-rules=rules");
    assertThat(parse(arguments).config(joins).security().rules()).hasFileName("rules");
  }

  @ParameterizedTest
  @ValueSource(strings = {"one", "three", "five"})
  void everyExampleFileHasTheSettingsThatAServerRequires(String name) {
    ServerOptions options = new ServerOptions();
    CommandLine command = new CommandLine(options);
    Settings settings = new Settings(Map.of());
    command.setDefaultValueProvider(settings);
    command.parseArgs(
        settings.read(command, "--id=n1", "--config=../config/" + name + ".properties"));

    assertThat(options.config(false).security().knowsClients()).isEqualTo(!name.equals("one"));
  }

  private static ServerOptions parse(List<String> arguments) {
    ServerOptions options = new ServerOptions();
    new CommandLine(options).parseArgs(arguments.toArray(new String[0]));
    return options;
  }
}
