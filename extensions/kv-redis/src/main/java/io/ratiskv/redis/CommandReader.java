package io.ratiskv.redis;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads commands: arrays of words, each behind its length, or lines that a person types. It forgets
 * what is too large while it reads it, and reads nothing behind what is no command.
 */
final class CommandReader extends ByteToMessageDecoder {
  /** Of one command: enough for the largest value and the largest transaction. */
  static final int MAX_BYTES = 2 << 20;

  /** What a word takes in memory besides its bytes. */
  private static final int WORD_BYTES = 64;

  private static final int MAX_LINE = 64 << 10;
  private static final int MAX_WORD = 512 << 20;
  private static final int LINE_END = 2;
  private static final String UNBALANCED = "unbalanced quotes in request";

  private List<byte[]> words = new ArrayList<>();

  /** The words of this command that are still to come. */
  private long missing;

  /** What is still to come of a word and its line end; 0 if its length isn't known. */
  private int rest;

  private long bytes;
  private boolean isOver;

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    try {
      if (missing > 0) {
        readWord(in, out);
      } else if (isOver) {
        in.skipBytes(in.readableBytes());
      } else if (in.getByte(in.readerIndex()) == '*') {
        Long count = readNumber(in, "mbulk count string", "multibulk length", Integer.MAX_VALUE);
        // Redis, too, ignores a command without words.
        missing = count == null ? 0 : Math.max(0, count);
      } else {
        readTyped(in, out);
      }
    } catch (CommandError e) {
      in.skipBytes(in.readableBytes());
      missing = 0;
      isOver = true;
      Reply error = Reply.error("ERR Protocol error: " + e.getMessage());
      out.add(Call.instead(connection -> connection.end(error)));
    }
  }

  private void readWord(ByteBuf in, List<Object> out) {
    if (rest == 0) {
      readLength(in);
      return;
    }
    if (bytes > MAX_BYTES) {
      words.clear();
      int part = Math.min(rest, in.readableBytes());
      in.skipBytes(part);
      rest -= part;
    } else if (in.readableBytes() >= rest) {
      words.add(ByteBufUtil.getBytes(in, in.readerIndex(), rest - LINE_END));
      in.skipBytes(rest);
      rest = 0;
    }
    if (rest == 0) {
      missing--;
      if (missing == 0) {
        finish(out);
      }
    }
  }

  private void readLength(ByteBuf in) {
    byte type = in.getByte(in.readerIndex());
    if (type != '$') {
      throw new CommandError("expected '$', got '" + (char) type + "'");
    }
    Long length = readNumber(in, "bulk count string", "bulk length", MAX_WORD);
    if (length != null) {
      CommandError.require(length >= 0, "invalid bulk length");
      rest = length.intValue() + LINE_END;
      bytes += length + WORD_BYTES;
    }
  }

  /** The number behind the first byte of a line; null if its end isn't there. */
  private static @Nullable Long readNumber(ByteBuf in, String line, String name, long max) {
    byte[] text = readLine(in, line);
    if (text == null) {
      return null;
    }
    Long number = Call.parse(Arrays.copyOfRange(text, 1, text.length));
    if (number == null || number > max) {
      throw new CommandError("invalid " + name);
    }
    return number;
  }

  /** Null if its end isn't there. */
  private static byte @Nullable [] readLine(ByteBuf in, String name) {
    int length = in.bytesBefore((byte) '\n');
    if (length < 0) {
      CommandError.require(in.readableBytes() <= MAX_LINE, "too big " + name);
      return null;
    }
    byte[] line = new byte[length];
    in.readBytes(line).skipBytes(1);
    return length > 0 && line[length - 1] == '\r' ? Arrays.copyOf(line, length - 1) : line;
  }

  private void finish(List<Object> out) {
    out.add(
        bytes > MAX_BYTES
            ? Call.mistake("ERR command size must be at most " + MAX_BYTES + " bytes, got " + bytes)
            : Call.received(words, bytes));
    words = new ArrayList<>();
    bytes = 0;
  }

  private void readTyped(ByteBuf in, List<Object> out) {
    byte[] line = readLine(in, "inline request");
    if (line == null) {
      return;
    }
    if (line.length > 0 && Character.isISOControl(line[0]) && !Character.isWhitespace(line[0])) {
      // Nobody types this. Some page may have made a browser send it, and choose what follows.
      throw new CommandError("a command must not start with the byte " + line[0]);
    }
    words = split(line);
    bytes = line.length + (long) WORD_BYTES * words.size();
    if (!words.isEmpty()) {
      finish(out);
    }
  }

  /**
   * Splits a line at its blanks. Within double quotes a {@code \} begins a character such as {@code
   * \n}, {@code \"} or {@code \xff}; within single ones only {@code \'}.
   *
   * @throws CommandError if a quote has no end, or something follows it directly
   */
  static List<byte[]> split(byte[] line) {
    List<byte[]> words = new ArrayList<>();
    ByteBuffer in = ByteBuffer.wrap(line);
    while (in.hasRemaining()) {
      if (isAtBlank(in)) {
        in.get();
      } else {
        words.add(readTypedWord(in));
      }
    }
    return words;
  }

  private static boolean isAtBlank(ByteBuffer in) {
    return !in.hasRemaining() || Character.isWhitespace(in.get(in.position()) & 255);
  }

  private static byte[] readTypedWord(ByteBuffer in) {
    ByteArrayOutputStream word = new ByteArrayOutputStream();
    while (!isAtBlank(in)) {
      byte b = in.get();
      if (b == '"' || b == '\'') {
        readQuoted(in, b, word);
      } else {
        word.write(b);
      }
    }
    return word.toByteArray();
  }

  private static void readQuoted(ByteBuffer in, byte quote, ByteArrayOutputStream word) {
    while (true) {
      CommandError.require(in.hasRemaining(), UNBALANCED);
      byte b = in.get();
      if (b == quote) {
        CommandError.require(isAtBlank(in), UNBALANCED);
        return;
      }
      boolean escapes =
          b == '\\' && in.hasRemaining() && (quote == '"' || in.get(in.position()) == quote);
      word.write(escapes ? readEscaped(in) : b);
    }
  }

  private static int readEscaped(ByteBuffer in) {
    byte b = in.get();
    int at = in.position();
    if (b == 'x'
        && in.remaining() >= 2
        && HexFormat.isHexDigit(in.get(at))
        && HexFormat.isHexDigit(in.get(at + 1))) {
      in.position(at + 2);
      return HexFormat.fromHexDigit(in.get(at)) * 16 + HexFormat.fromHexDigit(in.get(at + 1));
    }
    int named = "nrtba".indexOf(b);
    return named < 0 ? b : "\n\r\t\b\u0007".charAt(named);
  }
}
