package io.ratiskv.cli.undo;

import com.fasterxml.jackson.core.JsonToken;
import io.ratiskv.cli.transfer.BadFileException;
import io.ratiskv.cli.transfer.JsonFields;
import io.ratiskv.cli.transfer.JsonFields.Field;
import io.ratiskv.cli.transfer.JsonRows;
import io.ratiskv.cli.transfer.Row;
import io.ratiskv.protocol.Limits;
import java.io.IOException;
import java.io.Reader;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * One line of {@code kv history --json}, with what an undo needs.
 *
 * @param previous the key and its previous value; that value is empty if the key did not exist, or
 *     if the line is compact
 * @param previousBytes the length of the previous value; -1 if the key did not exist
 * @param previousChecksum its CRC-32C if the line is compact, otherwise {@link #NO_CHECKSUM}
 * @param valueBytes the length of the new value; -1 if the key was deleted
 * @param position the new value if a log's counter could have it, otherwise 0
 * @param previousVersion 0 if the key did not exist
 * @param expiryMillis when the previous value would have expired, in milliseconds since 1970;
 *     {@link #NEVER} if it had no TTL
 * @param isChangedLater whether the new value's TTL was changed, or the deleted key was created and
 *     deleted again
 */
record ChangeLine(
    Row previous,
    int previousBytes,
    long previousChecksum,
    long version,
    boolean isExpiry,
    int valueBytes,
    long position,
    long previousVersion,
    boolean wasLeased,
    long expiryMillis,
    boolean isChangedLater,
    String epoch) {
  static final long NEVER = Long.MAX_VALUE;
  static final long NO_CHECKSUM = -1;

  private static final Set<String> FIELDS =
      Set.of(
          "key",
          "keyBase64",
          "version",
          "type",
          "time",
          "principal",
          "session",
          "value",
          "valueBase64",
          "previousVersion",
          "previousValue",
          "previousValueBase64",
          "appended",
          "appendedBase64",
          "previousLength",
          "previousCrc32c",
          "previousLeased",
          "previousExpiresAfterMillis",
          "changedLater",
          "epoch");

  /**
   * Passes each line to a consumer, in the order of the file.
   *
   * @throws BadFileException if a line is invalid
   */
  static void read(Reader file, Consumer<ChangeLine> lines) throws IOException {
    Map<String, Instant> lastTime = new HashMap<>();
    JsonRows.readObjects(file, FIELDS, fields -> lines.accept(of(fields, lastTime)));
  }

  private static ChangeLine of(JsonFields fields, Map<String, Instant> lastTime) {
    for (String name : new String[] {"version", "type", "previousVersion", "epoch"}) {
      if (!fields.has(name)) {
        throw fields.bad("\"" + name + "\" is missing: expected a line of 'kv history --json'");
      }
    }
    long version = fields.number("version");
    long previousVersion = fields.number("previousVersion");
    if (previousVersion < 0 || previousVersion >= version) {
      throw fields.bad(
          "\"previousVersion\" must be from 0 to below the version %d, got %d"
              .formatted(version, previousVersion));
    }
    String type = fields.text("type");
    if (!Set.of("put", "delete", "expire").contains(type)) {
      throw fields.bad("\"type\" must be put, delete or expire, got \"%.40s\"".formatted(type));
    }
    boolean isPut = type.equals("put");
    if (fields.has("appended")
        || fields.has("appendedBase64")
        || fields.has("previousLength")
        || fields.has("previousCrc32c")) {
      if (!isPut || previousVersion == 0) {
        throw fields.bad("only a put of an existing key can have the fields of an append");
      }
      return ofAppend(fields, version, expiryMillis(fields, lastTime));
    }
    byte[] value = bytes(fields, "value", isPut, "the type is " + type);
    byte[] previous =
        bytes(fields, "previousValue", previousVersion != 0, "\"previousVersion\" is 0");
    return new ChangeLine(
        new Row(fields.line(), fields.textOrBase64("key"), previous, 0),
        previousVersion == 0 ? -1 : previous.length,
        NO_CHECKSUM,
        version,
        type.equals("expire"),
        isPut ? value.length : -1,
        LogKeys.position(value, version),
        previousVersion,
        flag(fields, "previousLeased"),
        expiryMillis(fields, lastTime),
        flag(fields, "changedLater"),
        fields.text("epoch"));
  }

  private static ChangeLine ofAppend(JsonFields fields, long version, long expiryMillis) {
    int appended = fields.textOrBase64("appended").length;
    var _ = bytes(fields, "value", false, "it has \"appended\"");
    byte[] none = bytes(fields, "previousValue", false, "it has \"appended\"");
    int length = (int) required(fields, "previousLength", Limits.MAX_VALUE_BYTES);
    return new ChangeLine(
        new Row(fields.line(), fields.textOrBase64("key"), none, 0),
        length,
        required(fields, "previousCrc32c", 0xffff_ffffL),
        version,
        false,
        length + appended,
        0,
        fields.number("previousVersion"),
        flag(fields, "previousLeased"),
        expiryMillis,
        flag(fields, "changedLater"),
        fields.text("epoch"));
  }

  private static long required(JsonFields fields, String name, long max) {
    if (!fields.has(name)) {
      throw fields.bad("\"" + name + "\" is missing, although the line has \"appended\"");
    }
    long number = fields.number(name);
    if (number < 0 || number > max) {
      throw fields.bad("\"%s\" must be from 0 to %d, got %d".formatted(name, max, number));
    }
    return number;
  }

  private static byte[] bytes(JsonFields fields, String name, boolean isExpected, String whyNot) {
    if (isExpected) {
      return fields.textOrBase64(name);
    }
    if (fields.has(name) || fields.has(name + "Base64")) {
      throw fields.bad("the line has a \"" + name + "\", although " + whyNot);
    }
    return new byte[0];
  }

  private static boolean flag(JsonFields fields, String name) {
    Field flag = fields.get(name);
    if (flag != null && !flag.type().isBoolean()) {
      throw fields.bad("\"" + name + "\" must be true or false");
    }
    return flag != null && flag.type() == JsonToken.VALUE_TRUE;
  }

  private static long expiryMillis(JsonFields fields, Map<String, Instant> lastTime) {
    // Parsing a time is slow, and consecutive lines often have the same one.
    lastTime.keySet().retainAll(Set.of(fields.text("time")));
    long millis;
    try {
      // Without a time, the TTL can only start again.
      millis =
          fields.has("time")
              ? lastTime.computeIfAbsent(fields.text("time"), Instant::parse).toEpochMilli()
              : System.currentTimeMillis();
    } catch (DateTimeParseException | ArithmeticException e) {
      throw fields.bad("\"time\" must have the form 2026-05-04T12:03:07.412Z");
    }
    if (!fields.has("previousExpiresAfterMillis")) {
      return NEVER;
    }
    long left = required(fields, "previousExpiresAfterMillis", Limits.MAX_EXPIRY_MILLIS);
    // What had expired stays so, even if this machine's clock is behind the leader's.
    return left == 0 ? 0 : millis + left;
  }
}
