package io.ratiskv.cli.transfer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.List;
import java.util.regex.Pattern;

/** Recognizes binary files that users try to import, and for which no encoding would help. */
final class BinaryFormats {
  private record Format(String signature, String advice) {}

  private static final List<Format> FORMATS =
      List.of(
          new Format(
              "\\x1F\\x8B|PK\\x03\\x04|\\x28\\xB5\\x2F\\xFD|\\xFD7zXZ\\x00",
              "compressed or a workbook. Decompress it, or save it as CSV"),
          new Format(
              "RATISKV\\x00",
              "a backup. Use 'kv restore'; for some of its keys, run 'kv export' on the restored cluster"),
          new Format(
              "(?s).{16}\\xED\\xDA\\x0C\\xED",
              "an etcd snapshot. Restore it in etcd, and import the output of: etcdctl get '' --prefix -w json"),
          new Format(
              "REDIS\\d{4}[\\xFA\\xFE\\xFF]",
              "a Redis RDB file. Load it in Redis, and copy its keys to the Redis port or to a CSV file"));

  private BinaryFormats() {}

  /** Throws a {@link BadFileException} if a file with these first bytes has a known format. */
  static void reject(byte[] start) {
    String bytes = new String(start, ISO_8859_1);
    for (Format format : FORMATS) {
      if (Pattern.compile(format.signature).matcher(bytes).lookingAt()) {
        throw new BadFileException(1, "the file is " + format.advice);
      }
    }
  }
}
