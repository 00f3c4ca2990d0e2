package io.ratiskv.ratis;

import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports which peers a server is waiting for: in its status, and in the log when that changes. */
public final class Waiting {
  private static final Logger LOG = LoggerFactory.getLogger(Waiting.class);
  private static final Duration LOG_INTERVAL = Duration.ofSeconds(10);

  private final Consumer<String> status;

  /** The earliest time for the next log line. Peers usually start within the first second. */
  private long nextLineNanos = System.nanoTime() + Duration.ofSeconds(1).toNanos();

  private String last = "";

  public Waiting(Consumer<String> status) {
    this.status = status;
  }

  /**
   * Updates the status and, at most every ten seconds, the log. Call it after each polling round.
   *
   * @param reasons why each peer does not respond, by id or endpoint
   */
  public void say(String what, Map<String, String> reasons, String advice) {
    say(what + " " + list(reasons) + advice);
  }

  /** Reports a line like {@link #say(String, Map, String)}. */
  public void say(String line) {
    status.accept(line);
    if (!line.equals(last) && System.nanoTime() - nextLineNanos > 0) {
      LOG.warn("{}", line);
      last = line;
      nextLineNanos = System.nanoTime() + LOG_INTERVAL.toNanos();
    }
  }

  /** Returns a comma-separated list of the servers, each with its reason in parentheses. */
  public static String list(Map<String, String> reasons) {
    return reasons.entrySet().stream()
        .map(reason -> reason.getKey() + " (" + reason.getValue() + ")")
        .collect(Collectors.joining(", "));
  }
}
