package io.ratiskv.cli.data;

import static io.ratiskv.cli.data.DataCommand.usage;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.cli.console.Arguments;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.console.Windows;
import io.ratiskv.protocol.Limits;
import java.io.FileInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * The VALUE of {@code put} or {@code append}, which is a word or comes from standard input.
 *
 * @param typed the word; null if it was omitted
 * @param followsDelimiter whether {@code --} comes before the word or its place
 * @param displacedBy a word that was parsed as an option in the place of an omitted value, and that
 *     is common as a value; otherwise null
 */
record ValueArgument(
    @Nullable String typed, boolean followsDelimiter, @Nullable String displacedBy) {
  private static final Set<String> COMMON_FLAGS = Set.of("--verbose", "--json");
  private static final String AS_DATA = "kv put -- \"$key\" \"$value\"";

  /** What standard input is, as far as that can be seen without reading it. */
  private enum Input {
    /** A terminal, {@code /dev/null}, or nothing. */
    UNUSED,
    /** A file that another program has started to read, such as a {@code while read} loop. */
    PARTLY_READ,
    /** A pipe, or the start of a file. */
    AVAILABLE
  }

  static ValueArgument of(@Nullable String typed, ParseResult command) {
    int protectedWords = Arguments.countAfterDelimiter(command);
    String displacedBy =
        Arguments.after(command, "KEY").stream()
            .limit(1)
            .map(next -> next instanceof OptionSpec option ? option.longestName() : "")
            .filter(COMMON_FLAGS::contains)
            .findFirst()
            .orElse(protectedWords == 0 ? "--" : null);
    return new ValueArgument(typed, protectedWords > 0, typed == null ? displacedBy : null);
  }

  /**
   * Returns the bytes of the value.
   *
   * @throws CommandException if standard input cannot be read, is too long, or may not be meant
   */
  byte[] read(Shell shell) {
    if (typed != null && !typed.equals("-")) {
      return typed.getBytes(UTF_8);
    }
    Input input = input(shell);
    if (typed != null && followsDelimiter) {
      if (input == Input.AVAILABLE) {
        throw usage(
            "the VALUE - after -- may be a hyphen or standard input. For a hyphen, add"
                + " '< /dev/null'. For standard input, omit VALUE");
      }
      return typed.getBytes(UTF_8);
    }
    if (input == Input.PARTLY_READ) {
      throw usage(
          "VALUE is missing or -, so the value would be the rest of the script's input. Write: "
              + AS_DATA
              + ". To store that rest, write: cat | kv put KEY");
    }
    byte[] value = readInput(shell);
    long lines = new String(value, ISO_8859_1).lines().count();
    // For a single line on a shared pipe, we cannot tell whether it was meant as the value.
    boolean mayBeList = lines > 1 && shell.hasInput() && isShared();
    boolean mayBeUnused = value.length == 0 && !isRegularFile(shell);
    if (displacedBy != null && (mayBeUnused || mayBeList)) {
      throw usage(
          "the word after KEY may be the value or the option %s. Put options before KEY, and write: %s"
              .formatted(displacedBy, AS_DATA));
    }
    if (mayBeList) {
      shell.note(
          "VALUE is missing or -, so it was read from the rest of the script's input, %d lines. In a loop, write: %s"
              .formatted(lines, AS_DATA));
    }
    return value;
  }

  private static byte[] readInput(Shell shell) {
    if (shell.inputIsTerminal() && shell.hasInput()) {
      shell.note("(type the value, then press Ctrl-D)");
    }
    byte[] value;
    try {
      value = shell.in().readNBytes(Limits.MAX_VALUE_BYTES + 1);
    } catch (IOException e) {
      throw new CommandException(
          ExitCode.NOT_APPLIED, "cannot read standard input: " + e.getMessage(), e);
    }
    if (value.length > Limits.MAX_VALUE_BYTES) {
      throw new CommandException(
          ExitCode.NOT_APPLIED,
          "the value on standard input is longer than "
              + Limits.MAX_VALUE_BYTES
              + " bytes (not applied)");
    }
    return value;
  }

  private static Input input(Shell shell) {
    if (shell.inputIsTerminal() || !(shell.in() instanceof FileInputStream file)) {
      return Input.UNUSED;
    }
    try {
      long position = file.getChannel().position();
      if (file.getChannel().size() == 0 && !isRegularFile(shell)) {
        return Input.UNUSED;
      }
      // On Windows, a pipe may report a position too.
      return position > 0 && !Windows.IS_CURRENT ? Input.PARTLY_READ : Input.AVAILABLE;
    } catch (IOException e) {
      return Input.AVAILABLE; // A pipe has no position.
    }
  }

  /** Tells an empty file, which a script has chosen, from the empty input of a service. */
  private static boolean isRegularFile(Shell shell) {
    return shell.in() instanceof FileInputStream && Files.isRegularFile(Path.of("/dev/stdin"));
  }

  /**
   * Returns whether the parent process has the same pipe as its standard input, as in a {@code
   * while read} loop, but also under {@code sudo} or in a shell function. Detectable only on Linux.
   */
  private static boolean isShared() {
    try {
      Path own = Files.readSymbolicLink(Path.of("/proc/self/fd/0"));
      long caller = ProcessHandle.current().parent().map(ProcessHandle::pid).orElse(0L);
      return own.toString().startsWith("pipe:")
          && own.equals(Files.readSymbolicLink(Path.of("/proc/" + caller + "/fd/0")));
    } catch (IOException e) {
      return false;
    }
  }
}
