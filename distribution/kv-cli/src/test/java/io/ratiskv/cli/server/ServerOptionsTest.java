package io.ratiskv.cli.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.config.Settings;
import io.ratiskv.service.config.ServerConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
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

  private static ServerOptions parse(List<String> arguments) {
    ServerOptions options = new ServerOptions();
    new CommandLine(options).parseArgs(arguments.toArray(new String[0]));
    return options;
  }
}
