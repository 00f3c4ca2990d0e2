package io.ratiskv.it.chaos;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.FileAppender;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;

/**
 * Redirects this JVM's log to a file, since faults produce a lot of output, and scans it. An error
 * or a violated invariant fails the run unless a fault explains it.
 */
final class LogWatch extends FileAppender<ILoggingEvent> implements AutoCloseable {
  private static final int MOST = 20;

  /** Matches exceptions that indicate a violated invariant. */
  private static final Pattern BROKEN =
      Pattern.compile("IllegalStateException|Preconditions|AssertionError|NullPointerException");

  /** Messages that the faults explain, each with the reason. */
  private static final List<Pattern> ALLOWED =
      List.of(
          // Messages still arrive at a server that is being killed.
          Pattern.compile("ServerNotReadyException: \\S+ is not in \\[STARTING, RUNNING\\]"),
          Pattern.compile("SegmentedRaftLog is expected to be opened but it is CLOSED"),
          Pattern.compile("ILLEGAL TRANSITION: In KvStateMachine\\S+ CLOS(ING|ED) -> PAUSING"),
          // A snapshot that arrives while the previous one is being loaded is sent again.
          Pattern.compile("ILLEGAL TRANSITION: In KvStateMachine\\S+ (STARTING|PAUSED) -> PAUSING"),
          // If a leader steps down while it applies an entry, Ratis throws when it releases the
          // entry from its already closed request limits. The entry is still applied.
          Pattern.compile("StateMachineUpdater: Exception while .* available = -\\d+ < 0"));

  private final Logger root = (Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
  private final List<Appender<ILoggingEvent>> usual = new ArrayList<>();
  private final ConcurrentLinkedQueue<String> found = new ConcurrentLinkedQueue<>();

  private LogWatch() {}

  static LogWatch begin(Path file) {
    LogWatch watch = new LogWatch();
    PatternLayoutEncoder encoder = new PatternLayoutEncoder();
    encoder.setContext(watch.root.getLoggerContext());
    encoder.setPattern("%d{HH:mm:ss.SSS} %-5level [%thread] %logger{0} - %msg%n");
    encoder.start();
    watch.setContext(watch.root.getLoggerContext());
    watch.setEncoder(encoder);
    watch.setFile(file.toString());
    watch.setAppend(false);
    watch.start();
    watch.root.iteratorForAppenders().forEachRemaining(watch.usual::add);
    watch.usual.forEach(watch.root::detachAppender);
    watch.root.addAppender(watch);
    return watch;
  }

  @Override
  protected void append(ILoggingEvent event) {
    super.append(event);
    String text = text(event);
    boolean bad = event.getLevel().isGreaterOrEqual(Level.ERROR) || BROKEN.matcher(text).find();
    if (bad && found.size() < MOST && !isAllowed(text)) {
      found.add(text);
    }
  }

  private static String text(ILoggingEvent event) {
    StringBuilder text = new StringBuilder();
    text.append(event.getLevel()).append(' ').append(event.getLoggerName());
    text.append(": ").append(event.getFormattedMessage());
    for (IThrowableProxy e = event.getThrowableProxy(); e != null; e = e.getCause()) {
      text.append("; ").append(e.getClassName()).append(": ").append(e.getMessage());
    }
    return text.toString();
  }

  private static boolean isAllowed(String text) {
    return ALLOWED.stream().anyMatch(pattern -> pattern.matcher(text).find());
  }

  /** Returns the log messages that no fault explains. */
  List<String> found() {
    return List.copyOf(found);
  }

  @Override
  public void close() {
    usual.forEach(root::addAppender);
    root.detachAppender(this);
    stop();
  }
}
