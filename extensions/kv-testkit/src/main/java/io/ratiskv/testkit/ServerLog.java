package io.ratiskv.testkit;

import ch.qos.logback.classic.LoggerContext;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.slf4j.LoggerFactory;

/**
 * Silences the servers, unless the user's own configuration names a level for them. They would log
 * hundreds of lines for each test, also errors, about faults that the test wants. What ends a
 * server is logged by {@link TestCluster}.
 */
final class ServerLog {
  private static final List<String> LOGGERS =
      List.of(
          "org.apache.ratis", "io.ratiskv.ratis", "io.ratiskv.service", "io.ratiskv.statemachine");

  /** gRPC logs through these. Java forgets the level of a logger that nobody refers to. */
  private static final List<Logger> JAVA_LOGGERS = LOGGERS.stream().map(Logger::getLogger).toList();

  private ServerLog() {}

  /** Must be called before the first server is started. */
  static void silence() {
    for (Logger logger : JAVA_LOGGERS) {
      if (logger.getLevel() == null) {
        logger.setLevel(Level.OFF);
      }
    }
    for (String name : LOGGERS) {
      // Read by slf4j-simple when a logger is made, and by Spring Boot, which sets all levels anew
      // when an application starts.
      System.getProperties().putIfAbsent("org.slf4j.simpleLogger.log." + name, "off");
      System.getProperties().putIfAbsent("logging.level." + name, "off");
    }
    if (LoggerFactory.getILoggerFactory().getClass().getName().startsWith("ch.qos.logback.")) {
      Logback.silence((LoggerContext) LoggerFactory.getILoggerFactory());
    }
  }

  /** Loaded only where Logback is. */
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
