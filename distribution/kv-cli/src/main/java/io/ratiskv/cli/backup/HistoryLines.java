package io.ratiskv.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.cli.console.Printable;
import io.ratiskv.cli.continuous.PastChange;
import io.ratiskv.cli.continuous.Point;
import io.ratiskv.internal.KeyText;
import io.ratiskv.server.monitor.Json;
import io.ratiskv.statemachine.core.map.Expiry;
import io.ratiskv.statemachine.core.map.Value;
import java.util.Arrays;
import java.util.StringJoiner;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Formats the lines of {@code kv history}. {@code docs/internals/formats.md} specifies the JSON.
 */
final class HistoryLines {
  private static final int SHOWN_VALUE_BYTES = 1000;

  /** A compact line keeps previous values up to this length, such as that of a counter. */
  private static final int SHORT_VALUE_BYTES = 32;

  private HistoryLines() {}

  static String json(PastChange change, boolean isCompact) {
    PastChange.Origin origin = change.origin();
    Json line =
        new Json()
            .put("key", change.key().array())
            .put("version", change.version())
            .put("type", type(change));
    if (origin.wallMillis() != 0) {
      line.put("time", Point.format(origin.wallMillis()));
    }
    if (!origin.isExpiry()) {
      line.put("principal", origin.principal()).put("session", origin.session());
    }
    Value value = change.value();
    Value previous = change.previous();
    boolean mayOmit = isCompact && previous != null && previous.length() > SHORT_VALUE_BYTES;
    byte[] appended = mayOmit ? appended(change) : null;
    if (appended != null) {
      line.put("appended", appended);
    } else if (value != null) {
      line.put("value", value.toByteArray());
    }
    line.put("previousVersion", previous == null ? 0 : previous.version());
    if (previous != null) {
      if (appended == null) {
        line.put("previousValue", previous.toByteArray());
      } else {
        CRC32C checksum = new CRC32C();
        checksum.update(previous.toByteArray());
        line.put("previousLength", previous.length()).put("previousCrc32c", checksum.getValue());
      }
      Expiry expiry = previous.expiry();
      if (previous.isLeased()) {
        line.put("previousLeased", true);
      } else if (expiry != null) {
        long left = Math.max(0, expiry.deadlineMillis() - origin.clusterMillis());
        line.put("previousExpiresAfterMillis", left);
      }
    }
    // A string, because tools such as jq round larger numbers than 2^53.
    return Printable.json(line.put("epoch", Long.toUnsignedString(origin.epoch())).toString());
  }

  /** Adds the field that tells an undo of a later write to a JSON line. */
  static String markChangedLater(String line) {
    return line.substring(0, line.length() - 1) + ",\"changedLater\":true}";
  }

  static String text(PastChange change) {
    PastChange.Origin origin = change.origin();
    StringJoiner line = new StringJoiner("  ");
    line.add(Long.toString(change.version()))
        .add(origin.wallMillis() == 0 ? "-" : Point.format(origin.wallMillis()))
        .add(origin.principal().isEmpty() ? "-" : KeyText.of(origin.principal().getBytes(UTF_8)))
        .add(type(change))
        .add(KeyText.of(change.key().array()));
    if (change.value() != null) {
      line.add(shown(change.value()));
    }
    line.add(change.previous() == null ? "(new)" : "(was " + shown(change.previous()) + ")");
    boolean isCut = change.value() != null && change.value().length() > SHOWN_VALUE_BYTES;
    byte[] appended = isCut ? appended(change) : null;
    if (appended != null && appended.length > 0) {
      line.add("(appended " + shown(appended) + ")");
    }
    if (!origin.isExpiry()) {
      line.add("session " + origin.session());
    }
    return line.toString();
  }

  /**
   * Returns what follows the previous value in the new one; null if that does not start with it.
   */
  private static byte @Nullable [] appended(PastChange change) {
    Value value = change.value();
    Value previous = change.previous();
    if (value == null || previous == null || value.length() < previous.length()) {
      return null;
    }
    byte[] bytes = value.toByteArray();
    int start = previous.length();
    return Arrays.equals(bytes, 0, start, previous.toByteArray(), 0, start)
        ? Arrays.copyOfRange(bytes, start, bytes.length)
        : null;
  }

  private static String type(PastChange change) {
    if (change.origin().isExpiry()) {
      return "expire";
    }
    return change.value() == null ? "delete" : "put";
  }

  private static String shown(Value value) {
    return shown(value.toByteArray());
  }

  private static String shown(byte[] bytes) {
    boolean isCut = bytes.length > SHOWN_VALUE_BYTES;
    String text = KeyText.quote(isCut ? Arrays.copyOf(bytes, SHOWN_VALUE_BYTES) : bytes);
    return text + (isCut ? "... " + bytes.length + " bytes" : "");
  }
}
