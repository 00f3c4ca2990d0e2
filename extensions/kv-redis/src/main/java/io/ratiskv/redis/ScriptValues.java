package io.ratiskv.redis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.ratiskv.redis.lua.CommandNumbers;
import io.ratiskv.redis.lua.Lua;
import io.ratiskv.redis.lua.LuaNumbers;
import io.ratiskv.redis.lua.LuaTable;
import java.util.ArrayList;
import java.util.List;

/** Converts replies to Lua values and back, as Redis does. */
final class ScriptValues {
  static final String ERROR = "err";
  static final String STATUS = "ok";

  private static final Session RESP2 = new Session();
  private static final int LINE_END = 2;
  private static final int MAX_DEPTH = 100;

  private ScriptValues() {}

  /** Returns the Lua string with these bytes. */
  static String string(byte[] bytes) {
    return new String(bytes, ISO_8859_1);
  }

  static byte[] bytes(String string) {
    return string.getBytes(ISO_8859_1);
  }

  /** Decodes a Lua string for a message. */
  static String text(String string) {
    return new String(bytes(string), UTF_8);
  }

  static LuaTable field(String name, String string) {
    return new LuaTable().set(name, string);
  }

  static LuaTable list(List<byte[]> words) {
    return LuaTable.of(words.stream().map(ScriptValues::string).toList());
  }

  /** Converts a command's reply to a Lua value, by way of its RESP2 encoding. */
  static Object of(Reply reply, Lua lua) {
    // Bound the buffer: MGET can repeat a large value thousands of times.
    ByteBuf bytes = Unpooled.buffer(0, lua.bytesLeft());
    try {
      reply.write(bytes, RESP2);
    } catch (IndexOutOfBoundsException e) {
      throw Lua.exceeded();
    }
    lua.takeForBytes(bytes.readableBytes());
    return read(bytes);
  }

  private static Object read(ByteBuf in) {
    byte type = in.readByte();
    String line = readString(in, in.bytesBefore((byte) '\r'));
    return switch (type) {
      case '+' -> field(STATUS, line);
      case '-' -> field(ERROR, line);
      case ':' -> (double) Long.parseLong(line);
      default -> line.equals("-1") ? false : read(type, Integer.parseInt(line), in);
    };
  }

  private static Object read(byte type, int length, ByteBuf in) {
    if (type == '$') {
      return readString(in, length);
    }
    List<Object> elements = new ArrayList<>();
    for (int i = 0; i < length; i++) {
      elements.add(read(in));
    }
    return LuaTable.of(elements);
  }

  private static String readString(ByteBuf in, int length) {
    String string = in.toString(in.readerIndex(), length, ISO_8859_1);
    in.skipBytes(length + LINE_END);
    return string;
  }

  /** Converts the arguments of {@code redis.call} to the words of a command. */
  static List<byte[]> words(List<Object> values, Lua lua) {
    List<byte[]> words = new ArrayList<>();
    for (Object value : values) {
      Object word = value instanceof Double number ? CommandNumbers.toText(number) : value;
      if (!(word instanceof String string)) {
        throw new CommandError("ERR Lua redis lib command arguments must be strings or integers");
      }
      lua.takeForBytes(string.length());
      words.add(bytes(string));
    }
    CommandError.require(
        !words.isEmpty(), "ERR Please specify at least one argument for this redis lib call");
    return words;
  }

  /**
   * Returns the reply for a value that a script returns.
   *
   * @param depth the number of tables that enclose it
   */
  static Reply reply(Object value, Lua lua, int depth) {
    lua.take(1);
    return switch (value) {
      case String string -> {
        lua.takeForBytes(string.length());
        yield Reply.bytes(bytes(string));
      }
      case Double number -> Reply.number(LuaNumbers.toLong(number));
      case LuaTable table -> tableReply(table, lua, depth);
      default -> value.equals(true) ? Reply.ONE : Reply.NIL;
    };
  }

  private static Reply tableReply(LuaTable table, Lua lua, int depth) {
    if (depth == MAX_DEPTH) {
      return Reply.error("ERR reached lua stack limit");
    }
    if (table.get(ERROR) instanceof String error) {
      return Reply.error(text(line(error, lua)));
    }
    if (table.get(STATUS) instanceof String status) {
      return Reply.simple(line(status, lua));
    }
    if (table.get("double") instanceof Double
        || table.get("big_number") instanceof String
        || List.of("map", "set", "verbatim_string").stream()
            .anyMatch(type -> table.get(type) instanceof LuaTable)) {
      throw new CommandError("ERR scripts cannot return RESP3 types such as double, map or set");
    }
    List<Reply> elements = new ArrayList<>();
    for (int i = 1; table.get((double) i) != Lua.NIL; i++) {
      elements.add(reply(table.get((double) i), lua, depth + 1));
    }
    return Reply.array(elements);
  }

  /** Converts a string to a status or error line. Like Redis, truncates it at a zero byte. */
  private static String line(String string, Lua lua) {
    lua.takeForBytes(string.length());
    return string.split("\0", 2)[0].replaceAll("[\r\n]", " ");
  }
}
