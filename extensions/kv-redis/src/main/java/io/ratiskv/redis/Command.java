package io.ratiskv.redis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * An entry of the table of all commands. It has either a {@code body} or {@code own}.
 *
 * @param name in lower case; of a subcommand as in {@code client|id}
 * @param arity the number of words, with the name; negative: at least so many
 * @param writes whether it may change the keys that it names
 * @param keys which of the words are keys
 * @param body what the command does with the keys it names
 * @param own a command about the connection, or about all keys. It runs alone
 */
record Command(
    String name,
    int arity,
    boolean writes,
    Positions keys,
    @Nullable Body body,
    @Nullable Own own) {
  private static final Set<String> FUNCTIONS = Set.of("fcall", "fcall_ro", "function");
  private static final TreeMap<String, Command> ALL = new TreeMap<>();

  static {
    ValueCommands.define();
    KeyCommands.define();
    KeyspaceCommands.define();
    ScriptCommands.define();
    ConnectionCommands.define();
  }

  /**
   * Throws a {@link CommandError} if it can't be executed, before it has changed anything. It may
   * be executed several times, until its changes are committed.
   */
  interface Body {
    Reply run(Keys keys, Call call);
  }

  interface Own {
    CompletableFuture<Reply> run(Connection connection, Call call);
  }

  /** From one word to another; a negative {@code last} counts from the end. */
  record Positions(int first, int last, int step) {
    static final Positions NONE = new Positions(0, 0, 0);
    static final Positions ONE = new Positions(1, 1, 1);
    static final Positions TWO = new Positions(1, 2, 1);
    static final Positions ALL = new Positions(1, -1, 1);
    static final Positions PAIRS = new Positions(1, -1, 2);

    /** Of a script, whose second argument says how many keys follow it. */
    static final Positions COUNTED = new Positions(0, 0, 1);
  }

  /** Defines a command that only reads the keys it names. */
  static void read(String name, int arity, Positions keys, Body body) {
    ALL.put(name, new Command(name, arity, false, keys, body, null));
  }

  /** Defines a command that writes keys it names. */
  static void write(String name, int arity, Positions keys, Body body) {
    ALL.put(name, new Command(name, arity, true, keys, body, null));
  }

  /** Defines a command about the connection, which is answered at once. */
  static void own(String name, int arity, BiFunction<Connection, Call, Reply> reply) {
    ownLater(name, arity, (it, call) -> completedFuture(reply.apply(it, call)));
  }

  /** Defines a command about the connection or about all keys. */
  static void ownLater(String name, int arity, Own own) {
    ALL.put(name, new Command(name, arity, false, Positions.NONE, null, own));
  }

  /** All but subcommands. */
  static List<String> names() {
    return ALL.keySet().stream().filter(name -> !name.contains("|")).toList();
  }

  /** Such as {@code client|id} of {@code client}. */
  static Collection<String> subcommands(String name) {
    return ALL.subMap(name + "|", name + "}").keySet();
  }

  /** Returns its entry in the answer to COMMAND; nothing if there is no such command. */
  static Reply describe(String name) {
    Command command = ALL.get(name);
    if (command == null) {
      return Reply.NIL_ARRAY;
    }
    return Reply.array(
        List.of(
            Reply.text(name),
            Reply.number(command.arity),
            Reply.array(List.of(Reply.simple(command.writes ? "write" : "readonly"))),
            Reply.number(command.keys.first),
            Reply.number(command.keys.last),
            Reply.number(command.keys.step)));
  }

  /**
   * Finds the command that somebody has sent.
   *
   * @throws CommandError if there is none, or it has another number of words
   */
  static Command find(List<byte[]> words) {
    String name = new String(words.get(0), UTF_8).toLowerCase(Locale.ROOT);
    Command command = ALL.get(name);
    if (command == null) {
      // Redisson takes "unknown command" for a server that lacks functions, and tries for ever.
      // Redis shows the arguments, too. They may be values, and clients log errors.
      throw CommandError.restriction(
          FUNCTIONS.contains(name)
              ? "ERR '" + name + "' is not supported; use EVAL"
              : "ERR unknown command '"
                  + Call.shown(words.get(0))
                  + "', with args beginning with: ");
    }
    if (words.size() > 1 && command.own != null && !subcommands(name).isEmpty()) {
      String second = new String(words.get(1), UTF_8).toLowerCase(Locale.ROOT);
      command = ALL.get(name + "|" + second);
    }
    if (command == null) {
      throw CommandError.restriction(
          "ERR unknown subcommand '%s'. Try %s HELP."
              .formatted(Call.shown(words.get(1)), name.toUpperCase(Locale.ROOT)));
    }
    if (command.arity < 0 ? words.size() < -command.arity : words.size() != command.arity) {
      CommandError error = CommandError.wrongArguments(command.name);
      // Redis has more options for some of these, such as COMMAND LIST.
      throw command.own == null
          ? error
          : CommandError.restriction(String.valueOf(error.getMessage()));
    }
    return command;
  }
}
