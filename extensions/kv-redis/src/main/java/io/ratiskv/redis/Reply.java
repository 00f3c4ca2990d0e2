package io.ratiskv.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.ratiskv.client.KvException;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** The answer to a command. */
interface Reply {
  Reply OK = simple("OK");
  Reply QUEUED = simple("QUEUED");
  Reply ZERO = number(0);
  Reply ONE = number(1);

  /** No answer at all. */
  Reply NOTHING = (out, to) -> {};

  /** No value. */
  Reply NIL = (out, to) -> ByteBufUtil.writeAscii(out, to.isResp3() ? "_\r\n" : "$-1\r\n");

  /** No array. */
  Reply NIL_ARRAY = (out, to) -> ByteBufUtil.writeAscii(out, to.isResp3() ? "_\r\n" : "*-1\r\n");

  /** Writes the answer in the version of the protocol that the client has asked for. */
  void write(ByteBuf out, Session to);

  /** What a reply takes in memory besides its content, about. */
  int OVERHEAD_BYTES = 96;

  /** Returns the bytes that it holds until it is written, about. */
  default long size() {
    return OVERHEAD_BYTES;
  }

  /** A reply with content of any length. */
  record Sized(long contentBytes, Reply writer) implements Reply {
    @Override
    public void write(ByteBuf out, Session to) {
      writer.write(out, to);
    }

    @Override
    public long size() {
      return OVERHEAD_BYTES + contentBytes;
    }
  }

  /** A short text without line ends. */
  static Reply simple(String text) {
    return new Sized(text.length(), (out, to) -> ByteBufUtil.writeAscii(out, "+" + text + "\r\n"));
  }

  static Reply number(long number) {
    return number(() -> number);
  }

  /** A number that is known when the answer is written. */
  static Reply number(LongSupplier number) {
    return (out, to) -> header(out, ':', number.getAsLong());
  }

  static Reply text(String text) {
    return bytes(text.getBytes(UTF_8));
  }

  /** A value; null if there is none. */
  static Reply bytes(byte @Nullable [] bytes) {
    if (bytes == null) {
      return NIL;
    }
    return new Sized(
        bytes.length,
        (out, to) -> {
          header(out, '$', bytes.length);
          out.writeBytes(bytes).writeByte('\r').writeByte('\n');
        });
  }

  static Reply texts(Collection<String> texts) {
    return array(texts.stream().map(Reply::text).toList());
  }

  static Reply array(List<Reply> elements) {
    return new Sized(
        elements.stream().mapToLong(Reply::size).sum(),
        (out, to) -> {
          header(out, '*', elements.size());
          elements.forEach(element -> element.write(out, to));
        });
  }

  /** Keys and values in turns. In version 2 a plain array. */
  static Reply map(List<Reply> elements) {
    return (out, to) -> {
      header(out, to.isResp3() ? '%' : '*', elements.size() / (to.isResp3() ? 2 : 1));
      elements.forEach(element -> element.write(out, to));
    };
  }

  /** A failure. The message begins with a code, such as ERR. */
  static Reply error(String message) {
    String line = message.replaceAll("[\r\n]+", " ");
    return new Sized(
        2L * line.length(), (out, to) -> ByteBufUtil.writeUtf8(out, "-" + line + "\r\n"));
  }

  /** Says of a write whether it may have taken effect; see {@link KvException}. */
  static Reply error(Throwable failure) {
    Throwable cause =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    if (cause instanceof CommandError) {
      return error(String.valueOf(cause.getMessage()));
    }
    if (cause instanceof KvException) {
      return error("ERR " + cause.getMessage());
    }
    LoggerFactory.getLogger(Reply.class).warn("a command failed", cause);
    return error("ERR internal error, see the log: " + cause.getClass().getSimpleName());
  }

  private static void header(ByteBuf out, char type, long number) {
    ByteBufUtil.writeAscii(out, type + Long.toString(number) + "\r\n");
  }
}
