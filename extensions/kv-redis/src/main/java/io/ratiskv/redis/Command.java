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
 * An entry in the command table. Exactly one of {@code body} and {@code own} is set.
 *
 * @param name in lower case; a subcommand has the form {@code client|id}
 * @param arity the number of words, including the name; a negative value means at least that many
 * @param writes whether the command may modify its keys
 * @param keys the positions of the key arguments
 * @param body the implementation of a command that operates on its key arguments
 * @param own the implementation of a connection or keyspace command, which never runs concurrently
 *     with other commands of its connection
 */
record Command(
    String name,
    int arity,
    boolean writes,
    Positions keys,
    @Nullable Body body,
    @Nullable Own own) {
  private static final Set<String> FUNCTIONS = Set.of("fcall", "fcall_ro", "function");
  private static final Set<String> ON_DATABASE =
      Set.of("scan", "keys", "dbsize", "flushdb", "flushall", "watch");
  private static final TreeMap<String, Command> ALL = new TreeMap<>();

  static {
    ValueCommands.define();
    KeyCommands.define();
    KeyspaceCommands.define();
    ScriptCommands.define();
    ConnectionCommands.define();
  }

  /**
   * Executes a command on its keys. If the command cannot be executed, it throws {@link
   * CommandError} before changing anything. It may be re-executed until its changes are committed.
   */
  interface Body {
    Reply run(Keys keys, Call call);
  }

  interface Own {
    CompletableFuture<Reply> run(Connection connection, Call call);
  }

  /** A range of argument positions. A negative {@code last} counts from the end. */
  record Positions(int first, int last, int step) {
    static final Positions NONE = new Positions(0, 0, 0);
    static final Positions ONE = new Positions(1, 1, 1);
    static final Positions TWO = new Positions(1, 2, 1);
    static final Positions ALL = new Positions(1, -1, 1);
    static final Positions PAIRS = new Positions(1, -1, 2);

    /** For EVAL and EVALSHA, whose second argument is the number of keys that follow. */
    static final Positions COUNTED = new Positions(0, 0, 1);
  }

  /** Returns whether the command reads or changes data. */
  boolean usesDatabase() {
    return !keys.equals(Positions.NONE) || ON_DATABASE.contains(name);
  }

  /** Registers a command that only reads its keys. */
  static void read(String name, int arity, Positions keys, Body body) {
    ALL.put(name, new Command(name, arity, false, keys, body, null));
  }

  /** Registers a command that may write its keys. */
  static void write(String name, int arity, Positions keys, Body body) {
    ALL.put(name, new Command(name, arity, true, keys, body, null));
  }

  /** Registers a connection command that replies immediately. */
  static void own(String name, int arity, BiFunction<Connection, Call, Reply> reply) {
    ownLater(name, arity, (it, call) -> completedFuture(reply.apply(it, call)));
  }

  /** Registers a connection or keyspace command that replies asynchronously. */
  static void ownLater(String name, int arity, Own own) {
    ALL.put(name, new Command(name, arity, false, Positions.NONE, null, own));
  }

  /** Returns the names of all commands, excluding subcommands. */
  static List<String> names() {
    return ALL.keySet().stream().filter(name -> !name.contains("|")).toList();
  }

  /** Returns the subcommands of a command, such as {@code client|id} for {@code client}. */
  static Collection<String> subcommands(String name) {
    return ALL.subMap(name + "|", name + "}").keySet();
  }

  /** Returns a command's entry in the reply to COMMAND; nil if there is no such command. */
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
   * Looks up the command that a request invokes.
   *
   * @throws CommandError if the command is unknown or has the wrong number of arguments
   */
  static Command find(List<byte[]> words) {
    String name = new String(words.get(0), UTF_8).toLowerCase(Locale.ROOT);
    Command command = ALL.get(name);
    if (command == null) {
      // Redisson retries forever if a function command fails with "unknown command". Unlike Redis,
      // omit the arguments from the error: they may be values, and clients log errors.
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
      // Redis accepts more arguments for some connection commands, such as COMMAND LIST.
      throw command.own == null
          ? error
          : CommandError.restriction(String.valueOf(error.getMessage()));
    }
    return command;
  }
}
