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
 * <p>As in SLF4J, each <code>{}</code> in a message is replaced by an argument, and an extra last
 * argument is the exception. Thread-safe.
 */
public final class ClientLog {
  private interface Destination {
    void log(Level level, String message, @Nullable Object[] arguments);
  }

  private final Destination destination;

  private ClientLog(Destination destination) {
    this.destination = destination;
  }

  /** Returns the logger that is named after the class. */
  public static ClientLog of(Class<?> owner) {
    try {
      return new ClientLog(new Slf4j(owner));
    } catch (NoClassDefFoundError e) {
      return new ClientLog(new Platform(System.getLogger(owner.getName())));
    }
  }

  public void debug(String message, @Nullable Object... arguments) {
    destination.log(Level.DEBUG, message, arguments);
  }

  public void info(String message, @Nullable Object... arguments) {
    destination.log(Level.INFO, message, arguments);
  }

  public void warn(String message, @Nullable Object... arguments) {
    destination.log(Level.WARNING, message, arguments);
  }

  public void error(String message, @Nullable Object... arguments) {
    destination.log(Level.ERROR, message, arguments);
  }

  private static final class Slf4j implements Destination {
    private final Logger logger;

    Slf4j(Class<?> owner) {
      logger = LoggerFactory.getLogger(owner);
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
    public void log(Level level, String message, @Nullable Object[] arguments) {
      if (!logger.isLoggable(level)) {
        return;
      }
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
