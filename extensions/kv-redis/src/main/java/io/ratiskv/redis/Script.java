package io.ratiskv.redis;

import static io.ratiskv.redis.CommandError.require;
import static io.ratiskv.redis.ScriptValues.ERROR;
import static io.ratiskv.redis.ScriptValues.STATUS;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.redis.Command.Body;
import io.ratiskv.redis.Command.Positions;
import io.ratiskv.redis.lua.Arguments;
import io.ratiskv.redis.lua.Library;
import io.ratiskv.redis.lua.Lua;
import io.ratiskv.redis.lua.LuaError;
import io.ratiskv.redis.lua.LuaScript;
import io.ratiskv.redis.lua.LuaTable;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;

/** A compiled Redis script, and the {@code redis} table through which it calls commands. */
record Script(LuaScript code, boolean mayWrite) {
  /** The position of the first key in EVAL. */
  static final int FIRST_KEY = 3;

  private static final int MAX_BYTES = 32 << 10;

  /** The steps charged for calling a command, in addition to those for its arguments and reply. */
  private static final int COMMAND_STEPS = 100;

  private static final List<String> LOG_LEVELS = List.of("DEBUG", "VERBOSE", "NOTICE", "WARNING");

  /** The commands that Redis also rejects in scripts, including CLIENT and SCRIPT except HELP. */
  private static final Pattern NOT_IN_SCRIPTS =
      Pattern.compile(
          "auth|discard|eval|evalsha|exec|hello|multi|quit|reset|unwatch|watch|(client|script)\\|(?!help).*");

  /** The accepted shebang flags. Only {@code no-writes} has an effect. */
  private static final List<String> FLAGS =
      List.of("no-writes", "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys", "");

  static Script compile(byte[] text) {
    require(
        text.length <= MAX_BYTES,
        "ERR script size must be at most " + MAX_BYTES + " bytes, got " + text.length);
    String source = ScriptValues.string(text);
    boolean mayWrite = true;
    if (source.startsWith("#!")) {
      int end = source.indexOf('\n');
      require(end >= 0, "ERR Invalid script shebang");
      mayWrite = mayWrite(source.substring(0, end).strip().split("\\s+", -1));
      source = source.substring(end);
    }
    try {
      return new Script(LuaScript.compile(source), mayWrite);
    } catch (LuaError e) {
      throw new CommandError("ERR Error compiling script (new function): " + e.value());
    }
  }

  private static boolean mayWrite(String[] shebang) {
    require(shebang[0].equals("#!lua"), "ERR Unexpected engine in script shebang: " + shebang[0]);
    boolean mayWrite = true;
    for (String option : List.of(shebang).subList(1, shebang.length)) {
      require(option.startsWith("flags="), "ERR Unknown lua shebang option: " + option);
      for (String flag : option.substring("flags=".length()).split(",", -1)) {
        require(FLAGS.contains(flag), "ERR Unexpected flag in script shebang: " + flag);
        mayWrite &= !flag.equals("no-writes");
      }
    }
    return mayWrite;
  }

  static String sha1(byte[] text) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-1").digest(text));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java has SHA-1", e);
    }
  }

  /**
   * Runs the script.
   *
   * @param firstArgument the position in {@code eval} after its keys
   * @throws CommandError if it fails, possibly after changing {@code keys}
   */
  Reply run(Keys keys, Call eval, int firstArgument) {
    Lua lua = new Lua();
    Set<ByteBuffer> declared = Set.copyOf(eval.keys());
    lua.globals()
        .set("KEYS", ScriptValues.list(eval.words().subList(FIRST_KEY, firstArgument)))
        .set("ARGV", ScriptValues.list(eval.words().subList(firstArgument, eval.size())))
        .set("redis", library(lua, words -> call(words, keys, declared, lua)));
    try {
      return ScriptValues.reply(lua.run(code), lua, 0);
    } catch (LuaError e) {
      throw new CommandError(message(e.value()));
    } catch (StackOverflowError e) {
      throw new CommandError("ERR the script is nested too deeply");
    }
  }

  private static String message(Object error) {
    if (error instanceof LuaTable table && table.get(ERROR) instanceof String reply) {
      return ScriptValues.text(reply);
    }
    String text =
        error instanceof String string
            ? ScriptValues.text(string)
            : "the script raised an error that is not a string";
    return text.matches("(?s)[A-Z]+ .*") ? text : "ERR " + text;
  }

  private static LuaTable library(Lua lua, Function<Arguments, Object> call) {
    LuaTable redis =
        new Library("redis.")
            .addSimple("pcall", call)
            .addSimple("call", call.andThen(Script::requireNoError))
            .addSimple("error_reply", in -> reply(in, ERROR, lua))
            .addSimple("status_reply", in -> reply(in, STATUS, lua))
            .addSimple("sha1hex", in -> sha1Hex(in, lua))
            .addSimple("replicate_commands", in -> true)
            .add("log", Script::log)
            .unsupported("acl_check_cmd breakpoint debug set_repl setresp")
            .table();
    LOG_LEVELS.forEach(level -> redis.set("LOG_" + level, (double) LOG_LEVELS.indexOf(level)));
    redis.metatable(new Library("").add("__index", Script::missing).table());
    return redis;
  }

  /** Fails on a {@code redis} constant that only real Redis has, instead of returning nil. */
  private static List<Object> missing(Lua lua, Arguments in) {
    if (in.get(2) instanceof String name && name.matches("RE(DIS|PL)_[A-Z_]+")) {
      throw LuaError.fatal("'redis." + name + "' is not supported");
    }
    return List.of();
  }

  /**
   * Implements {@code redis.log}, but discards the message: it may contain stored values, and a
   * script can run more than once.
   */
  private static List<Object> log(Lua lua, Arguments in) {
    double level = in.number(1);
    if (in.size() < 2 || level <= -1 || level >= LOG_LEVELS.size()) {
      throw LuaError.of("redis.log() requires a level from redis.LOG_* and a message");
    }
    return List.of();
  }

  /**
   * Implements {@code redis.sha1hex}. As in Redis, a value that is neither a string nor a number is
   * hashed as the empty string.
   */
  private static String sha1Hex(Arguments in, Lua lua) {
    if (in.size() != 1) {
      throw LuaError.of("wrong number of arguments");
    }
    String text = in.get(1) instanceof String || in.get(1) instanceof Double ? in.string(1) : "";
    lua.takeForBytes(text.length());
    return sha1(ScriptValues.bytes(text));
  }

  private static LuaTable reply(Arguments in, String field, Lua lua) {
    if (in.size() != 1 || !(in.get(1) instanceof String text)) {
      return ScriptValues.field(ERROR, "ERR wrong number or type of arguments");
    }
    if (field.equals(STATUS)) {
      return ScriptValues.field(STATUS, text);
    }
    lua.takeForBytes(text.length());
    String error = text.startsWith("-") ? text.substring(1) : text;
    return ScriptValues.field(ERROR, error.contains(" ") ? error : "ERR " + error);
  }

  private static Object requireNoError(Object reply) {
    if (reply instanceof LuaTable table && table.get(ERROR) != Lua.NIL) {
      throw LuaError.of(reply);
    }
    return reply;
  }

  /** Executes a command, and returns its reply or error as a Lua value. */
  private Object call(Arguments arguments, Keys keys, Set<ByteBuffer> declared, Lua lua) {
    try {
      lua.take(COMMAND_STEPS);
      List<byte[]> words = ScriptValues.words(arguments.from(1), lua);
      Call call = new Call(Command.find(words), words, 0);
      Body body = call.command().body();
      if (body == null || call.command().keys().equals(Positions.COUNTED)) {
        String error = "ERR This Redis command is not allowed from script";
        throw NOT_IN_SCRIPTS.matcher(call.command().name()).matches()
            ? new CommandError(error)
            : CommandError.restriction(error);
      }
      require(
          mayWrite || !call.command().writes(),
          "ERR Write commands are not allowed from read-only scripts.");
      for (ByteBuffer key : call.keys()) {
        if (!declared.contains(key)) {
          throw CommandError.restriction(
              "ERR the script accesses the undeclared key '%s'; pass it in KEYS"
                  .formatted(Call.shownKey(Call.bytesOf(key))));
        }
      }
      return ScriptValues.of(body.run(keys, call), lua);
    } catch (CommandError e) {
      String error = ScriptValues.string(String.valueOf(e.getMessage()).getBytes(UTF_8));
      if (e.isRestriction()) {
        throw LuaError.fatal(error);
      }
      return ScriptValues.field(ERROR, error);
    }
  }
}
