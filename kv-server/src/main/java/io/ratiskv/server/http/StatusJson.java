package io.ratiskv.server.http;

import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.server.monitor.Json;
import java.util.List;
import java.util.Locale;
import org.apache.ratis.thirdparty.com.google.protobuf.Descriptors.EnumValueDescriptor;
import org.apache.ratis.thirdparty.com.google.protobuf.Descriptors.FieldDescriptor;

/** The status of a server as JSON: every field of {@code ServerStatus} in admin.proto. */
final class StatusJson {
  private StatusJson() {}

  static Json of(ServerStatus status) {
    Json json = new Json();
    for (FieldDescriptor field : ServerStatus.getDescriptor().getFields()) {
      put(json, field, status.getField(field));
    }
    return json;
  }

  private static void put(Json json, FieldDescriptor field, Object value) {
    String name = field.getJsonName();
    switch (value) {
      case List<?> numbers -> json.put(name, numbers);
      // A hash needs all 64 bits, and a JavaScript number has 53.
      case Long hash when field.getType() == FieldDescriptor.Type.FIXED64 ->
          json.put(name, String.format("%016x", hash));
      case Number number -> json.put(name, number.longValue());
      case Boolean flag -> json.put(name, flag.booleanValue());
      case EnumValueDescriptor word -> json.put(name, word.getName().toLowerCase(Locale.ROOT));
      default -> json.put(name, value.toString());
    }
  }
}
