package io.ratiskv.cli.data;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.server.monitor.Json;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** A command that prints keys and values. */
abstract class PrintingCommand extends DataCommand {
  /** Output is flushed periodically, because only a flush detects that the reader has exited. */
  private static final int LINES_BETWEEN_FLUSHES = 1000;

  static final String LINE_BREAKS = "\r\n";

  static final String ESCAPES =
      "Line breaks, and tabs in keys, are printed as \\xNN; --json keeps them.";

  static final String STALE =
      "Read from the first endpoint that responds, without a quorum. The data may be out of date;"
          + " that server's store version is printed on standard error.";

  @Option(
      names = "--json",
      description =
          "Print one JSON object per line, with key, version and value. A key or value that is not"
              + " UTF-8 is in keyBase64 or valueBase64.")
  boolean json;

  private int printed;
  private boolean hasEscaped;

  /** Returns the characters that would end a key in a line of text. */
  String keySeparators() {
    return "\t" + LINE_BREAKS;
  }

  /** Replaces these characters with {@code \xNN}, and says so the first time. */
  private byte[] escape(byte[] bytes, String separators) {
    ByteArrayOutputStream escaped = new ByteArrayOutputStream(0);
    int start = 0;
    for (int i = 0; i < bytes.length; i++) {
      if (bytes[i] < ' ' && separators.indexOf(bytes[i]) >= 0) {
        escaped.write(bytes, start, i - start);
        escaped.writeBytes(("\\x" + HexFormat.of().toHexDigits(bytes[i])).getBytes(UTF_8));
        start = i + 1;
      }
    }
    if (start == 0) {
      return bytes;
    }
    escaped.write(bytes, start, bytes.length - start);
    if (!hasEscaped) {
      hasEscaped = true;
      shell.note(
          "characters that would split a line or a key are printed as \\xNN; --json keeps them");
    }
    return escaped.toByteArray();
  }

  void noteStale(long storeVersion) {
    shell.flush();
    shell.note("stale read at store version " + storeVersion);
  }

  void print(byte[] key, byte @Nullable [] value, long version) {
    print(key, value, version, object -> {});
  }

  /**
   * Prints one line: a JSON object, or the escaped key and value separated by a tab. The caller
   * must flush after the last line.
   *
   * @param value null to print only the key
   * @param more adds further fields to the JSON object
   */
  void print(byte[] key, byte @Nullable [] value, long version, Consumer<Json> more) {
    PrintStream out = shell.out();
    if (json) {
      Json object = object(key, value, version);
      more.accept(object);
      out.writeBytes(shell.json(object).getBytes(UTF_8));
    } else {
      out.writeBytes(escape(key, keySeparators()));
      if (value != null) {
        out.write('\t');
        out.writeBytes(escape(value, LINE_BREAKS));
      }
    }
    out.write('\n');
    if (++printed % LINES_BETWEEN_FLUSHES == 0) {
      shell.flush();
    }
  }

  static void putExpiry(Json object, Optional<Duration> ttl) {
    ttl.ifPresent(left -> object.put("expiresAfterMillis", left.toMillis()));
  }

  static Json object(byte[] key, byte @Nullable [] value, long version) {
    Json object = new Json().put("key", key).put("version", version);
    return value == null ? object : object.put("value", value);
  }
}
