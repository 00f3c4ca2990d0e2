package io.ratiskv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.data.DataCommand.Clients;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.statemachine.runtime.Fatal;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class KvTest {
  @Test
  void helpNamesCommandsAndExitCodes() {
    Run run = Run.kv("--help");
    assertThat(run.exitCode()).isZero();
    assertThat(run.out())
        .contains("get ", "put ", "append ", "status ", "snapshot ", "dev ", "server ")
        .contains("Exit codes:", "the key does not exist", "Examples:", "KV_ENDPOINTS");
  }

  @Test
  void aWriteThatReachesNoServerIsNotAppliedAndExitsWith3() {
    String nobody = "127.0.0.1:" + FreePorts.next();
    Run run = Run.kv("put", "greeting", "hello", "--endpoints", nobody, "--timeout", "100ms");
    assertThat(run.exitCode()).isEqualTo(3);
    assertThat(run.err()).contains("(not applied)");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "get",
        "put",
        "append",
        "delete",
        "increment",
        "expire",
        "scan",
        "watch",
        "txn",
        "lock",
        "status",
        "snapshot",
        "dev",
        "server"
      })
  void eachCommandHasHelpWithAnExample(String command) {
    Run run = Run.kv(command, "--help");
    assertThat(run.exitCode()).isZero();
    assertThat(run.err()).isEmpty();
    assertThat(run.out()).contains("Usage: kv " + command, "Example", "  kv " + command);
    assertThat(Run.kv("help", command).out()).isEqualTo(run.out());
  }

  @ParameterizedTest
  @ValueSource(strings = {"member add", "offline verify"})
  void subcommandsOfCommandsHaveHelp(String command) {
    Run run = Run.kv((command + " --help").split(" ", -1));
    assertThat(run.exitCode()).isZero();
    assertThat(run.out()).contains("Usage: kv " + command);
  }

  @Test
  void helpListsEveryCommandOnceInItsGroup() {
    String help = Run.kv("--help").out();
    assertThat(help)
        .containsSubsequence(
            "Read and write data:\n  get ",
            "Operate a cluster:\n  status ",
            "Run servers:\n",
            "  rejoin ",
            "Tools:\n");
    assertThat(parser().getSubcommands().keySet())
        .allSatisfy(name -> assertThat(help).containsOnlyOnce("\n  " + name + " "));
  }

  @Test
  @Slow
  void everyExampleInTheHelpIsAValidCommandLine() throws IOException {
    CommandLine parser = parser();
    List<String[]> examples = new ArrayList<>();
    for (String command : parser.getSubcommands().keySet()) {
      examples.addAll(HelpExamples.of(command));
    }
    assertThat(examples)
        .hasSizeGreaterThan(60)
        .allSatisfy(example -> assertThat(parser.parseArgs(example).hasSubcommand()).isTrue());
  }

  private static CommandLine parser() {
    return new Kv(Shell.ofProcess(), new Clients()).withAllCommands();
  }

  @Test
  void exitCodesAreDistinctAndDocumented() {
    assertThat(Arrays.stream(ExitCode.values()).map(ExitCode::number)).doesNotHaveDuplicates();
    assertThat(ExitCode.descriptions())
        .containsKeys(
            Arrays.stream(Fatal.Reason.values())
                .map(reason -> Integer.toString(reason.exitCode()))
                .toArray(String[]::new));
  }

  @Test
  void kvWithoutACommandShowsTheHelp() {
    Run run = Run.kv();
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains("Usage: kv", "Commands:");
  }

  @Test
  void versionOptionPrintsTheVersion() {
    assertThat(Run.kv("--version").out()).startsWith("kv ");
  }

  @Test
  void anUnknownCommandIsRejectedWithASuggestion() {
    Run run = Run.kv("apend", "k");
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err())
        .contains("unknown command 'apend'")
        .contains("kv append")
        .contains("kv --help");
  }

  @ParameterizedTest
  @CsvSource({
    "gte, get",
    "del, delete",
    "dlete, delete",
    "inc, increment",
    "statsu, status",
    "scna, scan",
    "resotre, restore",
    "set, put",
    "ls, scan",
    "list, scan",
    "rm, delete",
    "remove, delete",
    "x, ''",
    "se, ''"
  })
  void aMistypedCommandGetsTheRightSuggestionOrNone(String typed, String meant) {
    String err = Run.kv(typed, "k").err();
    if (meant.isEmpty()) {
      assertThat(err).doesNotContain("Did you mean");
    } else {
      assertThat(err).contains("Did you mean 'kv " + meant + "'?");
    }
  }

  @Test
  void theSuggestionForAMistypedSubcommandNamesTheWholeCommand() {
    assertThat(Run.kv("member", "lsit").err()).contains("Did you mean 'kv member list'?");
    assertThat(Run.kv("help", "ls").err()).contains("Did you mean 'kv scan'?");
    assertThat(Run.kv("member", "rm", "n1").err()).contains("Did you mean 'kv member remove'?");
  }

  private static Run into(OutputStream out, String... arguments) {
    return Run.kv(new Shell.Output(out), arguments);
  }

  /**
   * Returns a stream whose writes fail with this message, to simulate a full disk or a broken pipe.
   */
  private static OutputStream failing(String why) {
    return new OutputStream() {
      @Override
      public void write(int one) throws IOException {
        throw new IOException(why);
      }
    };
  }

  @ParameterizedTest
  @ValueSource(strings = {"--help", "--version", "help get", "config", "member --help"})
  void aCommandWhoseOutputCannotBeWrittenFails(String command) {
    Run run = into(failing("No space left on device"), command.split(" ", -1));
    assertThat(run.exitCode()).isEqualTo(3);
    assertThat(run.err()).isEqualTo("error: cannot write to standard output\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"--help", "config"})
  void aCommandExitsSilentlyOnABrokenPipe(String command) {
    Run run = into(failing("Broken pipe"), command);
    assertThat(run.exitCode()).isZero();
    assertThat(run.err()).isEmpty();
  }

  @Test
  void anUnknownOptionIsRejectedWithASuggestion() {
    Run run = Run.kv("get", "k", "--timeuot", "3s");
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains("--timeuot").contains("--timeout").contains("kv get --help");
  }

  @Test
  void anErrorExplainsHowToPassAValueThatStartsWithAHyphen() {
    Run run = Run.kv("put", "k", "--5");
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains("Put -- before");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ten", "0s", "10"})
  void anInvalidTimeoutIsRejected(String timeout) {
    Run run = Run.kv("get", "k", "--timeout", timeout);
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains("--timeout").contains("'" + timeout + "'");
  }

  @Test
  void aKeyThatIsNotUtf8IsRejected() {
    Run run = Run.kv("put", "caf\uFFFD", "x");
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains("'caf\uFFFD' is not UTF-8");
  }

  @Test
  void appendRejectsAValueCombinedWithTheLinesOption() {
    Run run = Run.kv("append", "k", "v", "--lines");
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains("--lines");
  }

  @ParameterizedTest
  @CsvSource(
      quoteCharacter = '`',
      delimiter = '|',
      value = {
        "put k v --if-version -1 | version must be at least 0, got -1",
        "append k --lines --if-exists | --lines cannot be combined with conditions",
        "delete | specify exactly one of: KEY, --prefix, --from/--to, --all",
        "delete k --all | specify exactly one of",
        "delete --prefix p --from a | specify exactly one of",
        "delete --all --if-exists | conditions apply only to a single KEY",
        "delete --from b --to a | the range end must not sort before the range start",
        "expire k | specify exactly one of: --ttl, --never",
        "expire k --ttl 1s --never | specify exactly one of: --ttl, --never",
        "put k v --ttl 999999999h | must be between 1 ms and 36500 days",
        "watch p --previous | --previous needs --json",
        "lock a#b true | \"a#b\"",
        "lock a --ttl 999ms true | ttl must be at least 1 second, got 999 ms",
        "lock a | COMMAND",
        "lock a ./job --wait 1m | Write: kv lock NAME [OPTIONS] -- ./job",
        "lock a git checkout -- file | Write: kv lock NAME [OPTIONS] -- git",
        "lock a ./job -U shop | Put -- before",
        "txn put a --json get b | Write: kv txn [OPTIONS] -- WORD",
        "put k -v | may be the value or the option --verbose",
        "append k --json | may be the value or the option --json",
        "put k -- | may be the value or the option --.",
        "put k -hello | Put -- before",
        "get k -hv | Put -- before",
        "increment k much | 'much'",
        "scan p --from a | a prefix cannot be combined with --from or --to",
        "watch p --from a | a prefix cannot be combined with --from or --to",
        "scan --count --limit 1 | --count cannot be combined",
        "scan --limit 0 | scan limit must be at least 1, got 0",
        "txn add k 1 | 'add' is not when, then, else, put, append, increment, delete, expire or"
            + " get",
        "txn put k | missing argument after 'k'",
        "txn increment k much | 'much' is not a 64-bit integer",
        "txn expire k soon | 'soon' is not a positive duration such as 500ms, 10s, 1h30m or 7d;"
            + " or",
        "txn when k new put k v | 'new' is not exists, absent, version, value, at-least or at-most",
        "txn get k else get k when k exists | 'when' must come before 'else'",
        "txn get k else get k else get k | 'else' may appear only once"
      })
  void anInvalidCommandLineIsRejectedWithTheReason(String command, String reason) {
    Run run = Run.kv(command.split(" "));
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains(reason);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "lock job ./dump -h db1",
        "lock job ./dump --help",
        "put k -h",
        "put --help v",
        "get a -h",
        "txn put k --help",
        "status -h db1",
        "export -h db1",
        "member remove n1 -h",
        "-h db1 get k",
        "--version put k v"
      })
  void aRequestForHelpAmongOtherArgumentsIsAnErrorWithoutOutput(String command) {
    Run run = Run.kv(command.split(" "));
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.out()).isEmpty();
    assertThat(run.err()).contains("nothing was done", "Put -- before");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "delete --to x --from",
        "scan --to x --from",
        "watch --to x --from",
        "delete --prefix",
        "scan",
        "watch",
        "export",
        "export --backup",
        "du",
        "leases",
        "history backups",
        "history backups --by",
        "backup --continuous",
        "offline verify",
        "certificate client a --folder"
      })
  void anEmptyArgumentNeverMeansEveryKeyOrTheWorkingDirectory(String command) {
    Run run = Run.kv((command + " ").split(" ", -1));
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains("is empty, as it is if a variable is not set");
  }

  @Test
  void anUnexpectedErrorIsReportedAndDoesNotLookLikeAMissingKey() throws InterruptedException {
    Error error = new OutOfMemoryError("too large");
    List<Object> seen = new ArrayList<>();
    Thread main =
        new Thread(() ->
            seen.add(
                ExitCode.of(() -> {
                  throw error;
                })));
    main.setUncaughtExceptionHandler((thread, failure) -> seen.add(failure));
    main.start();
    main.join();
    assertThat(seen).containsExactly(error, 70);
  }

  @Test
  void aServerRejectsInvalidSettingsBeforeCreatingItsDataDirectory(@TempDir Path directory) {
    Path data = directory.resolve("data");
    Run run =
        Run.kv(
            "server",
            "--id",
            "n4",
            "--servers",
            "n1=h:1/h:2,n2=h:3/h:4",
            "--data",
            data.toString());
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).startsWith("error: ").contains("n4");
    assertThat(Files.exists(data)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"n 3", "n2"})
  void rejoinRejectsANewIdThatIsInvalidOrTaken(String id, @TempDir Path directory) {
    Path data = directory.resolve("data");
    Run run =
        Run.kv(
            "rejoin",
            "--id=n1",
            "--as=" + id,
            "--servers=n1=127.0.0.1:1/127.0.0.1:2,n2=127.0.0.1:3/127.0.0.1:4",
            "--data=" + data);
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).startsWith("error: --as: ").contains(id);
    assertThat(data).doesNotExist();
  }

  @Test
  void aServerRejectsADataDirectoryWithUnrelatedFiles(@TempDir Path directory) throws Exception {
    Files.writeString(directory.resolve("letter.txt"), "dear");
    List<Integer> ports = FreePorts.next(2);
    Run run =
        Run.kv(
            "server",
            "--id",
            "n1",
            "--servers",
            "n1=127.0.0.1:" + ports.get(0) + "/127.0.0.1:" + ports.get(1),
            "--data",
            directory.toString());
    assertThat(run.exitCode()).isEqualTo(7);
    assertThat(run.err()).contains("server n1 cannot start").contains("letter.txt");
  }

  @Test
  void devRejectsABasePortThatPutsOtherPortsOutOfRange() {
    Run run = Run.kv("dev", "--port", "65500");
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains("--port");
  }
}
