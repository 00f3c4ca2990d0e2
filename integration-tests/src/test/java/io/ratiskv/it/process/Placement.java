package io.ratiskv.it.process;

import io.ratiskv.client.Tls;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Where and how a server process runs.
 *
 * @param host the address that it listens on
 * @param data its data directory
 * @param prefix a wrapper command that runs the server's command; empty for none
 * @param environment variables in addition to those of this process
 * @param arguments additional arguments for {@code kv server}
 * @param operator the credentials for reading its status; null if the server uses plaintext
 * @param release the release that it always runs; null if its cluster decides
 */
public record Placement(
    String host,
    Path data,
    List<String> prefix,
    Map<String, String> environment,
    List<String> arguments,
    @Nullable Tls operator,
    @Nullable Release release) {
  public Placement {
    prefix = List.copyOf(prefix);
    environment = Map.copyOf(environment);
    arguments = List.copyOf(arguments);
  }

  /** Returns a plaintext placement on the loopback interface. */
  public static Placement plain(Path data) {
    return new Placement(
        "127.0.0.1", data, List.of(), Map.of(), List.of("--insecure-plain-text"), null, null);
  }

  /** Returns a placement on the loopback interface; {@code arguments} must have the TLS options. */
  public static Placement withTls(Path data, List<String> arguments, Tls operator) {
    return new Placement("127.0.0.1", data, List.of(), Map.of(), arguments, operator, null);
  }

  /** Returns a copy with additional arguments. */
  public Placement withArguments(List<String> more) {
    List<String> both = new ArrayList<>(arguments);
    both.addAll(more);
    return new Placement(host, data, prefix, environment, both, operator, release);
  }

  /** Returns a copy whose server runs an earlier release. */
  public Placement running(Release earlier) {
    return new Placement(host, data, prefix, environment, arguments, operator, earlier);
  }

  Placement at(String otherHost, List<String> runner) {
    List<String> both = new ArrayList<>(runner);
    both.addAll(prefix);
    return new Placement(otherHost, data, both, environment, arguments, operator, release);
  }

  Placement on(Path otherData) {
    return new Placement(host, otherData, prefix, environment, arguments, operator, release);
  }

  /** Returns a copy with additional environment variables. */
  public Placement with(Map<String, String> variables) {
    Map<String, String> both = new HashMap<>(environment);
    both.putAll(variables);
    return new Placement(host, data, prefix, both, arguments, operator, release);
  }
}
