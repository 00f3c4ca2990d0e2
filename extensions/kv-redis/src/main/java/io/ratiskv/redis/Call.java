package io.ratiskv.redis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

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
 * A command as somebody has sent it.
 *
 * @param words from 0, which is the name of the command. Nobody may change the arrays
 * @param bytes how much they take in memory
 */
record Call(Command command, List<byte[]> words, long bytes) {
  /** The units of {@link #time}, as the options of a SET. */
  static final Set<String> UNITS = Set.of("EX", "PX", "EXAT", "PXAT");

  /** As long as an expiry can be. Who says more means never, or nearly. */
  private static final long MAX_MILLIS = Duration.ofDays(36_500).toMillis();

  private static final int SHOWN_CHARACTERS = 128;

  /** What a call takes in memory that stands {@link #instead} of another, about. */
  private static final int INSTEAD_BYTES = 256;

  /** What a client has sent. If it is no command, it is a {@link #mistake}. */
  static Call received(List<byte[]> words, long bytes) {
    String name = new String(words.get(0), UTF_8).toLowerCase(Locale.ROOT);
    if (name.equals("post") || name.equals("host:")) {
      return instead(Connection::endBrowser);
    }
    try {
      return new Call(Command.find(words), words, bytes);
    } catch (CommandError e) {
      return mistake(String.valueOf(e.getMessage()));
    }
  }

  /** In place of a command that can't be executed. It answers the error, and fails a MULTI. */
  static Call mistake(String error) {
    return instead(connection -> connection.session().fail(error));
  }

  /** In place of a command. It runs when its turn has come. */
  static Call instead(Function<Connection, Reply> reply) {
    Command.Own own = (connection, call) -> completedFuture(reply.apply(connection));
    Command command = new Command("", 0, false, Positions.NONE, null, own);
    return new Call(command, List.of(), INSTEAD_BYTES);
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

  /** A word as an error shows it. */
  static String shown(byte[] word) {
    String text = new String(word, UTF_8);
    return text.length() <= SHOWN_CHARACTERS ? text : text.substring(0, SHOWN_CHARACTERS);
  }

  /** An option or a subcommand, in upper case. */
  String option(int i) {
    return text(i).toUpperCase(Locale.ROOT);
  }

  /**
   * @throws CommandError if it is no whole number of 64 bits, or if there is no such word
   */
  long number(int i) {
    CommandError.require(i < size(), CommandError.SYNTAX);
    Long number = parse(words.get(i));
    if (number == null) {
      throw new CommandError(CommandError.NOT_A_NUMBER);
    }
    return number;
  }

  /** Null if it is no whole number of 64 bits, in its shortest form. */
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
   * Reads when a key expires, as a time of this machine's clock in milliseconds.
   *
   * @param unit one of {@link #UNITS}: in seconds or milliseconds, from now or since 1970
   * @throws CommandError if it is no number, or has more than 64 bits
   */
  long time(int i, String unit, long now) {
    try {
      long time = Math.multiplyExact(number(i), unit.startsWith("P") ? 1L : 1000L);
      return Math.min(now + MAX_MILLIS, unit.endsWith("AT") ? time : Math.addExact(time, now));
    } catch (ArithmeticException e) {
      throw invalidTime();
    }
  }

  /** As {@link #time}, and the number has to be positive. */
  long futureTime(int i, String unit, long now) {
    if (number(i) <= 0) {
      throw invalidTime();
    }
    return time(i, unit, now);
  }

  private CommandError invalidTime() {
    return new CommandError("ERR invalid expire time in '" + command.name() + "' command");
  }

  /** The keys that it names. */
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

  @SuppressWarnings("ByteBufferBackingArray") // all keys are made by wrap()
  static byte[] bytesOf(ByteBuffer key) {
    return key.array();
  }
}
