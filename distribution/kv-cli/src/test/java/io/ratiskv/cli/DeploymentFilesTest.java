package io.ratiskv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the text of the deployment files. {@code distribution/rehearsal} runs the manifests. */
class DeploymentFilesTest {
  /** Matches a {@code KV_} environment variable, or a line of a settings file. */
  private static final Pattern SETTING = Pattern.compile("\\bKV_([A-Z_]+)|(?m)^ +([a-z-]+) = ");

  private static final Pattern VERSION = Pattern.compile("<version>([^<]+)");

  /** Matches the most common fields that the restricted Pod Security level forbids. */
  private static final Pattern FORBIDDEN =
      Pattern.compile("host(Network|PID|IPC|Path|Port):|privileged: true|runAsUser: 0");

  private static final List<String> OF_THE_LAUNCHER =
      List.of("config", "java-opts", "server-java-opts");

  @ParameterizedTest
  @ValueSource(
      strings = {
        "kv-dist/kubernetes/ratis-kv.yaml",
        "kv-dist/compose.yaml",
        "../docs/kubernetes.md"
      })
  void everySettingNamedInADeploymentFileExists(String file) throws IOException {
    Set<String> named =
        SETTING
            .matcher(Files.readString(Path.of("..", file)))
            .results()
            .map(found -> found.group(1) == null ? found.group(2) : found.group(1))
            .map(name -> name.toLowerCase(Locale.ROOT).replace('_', '-'))
            .collect(Collectors.toCollection(TreeSet::new));
    assertThat(named).contains("id");
    named.removeAll(OF_THE_LAUNCHER);
    List<String> settings =
        Run.kv("config").out().lines().map(line -> line.substring(0, line.indexOf(' '))).toList();
    assertThat(settings).containsAll(named);
  }

  @Test
  void theManifestNamesTheImageOfThisVersion() throws IOException {
    Matcher version = VERSION.matcher(Files.readString(Path.of("../../pom.xml")));

    assertThat(version.find()).isTrue();
    assertThat(manifest())
        .filteredOn(line -> line.startsWith("image:"))
        .containsExactly("image: ratis-kv:" + version.group(1));
  }

  @Test
  void theBackupsManifestUsesTheSameImageAndSecurityContextAsTheServers() throws IOException {
    List<String> backup =
        Files.readAllLines(Path.of("../kv-dist/kubernetes/ratis-kv-backup.yaml")).stream()
            .map(String::strip)
            .toList();

    assertThat(backup)
        .containsAll(
            manifest().stream()
                .filter(line ->
                    line.matches("(image|runAs\\w+|seccomp\\w+|allowPriv\\w+|capabilities):.*"))
                .toList())
        .noneMatch(FORBIDDEN.asPredicate());
  }

  @Test
  void theManifestHasWhatTheRestrictedPodSecurityLevelRequiresAndNothingThatItForbids()
      throws IOException {
    assertThat(manifest())
        .contains(
            "runAsNonRoot: true",
            "seccompProfile: {type: RuntimeDefault}",
            "allowPrivilegeEscalation: false",
            "capabilities: {drop: [ALL]}")
        .noneMatch(FORBIDDEN.asPredicate());
  }

  @Test
  void theServersOfTheManifestAlsoListenWhereAPortForwardConnects() throws IOException {
    assertThat(manifest()).contains("- {name: KV_LISTEN_CLIENT, value: \"0.0.0.0:7001\"}");
  }

  private static List<String> manifest() throws IOException {
    return Files.readAllLines(Path.of("../kv-dist/kubernetes/ratis-kv.yaml")).stream()
        .map(String::strip)
        .toList();
  }
}
