package io.ratiskv.cli.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.server.monitor.Json;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Writes JSON Lines to standard output so that an incomplete output is not valid JSON. A pipeline
 * hides the exit code, and a killed process cannot report anything. So the closing brace of each
 * line is held back until the next line or {@link #finish}. A complete output is plain JSON Lines,
 * and a terminal gets whole lines.
 *
 * <p>The methods throw what {@link Shell#flush} throws. Only one thread may call them.
 */
public final class JsonLines implements AutoCloseable {
  /** Linux writes this many bytes to a pipe atomically, so a kill cannot cut them at a line end. */
  private static final int ATOMIC_BYTES = 4096;

  private static final String LINE_END = "}\n";

  private final Shell shell;
  private final SignalHook hook;

  /** Whether the output has started, or is known to be complete and empty. */
  private final AtomicBoolean isStarted = new AtomicBoolean();

  private int buffered;

  public JsonLines(Shell shell) {
    this.shell = shell;
    hook = new SignalHook("kv-output-end", this::spoilIfEmpty);
  }

  /** Runs a step that precedes the output, and leaves an invalid output if that step throws. */
  public static <T> T prepare(Shell shell, Supplier<T> step) {
    try (JsonLines none = new JsonLines(shell)) {
      T result = step.get();
      none.finish();
      return result;
    }
  }

  /** Writes one line. */
  public void add(Json object) {
    add(shell.json(object));
  }

  /** Writes one JSON object, which must have no line feed and be safe for a terminal. */
  public void add(String line) {
    if (shell.outputIsTerminal()) {
      shell.out().writeBytes((line + "\n").getBytes(UTF_8));
      return;
    }
    boolean isFirst = !isStarted.getAndSet(true);
    byte[] bytes =
        ((isFirst ? "" : LINE_END) + line.substring(0, line.length() - 1)).getBytes(UTF_8);
    if (buffered + bytes.length > ATOMIC_BYTES) {
      flush();
    }
    // A long line is not written atomically, so it is opened together with the end of the last one.
    int opening = bytes.length > ATOMIC_BYTES ? LINE_END.length() + 1 : bytes.length;
    shell.out().write(bytes, 0, opening);
    if (isFirst || opening < bytes.length) {
      flush();
    }
    shell.out().write(bytes, opening, bytes.length - opening);
    buffered += bytes.length;
  }

  /** Completes and flushes the output. Call it once, after the last line. */
  public void finish() {
    if (isStarted.getAndSet(true)) {
      shell.out().writeBytes(LINE_END.getBytes(UTF_8));
    }
    flush();
  }

  private void flush() {
    shell.flush();
    buffered = 0;
  }

  /** Leaves the output invalid, unless it was finished. */
  @Override
  public void close() {
    spoilIfEmpty();
    hook.remove();
  }

  /** Opens a line, because an empty output would be valid. */
  private void spoilIfEmpty() {
    if (!shell.outputIsTerminal() && !isStarted.getAndSet(true)) {
      shell.out().writeBytes("{\"key\":\"".getBytes(UTF_8));
      shell.out().flush();
    }
  }
}
