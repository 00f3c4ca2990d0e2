package io.ratiskv.redis.lua;

/** A compiled script. Immutable. */
public final class LuaScript {
  private final Code.Definition main;

  private LuaScript(Code.Definition main) {
    this.main = main;
  }

  /**
   * Compiles source that has one byte in each char.
   *
   * @throws LuaError with a message, if the source is not valid Lua 5.1
   */
  public static LuaScript compile(String source) {
    return new LuaScript(StatementParser.chunk(new Lexer(source)));
  }

  LuaFunction main() {
    return new Code.Closure(main, new Code.Cell[0]);
  }

  /** Returns the error message prefix for a source line. */
  static String position(int line) {
    return "user_script:" + line + ": ";
  }
}
