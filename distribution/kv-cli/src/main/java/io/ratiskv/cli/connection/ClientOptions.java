package io.ratiskv.cli.connection;

import io.ratiskv.cli.config.Setting;
import io.ratiskv.cli.console.DurationConverter;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvClientBuilder;
import io.ratiskv.client.Tls;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of all commands that read or write keys. */
public final class ClientOptions {
  @Mixin private ConnectionOptions connection = new ConnectionOptions();

  @Mixin private ClusterOption cluster = new ClusterOption();

  @Setting
  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      converter = DurationConverter.class,
      description = "Timeout for each read or write, such as 500ms, 10s or 2m. Default: 10s.")
  private @Nullable Duration timeout;

  public List<String> endpoints() {
    return connection.endpoints();
  }

  public Duration timeout(Duration otherwise) {
    return timeout == null ? otherwise : timeout;
  }

  /** Returns the values that configure a client. Commands with equal lists can share a client. */
  public List<?> settings() {
    return Arrays.asList(endpoints(), cluster.name(), timeout, connection.tls());
  }

  public KvClientBuilder builder(Duration defaultTimeout) {
    KvClientBuilder builder =
        KvClient.builder()
            .endpoints(endpoints())
            .cluster(cluster.name())
            .timeout(timeout(defaultTimeout));
    Tls tls = connection.tls();
    return tls == null ? builder : builder.tls(tls);
  }

  public ConnectionOptions connection() {
    return connection;
  }
}
