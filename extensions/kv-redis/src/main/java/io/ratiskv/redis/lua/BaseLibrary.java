package io.ratiskv.redis.lua;

import static io.ratiskv.redis.lua.Lua.NIL;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Lua's global functions and {@code table} library, without file, process, clock or loader access.
 */
final class BaseLibrary {
  /** Globals that only real Redis has. Any other undefined global is an error in Redis too. */
  private static final Set<String> UNSUPPORTED =
      Set.of(
          ("bit cjson cmsgpack collectgarbage coroutine gcinfo getfenv load loadstring os setfenv"
                  + " struct xpcall _G")
              .split(" ", -1));

  private static final LuaFunction NEXT = BaseLibrary::next;
  private static final LuaFunction NEXT_ELEMENT = BaseLibrary::nextElement;

  private BaseLibrary() {}

  static LuaTable create() {
    LuaTable globals =
        new Library("")
            .add("assert", BaseLibrary::check)
            .add("error", BaseLibrary::error)
            .add("pcall", BaseLibrary::protectedCall)
            .add("select", BaseLibrary::select)
            .add("unpack", BaseLibrary::unpack)
            .add("next", NEXT)
            .add("pairs", (lua, in) -> List.of(NEXT, in.table(1), NIL))
            .add("ipairs", (lua, in) -> List.of(NEXT_ELEMENT, in.table(1), 0.0))
            .add("rawequal", (lua, in) -> List.of(Operators.isRawEqual(lua, in.any(1), in.any(2))))
            .addSimple("rawget", in -> in.table(1).get(in.any(2)))
            .add("rawset", BaseLibrary::rawSet)
            .addSimple("getmetatable", BaseLibrary::getMetatable)
            .add("setmetatable", BaseLibrary::setMetatable)
            .add("tonumber", BaseLibrary::toNumber)
            .add("tostring", BaseLibrary::toText)
            .addSimple("type", in -> Lua.type(in.any(1)))
            .table();
    LuaTable table =
        new Library("table.")
            .add("insert", BaseLibrary::insert)
            .add("remove", BaseLibrary::remove)
            .unsupported("concat foreach foreachi getn maxn setn sort")
            .table();
    globals.metatable = new Library("").add("__index", BaseLibrary::undefined).table();
    return globals.set("table", table).set("math", MathLibrary.create()).set("_VERSION", "Lua 5.1");
  }

  private static List<Object> undefined(Lua lua, Arguments in) {
    String name = in.string(2);
    throw UNSUPPORTED.contains(name)
        ? lua.unsupported(1, "'" + name + "'")
        : LuaError.of(
            lua.where(1) + "Script attempted to access nonexistent global variable '" + name + "'");
  }

  private static List<Object> check(Lua lua, Arguments in) {
    if (!Lua.isTrue(in.any(1))) {
      throw raise(lua, 1, in.get(2) == NIL ? "assertion failed!" : in.string(2));
    }
    return in.from(1);
  }

  private static List<Object> error(Lua lua, Arguments in) {
    long level = in.integer(2, 1);
    String message = Operators.toText(in.get(1));
    throw message != null && level > 0 ? raise(lua, level, message) : LuaError.of(in.get(1));
  }

  private static LuaError raise(Lua lua, long level, String message) {
    lua.takeForBytes(message.length());
    return LuaError.of(lua.where(level) + message);
  }

  private static List<Object> protectedCall(Lua lua, Arguments in) {
    Object function = in.any(1);
    try {
      List<Object> results = new ArrayList<>(lua.call(function, in.from(2)));
      results.add(0, true);
      return Collections.unmodifiableList(results);
    } catch (LuaError e) {
      if (e.isFatal()) {
        throw e;
      }
      // Like Redis, unwrap a command's error table to its message.
      String error =
          e.value() instanceof LuaTable table ? Operators.toText(table.get("err")) : null;
      return List.of(false, error == null ? e.value() : error);
    }
  }

  private static List<Object> select(Lua lua, Arguments in) {
    if (in.get(1) instanceof String text && text.startsWith("#")) {
      return List.of(in.size() - 1.0);
    }
    int index = (int) in.integer(1);
    int first = index < 0 ? in.size() + index : Math.min(index, in.size());
    if (first < 1) {
      throw in.bad(1, "index out of range");
    }
    return in.from(first + 1);
  }

  private static List<Object> unpack(Lua lua, Arguments in) {
    LuaTable table = in.table(1);
    long first = (int) in.integer(2, 1);
    long last = in.get(3) == NIL ? lua.length(table, 1) : (int) in.integer(3);
    lua.take(Math.max(0, last - first));
    List<Object> values = new ArrayList<>();
    for (long i = first; i <= last; i++) {
      values.add(table.get((double) i));
    }
    return values;
  }

  private static List<Object> next(Lua lua, Arguments in) {
    List<Object> next = in.table(1).next(in.get(2));
    if (next == null) {
      throw lua.error("invalid key to 'next'");
    }
    return next;
  }

  private static List<Object> nextElement(Lua lua, Arguments in) {
    double index = in.integer(2) + 1.0;
    Object value = in.table(1).get(index);
    return value == NIL ? List.of() : List.of(index, value);
  }

  private static List<Object> rawSet(Lua lua, Arguments in) {
    Operators.checkKey(lua, in.any(2));
    return List.of(in.table(1).set(in.get(2), in.any(3)));
  }

  private static Object getMetatable(Arguments in) {
    Object shown = Operators.metamethod(in.any(1), "__metatable");
    return shown == NIL && in.get(1) instanceof LuaTable table && table.metatable != null
        ? table.metatable
        : shown;
  }

  private static List<Object> setMetatable(Lua lua, Arguments in) {
    LuaTable table = in.table(1);
    if (Operators.metamethod(table, "__metatable") != NIL) {
      throw raise(lua, 1, "cannot change a protected metatable");
    }
    table.metatable = in.any(2) == NIL ? null : in.table(2);
    return List.of(table);
  }

  private static List<Object> toNumber(Lua lua, Arguments in) {
    long base = in.integer(2, 10);
    if (base < 2 || base > Character.MAX_RADIX) {
      throw in.bad(2, "base out of range");
    }
    if (base == 10) {
      return List.of(Objects.requireNonNullElse(lua.toNumber(in.any(1)), NIL));
    }
    lua.takeForBytes(in.string(1).length());
    return List.of(Objects.requireNonNullElse(LuaNumbers.parse(in.string(1), (int) base), NIL));
  }

  private static List<Object> toText(Lua lua, Arguments in) {
    Object value = in.any(1);
    Object handler = Operators.metamethod(value, "__tostring");
    if (handler != NIL) {
      return List.of(Lua.nth(lua.call(handler, List.of(value)), 0));
    }
    if (value instanceof LuaTable || value instanceof LuaFunction) {
      return List.of(
          Lua.type(value) + ": 0x" + Integer.toHexString(System.identityHashCode(value)));
    }
    String text = Operators.toText(value);
    return List.of(text != null ? text : value == NIL ? "nil" : value.toString());
  }

  private static List<Object> insert(Lua lua, Arguments in) {
    LuaTable table = in.table(1);
    long end = lua.length(table, 1) + 1L;
    if (in.size() != 2 && in.size() != 3) {
      throw raise(lua, 1, "wrong number of arguments to 'insert'");
    }
    long position = in.size() == 2 ? end : (int) in.integer(2);
    // Positions below 1 are stored outside the array, so charge a step for the memory of each.
    lua.take(Math.max(0, -position));
    lua.takeForBytes(Math.max(0, end - position));
    for (long i = end; i > position; i--) {
      table.set((double) i, table.get(i - 1.0));
    }
    table.set((double) position, in.get(in.size()));
    return List.of();
  }

  private static List<Object> remove(Lua lua, Arguments in) {
    LuaTable table = in.table(1);
    int last = lua.length(table, 1);
    int position = (int) in.integer(2, last);
    if (position < 1 || position > last) {
      return List.of();
    }
    lua.takeForBytes((long) last - position);
    Object removed = table.get((double) position);
    for (int i = position; i < last; i++) {
      table.set((double) i, table.get(i + 1.0));
    }
    table.set((double) last, NIL);
    return List.of(removed);
  }
}
