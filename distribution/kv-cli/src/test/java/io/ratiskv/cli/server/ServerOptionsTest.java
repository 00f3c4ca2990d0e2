package io.ratiskv.cli.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.service.config.ServerConfig;
import java.util.List;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class ServerOptionsTest {
  @Test
  void thePrintedCommandLineStartsAServerWithTheSameSettings() {
    ServerConfig config =
        config(
            "--id=n1",
            "--servers=n1=127.0.0.1:7001/127.0.0.1:7101",
            "--data=/data",
            "--cluster=orders",
            "--snapshot-log-bytes=1MiB",
            "--snapshot-entries=-1",
            "--max-data=1MiB",
            "--auto-rejoin",
            "--http=127.0.0.1:7201",
            "--ratis-admin=127.0.0.1:7301",
            "--redis=127.0.0.1:6379",
            "--insecure-plain-text");

    List<String> words = ServerOptions.words("kv", "server", config);

    assertThat(config(words.subList(2, words.size()).toArray(new String[0]))).isEqualTo(config);
  }

  private static ServerConfig config(String... arguments) {
    ServerOptions options = new ServerOptions();
    new CommandLine(options).parseArgs(arguments);
    return options.config(false);
  }
}
