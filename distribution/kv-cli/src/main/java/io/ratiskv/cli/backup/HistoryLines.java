package io.ratiskv.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.cli.console.Printable;
import io.ratiskv.cli.continuous.PastChange;
import io.ratiskv.cli.continuous.Point;
import io.ratiskv.service.monitor.Json;
import io.ratiskv.statemachine.core.map.Expiry;
import io.ratiskv.statemachine.core.map.Value;
import java.util.Arrays;
import java.util.StringJoiner;

/**
 * Formats the lines of {@code kv history}. {@code docs/internals/formats.md} specifies the JSON.
 */
final class HistoryLines {
  private static final int SHOWN_VALUE_BYTES = 1000;

  private HistoryLines() {}

  static String json(PastChange change) {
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
    if (value != null) {
      line.put("value", value.toByteArray());
    }
    Value previous = change.previous();
    line.put("previousVersion", previous == null ? 0 : previous.version());
    if (previous != null) {
      line.put("previousValue", previous.toByteArray());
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

  static String text(PastChange change) {
    PastChange.Origin origin = change.origin();
    StringJoiner line = new StringJoiner("  ");
    line.add(Long.toString(change.version()))
        .add(origin.wallMillis() == 0 ? "-" : Point.format(origin.wallMillis()))
        .add(origin.principal().isEmpty() ? "-" : Printable.of(origin.principal().getBytes(UTF_8)))
        .add(type(change))
        .add(Printable.of(change.key().array()));
    if (change.value() != null) {
      line.add(shown(change.value()));
    }
    line.add(change.previous() == null ? "(new)" : "(was " + shown(change.previous()) + ")");
    if (!origin.isExpiry()) {
      line.add("session " + origin.session());
    }
    return line.toString();
  }

  private static String type(PastChange change) {
    if (change.origin().isExpiry()) {
      return "expire";
    }
    return change.value() == null ? "delete" : "put";
  }

  private static String shown(Value value) {
    byte[] bytes = value.toByteArray();
    boolean isCut = bytes.length > SHOWN_VALUE_BYTES;
    String text = Printable.of(isCut ? Arrays.copyOf(bytes, SHOWN_VALUE_BYTES) : bytes);
    return '"' + text.replace("\"", "\\\"") + '"' + (isCut ? "... " + bytes.length + " bytes" : "");
  }
}
