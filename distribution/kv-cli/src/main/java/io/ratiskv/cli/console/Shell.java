package io.ratiskv.cli.console;

import io.ratiskv.server.monitor.Json;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.channels.Pipe;
import java.nio.charset.Charset;
import java.util.Locale;
import java.util.Map;

/**
 * A command's view of its process: the standard streams and the environment.
 *
 * @param in standard input
 * @param out standard output, for the result; buffered. On a terminal it is a {@link
 *     TerminalStream}
 * @param err standard error, for everything else
 * @param environment the environment variables
 * @param inputIsTerminal whether standard input is a terminal
 * @param outputIsTerminal whether standard output is a terminal
 * @param kv the command that started this program, for messages that suggest a next command. It
 *     needs {@link ShellWords} to be pasted
 */
public record Shell(
    InputStream in,
    PrintStream out,
    PrintStream err,
    Map<String, String> environment,
    boolean inputIsTerminal,
    boolean outputIsTerminal,
    String kv) {

  /** Makes standard output escape control characters if it is a terminal. */
  public Shell {
    out = outputIsTerminal ? TerminalStream.of(out) : out;
  }

  /**
   * Returns the shell of this process. The launcher passes what Java cannot detect, such as
   * terminals, in system properties.
   */
  public static Shell ofProcess() {
    return new Shell(
        new FileInputStream(FileDescriptor.in),
        new Output(new FileOutputStream(StandardOutput.descriptor())),
        TerminalStream.isStandardError() ? TerminalStream.of(System.err) : System.err,
        System.getenv(),
        Boolean.getBoolean("kv.terminal.in"),
        Boolean.getBoolean("kv.terminal.out"),
        System.getProperty("kv.command", "kv"));
  }

  /** Returns whether commands and their child processes may read this process's standard input. */
  public boolean hasInput() {
    return in instanceof FileInputStream;
  }

  /** Prints a line to standard output. */
  public void say(String line) {
    out.println(line);
    out.flush();
  }

  /**
   * Returns the text of a JSON object for standard output. On a terminal it has JSON's own escapes
   * for invisible characters, because {@code \xNN} would make it invalid.
   */
  public String json(Json object) {
    return outputIsTerminal ? Printable.json(object.toString()) : object.toString();
  }

  /** Prints a line to standard error. */
  public void note(String line) {
    err.println(line);
    err.flush();
  }

  /**
   * Flushes standard output.
   *
   * @throws CommandException if writing fails. Its exit code is {@link ExitCode#DONE} if the reader
   *     closed the pipe, as {@code head} does once it has read enough
   */
  public void flush() {
    if (out.checkError()) {
      if (out instanceof Output output && output.target.isReaderGone) {
        throw new CommandException(ExitCode.DONE, "standard output was closed by its reader");
      }
      throw new CommandException(ExitCode.NOT_APPLIED, "cannot write to standard output");
    }
  }

  /** Returns whether {@code KV_DEBUG=1} is set, which enables stack traces. */
  public boolean isDebug() {
    return "1".equals(environment.get("KV_DEBUG"));
  }

  /**
   * Buffered standard output that distinguishes a broken pipe from other errors, such as a full
   * disk.
   */
  public static final class Output extends PrintStream {
    private final Target target;

    public Output(OutputStream out) {
      this(new Target(out));
    }

    private Output(Target target) {
      super(new BufferedOutputStream(target), false, Charset.defaultCharset());
      this.target = target;
    }
  }

  private static final class Target extends FilterOutputStream {
    private volatile boolean isReaderGone;

    Target(OutputStream out) {
      super(out);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      try {
        out.write(bytes, offset, length);
      } catch (IOException e) {
        isReaderGone = isBrokenPipe(String.valueOf(e.getMessage()));
        throw e;
      }
    }

    /**
     * Java has no exception type for a broken pipe, and the C library translates the message. So
     * this breaks another pipe, and compares the messages.
     */
    private static boolean isBrokenPipe(String message) {
      // On Windows, a Pipe is a pair of sockets. The message there is "The pipe is being closed".
      if (message.toLowerCase(Locale.ROOT).contains("pipe")) {
        return true;
      }
      try {
        Pipe pipe = Pipe.open();
        try (Pipe.SinkChannel sink = pipe.sink()) {
          pipe.source().close();
          sink.write(ByteBuffer.allocate(1));
        }
        return false;
      } catch (IOException e) {
        return message.equals(e.getMessage());
      }
    }
  }
}
