package io.ratiskv.redis.lua;

/** An error that a script raises or causes. */
public final class LuaError extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final transient Object value;
  private final boolean isFatal;

  private LuaError(Object value, boolean isFatal) {
    super(null, null, false, false);
    this.value = value;
    this.isFatal = isFatal;
  }

  /** Creates an error that {@code pcall} catches. */
  public static LuaError of(Object value) {
    return new LuaError(value, false);
  }

  /**
   * Creates an error for a limit that Redis does not have. {@code pcall} does not catch it, because
   * the script would continue to a different result than on Redis.
   */
  public static LuaError fatal(String message) {
    return new LuaError(message, true);
  }

  /** Returns the Lua value that was raised. */
  public Object value() {
    return value;
  }

  boolean isFatal() {
    return isFatal;
  }
}
