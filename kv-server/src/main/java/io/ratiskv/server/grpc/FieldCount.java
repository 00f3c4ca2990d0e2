package io.ratiskv.server.grpc;

import io.ratiskv.protocol.Limits;
import java.io.IOException;
import java.io.InputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.Descriptors.Descriptor;
import org.apache.ratis.thirdparty.com.google.protobuf.Descriptors.FieldDescriptor;
import org.apache.ratis.thirdparty.com.google.protobuf.WireFormat;

/**
 * Counts the fields of an encoded message without creating an object for any of them. Each
 * occurrence of a field counts, known or not, and so does each field of a nested message or a group
 * and each element of a packed field. The contents of strings and bytes are skipped.
 */
final class FieldCount {
  private final CodedInputStream in;
  private int fields;

  private FieldCount(InputStream message) {
    this.in = CodedInputStream.newInstance(message);
  }

  /**
   * Returns the number of fields. It stops reading at the first count above {@link
   * Limits#MAX_REQUEST_FIELDS}.
   *
   * @param type must not contain itself, because its nesting bounds the recursion
   * @throws IOException if the message is malformed
   */
  static int of(InputStream message, Descriptor type) throws IOException {
    FieldCount count = new FieldCount(message);
    count.message(type);
    return count.fields;
  }

  private boolean hasNext() throws IOException {
    return fields <= Limits.MAX_REQUEST_FIELDS && !in.isAtEnd();
  }

  private void message(Descriptor type) throws IOException {
    // The protocol has no groups, so all fields inside one are unknown, whatever their numbers are.
    int openGroups = 0;
    while (hasNext()) {
      int tag = in.readTag();
      int wireType = WireFormat.getTagWireType(tag);
      if (wireType == WireFormat.WIRETYPE_END_GROUP) {
        if (--openGroups < 0) {
          throw new IOException("a group ends that has not started");
        }
        continue;
      }
      fields++;
      FieldDescriptor field =
          wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED && openGroups == 0
              ? type.findFieldByNumber(WireFormat.getTagFieldNumber(tag))
              : null;
      if (wireType == WireFormat.WIRETYPE_START_GROUP) {
        openGroups++;
      } else if (field != null && (isMessage(field) || field.isPackable())) {
        contents(field);
      } else {
        in.skipField(tag);
      }
    }
  }

  private static boolean isMessage(FieldDescriptor field) {
    return field.getType() == FieldDescriptor.Type.MESSAGE;
  }

  /** Counts what a nested message or a packed field contains. */
  private void contents(FieldDescriptor field) throws IOException {
    int outer = in.pushLimit(in.readRawVarint32());
    if (isMessage(field)) {
      message(field.getMessageType());
    } else {
      int elementTag = field.getNumber() << 3 | field.getLiteType().getWireType();
      for (; hasNext(); fields++) {
        in.skipField(elementTag);
      }
    }
    in.popLimit(outer);
  }
}
