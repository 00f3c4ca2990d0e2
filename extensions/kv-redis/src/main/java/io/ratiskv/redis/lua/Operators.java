package io.ratiskv.redis.lua;

import static io.ratiskv.redis.lua.Lua.NIL;

import java.util.List;
import java.util.function.DoubleBinaryOperator;
import org.jspecify.annotations.Nullable;

/** Lua's operators, with their conversions and metamethods. */
final class Operators {
  @FunctionalInterface
  interface Binary {
    Object apply(Lua lua, Object left, Object right);
  }

  private static final int MAX_CHAIN = 100;

  private Operators() {}

  /** Returns a binary operator other than {@code and} and {@code or}. */
  static Binary binary(String symbol) {
    return switch (symbol) {
      case "+" -> arithmetic("__add", (a, b) -> a + b);
      case "-" -> arithmetic("__sub", (a, b) -> a - b);
      case "*" -> arithmetic("__mul", (a, b) -> a * b);
      case "/" -> arithmetic("__div", (a, b) -> a / b);
      case "%" -> arithmetic("__mod", (a, b) -> a - Math.floor(a / b) * b);
      case "^" -> arithmetic("__pow", Operators::power);
      case ".." -> Operators::concat;
      case "==" -> Operators::isEqual;
      case "~=" -> (lua, a, b) -> !isEqual(lua, a, b);
      case "<" -> (lua, a, b) -> isLess(lua, a, b, false);
      case "<=" -> (lua, a, b) -> isLess(lua, a, b, true);
      case ">" -> (lua, a, b) -> isLess(lua, b, a, false);
      case ">=" -> (lua, a, b) -> isLess(lua, b, a, true);
      default -> throw new IllegalArgumentException(symbol);
    };
  }

  static Object unary(Lua lua, String symbol, Object value) {
    if (symbol.equals("not")) {
      return !Lua.isTrue(value);
    } else if (symbol.equals("-")) {
      return arithmetic("__unm", (a, b) -> -a).apply(lua, value, value);
    }
    return switch (value) {
      case String text -> (double) text.length();
      case LuaTable table -> (double) lua.length(table, 0);
      default -> throw lua.error("attempt to get length of a " + Lua.type(value) + " value");
    };
  }

  /** Computes a power as C does: unlike in Java, 1 to any power and -1 to an infinite one are 1. */
  static double power(double base, double exponent) {
    return base == 1 || (base == -1 && Double.isInfinite(exponent)) ? 1 : Math.pow(base, exponent);
  }

  private static Binary arithmetic(String event, DoubleBinaryOperator operator) {
    return (lua, left, right) -> {
      Double a = lua.toNumber(left);
      Double b = lua.toNumber(right);
      return a != null && b != null
          ? (Object) operator.applyAsDouble(a, b)
          : fallBack(lua, event, left, right, "perform arithmetic on", a == null ? left : right);
    };
  }

  private static Object concat(Lua lua, Object left, Object right) {
    String a = toText(left);
    String b = toText(right);
    if (a == null || b == null) {
      return fallBack(lua, "__concat", left, right, "concatenate", a == null ? left : right);
    }
    lua.takeForBytes((long) a.length() + b.length());
    return a + b;
  }

  private static Object fallBack(
      Lua lua, String event, Object left, Object right, String action, Object culprit) {
    Object handler = metamethod(metamethod(left, event) == NIL ? right : left, event);
    if (handler == NIL) {
      throw lua.error("attempt to " + action + " a " + Lua.type(culprit) + " value");
    }
    return Lua.nth(lua.call(handler, List.of(left, right)), 0);
  }

  /** Converts a string or a number to a string; returns null for any other value. */
  static @Nullable String toText(Object value) {
    if (value instanceof Double number) {
      return LuaNumbers.toText(number);
    }
    return value instanceof String text ? text : null;
  }

  static boolean isRawEqual(Lua lua, Object left, Object right) {
    if (left instanceof Double a && right instanceof Double b) {
      return a.doubleValue() == b.doubleValue();
    }
    if (left instanceof String a && right instanceof String b && a.length() == b.length()) {
      lua.takeForBytes(a.length());
    }
    return left.equals(right);
  }

  private static boolean isEqual(Lua lua, Object left, Object right) {
    return isRawEqual(lua, left, right) || Boolean.TRUE.equals(compare(lua, "__eq", left, right));
  }

  private static boolean isLess(Lua lua, Object left, Object right, boolean orEqual) {
    if (left instanceof Double a && right instanceof Double b) {
      return orEqual ? a <= b : a < b;
    }
    if (left instanceof String a && right instanceof String b) {
      lua.takeForBytes(Math.min(a.length(), b.length()));
      return a.compareTo(b) < (orEqual ? 1 : 0);
    }
    Boolean result = compare(lua, orEqual ? "__le" : "__lt", left, right);
    if (result != null) {
      return result;
    }
    Boolean isGreater = orEqual ? compare(lua, "__lt", /* left= */ right, /* right= */ left) : null;
    if (isGreater == null) {
      String a = Lua.type(left);
      String b = Lua.type(right);
      throw lua.error(
          "attempt to compare " + (a.equals(b) ? "two " + a + " values" : a + " with " + b));
    }
    return !isGreater;
  }

  /** Calls a comparison metamethod; returns null unless both operands have the same one. */
  private static @Nullable Boolean compare(Lua lua, String event, Object left, Object right) {
    Object handler = metamethod(left, event);
    if (handler == NIL || !handler.equals(metamethod(right, event))) {
      return null;
    }
    return Lua.isTrue(Lua.nth(lua.call(handler, List.of(left, right)), 0));
  }

  static Object index(Lua lua, Object container, Object key) {
    Object current = container;
    for (int i = 0; i < MAX_CHAIN; i++) {
      LuaTable table = current instanceof String ? lua.strings() : table(lua, current);
      Object value = table.get(key);
      Object handler = value == NIL ? metamethod(table, "__index") : NIL;
      if (handler == NIL) {
        return value;
      }
      if (handler instanceof LuaFunction) {
        return Lua.nth(lua.call(handler, List.of(table, key)), 0);
      }
      current = handler;
    }
    throw lua.error("loop in gettable");
  }

  static void assign(Lua lua, Object container, Object key, Object value) {
    Object current = container;
    for (int i = 0; i < MAX_CHAIN; i++) {
      LuaTable table = table(lua, current);
      checkKey(lua, key);
      Object handler = table.get(key) == NIL ? metamethod(table, "__newindex") : NIL;
      if (handler == NIL) {
        table.set(key, value);
        return;
      }
      // Lua creates the key before it looks for the handler.
      table.assigning(key);
      if (handler instanceof LuaFunction) {
        var _ = lua.call(handler, List.of(table, key, value));
        return;
      }
      current = handler;
    }
    throw lua.error("loop in settable");
  }

  static void checkKey(Lua lua, Object key) {
    if (key == NIL || (key instanceof Double number && number.isNaN())) {
      throw lua.error("table index is " + (key == NIL ? "nil" : "NaN"));
    }
  }

  private static LuaTable table(Lua lua, Object value) {
    if (value instanceof LuaTable table) {
      return table;
    }
    throw lua.error("attempt to index a " + Lua.type(value) + " value");
  }

  static Object metamethod(Object value, String event) {
    return value instanceof LuaTable table && table.metatable != null
        ? table.metatable.get(event)
        : NIL;
  }
}
