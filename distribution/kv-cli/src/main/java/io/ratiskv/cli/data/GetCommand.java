package io.ratiskv.cli.data;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.cli.console.Count;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.StaleReads;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "get",
    header = "Prints the values of keys.",
    description = {
      "For one key, prints its value unchanged. On a terminal, it adds a newline and shows control characters as \\xNN.",
      "For several keys, reads them atomically and prints one line each: key, tab, value. "
          + PrintingCommand.ESCAPES,
      "The exit code is 1 if a key does not exist. An empty value counts as existing.",
      "With --json, expiresAfterMillis is the remaining TTL."
    },
    footer = {
      "",
      "Examples:",
      "  kv get greeting",
      "  kv get photo > photo.jpg",
      "  kv get lock; [ $? = 1 ] && echo \"the lock is free\"",
      "  kv get --json greeting visits"
    })
public final class GetCommand extends PrintingCommand {
  @Option(
      names = {"-v", "--verbose"},
      description = "Print the value's length and version on standard error.")
  private boolean verbose;

  @Option(names = "--stale", description = PrintingCommand.STALE)
  private boolean stale;

  @Parameters(arity = "1..*", paramLabel = "KEY", description = KEY)
  private List<String> keys = List.of();

  @Override
  protected int run(KvClient kv) {
    List<GetResult> results = read(kv);
    int exitCode = ExitCode.DONE.number();
    for (int i = 0; i < keys.size(); i++) {
      if (results.get(i).found()) {
        print(keys.get(i), results.get(i));
      } else {
        exitCode = noSuchKey(keys.get(i));
      }
    }
    shell.flush();
    return exitCode;
  }

  private List<GetResult> read(KvClient kv) {
    if (!stale) {
      return keys.size() == 1 ? List.of(kv.get(keys.get(0))) : kv.getAll(keys);
    }
    if (keys.size() > 1) {
      throw usage("--stale reads one key, got " + keys.size() + "; use 'kv scan --stale' for more");
    }
    StaleReads.Result result = kv.stale().get(keys.get(0));
    noteStale(result.storeVersion());
    return List.of(result.value());
  }

  private void print(String key, GetResult result) {
    byte[] value = result.value();
    if (json || keys.size() > 1) {
      print(
          key.getBytes(UTF_8),
          value,
          result.version(),
          object -> putExpiry(object, stale ? Optional.empty() : result.expiresAfter()));
    } else {
      shell.out().writeBytes(value);
      if (shell.outputIsTerminal() && (value.length == 0 || value[value.length - 1] != '\n')) {
        shell.out().println();
      }
    }
    if (verbose) {
      shell.flush();
      shell.note(Count.of(value.length, "byte") + ", version " + result.version());
    }
  }
}
