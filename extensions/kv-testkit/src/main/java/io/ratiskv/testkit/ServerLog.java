package io.ratiskv.testkit;

import ch.qos.logback.classic.LoggerContext;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.slf4j.LoggerFactory;

/**
 * Silences the servers, unless the user's logging configuration sets a level for them. They would
 * log hundreds of lines per test, including errors about faults that the test injects. {@link
 * TestCluster} still logs fatal server failures.
 */
final class ServerLog {
  private static final List<String> LOGGERS =
      List.of(
          "org.apache.ratis",
          "io.ratiskv.ratis",
          "io.ratiskv.server",
          "io.ratiskv.service",
          "io.ratiskv.statemachine");

  /** The JDK loggers that gRPC uses. The JDK discards the level of an unreferenced logger. */
  private static final List<Logger> JAVA_LOGGERS = LOGGERS.stream().map(Logger::getLogger).toList();

  private ServerLog() {}

  /** Turns the server loggers off. Must be called before the first server starts. */
  static void silence() {
    for (Logger logger : JAVA_LOGGERS) {
      if (logger.getLevel() == null) {
        logger.setLevel(Level.OFF);
      }
    }
    for (String name : LOGGERS) {
      // slf4j-simple reads the first property when it creates a logger. Spring Boot reads the
      // second when an application starts, and resets all levels.
      System.getProperties().putIfAbsent("org.slf4j.simpleLogger.log." + name, "off");
      System.getProperties().putIfAbsent("logging.level." + name, "off");
    }
    if (LoggerFactory.getILoggerFactory().getClass().getName().startsWith("ch.qos.logback.")) {
      Logback.silence((LoggerContext) LoggerFactory.getILoggerFactory());
    }
  }

  /** A separate class, so that it is loaded only if Logback is present. */
  static final class Logback {
    private Logback() {}

    static void silence(LoggerContext context) {
      for (String name : LOGGERS) {
        if (context.getLogger(name).getLevel() == null) {
          context.getLogger(name).setLevel(ch.qos.logback.classic.Level.OFF);
        }
      }
    }
  }
}
