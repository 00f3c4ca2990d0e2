package io.ratiskv.redis;

import static io.ratiskv.redis.CommandError.require;

import io.ratiskv.redis.Command.Body;
import io.ratiskv.redis.Command.Positions;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.IntStream;

/** The scripting commands: EVAL, EVALSHA and SCRIPT. */
final class ScriptCommands {
  /** Shared by all ports in the process, since a compiled script does not depend on the client. */
  private static final ScriptCache SCRIPTS = new ScriptCache(Runtime.getRuntime().maxMemory() / 32);

  private ScriptCommands() {}

  static void define() {
    Command.write("eval", -3, Positions.COUNTED, execute(call -> SCRIPTS.load(call.word(1))));
    Command.write("evalsha", -3, Positions.COUNTED, execute(ScriptCommands::find));
    Command.own("script", -2, ConnectionCommands::help);
    Command.own("script|help", 2, ConnectionCommands::help);
    Command.own("script|load", 3, (connection, call) -> add(call.word(2)));
    Command.own("script|exists", -3, (connection, call) -> exist(call));
    Command.own("script|flush", -2, (connection, call) -> flush(call));
  }

  private static Script find(Call call) {
    Script script = SCRIPTS.find(call.text(1).toLowerCase(Locale.ROOT));
    if (script == null) {
      throw new CommandError("NOSCRIPT No matching script. Please use EVAL.");
    }
    return script;
  }

  private static Reply add(byte[] text) {
    var _ = SCRIPTS.load(text);
    return Reply.text(Script.sha1(text));
  }

  private static Reply exist(Call call) {
    return Reply.array(
        IntStream.range(2, call.size())
            .mapToObj(i -> SCRIPTS.contains(call.text(i).toLowerCase(Locale.ROOT)))
            .map(exists -> exists ? Reply.ONE : Reply.ZERO)
            .toList());
  }

  private static Reply flush(Call call) {
    require(
        call.size() == 2 || (call.size() == 3 && call.option(2).matches("A?SYNC")),
        "ERR SCRIPT FLUSH only support SYNC|ASYNC option");
    SCRIPTS.clear();
    return Reply.OK;
  }

  private static Body execute(Function<Call, Script> script) {
    return (keys, call) -> {
      long count = call.number(2);
      require(count >= 0, "ERR Number of keys can't be negative");
      require(
          count <= call.size() - Script.FIRST_KEY,
          "ERR Number of keys can't be greater than number of args");
      Script code = script.apply(call);
      return keys.atomically(() -> code.run(keys, call, Script.FIRST_KEY + (int) count));
    };
  }
}
