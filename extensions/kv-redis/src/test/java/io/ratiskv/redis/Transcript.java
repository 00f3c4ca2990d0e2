package io.ratiskv.redis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import redis.clients.jedis.Connection;
import redis.clients.jedis.exceptions.JedisDataException;

/** Replays a redis-cli transcript, and compares it with the server's replies. */
final class Transcript {
  private static final String PROMPT = "> ";

  private Transcript() {}

  /**
   * Sends the commands of a transcript, and asserts that the replies match it.
   *
   * @param expected command lines, which start with the prompt, each followed by its reply
   */
  static void check(InetSocketAddress server, String expected) {
    try (Connection connection = connect(server)) {
      String actual =
          expected
              .lines()
              .filter(line -> line.startsWith(PROMPT))
              .map(line -> line + "\n" + reply(connection, line.substring(PROMPT.length())) + "\n")
              .collect(Collectors.joining());
      assertThat(actual).isEqualTo(expected);
    }
  }

  /** Opens a connection that waits a minute for a reply, instead of Jedis's two seconds. */
  static Connection connect(InetSocketAddress server) {
    Connection connection = new Connection(server.getHostString(), server.getPort());
    // Connecting resets the timeout.
    connection.connect();
    connection.setSoTimeout(60_000);
    return connection;
  }

  private static String reply(Connection connection, String command) {
    List<byte[]> words = CommandReader.split(command.getBytes(UTF_8));
    connection.sendCommand(
        () -> words.get(0), words.subList(1, words.size()).toArray(byte[][]::new));
    try {
      Object reply = connection.getOne();
      // Time passes between commands, so round a TTL up to the next ten seconds.
      boolean isTime = command.startsWith("TTL ") && (Long) reply > 0;
      return show(isTime ? ((Long) reply + 9) / 10 * 10 : reply);
    } catch (JedisDataException e) {
      return "(error) " + e.getMessage();
    }
  }

  private static String show(Object reply) {
    if (reply instanceof byte[] bytes) {
      return '"' + new String(bytes, UTF_8).replace("\0", "\\0") + '"';
    }
    if (reply instanceof List<?> list) {
      return list.isEmpty()
          ? "(empty array)"
          : IntStream.range(0, list.size())
              .mapToObj(i -> i + 1 + ") " + show(list.get(i)))
              .collect(Collectors.joining("\n"));
    }
    if (reply instanceof JedisDataException error) {
      return "(error) " + error.getMessage();
    }
    return reply == null ? "(nil)" : "(integer) " + reply;
  }
}
