package io.ratiskv.redis.lua;

import java.util.List;
import java.util.function.Function;

/** Builds a table of functions. Each run has its own tables, so a script cannot affect another. */
public final class Library {
  private final String prefix;
  private final LuaTable table = new LuaTable();

  /**
   * Creates an empty library.
   *
   * @param prefix precedes the names of its functions in error messages
   */
  public Library(String prefix) {
    this.prefix = prefix;
  }

  public Library add(String name, LuaFunction function) {
    table.set(name, function);
    return this;
  }

  /** Adds a function with one result. */
  public Library addSimple(String name, Function<Arguments, Object> function) {
    return add(name, (lua, arguments) -> List.of(function.apply(arguments)));
  }

  /** Adds stubs that abort the script, for unsupported Redis functions (space-separated names). */
  public Library unsupported(String names) {
    for (String name : names.split(" ", -1)) {
      add(
          name,
          (lua, arguments) -> {
            throw lua.unsupported(1, "'" + prefix + name + "'");
          });
    }
    return this;
  }

  public LuaTable table() {
    return table;
  }
}
