package io.ratiskv.redis;

import static io.ratiskv.redis.CommandError.require;

import io.ratiskv.redis.Command.Positions;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The connection, transaction and server commands. */
final class ConnectionCommands {
  /** The Redis version that the port reports, for clients that choose features by version. */
  private static final String VERSION = "7.2.0";

  private static final String USER = "default";
  private static final String WRONG_PASSWORD =
      "WRONGPASS invalid username-password pair or user is disabled.";

  private ConnectionCommands() {}

  static void define() {
    Command.read("ping", -1, Positions.NONE, ConnectionCommands::ping);
    Command.read("echo", 2, Positions.NONE, (keys, call) -> Reply.bytes(call.word(1)));
    Command.read("time", 1, Positions.NONE, ConnectionCommands::time);
    Command.own("select", 2, (it, call) -> it.session().select(call));
    Command.own("auth", -2, ConnectionCommands::auth);
    Command.own("hello", -1, ConnectionCommands::hello);
    Command.own("info", -1, ConnectionCommands::info);
    Command.own("reset", 1, (it, call) -> it.reset());
    Command.own("quit", -1, (it, call) -> it.closeAfter(Reply.OK));

    Command.own("multi", 1, (it, call) -> it.session().multi());
    Command.own("discard", 1, (it, call) -> it.session().discard());
    Command.ownLater("exec", 1, (it, call) -> it.session().exec(it));
    Command.ownLater("watch", -2, (it, call) -> it.session().watch(it, call));
    Command.own("unwatch", 1, (it, call) -> it.session().unwatch());

    Command.own("client", -2, ConnectionCommands::help);
    Command.own("client|help", 2, ConnectionCommands::help);
    Command.own("client|id", 2, (it, call) -> Reply.number(it.id()));
    Command.own("client|info", 2, (it, call) -> Reply.text(it.describe()));
    Command.own("client|list", 2, (it, call) -> Reply.text(it.server().describe()));
    Command.own("client|getname", 2, ConnectionCommands::getName);
    Command.own("client|setname", 3, (it, call) -> setName(it, "name", call.text(2)));
    Command.own("client|setinfo", 4, ConnectionCommands::setInfo);

    Command.own("command", -1, (it, call) -> describe(Command.names()));
    Command.own("command|help", 2, ConnectionCommands::help);
    Command.own("command|count", 2, (it, call) -> Reply.number(Command.names().size()));
    Command.own("command|list", 2, (it, call) -> Reply.texts(Command.names()));
    Command.own("command|info", -2, ConnectionCommands::commandInfo);
    Command.own("command|getkeys", -3, ConnectionCommands::getKeys);
    // COMMAND DOCS only supplies interactive help, and redis-cli works without it.
    Command.own("command|docs", -2, (it, call) -> Reply.map(List.of()));
  }

  private static Reply ping(Keys keys, Call call) {
    if (call.size() > 2) {
      throw CommandError.wrongArguments("ping");
    }
    return call.size() == 1 ? Reply.simple("PONG") : Reply.bytes(call.word(1));
  }

  /** Returns the local time in seconds and microseconds. Expiry times use the same clock. */
  private static Reply time(Keys keys, Call call) {
    return Reply.texts(
        List.of(Long.toString(keys.now() / 1000), Long.toString(keys.now() % 1000 * 1000)));
  }

  /** Accepts any password for the user "default", like a Redis server without passwords. */
  private static Reply auth(Connection connection, Call call) {
    require(
        call.size() > 2,
        "ERR AUTH <password> called without any password configured for the default user. Are you"
            + " sure your configuration is correct?");
    require(call.size() == 3, CommandError.SYNTAX);
    require(call.text(1).equals(USER), WRONG_PASSWORD);
    return Reply.OK;
  }

  private static Reply hello(Connection connection, Call call) {
    Session session = connection.session();
    boolean resp3 = session.isResp3();
    if (call.size() > 1) {
      Long version = Call.parse(call.word(1));
      if (version == null) {
        throw new CommandError("ERR Protocol version is not an integer or out of range");
      }
      require(version == 2 || version == 3, "NOPROTO unsupported protocol version");
      resp3 = version == 3;
    }
    String name = session.name("name");
    String user = USER;
    for (int i = 2; i < call.size(); i++) {
      if (call.option(i).equals("AUTH") && i + 2 < call.size()) {
        user = call.text(i + 1);
        i += 2;
      } else if (call.option(i).equals("SETNAME") && i + 1 < call.size()) {
        i++;
        name = checkName("Client names", call.text(i));
      } else {
        throw new CommandError("ERR Syntax error in HELLO option '" + call.text(i) + "'");
      }
    }
    require(user.equals(USER), WRONG_PASSWORD);
    session.setName("name", name);
    session.setResp3(resp3);
    return Reply.map(
        List.of(
            Reply.text("server"), Reply.text("redis"),
            Reply.text("version"), Reply.text(VERSION),
            Reply.text("proto"), Reply.number(resp3 ? 3 : 2),
            Reply.text("id"), Reply.number(connection.id()),
            Reply.text("mode"), Reply.text("standalone"),
            Reply.text("role"), Reply.text("master"),
            Reply.text("modules"), Reply.array(List.of())));
  }

  private static Reply setName(Connection connection, String what, String name) {
    connection
        .session()
        .setName(what, checkName(what.equals("name") ? "Client names" : what, name));
    return Reply.OK;
  }

  private static String checkName(String what, String name) {
    require(
        name.matches("[!-~]*"),
        "ERR " + what + " cannot contain spaces, newlines or special characters.");
    return name;
  }

  private static Reply getName(Connection connection, Call call) {
    String name = connection.session().name("name");
    return name.isEmpty() ? Reply.NIL : Reply.text(name);
  }

  private static Reply setInfo(Connection connection, Call call) {
    String what = call.text(2).toLowerCase(Locale.ROOT);
    if (!what.equals("lib-name") && !what.equals("lib-ver")) {
      throw new CommandError("ERR Unrecognized option '" + Call.shown(call.word(2)) + "'");
    }
    return setName(connection, what, call.text(3));
  }

  static Reply help(Connection connection, Call call) {
    String name = call.option(0);
    List<Reply> lines = new ArrayList<>();
    lines.add(Reply.simple(name + " <subcommand> [<arg> [value] [opt] ...]. Subcommands are:"));
    for (String each : Command.subcommands(name.toLowerCase(Locale.ROOT))) {
      lines.add(Reply.simple(each.substring(name.length() + 1).toUpperCase(Locale.ROOT)));
    }
    return Reply.array(lines);
  }

  private static Reply commandInfo(Connection connection, Call call) {
    return describe(
        call.size() == 2
            ? Command.names()
            : IntStream.range(2, call.size())
                .mapToObj(i -> call.text(i).toLowerCase(Locale.ROOT))
                .toList());
  }

  private static Reply describe(List<String> names) {
    return Reply.array(names.stream().map(Command::describe).toList());
  }

  private static Reply getKeys(Connection connection, Call call) {
    List<byte[]> words = call.words().subList(2, call.size());
    List<ByteBuffer> keys = new Call(Command.find(words), words, 0).keys();
    require(!keys.isEmpty(), "ERR The command has no key arguments");
    return Reply.array(keys.stream().map(key -> Reply.bytes(Call.bytesOf(key))).toList());
  }

  /** Returns the requested INFO sections, or all of them if none is specified. */
  private static Reply info(Connection connection, Call call) {
    String all =
        """
        # Server
        redis_version:%s
        redis_mode:standalone
        server_name:ratis-kv

        # Clients
        connected_clients:%d

        # Persistence
        loading:0

        # Stats
        total_commands_processed:%d

        # Replication
        role:master
        connected_slaves:0\
        """
            .formatted(VERSION, connection.server().connections(), connection.server().commands());
    Set<String> wanted =
        IntStream.range(1, call.size()).mapToObj(call::option).collect(Collectors.toSet());
    boolean isAll =
        wanted.isEmpty() || !Collections.disjoint(wanted, Set.of("ALL", "DEFAULT", "EVERYTHING"));
    return Reply.text(
        Arrays.stream(all.split("\n\n"))
            .filter(section -> isAll || wanted.contains(title(section)))
            .collect(Collectors.joining("\n\n", "", "\n"))
            .replace("\n", "\r\n"));
  }

  private static String title(String section) {
    return section.lines().findFirst().orElseThrow().substring(2).toUpperCase(Locale.ROOT);
  }
}
