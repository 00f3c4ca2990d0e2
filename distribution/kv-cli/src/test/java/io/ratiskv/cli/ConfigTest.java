package io.ratiskv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.config.Settings;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.console.SizeConverter;
import io.ratiskv.cli.server.Members;
import io.ratiskv.cli.server.ServerCommand;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

class ConfigTest {
  private static final byte[] NO_INPUT = {};

  @TempDir Path directory;

  private Path file(String... lines) throws IOException {
    return Files.writeString(directory.resolve("kv.properties"), String.join("\n", lines));
  }

  private static String row(Run run, String setting) {
    assertThat(run.err()).isEmpty();
    return run.out()
        .lines()
        .filter(line -> line.startsWith(setting + " "))
        .findAny()
        .orElseThrow()
        .replaceAll(" +", " ");
  }

  @Test
  void settingsComeFromTheOptionThenTheVariableThenTheFileThenTheDefault() throws IOException {
    String file = file("snapshot-entries = 1", "cluster = c").toString();
    Map<String, String> both = Map.of("KV_CONFIG", file, "KV_SNAPSHOT_ENTRIES", "2");
    assertThat(row(Run.kv(both, NO_INPUT, "config", "--snapshot-entries", "3"), "snapshot-entries"))
        .isEqualTo("snapshot-entries --snapshot-entries 3");
    assertThat(row(Run.kv(both, NO_INPUT, "config"), "snapshot-entries"))
        .isEqualTo("snapshot-entries KV_SNAPSHOT_ENTRIES 2");
    assertThat(row(Run.kv("config", "--config", file), "snapshot-entries"))
        .isEqualTo("snapshot-entries " + file + " 1");
    assertThat(row(Run.kv("config", "--config=" + file), "cluster"))
        .isEqualTo("cluster " + file + " c");
    assertThat(row(Run.kv("config"), "snapshot-entries"))
        .isEqualTo("snapshot-entries default 1000000");
    assertThat(row(Run.kv("config"), "snapshot-log-bytes"))
        .isEqualTo("snapshot-log-bytes default 64MiB");
  }

  @Test
  void aCommandUsesTheSettingsOfTheFile() throws IOException {
    String file = file("endpoints = nonsense").toString();
    Run run = Run.kv("get", "k", "--config", file);
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).startsWith("error: " + file + ": ").contains("nonsense");
  }

  @Test
  void theFileAndTheEnvironmentMayHaveSettingsOfOtherCommands() throws IOException {
    String file = file("endpoints = 127.0.0.1:1", "snapshot-log-bytes = 1MiB").toString();
    Map<String, String> both = Map.of("KV_CONFIG", file, "KV_SNAPSHOT_ENTRIES", "2");
    Run run = Run.kv(both, NO_INPUT, "get", "k", "--timeout", "100ms");
    assertThat(run.err()).isNotEmpty().doesNotContain("setting");
    assertThat(run.exitCode()).isNotEqualTo(2);
  }

  @Test
  void anUnknownSettingInTheFileIsRejectedWithASuggestion() throws IOException {
    String file = file("snapshot-log-byte = 1MiB").toString();
    for (String command : new String[] {"config", "status", "server"}) {
      Run run = Run.kv(command, "--config", file);
      assertThat(run.exitCode()).isEqualTo(2);
      assertThat(run.err())
          .startsWith(
              "error: "
                  + file
                  + ": unknown setting 'snapshot-log-byte'; did you mean 'snapshot-log-bytes'?\n");
    }
  }

  @Test
  void anUnknownVariableIsRejectedWithASuggestion() {
    Run run = Run.kv(Map.of("KV_ENDPOINT", "a:1", "HOME", "/"), NO_INPUT, "get", "k");
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err())
        .startsWith("error: KV_ENDPOINT: unknown setting 'endpoint'; did you mean 'endpoints'?\n");
  }

  /** The variables injected for services named kv and kv-client, and for a linked container. */
  @ParameterizedTest
  @CsvSource({
    "KV_SERVICE_HOST, 10.0.0.1",
    "KV_SERVICE_PORT_CLIENTS, 7001",
    "KV_PORT, tcp://10.0.0.1:7001",
    "KV_CLIENT_SERVICE_HOST, 10.0.0.1",
    "KV_CLIENT_SERVICE_PORT, 7001",
    "KV_CLIENT_PORT, tcp://10.0.0.1:7001",
    "KV_CLIENT_PORT_7001_TCP, tcp://10.0.0.1:7001",
    "KV_CLIENT_PORT_7001_TCP_ADDR, 10.0.0.1",
    "KV_1_NAME, /web/kv-1",
    "KV_1_ENV_PATH, /bin"
  })
  void aVariableThatKubernetesOrDockerSetsForAServiceIsIgnored(String name, String value) {
    assertThat(Run.kv(Map.of(name, value), NO_INPUT, "config").err()).isEmpty();
  }

  @Test
  void theVariablesSetByKvLockAreNotTreatedAsSettings() {
    Map<String, String> lock = Map.of("KV_LOCK_KEY", "jobs/1", "KV_LOCK_TOKEN", "7");
    assertThat(Run.kv(lock, NO_INPUT, "config").err()).isEmpty();
  }

  @Test
  void aMisspelledSettingThatResemblesAKubernetesServiceVariableIsRejected() {
    Run run = Run.kv(Map.of("KV_HTTP_PORT", "8080"), NO_INPUT, "config");
    assertThat(run.err()).startsWith("error: KV_HTTP_PORT: unknown setting 'http-port'");
  }

  @Test
  void quotesAroundAValueAreNotPartOfIt() throws IOException {
    Map<String, String> variable = Map.of("KV_DATA", "\"/data\"");
    assertThat(row(Run.kv(variable, NO_INPUT, "config"), "data")).isEqualTo("data KV_DATA /data");
    String file = file("data = '/data'").toString();
    assertThat(row(Run.kv("config", "--config", file), "data"))
        .isEqualTo("data " + file + " /data");
  }

  @Test
  void aTrailingCommentInAValueIsRejected() {
    Run run = Run.kv(Map.of("KV_DATA", "/data # the disk"), NO_INPUT, "config");
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).startsWith("error: KV_DATA: the value of data is [/data # the disk]");
  }

  /** Iterates over all path settings, so that a new one is covered automatically. */
  @Slow
  @Test
  void everyPathSettingRejectsUnexpandedShellSyntax() {
    Map<String, OptionSpec> paths =
        Settings.of(new CommandLine(new ServerCommand(Shell.ofProcess())));
    paths.values().removeIf(option -> option.type() != Path.class);
    assertThat(paths).containsKeys("data", "tls-key", "peer-tls-ca", "access-rules");
    for (String name : paths.keySet()) {
      for (String value : List.of("~/x", "$HOME/x", "\"/x\"/y", "/x'")) {
        Run run = Run.kv("config", "--" + name + "=" + value);
        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.err()).contains("--" + name, "[" + value + "]", "specify the full path");
      }
    }
  }

  /** Such characters come from pasting from a web page, or from a French keyboard layout. */
  @Test
  void invisibleCharactersAroundAValueAreStripped() throws IOException {
    String file = file("\u200Bid\u00A0= n1", "data =\u00A0/srv/kv\u202F").toString();
    Map<String, String> variable = Map.of("KV_CONFIG", file + "\u200B", "KV_HTTP", "\uFEFF:1");
    Run run = Run.kv(variable, NO_INPUT, "config", "--cluster", "\u2007c", "--tls-key=\u00A0/k");
    assertThat(row(run, "id")).isEqualTo("id " + file + " n1");
    assertThat(row(run, "data")).isEqualTo("data " + file + " /srv/kv");
    assertThat(row(run, "http")).isEqualTo("http KV_HTTP :1");
    assertThat(row(run, "cluster")).isEqualTo("cluster --cluster c");
    assertThat(row(run, "tls-key")).isEqualTo("tls-key --tls-key /k");
  }

  @Test
  void anInvisibleCharacterInsideAValueIsRejectedWithItsCodePoint() throws IOException {
    String file = file("endpoints = a:1,\u00A0b:2").toString();
    Run run = Run.kv("get", "k", "--config", file);
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).startsWith("error: " + file + ": invisible character");
    assertThat(run.err()).contains("U+00A0 after [a:1,]");
    run = Run.kv("get", "k", "--endpoints", "a:1,\u200Bb:2");
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).startsWith("error: --endpoints: invisible character");
  }

  /**
   * Servers and clients may share a settings file, but the server's paths do not exist on a client.
   */
  @Test
  void anInvisibleCharacterInAnUnusedSettingIsIgnored() throws IOException {
    String file = file("data = /srv/my\u00A0data", "endpoints = 127.0.0.1:1").toString();
    Run run = Run.kv("get", "k", "--config", file, "--timeout", "100ms");
    assertThat(run.exitCode()).isNotEqualTo(2);
    assertThat(Run.kv("config", "--config", file).err()).contains("U+00A0 after [/srv/my]");
  }

  @Test
  void aSettingsFileCannotIncludeAnotherFile() throws IOException {
    Run run = Run.kv("get", "k", "--config", file("config = other").toString());
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains("'config' cannot be set in the configuration file");
  }

  /** A data directory that was created with such a name must remain usable. */
  @Test
  void anExistingDirectoryWithAnInvisibleCharacterInItsNameIsAccepted() throws IOException {
    String data = Files.createDirectory(directory.resolve("kv\u00A0")).toString();
    assertThat(row(Run.kv("config", "--data", data), "data")).isEqualTo("data --data " + data);
    String file = file("data = " + data).toString();
    assertThat(row(Run.kv("config", "--config", file), "data"))
        .isEqualTo("data " + file + " " + data);
  }

  @Test
  void aByteOrderMarkInTheFileIsSkipped() throws IOException {
    assertThat(Run.kv("config", "--config", file("\uFEFFid = n1").toString()).err()).isEmpty();
  }

  /**
   * This happens if a container gets the key itself as a variable, or --config names the key file.
   */
  @Test
  void aPrivateKeyPassedInsteadOfAFileNameIsNeverPrinted() throws IOException {
    String key = "-----BEGIN PRIVATE KEY-----\nMIGH+secret\n-----END PRIVATE KEY-----\n";
    String file = file(key).toString();
    for (Run run :
        List.of(
            Run.kv(Map.of("KV_TLS_KEY", key), NO_INPUT, "get", "k"),
            Run.kv(Map.of("KV_TLS_KEY", "'" + key + " # '"), NO_INPUT, "config"),
            Run.kv("get", "k", "--tls-key", key),
            Run.kv("get", "k", "--config", file))) {
      assertThat(run.exitCode()).isEqualTo(2);
      assertThat(run.err()).contains("expected a file name, but got the contents of a private key");
      assertThat(run.out() + run.err()).doesNotContain("secret");
    }
  }

  @Test
  void helpIsShownEvenIfTheSettingsAreWrong() {
    Run run =
        Run.kv(Map.of("KV_NONSENSE", "x", "KV_CONFIG", "/nowhere"), NO_INPUT, "get", "--help");
    assertThat(run.exitCode()).isZero();
  }

  @Test
  void aDuplicateSettingInTheFileIsRejected() throws IOException {
    Run run = Run.kv("config", "--config", file("id = a", "id = b").toString());
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains("duplicate setting 'id'");
  }

  @Test
  void aMissingConfigFileIsAnError() {
    Run run = Run.kv("get", "k", "--config", directory.resolve("none").toString());
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).startsWith("error: --config: file not found");
  }

  @Test
  void aMissingTlsFileIsAnError() {
    Run run = Run.kv("get", "k", "--tls-ca", directory.resolve("none").toString());
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains("TLS file " + directory.resolve("none") + " does not exist");
  }

  @Test
  void aServerListsAllMissingSettings() {
    Run run = Run.kv("server", "--id", "n1");
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains("missing: --servers, --data;");
  }

  @ParameterizedTest
  @CsvSource({"65536,65536", "64KiB,65536", "256MiB,268435456", "1GiB,1073741824", "-1,-1"})
  void sizesMayHaveAUnit(String text, long bytes) {
    assertThat(new SizeConverter().convert(text)).isEqualTo(bytes);
  }

  @ParameterizedTest
  @ValueSource(strings = {"1MB", "1 MiB", "-1MiB", "-2", "", "MiB", "99999999999GiB"})
  void anInvalidSizeIsRejected(String text) {
    Run run = Run.kv("config", "--snapshot-log-bytes", text);
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains("--snapshot-log-bytes", "is not a size such as");
  }

  @ParameterizedTest
  @CsvSource({"one,1", "three,3", "five,5"})
  void theExampleFilesAreValid(String name, int servers) {
    String file = Path.of("..", "config", name + ".properties").toString();
    String id = servers == 1 ? file : "--id";
    Run run =
        servers == 1
            ? Run.kv("config", "--config", file)
            : Run.kv("config", "--config", file, "--id", "n1");
    assertThat(row(run, "id")).isEqualTo("id " + id + " n1");
    String list = row(run, "servers");
    assertThat(Members.parse(list.substring(list.lastIndexOf(' ') + 1), "servers"))
        .hasSize(servers);
  }

  @Test
  void theTableSaysThatOnlyTheDefaultNumberOfSnapshotEntriesIsLowered() {
    assertThat(Run.kv("config").out())
        .containsPattern("snapshot-entries .*\\R# .*heap.*never lowered");
  }

  @Test
  void onlyTheRowsOfChangedSettingsHaveAnotherSourceThanTheDefault() {
    assertThat(Run.kv("config", "--id", "n1").out().lines().skip(1))
        .filteredOn(line -> !line.matches("\\S+ +default .*"))
        .singleElement()
        .asString()
        .startsWith("id ");
  }
}
