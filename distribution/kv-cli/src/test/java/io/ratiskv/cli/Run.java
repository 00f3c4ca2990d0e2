package io.ratiskv.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.cli.console.Shell;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.Map;

/** The exit code and output of running {@code kv} in this JVM. */
public final class Run {
  private final int exitCode;
  private final byte[] out;
  private final String err;

  private Run(int exitCode, byte[] out, String err) {
    this.exitCode = exitCode;
    this.out = out;
    this.err = err;
  }

  public static Run kv(String... arguments) {
    return kv(Map.of(), new byte[0], arguments);
  }

  public static Run kv(Map<String, String> environment, byte[] input, String... arguments) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Run run = kv(environment, input, new PrintStream(out, false, UTF_8), arguments);
    return new Run(run.exitCode, out.toByteArray(), run.err);
  }

  /** Runs {@code kv} with the given stream as its standard output. */
  static Run kv(PrintStream out, String... arguments) {
    return kv(Map.of(), new byte[0], out, arguments);
  }

  /** Runs {@code kv} from a directory whose name needs quotes, with its output on a terminal. */
  static Run onTerminal(Map<String, String> environment, String... arguments) {
    ByteArrayOutputStream screen = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    Shell shell =
        new Shell(
            new ByteArrayInputStream(new byte[0]),
            new PrintStream(screen, true, UTF_8),
            new PrintStream(err, true, UTF_8),
            environment,
            false,
            true,
            "my tools (1)/kv");
    int exitCode = Kv.run(shell, arguments);
    return new Run(exitCode, screen.toByteArray(), err.toString(UTF_8));
  }

  private static Run kv(
      Map<String, String> environment, byte[] input, PrintStream out, String... arguments) {
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    Shell shell =
        new Shell(
            new ByteArrayInputStream(input),
            out,
            new PrintStream(err, true, UTF_8),
            environment,
            false,
            false,
            "kv");
    int exitCode = Kv.run(shell, arguments);
    out.flush();
    return new Run(exitCode, new byte[0], err.toString(UTF_8));
  }

  public int exitCode() {
    return exitCode;
  }

  byte[] bytes() {
    return out;
  }

  public String out() {
    return new String(out, UTF_8);
  }

  public String err() {
    return err;
  }
}
