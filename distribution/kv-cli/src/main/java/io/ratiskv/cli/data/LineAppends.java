package io.ratiskv.cli.data;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.Count;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.client.AppendResult;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Outcome;
import io.ratiskv.protocol.Limits;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Appends the lines of standard input, with many appends in flight. After a failure it stops
 * sending and waits for the appends in flight, since each may still be applied. Single-use.
 */
final class LineAppends {
  /**
   * The byte budget for lines in flight. It keeps them below the client's limits (16,384 calls, 64
   * MiB), so the client rejects none.
   */
  private static final int BUDGET_BYTES = 16 << 20;

  /** The budget charged per line in addition to its length; this bounds the number of calls. */
  private static final int LINE_OVERHEAD_BYTES = 4096;

  private final Function<byte[], ? extends CompletableFuture<AppendResult>> append;
  private final IntSupplier maxLines;
  private final Semaphore budget = new Semaphore(BUDGET_BYTES);
  private long sent;

  // Results so far, updated by recordResult().
  private long appended;
  private long appendedBytes;
  private long unknown;
  private AppendResult last = new AppendResult(false, 0, 0);
  private long failedLine = Long.MAX_VALUE;
  private volatile @Nullable Throwable failure;

  /**
   * Creates an appender.
   *
   * @param append called once per line, in order, with the line including its line feed
   * @param maxLines returns how many lines may be in flight now; 0 counts as 1
   */
  LineAppends(
      Function<byte[], ? extends CompletableFuture<AppendResult>> append, IntSupplier maxLines) {
    this.append = append;
    this.maxLines = maxLines;
  }

  /** Appends all lines, prints a summary, and returns the exit code. */
  int run(Shell shell) throws InterruptedException {
    ExitCode exitCode = ExitCode.DONE;
    try {
      sendAll(new BufferedInputStream(shell.in()));
    } catch (IOException e) {
      shell.note("error: standard input: " + e.getMessage() + " (not applied)");
      exitCode = ExitCode.NOT_APPLIED;
    }
    budget.acquire(BUDGET_BYTES); // Waits for all appends in flight.
    String sum = Count.of(appended, "line") + " appended, " + Count.of(appendedBytes, "byte");
    String now = "; the value now has " + Count.of(last.length(), "byte");
    shell.say(appended == 0 ? sum : sum + now + ", version " + last.version());
    Throwable first = failure;
    if (first != null) {
      String why =
          first instanceof KvException known
              ? CommandException.of(known).getMessage()
              : first.toString();
      shell.note("error: line " + failedLine + ": " + why);
      long before = failedLine - 1;
      shell.note(
          "earlier lines were appended; of the other %d sent: %d appended, %d failed, %d unknown"
              .formatted(sent - before, appended - before, sent - appended - unknown, unknown));
      exitCode = unknown == 0 ? ExitCode.NOT_APPLIED : ExitCode.UNKNOWN;
    }
    return exitCode.number();
  }

  @SuppressWarnings("FutureReturnValueIgnored") // The callback cannot fail.
  private void sendAll(InputStream in) throws IOException, InterruptedException {
    for (byte[] line = next(in); line.length > 0; line = next(in)) {
      int share = BUDGET_BYTES / Math.max(1, maxLines.getAsInt());
      int taken = Math.max(share, line.length + LINE_OVERHEAD_BYTES);
      budget.acquire(taken);
      if (failure != null) {
        budget.release(taken);
        return;
      }
      long number = ++sent;
      int bytes = line.length;
      append
          .apply(line)
          .whenComplete((result, why) -> {
            recordResult(number, bytes, result, why);
            budget.release(taken);
          });
    }
  }

  private synchronized void recordResult(
      long line, int bytes, @Nullable AppendResult result, @Nullable Throwable why) {
    if (result != null) {
      appended++;
      appendedBytes += bytes;
      last = result.version() > last.version() ? result : last;
    }
    if (why != null) {
      boolean isRefused = why instanceof KvException it && it.outcome() == Outcome.NOT_APPLIED;
      unknown += isRefused ? 0 : 1;
      if (line < failedLine) {
        failedLine = line;
        failure = why;
      }
    }
  }

  /**
   * Returns the next line as soon as it is complete, or an empty array at the end of the input. The
   * last line may lack a line feed.
   */
  private byte[] next(InputStream in) throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    for (int next = in.read(); next >= 0; next = in.read()) {
      if (line.size() == Limits.MAX_VALUE_BYTES) {
        throw new IOException(
            "line " + (sent + 1) + " is longer than " + Limits.MAX_VALUE_BYTES + " bytes");
      }
      line.write(next);
      if (next == '\n') {
        break;
      }
    }
    return line.toByteArray();
  }
}
