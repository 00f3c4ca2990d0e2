package io.ratiskv.redis;

/** A command failure. The message is the error reply and starts with a Redis error code. */
final class CommandError extends RuntimeException {
  static final String SYNTAX = "ERR syntax error";
  static final String NOT_A_NUMBER = "ERR value is not an integer or out of range";
  static final String OVERFLOW = "ERR increment or decrement would overflow";
  static final String NO_DATABASE = "ERR DB index is out of range";

  private static final long serialVersionUID = 1;

  private final boolean isRestriction;

  CommandError(String message) {
    this(message, false);
  }

  private CommandError(String message, boolean isRestriction) {
    super(message, null, false, false);
    this.isRestriction = isRestriction;
  }

  /**
   * Creates an error for a command that Redis might execute. A script cannot catch it, because the
   * script would continue to a different result than on Redis.
   */
  static CommandError restriction(String message) {
    return new CommandError(message, true);
  }

  boolean isRestriction() {
    return isRestriction;
  }

  static void require(boolean condition, String message) {
    if (!condition) {
      throw new CommandError(message);
    }
  }

  static CommandError wrongArguments(String command) {
    return new CommandError("ERR wrong number of arguments for '" + command + "' command");
  }
}
