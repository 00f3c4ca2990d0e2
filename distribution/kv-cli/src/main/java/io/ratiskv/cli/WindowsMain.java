package io.ratiskv.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.WindowsArguments;
import java.io.Console;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.util.List;

/** The entry point on Windows, where the launchers pass {@link WindowsArguments}. */
public final class WindowsMain {
  private WindowsMain() {}

  /**
   * Runs a command and exits with its exit code.
   *
   * @param count the number of arguments in separate variables; nothing if {@code kv.cmd} calls
   */
  @SuppressWarnings("SystemConsoleNull") // Java 25 returns null if there is no terminal.
  public static void main(String[] count) {
    // A batch file cannot detect terminals. Java can, if both input and output are one.
    Console console = System.console();
    if (console != null && console.isTerminal()) {
      for (String stream : List.of("in", "out", "err")) {
        System.setProperty("kv.terminal." + stream, "true");
      }
    }
    // Java would write these in the system's code page.
    System.setOut(new PrintStream(new FileOutputStream(FileDescriptor.out), true, UTF_8));
    System.setErr(new PrintStream(new FileOutputStream(FileDescriptor.err), true, UTF_8));
    System.setProperty("stdout.encoding", "UTF-8");
    System.setProperty("stderr.encoding", "UTF-8");
    // Otherwise the command of "kv lock" would lose the quotes in its arguments.
    System.setProperty("jdk.lang.Process.allowAmbiguousCommands", "false");

    List<String> words;
    try {
      words =
          count.length == 0
              ? WindowsArguments.ofBatchFile(System.getenv())
              : WindowsArguments.ofVariables(System.getenv(), Integer.parseInt(count[0]));
    } catch (IllegalArgumentException e) {
      System.err.println("error: " + e.getMessage());
      System.exit(ExitCode.USAGE.number());
      return;
    }
    Kv.main(words.toArray(String[]::new));
  }
}
