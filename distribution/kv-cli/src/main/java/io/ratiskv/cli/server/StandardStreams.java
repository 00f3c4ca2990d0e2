package io.ratiskv.cli.server;

import java.io.PrintStream;
import java.nio.charset.Charset;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.LoggerFactory;

/**
 * Keeps the reader of a server's log from blocking the server. Results do not pass through here.
 */
public final class StandardStreams {
  private static final int BUFFER_BYTES = 1 << 20;
  private static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(3);
  private static final List<LogStream> STREAMS = new CopyOnWriteArrayList<>();

  private StandardStreams() {}

  /** Replaces {@link System#err} and {@link System#out}. They still block until a server starts. */
  public static void install() {
    System.setErr(wrap(System.err, "stderr.encoding"));
    System.setOut(wrap(System.out, "stdout.encoding"));
    Runtime.getRuntime().addShutdownHook(new Thread(StandardStreams::flush, "kv-flush-log"));
  }

  private static PrintStream wrap(PrintStream standard, String property) {
    LogStream stream = new LogStream(standard, BUFFER_BYTES, StandardStreams::warn);
    STREAMS.add(stream);
    String encoding = System.getProperty(property, System.getProperty("sun." + property));
    boolean isKnown = encoding != null && Charset.isSupported(encoding);
    return new PrintStream(
        stream, false, isKnown ? Charset.forName(encoding) : Charset.defaultCharset());
  }

  private static void warn(long lines) {
    LoggerFactory.getLogger(StandardStreams.class)
        .warn("{} log lines were dropped, because the reader of the log was too slow", lines);
  }

  /** Makes the streams non-blocking, if they are installed. */
  static void detach() {
    STREAMS.forEach(LogStream::detach);
  }

  static long droppedLines() {
    return STREAMS.stream().mapToLong(LogStream::droppedLines).sum();
  }

  /** Waits a few seconds at most for the buffered lines. Call it before halting the process. */
  static void flush() {
    long endNanos = System.nanoTime() + FLUSH_TIMEOUT.toNanos();
    try {
      for (LogStream stream : STREAMS) {
        stream.drain(endNanos);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
