package io.ratiskv.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.cli.config.Settings;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.console.ShellWords;
import io.ratiskv.cli.console.Windows;
import io.ratiskv.cli.console.WordReader;
import io.ratiskv.cli.data.DataCommand;
import io.ratiskv.client.Entry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Scan;
import io.ratiskv.internal.KeyText;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.io.StringReader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jline.reader.Candidate;
import org.jline.reader.EOFError;
import org.jline.reader.EndOfFileException;
import org.jline.reader.LineReader;
import org.jline.reader.LineReaderBuilder;
import org.jline.reader.ParsedLine;
import org.jline.reader.UserInterruptException;
import org.jline.reader.impl.DefaultParser;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

@Command(
    name = "shell",
    header = "Runs commands interactively in a single JVM.",
    description = {
      "Type commands without the 'kv' prefix. Tab completes commands, options and keys; the arrow"
          + " keys recall earlier lines. Ctrl-C cancels a command; Ctrl-D exits.",
      "Input is parsed as in a POSIX shell, but without expansions: quotes, backslash escapes,"
          + " quoted multi-line values, and comments after '# '. JSON without spaces needs no"
          + " quotes.",
      "The shell's options apply to all commands. If standard input is not a terminal, its lines"
          + " are run as a script, which stops at its first error and exits with that error's code."
          + " A missing key and a failed condition are not errors: the script continues,"
          + " and exits with the code of the last such line, 1 or 9."
    },
    footer = {"", "Examples:", "  kv shell", "  kv shell < commands.txt"})
final class InteractiveCommand extends DataCommand {
  private static final Set<String> END = Set.of("exit", "quit");
  private static final int KEYS = 100;
  private static final Duration COMPLETION = Duration.ofSeconds(1);

  private boolean isFinished;

  @Override
  protected int run(KvClient kv) throws IOException {
    // Pass this command's options on to the commands that it runs, as environment variables.
    Map<String, String> environment = new HashMap<>(shell.environment());
    for (OptionSpec option : spec.commandLine().getParseResult().matchedOptions()) {
      environment.put(Settings.variable(option), option.originalStringValues().get(0));
    }
    Shell inner =
        new Shell(
            new NoInput(),
            shell.out(),
            shell.err(),
            environment,
            shell.inputIsTerminal(),
            shell.outputIsTerminal(),
            shell.kv());
    return shell.inputIsTerminal()
        ? readTerminal(inner)
        : run(inner, new InputStreamReader(shell.in(), UTF_8));
  }

  /**
   * Standard input for commands run by {@code kv shell}. Reading fails, because it would consume
   * the shell's own input lines.
   */
  @SuppressWarnings("InputStreamSlowMultibyteRead") // Nothing is ever read.
  private static final class NoInput extends InputStream {
    @Override
    public int read() throws IOException {
      throw new IOException("not available to commands in 'kv shell'");
    }
  }

  private int readTerminal(Shell inner) throws IOException {
    try (Terminal terminal =
        TerminalBuilder.builder()
            .system(true)
            .jni(Windows.IS_CURRENT)
            // Otherwise JLine queries the terminal, and discards what the user has already typed.
            .graphemeCluster(false)
            .build()) {
      LineReader reader =
          LineReaderBuilder.builder()
              .terminal(terminal)
              .parser(new TypedLine())
              .completer((_, line, found) -> complete(line, found))
              // Otherwise JLine would expand "!" to an earlier line.
              .option(LineReader.Option.DISABLE_EVENT_EXPANSION, true)
              .variable(
                  LineReader.HISTORY_FILE, Path.of(System.getProperty("user.home"), ".kv_history"))
              .build();
      Thread thread = Thread.currentThread();
      terminal.handle(Terminal.Signal.INT, signal -> thread.interrupt());
      while (!isFinished) {
        try {
          run(inner, new StringReader(reader.readLine("kv> ")));
        } catch (UserInterruptException e) {
          // Ctrl-C at the prompt discards the line and shows a new prompt.
        } catch (EndOfFileException e) {
          isFinished = true;
        } finally {
          // Clear the interrupt from a Ctrl-C that was meant for the finished command.
          Thread.interrupted();
        }
      }
      return ExitCode.DONE.number();
    }
  }

  /**
   * Runs the commands in the input up to the first error, because later ones may depend on it.
   * Returns the last exit code other than 0, if there is one.
   */
  private int run(Shell inner, Reader input) {
    int exitCode = ExitCode.DONE.number();
    WordReader reader = new WordReader(input);
    try {
      for (List<String> words = reader.next(); words != null; words = reader.next()) {
        if (END.contains(words.get(0))) {
          isFinished = true;
          break;
        }
        if (words.get(0).equals("kv")) {
          words.remove(0); // Allows pasting commands from the manual.
        }
        int code = Kv.run(inner, clients, words.toArray(String[]::new));
        if (code != ExitCode.DONE.number()) {
          if (!isResult(code, words)) {
            return stop(reader, code);
          }
          exitCode = code;
        }
      }
      return exitCode;
    } catch (IOException e) {
      shell.note("error: " + e.getMessage());
      return stop(reader, ExitCode.USAGE.number());
    }
  }

  /**
   * Returns whether a key was missing or a condition failed. For lock, 1 is its child's failure.
   */
  private static boolean isResult(int exitCode, List<String> command) {
    return exitCode == ExitCode.CONDITION_FAILED.number()
        || (exitCode == ExitCode.NOT_FOUND.number() && !command.get(0).equals("lock"));
  }

  private int stop(WordReader script, int exitCode) {
    if (!shell.inputIsTerminal()) {
      shell.note("the script stopped at line " + script.commandLine() + "; no later line was run");
    }
    return exitCode;
  }

  /** Completes command and option names, or keys if the command has no subcommands. */
  private void complete(ParsedLine line, List<Candidate> found) {
    CommandSpec command = spec.parent();
    for (String word : line.words().subList(0, line.wordIndex())) {
      CommandLine below = command.subcommands().get(word);
      command = below == null ? command : below.getCommandSpec();
    }
    Set<String> names =
        line.word().startsWith("-")
            ? command.optionsMap().keySet()
            : command.subcommands().keySet();
    names.forEach(name -> found.add(new Candidate(name)));
    if (names.isEmpty()) {
      KeyRange range = line.word().isEmpty() ? KeyRange.all() : KeyRange.prefix(line.word());
      KvClient kv = connect().withTimeout(COMPLETION);
      try (Stream<Entry> keys = kv.scan(Scan.of(range).keysOnly().limit(KEYS))) {
        keys.forEach(entry -> found.add(candidate(entry)));
      } catch (KvException e) {
        // Offer no completions; running the command will report the error.
      }
    }
  }

  /** Returns the completion of a key. JLine would pass the escape sequences in its label on. */
  private static Candidate candidate(Entry entry) {
    return new Candidate(
        entry.keyAsString(), KeyText.of(entry.key()), null, null, null, null, true);
  }

  /**
   * A JLine parser that splits words as {@link WordReader} does. JLine uses it to check whether a
   * line is complete, and to find the word before the cursor for tab completion.
   */
  static final class TypedLine extends DefaultParser {
    /** Marks the cursor position, so that a cursor after a space starts a new, empty word. */
    private static final String CURSOR = "\0";

    @Override
    public ParsedLine parse(String line, int cursor, ParseContext context) {
      boolean completes = context == ParseContext.COMPLETE;
      String typed = completes ? line.substring(0, cursor) : line;
      String problem = "";
      // The cursor may be inside an open quote, so also try closing either kind of quote.
      for (String end : completes ? List.of(CURSOR, CURSOR + "'", CURSOR + '"') : List.of("")) {
        try {
          return parse(typed, end);
        } catch (WordReader.AmbiguousLineException e) {
          // The line is complete; running it reports the error.
          return new ArgumentList(typed, List.of(typed), 0, 0, 0, null, 0, 0);
        } catch (IOException e) {
          problem = String.valueOf(e.getMessage());
        }
      }
      throw new EOFError(-1, cursor, problem, "...");
    }

    private ParsedLine parse(String typed, String end) throws IOException {
      WordReader reader = new WordReader(new StringReader(typed + end));
      List<String> words = new ArrayList<>(List.of(""));
      for (List<String> next = reader.next(); next != null; next = reader.next()) {
        words = next;
      }
      int last = words.size() - 1;
      words.set(last, words.get(last).replace(CURSOR, ""));
      int length = typed.length() - reader.wordStart();
      return new ArgumentList(
          typed, words, last, words.get(last).length(), typed.length(), null, length, length) {
        @Override
        public CharSequence escape(CharSequence candidate, boolean complete) {
          return ShellWords.quote(candidate.toString());
        }
      };
    }
  }
}
