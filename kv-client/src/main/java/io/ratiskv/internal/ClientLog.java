package io.ratiskv.internal;

import java.lang.System.Logger.Level;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The logger of the client and the recipes: SLF4J if it is visible, otherwise {@link
 * System.Logger}. On the module path these libraries are automatic modules, which cannot require
 * SLF4J, so it is resolved only if the application uses it too.
 *
 * <p>An appender may block. So a line is queued for another thread if it comes from a {@linkplain
 * CriticalThreads critical thread}, or from the client's internal packages, whose code may hold the
 * client's lock. Any other line is written by its caller, with that thread's context.
 *
 * <p>As in SLF4J, each <code>{}</code> in a message is replaced by an argument, and an extra last
 * argument is the exception. Thread-safe.
 */
public final class ClientLog {
  private interface Destination {
    boolean isEnabled(Level level);

    void log(Level level, String message, @Nullable Object[] arguments);
  }

  private static final LogQueue QUEUE =
      new LogQueue(count ->
          of(ClientLog.class)
              .warn("The client has dropped {} log lines, because logging was too slow", count));

  private final Destination destination;
  private final boolean mayHoldLock;

  private ClientLog(Class<?> owner, Destination destination) {
    this.destination = destination;
    this.mayHoldLock = owner.getName().contains(".client.internal.");
  }

  /** Returns the logger that is named after the class. */
  public static ClientLog of(Class<?> owner) {
    try {
      return new ClientLog(owner, new Slf4j(owner));
    } catch (NoClassDefFoundError e) {
      return new ClientLog(owner, new Platform(System.getLogger(owner.getName())));
    }
  }

  /** Waits for the queued lines, until the {@code nanoTime} {@code end} at the latest. */
  public static void flush(long end) {
    QUEUE.flush(end);
  }

  public void debug(String message, @Nullable Object... arguments) {
    log(Level.DEBUG, message, arguments);
  }

  public void info(String message, @Nullable Object... arguments) {
    log(Level.INFO, message, arguments);
  }

  public void warn(String message, @Nullable Object... arguments) {
    log(Level.WARNING, message, arguments);
  }

  public void error(String message, @Nullable Object... arguments) {
    log(Level.ERROR, message, arguments);
  }

  private void log(Level level, String message, @Nullable Object[] arguments) {
    if (!destination.isEnabled(level)) {
      return;
    }
    if (mayHoldLock || CriticalThreads.isCurrent()) {
      QUEUE.add(() -> destination.log(level, message, arguments));
    } else {
      destination.log(level, message, arguments);
    }
  }

  private static final class Slf4j implements Destination {
    private final Logger logger;

    Slf4j(Class<?> owner) {
      logger = LoggerFactory.getLogger(owner);
    }

    @Override
    public boolean isEnabled(Level level) {
      return switch (level) {
        case ERROR -> logger.isErrorEnabled();
        case WARNING -> logger.isWarnEnabled();
        case INFO -> logger.isInfoEnabled();
        default -> logger.isDebugEnabled();
      };
    }

    @Override
    public void log(Level level, String message, @Nullable Object[] arguments) {
      switch (level) {
        case ERROR -> logger.error(message, arguments);
        case WARNING -> logger.warn(message, arguments);
        case INFO -> logger.info(message, arguments);
        default -> logger.debug(message, arguments);
      }
    }
  }

  private record Platform(System.Logger logger) implements Destination {
    @Override
    public boolean isEnabled(Level level) {
      return logger.isLoggable(level);
    }

    @Override
    public void log(Level level, String message, @Nullable Object[] arguments) {
      String[] parts = message.split("\\{}", arguments.length + 1);
      StringBuilder text = new StringBuilder(parts[0]);
      for (int i = 1; i < parts.length; i++) {
        text.append(arguments[i - 1]).append(parts[i]);
      }
      Object rest = parts.length <= arguments.length ? arguments[arguments.length - 1] : null;
      logger.log(level, text.toString(), rest instanceof Throwable failure ? failure : null);
    }
  }
}
