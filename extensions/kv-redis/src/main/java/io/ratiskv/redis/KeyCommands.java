package io.ratiskv.redis;

import static io.ratiskv.redis.CommandError.require;

import io.ratiskv.redis.Command.Body;
import io.ratiskv.redis.Command.Positions;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongBinaryOperator;
import java.util.function.LongSupplier;

/** The generic key commands, such as DEL and RENAME, and the expiry commands. */
final class KeyCommands {
  private static final long NO_KEY = -2;
  private static final long NO_EXPIRY = -1;
  private static final Set<String> CONDITIONS = Set.of("NX", "XX", "GT", "LT");

  private KeyCommands() {}

  static void define() {
    Command.read("exists", -2, Positions.ALL, KeyCommands::exists);
    Command.read("touch", -2, Positions.ALL, KeyCommands::exists);
    Command.read("type", 2, Positions.ONE, KeyCommands::type);
    Command.write("del", -2, Positions.ALL, KeyCommands::delete);
    Command.write("unlink", -2, Positions.ALL, KeyCommands::delete);
    Command.write("rename", 3, Positions.TWO, KeyCommands::rename);
    Command.write("renamenx", 3, Positions.TWO, KeyCommands::renamenx);
    Command.write("copy", -3, Positions.TWO, KeyCommands::copy);
    Command.write("expire", -3, Positions.ONE, expire("EX"));
    Command.write("pexpire", -3, Positions.ONE, expire("PX"));
    Command.write("expireat", -3, Positions.ONE, expire("EXAT"));
    Command.write("pexpireat", -3, Positions.ONE, expire("PXAT"));
    Command.read("ttl", 2, Positions.ONE, time((at, now) -> seconds(at - now)));
    Command.read("pttl", 2, Positions.ONE, time((at, now) -> at - now));
    Command.read("expiretime", 2, Positions.ONE, time((at, now) -> seconds(at)));
    Command.read("pexpiretime", 2, Positions.ONE, time((at, now) -> at));
    Command.write("persist", 2, Positions.ONE, KeyCommands::persist);
    Command.write("getex", -2, Positions.ONE, KeyCommands::getex);
  }

  private static Reply exists(Keys keys, Call call) {
    return Reply.number(call.words().stream().skip(1).filter(keys::exists).count());
  }

  private static Reply type(Keys keys, Call call) {
    return Reply.simple(keys.exists(call.word(1)) ? "string" : "none");
  }

  private static Reply delete(Keys keys, Call call) {
    List<LongSupplier> found = call.words().stream().skip(1).map(keys::delete).toList();
    return Reply.number(() -> found.stream().mapToLong(LongSupplier::getAsLong).sum());
  }

  private static Reply rename(Keys keys, Call call) {
    byte[] from = call.word(1);
    require(keys.exists(from), "ERR no such key");
    if (!Arrays.equals(from, call.word(2))) {
      copy(keys, from, call.word(2));
      var _ = keys.delete(from);
    }
    return Reply.OK;
  }

  private static Reply renamenx(Keys keys, Call call) {
    if (keys.exists(call.word(1)) && keys.exists(call.word(2))) {
      return Reply.ZERO;
    }
    rename(keys, call);
    return Reply.ONE;
  }

  private static Reply copy(Keys keys, Call call) {
    boolean replaces = false;
    for (int i = 3; i < call.size(); i++) {
      if (call.option(i).equals("REPLACE")) {
        replaces = true;
      } else {
        require(call.option(i).equals("DB"), CommandError.SYNTAX);
        i++;
        if (call.number(i) != 0) {
          throw CommandError.restriction(CommandError.NO_DATABASE);
        }
      }
    }
    byte[] from = call.word(1);
    byte[] to = call.word(2);
    require(!Arrays.equals(from, to), "ERR source and destination objects are the same");
    if (!keys.exists(from) || (keys.exists(to) && !replaces)) {
      return Reply.ZERO;
    }
    copy(keys, from, to);
    return Reply.ONE;
  }

  private static void copy(Keys keys, byte[] from, byte[] to) {
    byte[] value = keys.get(from);
    if (value != null) {
      keys.put(to, value, keys.expiresAt(from));
    }
  }

  private static long seconds(long millis) {
    return (millis + 500) / 1000;
  }

  private static Body time(LongBinaryOperator result) {
    return (keys, call) -> {
      byte[] key = call.word(1);
      if (!keys.exists(key)) {
        return Reply.number(NO_KEY);
      }
      long at = keys.expiresAt(key);
      return Reply.number(at == Keys.NEVER ? NO_EXPIRY : result.applyAsLong(at, keys.now()));
    };
  }

  private static Body expire(String unit) {
    return (keys, call) -> {
      byte[] key = call.word(1);
      Set<String> conditions = conditions(call);
      long at = call.time(2, unit, keys.now());
      if (!keys.exists(key)
          || (!conditions.isEmpty() && !allow(conditions, keys.expiresAt(key), at))) {
        return Reply.ZERO;
      }
      keys.expire(key, at);
      return Reply.ONE;
    };
  }

  /** Parses the options of EXPIRE: the {@link #CONDITIONS} that the current expiry must meet. */
  private static Set<String> conditions(Call call) {
    Set<String> all = new HashSet<>();
    for (int i = 3; i < call.size(); i++) {
      if (!CONDITIONS.contains(call.option(i))) {
        throw new CommandError("ERR Unsupported option " + call.text(i));
      }
      all.add(call.option(i));
    }
    require(
        !all.contains("NX") || all.size() == 1,
        "ERR NX and XX, GT or LT options at the same time are not compatible");
    require(
        !all.contains("GT") || !all.contains("LT"),
        "ERR GT and LT options at the same time are not compatible");
    return all;
  }

  /** Returns whether the conditions allow the new expiry. No expiry counts as an infinite TTL. */
  private static boolean allow(Set<String> conditions, long before, long after) {
    return !(conditions.contains("NX") && before != Keys.NEVER)
        && !(conditions.contains("XX") && before == Keys.NEVER)
        && !(conditions.contains("GT") && after <= before)
        && !(conditions.contains("LT") && after >= before);
  }

  private static Reply persist(Keys keys, Call call) {
    byte[] key = call.word(1);
    if (!keys.exists(key) || keys.expiresAt(key) == Keys.NEVER) {
      return Reply.ZERO;
    }
    keys.expire(key, Keys.NEVER);
    return Reply.ONE;
  }

  private static Reply getex(Keys keys, Call call) {
    byte[] key = call.word(1);
    boolean hasTime = call.size() == 4 && Call.UNITS.contains(call.option(2));
    boolean persists = call.size() == 3 && call.option(2).equals("PERSIST");
    require(call.size() == 2 || hasTime || persists, CommandError.SYNTAX);
    if (!keys.exists(key)) {
      return Reply.NIL;
    }
    Reply value = Reply.bytes(keys.get(key));
    if (hasTime) {
      keys.expire(key, call.futureTime(3, call.option(2), keys.now()));
    } else if (persists && keys.expiresAt(key) != Keys.NEVER) {
      keys.expire(key, Keys.NEVER);
    }
    return value;
  }
}
