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

/** The reply to a Redis command. */
interface Reply {
  Reply OK = simple("OK");
  Reply QUEUED = simple("QUEUED");
  Reply ZERO = number(0);
  Reply ONE = number(1);

  /** Writes nothing to the client. */
  Reply NOTHING = (out, to) -> {};

  /** The null bulk string, for a missing value. */
  Reply NIL = (out, to) -> ByteBufUtil.writeAscii(out, to.isResp3() ? "_\r\n" : "$-1\r\n");

  /** The null array, for example for an aborted transaction. */
  Reply NIL_ARRAY = (out, to) -> ByteBufUtil.writeAscii(out, to.isResp3() ? "_\r\n" : "*-1\r\n");

  /** Writes the reply in the protocol version that the client selected. */
  void write(ByteBuf out, Session to);

  /** The approximate memory overhead of a reply, in addition to its content. */
  int OVERHEAD_BYTES = 96;

  /** The approximate memory overhead of each element of {@link #strings}. */
  int STRING_OVERHEAD_BYTES = 32;

  /** Returns the approximate memory in bytes that the reply holds until it is written. */
  default long size() {
    return OVERHEAD_BYTES;
  }

  /** A reply whose content has a variable size, which counts toward the memory limits. */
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

  /** Returns a RESP simple string. The text must not contain line breaks. */
  static Reply simple(String text) {
    return new Sized(text.length(), (out, to) -> ByteBufUtil.writeAscii(out, "+" + text + "\r\n"));
  }

  static Reply number(long number) {
    return number(() -> number);
  }

  /** Returns an integer reply whose value is computed when the reply is written. */
  static Reply number(LongSupplier number) {
    return (out, to) -> header(out, ':', number.getAsLong());
  }

  static Reply text(String text) {
    return bytes(text.getBytes(UTF_8));
  }

  /** Returns a bulk string, or {@link #NIL} if the argument is null. */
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

  /** Returns an array of bulk strings. Unlike {@link #array}, it holds no object per element. */
  static Reply strings(List<byte[]> strings) {
    return new Sized(
        strings.stream().mapToLong(string -> STRING_OVERHEAD_BYTES + string.length).sum(),
        (out, to) -> {
          header(out, '*', strings.size());
          strings.forEach(string -> bytes(string).write(out, to));
        });
  }

  /** Returns a map of alternating keys and values. RESP2 clients receive a flat array. */
  static Reply map(List<Reply> elements) {
    return (out, to) -> {
      header(out, to.isResp3() ? '%' : '*', elements.size() / (to.isResp3() ? 2 : 1));
      elements.forEach(element -> element.write(out, to));
    };
  }

  /** Returns an error reply. The message must start with an error code, such as ERR. */
  static Reply error(String message) {
    String line = message.replaceAll("[\r\n]+", " ");
    return new Sized(
        2L * line.length(), (out, to) -> ByteBufUtil.writeUtf8(out, "-" + line + "\r\n"));
  }

  /**
   * Returns the error reply for an exception. For a write, the message states whether it may have
   * been applied; see {@link KvException}.
   */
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
