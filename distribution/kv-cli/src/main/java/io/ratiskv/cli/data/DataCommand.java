package io.ratiskv.cli.data;

import io.ratiskv.cli.connection.ClientOptions;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.client.CallListener;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.internal.KeyText;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;

/** A command that reads or writes keys. */
public abstract class DataCommand implements Callable<Integer> {
  static final String KEY = "1 to 4096 bytes.";
  static final String PREFIX = "Only keys with this prefix.";

  @Mixin ClientOptions client = new ClientOptions();
  @Spec protected CommandSpec spec = CommandSpec.create();

  // Set by in(), which must be called before the command runs.
  @SuppressWarnings("NullAway.Init")
  protected Shell shell;

  @SuppressWarnings("NullAway.Init")
  protected Clients clients;

  /** Sets the shell and the client cache that the command uses, and returns this command. */
  public final DataCommand in(Shell shell, Clients clients) {
    this.shell = shell;
    this.clients = clients;
    return this;
  }

  /** Runs the command and returns its exit code. */
  protected abstract int run(KvClient kv) throws IOException, InterruptedException;

  /** Connects and runs the command. A command that can work without a cluster overrides this. */
  protected int run() throws IOException, InterruptedException {
    return run(connect());
  }

  @Override
  public final Integer call() throws IOException, InterruptedException {
    for (String typed : texts()) {
      // The JVM replaced invalid bytes with U+FFFD, which would silently change the key or value.
      if (typed.indexOf('\uFFFD') >= 0) {
        throw usage("'" + typed + "' is not UTF-8; pass such a value on standard input");
      }
    }
    try {
      return run();
    } catch (IllegalArgumentException e) {
      // The client checks its arguments before it sends anything.
      throw new CommandException(ExitCode.USAGE, String.valueOf(e.getMessage()), e);
    }
  }

  /** Returns the arguments that must be valid UTF-8. */
  List<String> texts() {
    return parsed().originalArgs();
  }

  final ParseResult parsed() {
    return spec.commandLine().getParseResult();
  }

  protected final KvClient connect() {
    return clients.connect(client);
  }

  int noSuchKey(String key) {
    shell.note("no such key: " + KeyText.of(key));
    return ExitCode.NOT_FOUND.number();
  }

  /**
   * Reports a failed condition with the key's current version, where 0 means that the key does not
   * exist. Returns the exit code.
   */
  int conditionFailed(String key, long version) {
    String present =
        version == 0
            ? "no such key: " + KeyText.of(key)
            : KeyText.of(key) + " has version " + version;
    shell.note("not applied: " + present);
    return ExitCode.CONDITION_FAILED.number();
  }

  static CommandException usage(String message) {
    return new CommandException(ExitCode.USAGE, message);
  }

  /** The {@code --from} and {@code --to} options, which select a key range. */
  static final class Range {
    @Option(
        names = "--from",
        paramLabel = "KEY",
        description =
            "Start of the range, inclusive. Keys are sorted by their bytes. Default: the first key.")
    private @Nullable String from;

    @Option(
        names = "--to",
        paramLabel = "KEY",
        description = "End of the range, exclusive. Default: no upper bound.")
    private @Nullable String to;

    boolean isGiven() {
      return from != null || to != null;
    }

    /** Returns the range for the prefix or these options, or all keys if neither is given. */
    KeyRange with(@Nullable String prefix) {
      if (prefix != null && isGiven()) {
        throw usage("a prefix cannot be combined with --from or --to");
      }
      if (from != null && from.isEmpty()) {
        throw usage(
            "--from is empty, as it is if a variable is not set."
                + " To start at the first key, omit --from");
      }
      if (prefix != null) {
        return KeyRange.prefix(prefix);
      }
      if (to != null) {
        return KeyRange.of(from == null ? "" : from, to);
      }
      return from == null ? KeyRange.all() : KeyRange.from(from);
    }
  }

  /**
   * Caches the client across consecutive commands, such as the lines of {@code kv shell}. Its
   * creator closes it; commands do not. Not thread-safe.
   */
  public static final class Clients implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private List<?> settings = List.of();
    private @Nullable KvClient client;
    private volatile @Nullable CallListener listener;

    /** Sets or removes a listener for the calls of the clients. */
    void listen(@Nullable CallListener next) {
      listener = next;
    }

    private void ended(CallListener.Kind kind, CallListener.End end, long nanos) {
      CallListener present = listener;
      if (present != null) {
        present.ended(kind, end, nanos);
      }
    }

    /** Returns the cached client if the settings are unchanged; otherwise replaces it. */
    KvClient connect(ClientOptions options) {
      if (client == null || !settings.equals(options.settings())) {
        close();
        client = options.builder(TIMEOUT).callListener(this::ended).build();
        settings = options.settings();
      }
      return client;
    }

    @Override
    public void close() {
      if (client != null) {
        client.close();
        client = null;
      }
    }
  }
}
