package io.ratiskv.cli.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.connection.ClientOptions;
import io.ratiskv.cli.data.DataCommand.Clients;
import io.ratiskv.client.KvClient;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

class ClientsTest {
  @Command
  private static final class AnyCommand {
    @Mixin private ClientOptions client = new ClientOptions();
  }

  private static KvClient run(Clients clients, String... options) {
    AnyCommand command = new AnyCommand();
    new CommandLine(command).parseArgs(options);
    return clients.connect(command.client);
  }

  @Test
  void commandsWithTheSameSettingsShareAClient() {
    try (Clients clients = new Clients()) {
      KvClient first = run(clients);
      assertThat(run(clients)).isSameAs(first);
      KvClient other = run(clients, "--timeout=7s", "--endpoints=h:1");
      assertThat(other).isNotSameAs(first);
      assertThat(run(clients, "--endpoints=h:1", "--timeout=7s")).isSameAs(other);
    }
  }
}
