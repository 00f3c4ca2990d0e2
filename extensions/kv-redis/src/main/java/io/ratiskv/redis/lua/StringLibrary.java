package io.ratiskv.redis.lua;

import java.util.List;
import java.util.function.UnaryOperator;

/** Lua's {@code string} library. It works on bytes, and case conversion affects only ASCII. */
final class StringLibrary {
  private StringLibrary() {}

  static LuaTable create() {
    return new Library("string.")
        .addSimple("len", in -> (double) in.string(1).length())
        .add("lower", copying(text -> shift(text, 'A', 'a')))
        .add("upper", copying(text -> shift(text, 'a', 'A')))
        .add("reverse", copying(text -> new StringBuilder(text).reverse().toString()))
        .add("sub", (lua, in) -> List.of(part(lua, in.string(1), in.integer(2), in.integer(3, -1))))
        .add("byte", StringLibrary::bytes)
        .addSimple("char", StringLibrary::chars)
        .unsupported("dump find format gfind gmatch gsub match rep")
        .table();
  }

  private static LuaFunction copying(UnaryOperator<String> function) {
    return (lua, in) -> {
      lua.takeForBytes(in.string(1).length());
      return List.of(function.apply(in.string(1)));
    };
  }

  /** Converts case by mapping the 26 letters starting at {@code from} to those at {@code to}. */
  private static String shift(String text, char from, char to) {
    char[] chars = text.toCharArray();
    for (int i = 0; i < chars.length; i++) {
      if (chars[i] >= from && chars[i] < from + 26) {
        chars[i] = (char) (chars[i] - from + to);
      }
    }
    return new String(chars);
  }

  /** Returns a substring. Both positions are inclusive; negative ones count from the end. */
  private static String part(Lua lua, String text, long from, long to) {
    long first = Math.max(1, from < 0 ? from + text.length() + 1 : from);
    long last = Math.min(text.length(), to < 0 ? to + text.length() + 1 : to);
    if (first > last) {
      return "";
    }
    lua.takeForBytes(last - first);
    return text.substring((int) first - 1, (int) last);
  }

  private static List<Object> bytes(Lua lua, Arguments in) {
    long from = in.integer(2, 1);
    String part = part(lua, in.string(1), from, in.integer(3, from));
    lua.take(Math.max(0, part.length() - 1));
    return part.chars().<Object>mapToObj(code -> (double) code).toList();
  }

  private static String chars(Arguments in) {
    StringBuilder text = new StringBuilder();
    for (int i = 1; i <= in.size(); i++) {
      int code = (int) in.integer(i);
      if (code < 0 || code > 255) {
        throw in.bad(i, "invalid value");
      }
      text.append((char) code);
    }
    return text.toString();
  }
}
