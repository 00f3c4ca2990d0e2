package io.ratiskv.cli;

import io.ratiskv.cli.backup.BackupCommand;
import io.ratiskv.cli.backup.HistoryCommand;
import io.ratiskv.cli.backup.OfflineCommand;
import io.ratiskv.cli.backup.RestoreCommand;
import io.ratiskv.cli.cluster.MemberCommand;
import io.ratiskv.cli.cluster.SnapshotCommand;
import io.ratiskv.cli.cluster.StatusCommand;
import io.ratiskv.cli.config.ConfigCommand;
import io.ratiskv.cli.config.Settings;
import io.ratiskv.cli.connection.Endpoints;
import io.ratiskv.cli.console.Arguments;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.PathConverter;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.console.ShellWords;
import io.ratiskv.cli.console.Suggestion;
import io.ratiskv.cli.console.TerminalStream;
import io.ratiskv.cli.data.DataCommand.Clients;
import io.ratiskv.cli.data.GetCommand;
import io.ratiskv.cli.data.LockCommand;
import io.ratiskv.cli.data.ResolveCommand;
import io.ratiskv.cli.data.ScanCommand;
import io.ratiskv.cli.data.TxnCommand;
import io.ratiskv.cli.data.WatchCommand;
import io.ratiskv.cli.data.WriteCommands.AppendCommand;
import io.ratiskv.cli.data.WriteCommands.DeleteCommand;
import io.ratiskv.cli.data.WriteCommands.ExpireCommand;
import io.ratiskv.cli.data.WriteCommands.IncrementCommand;
import io.ratiskv.cli.data.WriteCommands.PutCommand;
import io.ratiskv.cli.dev.BenchCommand;
import io.ratiskv.cli.dev.DevCommand;
import io.ratiskv.cli.diagnose.ClientsCommand;
import io.ratiskv.cli.diagnose.DuCommand;
import io.ratiskv.cli.diagnose.LeasesCommand;
import io.ratiskv.cli.diagnose.TopCommand;
import io.ratiskv.cli.server.EventLoops;
import io.ratiskv.cli.server.InitCommand;
import io.ratiskv.cli.server.RedisCommand;
import io.ratiskv.cli.server.RejoinCommand;
import io.ratiskv.cli.server.ServerCommand;
import io.ratiskv.cli.server.StandardStreams;
import io.ratiskv.cli.transfer.ExportCommand;
import io.ratiskv.cli.transfer.ImportCommand;
import io.ratiskv.cli.undo.UndoCommand;
import io.ratiskv.cli.x509.CertificateCommand;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.protocol.TypedText;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.slf4j.bridge.SLF4JBridgeHandler;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.IExecutionExceptionHandler;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.UnmatchedArgumentException;

/** The {@code kv} command. */
@Command(
    name = "kv",
    mixinStandardHelpOptions = true,
    header = "A replicated, linearizable key-value store on Apache Ratis.",
    description = "%nStarts servers, and reads and writes their data.%n",
    commandListHeading = "%nCommands:%n",
    exitCodeListHeading = "%nExit codes:%n",
    footer = {
      "",
      "Examples:",
      "Start a local three-server cluster:",
      "  kv dev",
      "Use it from another terminal:",
      "  kv put greeting hello",
      "  kv get greeting",
      "Show the options of a command:",
      "  kv put --help",
      "",
      "Environment:",
      "  KV_CONFIG      a settings file; see 'kv help config'",
      "  KV_ENDPOINTS   the servers; every setting has such a variable",
      "  KV_DEBUG=1     show stack traces",
      "  KV_JAVA_OPTS   additional JVM flags, such as -Xmx4g",
      "  KV_SERVER_JAVA_OPTS  flags for servers only; KV_JAVA_OPTS overrides them"
    })
public final class Kv implements IExecutionExceptionHandler, IParameterExceptionHandler {
  /** Commands that list or run other commands, and so need all of them registered. */
  private static final Set<String> NEED_ALL = Set.of("completion", "config", "help", "shell");

  private final Shell shell;
  private final Settings settings;
  private final Map<String, Supplier<Object>> commands = new LinkedHashMap<>();
  private final Map<String, CommandGroup> groups = new HashMap<>();

  /** Creates the command tree for a single invocation. */
  Kv(Shell shell, Clients clients) {
    this.shell = shell;
    settings = new Settings(shell.environment());
    add(CommandGroup.DATA, "get", () -> new GetCommand().in(shell, clients));
    add(CommandGroup.DATA, "put", () -> new PutCommand().in(shell, clients));
    add(CommandGroup.DATA, "append", () -> new AppendCommand().in(shell, clients));
    add(CommandGroup.DATA, "delete", () -> new DeleteCommand().in(shell, clients));
    add(CommandGroup.DATA, "increment", () -> new IncrementCommand().in(shell, clients));
    add(CommandGroup.DATA, "expire", () -> new ExpireCommand().in(shell, clients));
    add(CommandGroup.DATA, "scan", () -> new ScanCommand().in(shell, clients));
    add(CommandGroup.DATA, "watch", () -> new WatchCommand().in(shell, clients));
    add(CommandGroup.DATA, "txn", () -> new TxnCommand().in(shell, clients));
    add(CommandGroup.DATA, "resolve", () -> new ResolveCommand().in(shell, clients));
    add(CommandGroup.DATA, "lock", () -> new LockCommand().in(shell, clients));
    add(CommandGroup.DATA, "export", () -> new ExportCommand().in(shell, clients));
    add(CommandGroup.DATA, "import", () -> new ImportCommand().in(shell, clients));
    add(CommandGroup.DATA, "shell", () -> new InteractiveCommand().in(shell, clients));

    add(CommandGroup.CLUSTER, "status", () -> new StatusCommand(shell));
    add(CommandGroup.CLUSTER, "du", () -> new DuCommand().in(shell, clients));
    add(CommandGroup.CLUSTER, "clients", () -> new ClientsCommand(shell));
    add(CommandGroup.CLUSTER, "top", () -> new TopCommand(shell));
    add(CommandGroup.CLUSTER, "leases", () -> new LeasesCommand(shell));
    add(CommandGroup.CLUSTER, "snapshot", () -> new SnapshotCommand(shell));
    add(CommandGroup.CLUSTER, "member", () -> new MemberCommand(shell));
    add(CommandGroup.CLUSTER, "backup", () -> new BackupCommand(shell));
    add(CommandGroup.CLUSTER, "restore", () -> new RestoreCommand(shell));
    add(CommandGroup.CLUSTER, "history", () -> new HistoryCommand(shell));
    add(CommandGroup.CLUSTER, "undo", () -> new UndoCommand(shell));
    add(CommandGroup.CLUSTER, "offline", () -> new OfflineCommand(shell));

    add(CommandGroup.SERVERS, "dev", () -> new DevCommand(shell));
    add(CommandGroup.SERVERS, "server", () -> new ServerCommand(shell));
    add(CommandGroup.SERVERS, "init", () -> new InitCommand(shell));
    add(CommandGroup.SERVERS, "rejoin", () -> new RejoinCommand(shell));
    add(CommandGroup.SERVERS, "redis", () -> new RedisCommand(shell));

    add(CommandGroup.TOOLS, "bench", () -> new BenchCommand(shell));
    add(CommandGroup.TOOLS, "config", () -> new ConfigCommand(shell, settings));
    add(CommandGroup.TOOLS, "completion", () -> new CompletionCommand(shell));
    add(CommandGroup.TOOLS, "certificate", () -> new CertificateCommand(shell));
    add(CommandGroup.TOOLS, "selftest", () -> new SelfTestCommand(shell));
    add(CommandGroup.TOOLS, "help", HelpCommand::new);
  }

  private void add(CommandGroup group, String name, Supplier<Object> command) {
    commands.put(name, command);
    groups.put(name, group);
  }

  /** Runs a command and exits with its exit code. */
  public static void main(String[] arguments) {
    System.exit(ExitCode.of(() -> runProcess(arguments)));
  }

  private static int runProcess(String[] arguments) {
    if (Boolean.getBoolean("kv.quick")) {
      new Thread(Kv::loadClient, "kv-load").start();
    } else {
      // Route java.util.logging to SLF4J. gRPC uses it, and logs its socket type at every start.
      Logger.getLogger("").setLevel(Level.WARNING);
      SLF4JBridgeHandler.removeHandlersForRootLogger();
      SLF4JBridgeHandler.install();
      EventLoops.limit();
      StandardStreams.install();
    }
    return run(Shell.ofProcess(), arguments);
  }

  /**
   * Preloads the client's classes. Loading gRPC takes as long as loading picocli, so a second
   * thread does it in parallel.
   */
  private static void loadClient() {
    KvClient.builder().endpoints(Endpoints.DEFAULT.split(",")).build().close();
  }

  /**
   * Runs a command and returns its exit code. Server commands run until the thread is interrupted.
   */
  static int run(Shell shell, String... arguments) {
    try (Clients clients = new Clients()) {
      return run(shell, clients, arguments);
    }
  }

  /** Runs a command, reusing the client of an earlier command if its settings are the same. */
  static int run(Shell shell, Clients clients, String... arguments) {
    return new Kv(shell, clients).run(withNestedHelp(arguments));
  }

  /**
   * Rewrites "help member add" to "member add --help", because picocli's help command supports only
   * one level of subcommands.
   */
  private static String[] withNestedHelp(String... arguments) {
    boolean isNested =
        arguments.length > 2
            && arguments[0].equals("help")
            && Arrays.stream(arguments).noneMatch(word -> word.startsWith("-"));
    return isNested
        ? Stream.concat(Arrays.stream(arguments).skip(1), Stream.of("--help"))
            .toArray(String[]::new)
        : arguments;
  }

  private int run(String... arguments) {
    String first = arguments.length == 0 ? "" : arguments[0];
    Supplier<Object> called = NEED_ALL.contains(first) ? null : commands.get(first);
    // Register only the invoked command: introspecting all takes longer than most commands run.
    CommandLine kv = called == null ? withAllCommands() : with(List.of(called));
    kv.registerConverter(Path.class, new PathConverter())
        .setDefaultValueProvider(settings)
        // Help has colors on a terminal, and contains no data.
        .setOut(
            new PrintWriter(TerminalStream.unescaped(shell.out()), true, StandardCharsets.UTF_8))
        .setErr(
            new PrintWriter(TerminalStream.unescaped(shell.err()), true, StandardCharsets.UTF_8))
        .setExecutionExceptionHandler(this)
        .setParameterExceptionHandler(this)
        .setExecutionStrategy(this::execute)
        // For an exception that reaches neither handler, picocli would return 1.
        .setExitCodeExceptionMapper(failure -> ExitCode.INTERNAL.number())
        // Otherwise a value such as -hello would ask for help.
        .setPosixClusteredShortOptionsAllowed(false)
        // A value may start with @, which picocli would treat as an argument file.
        .setExpandAtFiles(false);
    int exitCode = kv.execute(settings.read(kv, arguments));
    try {
      shell.flush();
      return exitCode;
    } catch (CommandException e) {
      return exitCode == ExitCode.DONE.number() ? report(e).number() : exitCode;
    }
  }

  CommandLine withAllCommands() {
    CommandLine kv = with(commands.values());
    kv.getHelpSectionMap()
        .put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, help -> CommandGroup.list(help, groups));
    return kv;
  }

  private CommandLine with(Collection<Supplier<Object>> called) {
    CommandLine kv = new CommandLine(this);
    String version = Kv.class.getPackage().getImplementationVersion();
    kv.getCommandSpec().version("kv " + (version == null ? "(not from a jar)" : version));
    kv.getCommandSpec().usageMessage().exitCodeList(ExitCode.descriptions());
    for (Supplier<Object> command : called) {
      CommandLine sub = new CommandLine(command.get());
      if (!(sub.getCommand() instanceof HelpCommand)) {
        sub.getCommandSpec().addOption(help());
      }
      kv.addSubcommand(sub);
    }
    CommandLine config = kv.getSubcommands().get("config");
    if (config != null) {
      ConfigCommand.addSettings(config.getCommandSpec(), kv);
    }
    return kv;
  }

  private static OptionSpec help() {
    return OptionSpec.builder("-h", "--help")
        .usageHelp(true)
        .scopeType(ScopeType.INHERIT)
        .description("Show this help.")
        .build();
  }

  private int execute(ParseResult parsed) {
    Arguments.check(parsed);
    // Show help even if the settings are invalid.
    Integer helped = CommandLine.executeHelpRequest(parsed);
    if (helped != null) {
      return helped;
    }
    CommandLine kv = parsed.commandSpec().commandLine();
    settings.check(kv, this::withAllCommands);
    if (!parsed.hasSubcommand()) {
      kv.usage(TerminalStream.unescaped(shell.err()));
      return ExitCode.USAGE.number();
    }
    return new CommandLine.RunLast().execute(parsed);
  }

  @Override
  public int handleExecutionException(
      Exception failure, CommandLine command, ParseResult arguments) {
    shell.out().flush();
    if (shell.isDebug()) {
      failure.printStackTrace(shell.err());
    }
    return report(failure).number();
  }

  private ExitCode report(Exception failure) {
    return switch (failure) {
      case KvException known -> report(CommandException.of(known));
      case CommandException known -> {
        explain(known);
        yield known.exitCode();
      }
      case InterruptedException _ -> {
        shell.note("interrupted");
        yield ExitCode.UNKNOWN;
      }
      default -> {
        shell.note("internal error: " + failure + "; KV_DEBUG=1 shows the stack trace");
        yield ExitCode.INTERNAL;
      }
    };
  }

  private void explain(CommandException failure) {
    if (failure.exitCode() != ExitCode.DONE) {
      shell.note("error: " + failure.getMessage());
    }
    if (failure.getCause() instanceof KvException call) {
      call.requestId()
          .ifPresent(id ->
              shell.note(
                  "For the outcome of this one write: "
                      + ShellWords.quote(shell.kv())
                      + " resolve "
                      + id));
    }
  }

  @Override
  public int handleParseException(ParameterException failure, String[] arguments) {
    CommandSpec command = failure.getCommandLine().getCommandSpec();
    String message = String.valueOf(failure.getMessage());
    // For an unknown name after "kv help", picocli reports a value without an argument.
    String unknown = failure.getArgSpec() == null ? failure.getValue() : null;
    if (failure instanceof UnmatchedArgumentException unmatched) {
      unknown = unmatched.getUnmatched().get(0);
      if (command.parent() == null && !unknown.startsWith("-")) {
        message = "unknown command '" + unknown + "'";
      }
    }
    // An invalid value may come from an environment variable or the settings file; name its source.
    Optional<Settings.Found> found = settings.find(failure.getArgSpec());
    String origin = found.filter(it -> !it.isTyped()).map(it -> it.origin() + ": ").orElse("");
    shell.note("error: " + origin + message);
    if (unknown != null) {
      explain(unknown, command);
    }
    shell.note("Try '" + command.qualifiedName() + " --help'.");
    if (shell.isDebug()) {
      failure.printStackTrace(shell.err());
    }
    return ExitCode.USAGE.number();
  }

  private void explain(String unknown, CommandSpec command) {
    try {
      TypedText.check(unknown);
    } catch (IllegalArgumentException e) {
      shell.note(String.valueOf(e.getMessage()));
    }
    boolean isOption = unknown.startsWith("-");
    Set<String> names = isOption ? command.optionsMap().keySet() : command.subcommands().keySet();
    String before = isOption ? "" : command.qualifiedName() + " ";
    Suggestion.of(unknown, names)
        .ifPresent(near -> shell.note("Did you mean '" + before + near + "'?"));
    if (isOption && command.parent() != null) {
      shell.note("Put -- before a key or a value that starts with a hyphen, or a command to run");
    }
  }
}
