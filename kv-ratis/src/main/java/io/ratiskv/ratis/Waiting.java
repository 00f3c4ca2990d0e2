package io.ratiskv.ratis;

import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Says which other servers a server waits for: in its status, and in the log if it's new. */
public final class Waiting {
  private static final Logger LOG = LoggerFactory.getLogger(Waiting.class);
  private static final Duration BETWEEN_LINES = Duration.ofSeconds(10);

  private final Consumer<String> status;

  /** Mostly the others start within a second. */
  private long nextLineNanos = System.nanoTime() + Duration.ofSeconds(1).toNanos();

  private String last = "";

  public Waiting(Consumer<String> status) {
    this.status = status;
  }

  /**
   * To be called after each round of questions.
   *
   * @param reasons why the others don't answer, by their ids or endpoints
   */
  public void say(String what, Map<String, String> reasons, String advice) {
    String line = what + " " + list(reasons) + advice;
    status.accept(line);
    if (!line.equals(last) && System.nanoTime() - nextLineNanos > 0) {
      LOG.warn("{}", line);
      last = line;
      nextLineNanos = System.nanoTime() + BETWEEN_LINES.toNanos();
    }
  }

  /** Each server with its reason in brackets. */
  public static String list(Map<String, String> reasons) {
    return reasons.entrySet().stream()
        .map(reason -> reason.getKey() + " (" + reason.getValue() + ")")
        .collect(Collectors.joining(", "));
  }
}
