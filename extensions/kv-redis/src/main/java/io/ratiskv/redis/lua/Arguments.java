package io.ratiskv.redis.lua;

import java.util.List;

/** The arguments of a call, with Lua's conversions and checks. Positions count from 1. */
public final class Arguments {
  private final Lua lua;
  private final List<Object> values;

  Arguments(Lua lua, List<Object> values) {
    this.lua = lua;
    this.values = values;
  }

  public int size() {
    return values.size();
  }

  /** Returns the argument at a position, or nil if there is none. */
  public Object get(int position) {
    return Lua.nth(values, position - 1);
  }

  /** Returns the arguments starting at a position. */
  public List<Object> from(int position) {
    return List.copyOf(values.subList(Math.min(position - 1, size()), size()));
  }

  Object any(int position) {
    if (position > size()) {
      throw bad(position, "value expected");
    }
    return get(position);
  }

  public String string(int position) {
    String text = Operators.toText(get(position));
    if (text == null) {
      throw expected(position, "string");
    }
    return text;
  }

  public double number(int position) {
    Double number = lua.toNumber(get(position));
    if (number == null) {
      throw expected(position, "number");
    }
    return number;
  }

  long integer(int position) {
    return LuaNumbers.toLong(number(position));
  }

  long integer(int position, long otherwise) {
    return get(position) == Lua.NIL ? otherwise : integer(position);
  }

  LuaTable table(int position) {
    if (get(position) instanceof LuaTable table) {
      return table;
    }
    throw expected(position, "table");
  }

  private LuaError expected(int position, String type) {
    String found = position > size() ? "no value" : Lua.type(get(position));
    return bad(position, type + " expected, got " + found);
  }

  LuaError bad(int position, String problem) {
    return LuaError.of(lua.where(1) + "bad argument #" + position + " (" + problem + ")");
  }
}
