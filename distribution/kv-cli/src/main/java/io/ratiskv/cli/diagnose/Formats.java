package io.ratiskv.cli.diagnose;

import io.ratiskv.internal.KeyText;
import io.ratiskv.protocol.v1.ClientGroup;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Formats numbers for people, and untrusted text so that a terminal does not interpret it. */
final class Formats {
  private static final List<String> UNITS = List.of("B", "KiB", "MiB", "GiB", "TiB");

  private Formats() {}

  static String number(long number) {
    return String.format(Locale.ROOT, "%,d", number);
  }

  static String size(long bytes) {
    double amount = (double) bytes;
    int unit = 0;
    for (; amount >= 1024 && unit < UNITS.size() - 1; unit++) {
      amount /= 1024;
    }
    return String.format(Locale.ROOT, unit == 0 ? "%.0f %s" : "%.1f %s", amount, UNITS.get(unit));
  }

  static String duration(long millis) {
    long seconds = millis / 1000;
    if (seconds < 120) {
      return String.format(Locale.ROOT, "%.1f s", millis / 1000.0);
    } else if (seconds < 2 * 3600) {
      return seconds / 60 + " min";
    }
    return seconds < 48 * 3600 ? seconds / 3600 + " h" : seconds / (24 * 3600) + " d";
  }

  /** Returns the session numbers as one word, which is empty if there are none. */
  static String sessions(ClientGroup group) {
    return group.getSessionsList().stream()
        .map(String::valueOf)
        .collect(Collectors.joining(",", "", group.getMoreSessions() ? ",..." : ""));
  }

  /** Returns a text like {@link #key}, or a dash if it is empty. */
  static String text(String untrusted) {
    return untrusted.isEmpty() ? "-" : key(ByteString.copyFromUtf8(untrusted));
  }

  /** Returns a key as {@linkplain KeyText printable text}. */
  static String key(ByteString key) {
    return KeyText.of(key.toByteArray());
  }
}
