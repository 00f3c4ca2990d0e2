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
 * Decodes Redis commands, either RESP arrays of bulk strings or inline commands. An oversized
 * command is discarded while it is read. After a protocol error, all further input is ignored.
 */
final class CommandReader extends ByteToMessageDecoder {
  /** The size limit of one command: enough for the largest value and the largest transaction. */
  static final int MAX_BYTES = 2 << 20;

  /** The memory overhead of each word, in addition to its content. */
  private static final int WORD_BYTES = 64;

  private static final int MAX_LINE = 64 << 10;
  private static final int MAX_WORD = 512 << 20;
  private static final int LINE_END = 2;
  private static final String UNBALANCED = "unbalanced quotes in request";

  private List<byte[]> words = new ArrayList<>();

  /** The number of words of the current command that remain to be read. */
  private long missing;

  /** The unread bytes of the current word, including CRLF; 0 until its length has been read. */
  private int rest;

  private long bytes;
  private boolean hasFailed;

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    try {
      if (missing > 0) {
        readWord(in, out);
      } else if (hasFailed) {
        in.skipBytes(in.readableBytes());
      } else if (in.getByte(in.readerIndex()) == '*') {
        Long count = readNumber(in, "mbulk count string", "multibulk length", Integer.MAX_VALUE);
        // Like Redis, ignore an empty command.
        missing = count == null ? 0 : Math.max(0, count);
      } else {
        readInline(in, out);
      }
    } catch (CommandError e) {
      in.skipBytes(in.readableBytes());
      missing = 0;
      hasFailed = true;
      Reply error = Reply.error("ERR Protocol error: " + e.getMessage());
      out.add(Call.placeholder(connection -> connection.closeAfter(error)));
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

  /** Reads the number after a line's type byte; returns null if the line is incomplete. */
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

  /** Reads a line without its terminator; returns null if the line is incomplete. */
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
            ? Call.invalid("ERR command size must be at most " + MAX_BYTES + " bytes, got " + bytes)
            : Call.received(words, bytes));
    words = new ArrayList<>();
    bytes = 0;
  }

  private void readInline(ByteBuf in, List<Object> out) {
    byte[] line = readLine(in, "inline request");
    if (line == null) {
      return;
    }
    if (line.length > 0 && Character.isISOControl(line[0]) && !Character.isWhitespace(line[0])) {
      // Not a typed command. A web page may have made a browser send it, and control what follows.
      throw new CommandError("a command must not start with the byte " + line[0]);
    }
    words = split(line);
    bytes = line.length + (long) WORD_BYTES * words.size();
    if (!words.isEmpty()) {
      finish(out);
    }
  }

  /**
   * Splits an inline command at whitespace. Double quotes allow escapes such as {@code \n}, {@code
   * \"} and {@code \xff}; single quotes allow only {@code \'}.
   *
   * @throws CommandError if a quote is not closed, or a word continues after the closing quote
   */
  static List<byte[]> split(byte[] line) {
    List<byte[]> words = new ArrayList<>();
    ByteBuffer in = ByteBuffer.wrap(line);
    while (in.hasRemaining()) {
      if (isAtWhitespace(in)) {
        in.get();
      } else {
        words.add(readInlineWord(in));
      }
    }
    return words;
  }

  private static boolean isAtWhitespace(ByteBuffer in) {
    return !in.hasRemaining() || Character.isWhitespace(in.get(in.position()) & 255);
  }

  private static byte[] readInlineWord(ByteBuffer in) {
    ByteArrayOutputStream word = new ByteArrayOutputStream();
    while (!isAtWhitespace(in)) {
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
        CommandError.require(isAtWhitespace(in), UNBALANCED);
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
