package io.ratiskv.redis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.ratiskv.internal.KeyText;
import io.ratiskv.redis.Command.Positions;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A command with its arguments, as received from a client.
 *
 * @param words the command name at index 0, then the arguments. The arrays must not be modified
 * @param bytes the memory that the words occupy
 */
record Call(Command command, List<byte[]> words, long bytes) {
  /** The units that {@link #time} accepts, named like the expiry options of SET. */
  static final Set<String> UNITS = Set.of("EX", "PX", "EXAT", "PXAT");

  /** The longest TTL, about 100 years. Longer TTLs are capped to it. */
  private static final long MAX_MILLIS = Duration.ofDays(36_500).toMillis();

  private static final int SHOWN_CHARACTERS = 128;

  /** The approximate memory size of a {@link #placeholder} call. */
  private static final int PLACEHOLDER_BYTES = 256;

  /** Creates the call for a client's request; an {@link #invalid} one if no command matches. */
  static Call received(List<byte[]> words, long bytes) {
    String name = new String(words.get(0), UTF_8).toLowerCase(Locale.ROOT);
    if (name.equals("post") || name.equals("host:")) {
      return placeholder(Connection::rejectHttp);
    }
    try {
      return new Call(Command.find(words), words, bytes);
    } catch (CommandError e) {
      String error = String.valueOf(e.getMessage());
      return name.equals("select")
          ? placeholder(connection -> connection.session().failSelect(error))
          : invalid(error);
    }
  }

  /** Creates a placeholder that replies with an error and makes an open transaction fail. */
  static Call invalid(String error) {
    return placeholder(connection -> connection.session().fail(error));
  }

  /** Creates a call that runs no command, but computes a reply at its position in the pipeline. */
  static Call placeholder(Function<Connection, Reply> reply) {
    Command.Own own = (connection, call) -> completedFuture(reply.apply(connection));
    Command command = new Command("", 0, false, Positions.NONE, null, own);
    return new Call(command, List.of(), PLACEHOLDER_BYTES);
  }

  int size() {
    return words.size();
  }

  byte[] word(int i) {
    return words.get(i);
  }

  String text(int i) {
    return new String(words.get(i), UTF_8);
  }

  /** Decodes and truncates a word for use in an error message. */
  static String shown(byte[] word) {
    String text = new String(word, UTF_8);
    return text.length() <= SHOWN_CHARACTERS ? text : text.substring(0, SHOWN_CHARACTERS);
  }

  /** Escapes and truncates a key for use in an error message. */
  static String shownKey(byte[] key) {
    return KeyText.of(KeyText.head(key, SHOWN_CHARACTERS));
  }

  /** Returns word {@code i} in upper case, for matching an option or a subcommand. */
  String option(int i) {
    return text(i).toUpperCase(Locale.ROOT);
  }

  /**
   * Parses word {@code i} as an integer.
   *
   * @throws CommandError if the word is missing or is not a 64-bit integer
   */
  long number(int i) {
    CommandError.require(i < size(), CommandError.SYNTAX);
    Long number = parse(words.get(i));
    if (number == null) {
      throw new CommandError(CommandError.NOT_A_NUMBER);
    }
    return number;
  }

  /** Parses a 64-bit integer in canonical decimal form; returns null for any other input. */
  static @Nullable Long parse(byte[] bytes) {
    String text = new String(bytes, UTF_8);
    try {
      long number = Long.parseLong(text);
      return Long.toString(number).equals(text) ? number : null;
    } catch (NumberFormatException e) {
      return null;
    }
  }

  /**
   * Parses word {@code i} as an expiry time, in epoch milliseconds of the local clock.
   *
   * @param unit one of {@link #UNITS}: seconds or milliseconds, relative to now or to the Unix
   *     epoch
   * @throws CommandError if the word is not an integer, or the time overflows 64 bits
   */
  long time(int i, String unit, long now) {
    try {
      long time = Math.multiplyExact(number(i), unit.startsWith("P") ? 1L : 1000L);
      return Math.min(now + MAX_MILLIS, unit.endsWith("AT") ? time : Math.addExact(time, now));
    } catch (ArithmeticException e) {
      throw invalidTime();
    }
  }

  /** Parses an expiry time like {@link #time}, but rejects zero and negative arguments. */
  long futureTime(int i, String unit, long now) {
    if (number(i) <= 0) {
      throw invalidTime();
    }
    return time(i, unit, now);
  }

  private CommandError invalidTime() {
    return new CommandError("ERR invalid expire time in '" + command.name() + "' command");
  }

  /** Returns the arguments that are keys. */
  List<ByteBuffer> keys() {
    Positions positions = command.keys();
    int first = positions.first();
    int last = positions.last() < 0 ? positions.last() + size() : positions.last();
    if (positions.equals(Positions.COUNTED)) {
      Long count = parse(word(2));
      first = 3;
      last = count == null || count < 0 || count > size() - first ? 0 : 2 + count.intValue();
    }
    List<ByteBuffer> keys = new ArrayList<>();
    for (int i = first; i > 0 && i <= last; i += positions.step()) {
      keys.add(ByteBuffer.wrap(word(i)));
    }
    return keys;
  }

  @SuppressWarnings("ByteBufferBackingArray") // all keys are created by wrap()
  static byte[] bytesOf(ByteBuffer key) {
    return key.array();
  }
}
