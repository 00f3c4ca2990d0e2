package io.ratiskv.cli.transfer;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.io.JsonEOFException;
import io.ratiskv.cli.transfer.JsonFields.Field;
import io.ratiskv.protocol.Limits;
import java.io.IOException;
import java.io.Reader;
import java.util.HashMap;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Streams the entries of the three supported JSON formats. Each top-level value identifies its
 * format:
 *
 * <ul>
 *   <li>An object with {@code key} or {@code keyBase64} is a line of {@code kv export}.
 *   <li>An object with {@code header} or {@code kvs} is the output of {@code etcdctl get -w json}.
 *   <li>An array is the output of {@code consul kv export}.
 * </ul>
 */
public final class JsonRows {
  private static final JsonFactory JSON =
      JsonFactory.builder()
          .streamReadConstraints(
              StreamReadConstraints.builder().maxStringLength(2 * Limits.MAX_VALUE_BYTES).build())
          .build();

  /**
   * The fields of {@code kv export}, plus {@code version} from {@code kv scan --json}, which is
   * ignored.
   */
  private static final Set<String> OWN_FIELDS =
      Set.of("key", "keyBase64", "value", "valueBase64", "expiresAfterMillis", "version");

  private static final Set<String> ETCD_REPLY_FIELDS = Set.of("header", "kvs", "more", "count");
  private static final Set<String> ETCD_FIELDS =
      Set.of("key", "value", "lease", "version", "create_revision", "mod_revision");
  private static final Set<String> CONSUL_FIELDS =
      Set.of("key", "value", "flags", "namespace", "partition");

  private final JsonParser parser;
  private final Consumer<Row> rows;
  private final Warnings warnings;

  /** The partition and the namespace of the first Consul entry. */
  private List<String> consulScope = List.of();

  /** The key of the entry that is being read, for errors; empty until it is known. */
  private byte[] currentKey = {};

  private JsonRows(JsonParser parser, Consumer<Row> rows, Warnings warnings) {
    this.parser = parser;
    this.rows = rows;
    this.warnings = warnings;
  }

  /** Passes each entry to the consumer, in the order of the file. */
  static void read(ImportFile file, Consumer<Row> rows, Warnings warnings) throws IOException {
    read(file.open(), rows, warnings, JsonRows::readTopLevel);
  }

  /** Passes each object of a file to the consumer. The objects may have only the known fields. */
  public static void readObjects(Reader text, Set<String> known, Consumer<JsonFields> objects)
      throws IOException {
    read(
        text,
        row -> {},
        new Warnings(false),
        reader -> {
          objects.accept(reader.readFields(reader.startObject(), known));
          reader.currentKey = new byte[0];
        });
  }

  private interface TopLevel {
    void readWith(JsonRows reader) throws IOException;
  }

  private static void read(Reader text, Consumer<Row> rows, Warnings warnings, TopLevel value)
      throws IOException {
    try (JsonParser parser = JSON.createParser(text)) {
      JsonRows reader = new JsonRows(parser, rows, warnings);
      try {
        while (parser.nextToken() != null) {
          value.readWith(reader);
        }
      } catch (JsonProcessingException e) {
        throw reader.syntaxError(e).withKey(reader.currentKey);
      } catch (BadFileException e) {
        throw e.withKey(reader.currentKey);
      }
    }
  }

  /**
   * Converts a parse error. Jackson's message is not used, because it quotes possibly secret input.
   */
  private BadFileException syntaxError(JsonProcessingException e) {
    JsonLocation at = e.getLocation() == null ? parser.currentLocation() : e.getLocation();
    String cause;
    if (e instanceof JsonEOFException) {
      cause =
          "the file ends in the middle of a JSON value; it is truncated, or its export has failed. Export it again";
    } else if (e instanceof StreamConstraintsException) {
      cause = "a JSON value is too large; the limit for values is 1 MiB";
    } else if (String.valueOf(e.getOriginalMessage()).contains("(code 65279 / 0xfeff)")) {
      cause = ImportFile.LATER_MARK;
    } else {
      cause = "invalid JSON at column " + at.getColumnNr();
    }
    return new BadFileException(at.getLineNr(), cause);
  }

  private void readTopLevel() throws IOException {
    if (parser.currentToken() == JsonToken.START_ARRAY) {
      while (parser.nextToken() != JsonToken.END_ARRAY) {
        accept(consulRow(readFields(startObject(), CONSUL_FIELDS)));
      }
      return;
    }
    long line = startObject();
    if (parser.currentToken() == JsonToken.FIELD_NAME
        && ETCD_REPLY_FIELDS.contains(parser.currentName())) {
      readEtcdReply();
    } else {
      accept(ownRow(readFields(line, OWN_FIELDS)));
    }
  }

  private void accept(Row row) {
    currentKey = new byte[0];
    rows.accept(row);
  }

  private void readEtcdReply() throws IOException {
    for (; parser.currentToken() == JsonToken.FIELD_NAME; parser.nextToken()) {
      String name = parser.currentName();
      JsonToken value = parser.nextToken();
      if (!ETCD_REPLY_FIELDS.contains(name)) {
        throw unknownField(name, ETCD_REPLY_FIELDS);
      }
      if (name.equals("kvs") && value != JsonToken.VALUE_NULL) {
        readEtcdEntries();
      } else if (name.equals("more") && value == JsonToken.VALUE_TRUE) {
        warnings.rejectUnlessForced(
            line(),
            "the etcd output is incomplete (\"more\":true)",
            "Export it again without --limit");
      } else {
        parser.skipChildren();
      }
    }
  }

  /**
   * Reads etcd's {@code kvs} array. etcd omits empty values, so {@code --keys-only} output is
   * recognizable only by having no values at all.
   */
  private void readEtcdEntries() throws IOException {
    require(JsonToken.START_ARRAY, "an array in \"kvs\"");
    long line = line();
    boolean hasKeys = false;
    boolean hasValues = false;
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      JsonFields fields = readFields(startObject(), ETCD_FIELDS);
      hasKeys = true;
      hasValues |= fields.has("value");
      Row row = new Row(fields.line(), fields.base64("key"), fields.base64("value"), 0);
      if (fields.isSet("lease")) {
        warnings.rejectUnlessForced(
            row, "had an etcd lease and will not expire here", "Remove such keys");
      }
      accept(row);
    }
    if (hasKeys && !hasValues) {
      warnings.rejectUnlessForced(
          line,
          "the etcd output has no values, so it overwrites existing values with empty ones",
          "Export it again without --keys-only");
    }
  }

  /** Moves to the first field of an object, and returns the object's line. */
  private long startObject() throws IOException {
    require(JsonToken.START_OBJECT, "a JSON object");
    long line = line();
    parser.nextToken();
    return line;
  }

  private void require(JsonToken token, String what) {
    if (parser.currentToken() != token) {
      throw new BadFileException(line(), "expected " + what);
    }
  }

  private long line() {
    return parser.currentTokenLocation().getLineNr();
  }

  private JsonFields readFields(long line, Set<String> known) throws IOException {
    JsonFields fields = new JsonFields(line, new HashMap<>());
    for (; parser.currentToken() == JsonToken.FIELD_NAME; parser.nextToken()) {
      String name = parser.currentName();
      if (!known.contains(name)) {
        throw unknownField(name, known);
      }
      JsonToken type = parser.nextToken();
      if (fields.byName().put(name, new Field(type, parser.getText())) != null) {
        throw new BadFileException(line(), "the field \"" + name + "\" occurs twice");
      }
      if (type == JsonToken.VALUE_STRING && name.startsWith("key")) {
        boolean isBase64 = name.equals("keyBase64") || known.equals(ETCD_FIELDS);
        currentKey = isBase64 ? fields.base64(name) : Row.utf8(line, fields.text(name));
      }
      parser.skipChildren();
    }
    return fields;
  }

  private BadFileException unknownField(String name, Set<String> known) {
    return new BadFileException(
        line(),
        "unknown field \"%.40s\"; the fields here are %s"
            .formatted(name, String.join(", ", known.stream().sorted().toList())));
  }

  private static Row ownRow(JsonFields fields) {
    long ttl = fields.number("expiresAfterMillis");
    if (fields.has("expiresAfterMillis") && (ttl < 1 || ttl > Limits.MAX_EXPIRY_MILLIS)) {
      throw fields.bad(
          "expiresAfterMillis must be from 1 to %d, got %d"
              .formatted(Limits.MAX_EXPIRY_MILLIS, ttl));
    }
    return new Row(fields.line(), fields.textOrBase64("key"), fields.textOrBase64("value"), ttl);
  }

  private Row consulRow(JsonFields fields) {
    // Otherwise a plain value that happens to be valid Base64 would be decoded.
    if (!fields.has("flags")) {
      throw fields.bad(
          "an array must be the output of 'consul kv export', whose entries have \"flags\"."
              + " For other data, write one JSON object per line");
    }
    List<String> scope = List.of(scope(fields, "partition"), scope(fields, "namespace"));
    if (consulScope.isEmpty()) {
      consulScope = scope;
    } else if (!scope.equals(consulScope)) {
      warnings.rejectUnlessForced(
          fields.line(),
          "the keys belong to several Consul namespaces or partitions, so keys with the same name"
              + " overwrite each other",
          "Export one namespace at a time");
    }
    byte[] key = Row.utf8(fields.line(), fields.text("key"));
    Row row = new Row(fields.line(), key, fields.base64("value"), 0);
    if (fields.isSet("flags")) {
      warnings.rejectUnlessForced(
          row, "had Consul flags, which are not imported", "Move the flags into the values");
    }
    return row;
  }

  private static String scope(JsonFields fields, String name) {
    return fields.text(name).isEmpty() ? "default" : fields.text(name);
  }
}
