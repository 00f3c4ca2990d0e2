package io.ratiskv.redis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import redis.clients.jedis.Connection;
import redis.clients.jedis.exceptions.JedisDataException;

/** Compares a conversation as redis-cli shows it with what the server answers. */
final class Transcript {
  private static final String PROMPT = "> ";

  private Transcript() {}

  /**
   * @param expected lines with commands, each behind a prompt, and the lines of their answers
   */
  static void check(InetSocketAddress server, String expected) {
    try (Connection connection = new Connection(server.getHostString(), server.getPort())) {
      String actual =
          expected
              .lines()
              .filter(line -> line.startsWith(PROMPT))
              .map(line -> line + "\n" + answer(connection, line.substring(PROMPT.length())) + "\n")
              .collect(Collectors.joining());
      assertThat(actual).isEqualTo(expected);
    }
  }

  private static String answer(Connection connection, String command) {
    List<byte[]> words = CommandReader.split(command.getBytes(UTF_8));
    connection.sendCommand(
        () -> words.get(0), words.subList(1, words.size()).toArray(byte[][]::new));
    try {
      Object answer = connection.getOne();
      // Time goes on between two commands: 99 seconds count as 100.
      boolean isTime = command.startsWith("TTL ") && (Long) answer > 0;
      return show(isTime ? ((Long) answer + 9) / 10 * 10 : answer);
    } catch (JedisDataException e) {
      return "(error) " + e.getMessage();
    }
  }

  private static String show(Object answer) {
    if (answer instanceof byte[] bytes) {
      return '"' + new String(bytes, UTF_8).replace("\0", "\\0") + '"';
    }
    if (answer instanceof List<?> list) {
      return list.isEmpty()
          ? "(empty array)"
          : IntStream.range(0, list.size())
              .mapToObj(i -> i + 1 + ") " + show(list.get(i)))
              .collect(Collectors.joining("\n"));
    }
    if (answer instanceof JedisDataException error) {
      return "(error) " + error.getMessage();
    }
    return answer == null ? "(nil)" : "(integer) " + answer;
  }
}
