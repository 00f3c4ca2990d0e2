package io.ratiskv.redis;

import static io.ratiskv.redis.CommandError.require;

import io.ratiskv.redis.Command.Body;
import io.ratiskv.redis.Command.Positions;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.function.ToLongFunction;

/** The string commands, such as GET, SET and INCR. */
final class ValueCommands {
  private static final Set<String> SET_OPTIONS =
      Set.of("NX", "XX", "GET", "KEEPTTL", "EX", "PX", "EXAT", "PXAT");

  private ValueCommands() {}

  static void define() {
    Command.read("get", 2, Positions.ONE, (keys, call) -> Reply.bytes(keys.get(call.word(1))));
    Command.read("mget", -2, Positions.ALL, ValueCommands::mget);
    Command.read("strlen", 2, Positions.ONE, (keys, call) -> Reply.number(old(keys, call).length));
    Command.read("getrange", 4, Positions.ONE, ValueCommands::getrange);
    Command.write("set", -3, Positions.ONE, ValueCommands::set);
    Command.write("setnx", 3, Positions.ONE, ValueCommands::msetnx);
    Command.write("setex", 4, Positions.ONE, setex("EX"));
    Command.write("psetex", 4, Positions.ONE, setex("PX"));
    Command.write("mset", -3, Positions.PAIRS, ValueCommands::mset);
    Command.write("msetnx", -3, Positions.PAIRS, ValueCommands::msetnx);
    Command.write("getset", 3, Positions.ONE, ValueCommands::getset);
    Command.write("getdel", 2, Positions.ONE, ValueCommands::getdel);
    Command.write("append", 3, Positions.ONE, ValueCommands::append);
    Command.write("setrange", 4, Positions.ONE, ValueCommands::setrange);
    Command.write("incr", 2, Positions.ONE, increment(call -> 1));
    Command.write("decr", 2, Positions.ONE, increment(call -> -1));
    Command.write("incrby", 3, Positions.ONE, increment(call -> call.number(2)));
    Command.write("decrby", 3, Positions.ONE, increment(ValueCommands::decrement));
  }

  /** Returns the value of the command's first key, or an empty array if the key does not exist. */
  private static byte[] old(Keys keys, Call call) {
    byte[] value = keys.get(call.word(1));
    return value == null ? Keys.NOTHING : value;
  }

  private static Reply mget(Keys keys, Call call) {
    return Reply.array(call.words().stream().skip(1).map(keys::reply).toList());
  }

  private static Reply getrange(Keys keys, Call call) {
    long start = call.number(2);
    long end = call.number(3);
    byte[] value = old(keys, call);
    long from = fromStart(start, value.length);
    long to = Math.min(value.length - 1L, fromStart(end, value.length));
    boolean isEmpty = from > to || (start < 0 && start > end);
    return Reply.bytes(
        isEmpty ? Keys.NOTHING : Arrays.copyOfRange(value, (int) from, (int) to + 1));
  }

  /** Resolves a position. A negative one counts from the end, and is clamped to the start. */
  private static long fromStart(long position, int length) {
    return position >= 0 ? position : Math.max(0, length + position);
  }

  private static Reply set(Keys keys, Call call) {
    Set<String> options = new HashSet<>();
    int time = 0;
    for (int i = 3; i < call.size(); i++) {
      options.add(call.option(i));
      if (Call.UNITS.contains(call.option(i))) {
        i++;
        require(time == 0 && i < call.size(), CommandError.SYNTAX);
        time = i;
      }
    }
    boolean onlyIfAbsent = options.contains("NX");
    boolean onlyIfThere = options.contains("XX");
    boolean keepsExpiry = options.contains("KEEPTTL");
    require(
        SET_OPTIONS.containsAll(options)
            && !(onlyIfAbsent && onlyIfThere)
            && !(keepsExpiry && time > 0),
        CommandError.SYNTAX);
    long expiresAt =
        time == 0 ? Keys.NEVER : call.futureTime(time, call.option(time - 1), keys.now());

    byte[] key = call.word(1);
    boolean sets = !(onlyIfAbsent || onlyIfThere) || keys.exists(key) == onlyIfThere;
    Reply reply = sets ? Reply.OK : Reply.NIL;
    if (options.contains("GET")) {
      reply = Reply.bytes(keys.get(key));
    }
    if (sets && keepsExpiry) {
      keys.update(key, call.word(2));
    } else if (sets) {
      keys.put(key, call.word(2), expiresAt);
    }
    return reply;
  }

  private static Body setex(String unit) {
    return (keys, call) -> {
      keys.put(call.word(1), call.word(3), call.futureTime(2, unit, keys.now()));
      return Reply.OK;
    };
  }

  private static void checkPairs(Call call) {
    if (call.size() % 2 == 0) {
      throw CommandError.wrongArguments(call.command().name());
    }
  }

  private static Reply mset(Keys keys, Call call) {
    checkPairs(call);
    for (int i = 1; i < call.size(); i += 2) {
      keys.put(call.word(i), call.word(i + 1), Keys.NEVER);
    }
    return Reply.OK;
  }

  private static Reply msetnx(Keys keys, Call call) {
    checkPairs(call);
    for (int i = 1; i < call.size(); i += 2) {
      if (keys.exists(call.word(i))) {
        return Reply.ZERO;
      }
    }
    mset(keys, call);
    return Reply.ONE;
  }

  private static Reply getset(Keys keys, Call call) {
    Reply old = Reply.bytes(keys.get(call.word(1)));
    keys.put(call.word(1), call.word(2), Keys.NEVER);
    return old;
  }

  private static Reply getdel(Keys keys, Call call) {
    Reply old = Reply.bytes(keys.get(call.word(1)));
    var _ = keys.delete(call.word(1));
    return old;
  }

  private static Reply append(Keys keys, Call call) {
    return Reply.number(keys.append(call.word(1), call.word(2)));
  }

  private static Reply setrange(Keys keys, Call call) {
    byte[] old = old(keys, call);
    byte[] part = call.word(3);
    long offset = call.number(2);
    require(offset >= 0, "ERR offset is out of range");
    if (part.length == 0) {
      return Reply.number(old.length);
    }
    if (offset > CommandReader.MAX_BYTES) {
      throw CommandError.restriction(
          "ERR string exceeds maximum allowed size (proto-max-bulk-len), which is 1 MiB here");
    }
    byte[] all = Arrays.copyOf(old, Math.max(old.length, (int) offset + part.length));
    System.arraycopy(part, 0, all, (int) offset, part.length);
    keys.update(call.word(1), all);
    return Reply.number(all.length);
  }

  private static Body increment(ToLongFunction<Call> delta) {
    return (keys, call) -> Reply.number(keys.increment(call.word(1), delta.applyAsLong(call)));
  }

  private static long decrement(Call call) {
    long number = call.number(2);
    require(number != Long.MIN_VALUE, "ERR decrement would overflow");
    return -number;
  }
}
