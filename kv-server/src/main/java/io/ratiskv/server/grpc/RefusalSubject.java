package io.ratiskv.server.grpc;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.ClientMessage.KindCase;
import io.ratiskv.protocol.v1.Refusal;
import java.io.IOException;
import java.io.InputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.WireFormat;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the request in an encoded {@link ClientMessage} that is too large to parse. Each type
 * of request is identified by its fields 1 and 2, and all other fields are skipped.
 */
final class RefusalSubject {
  private static final int FIRST_NUMBER = 1 << 3 | WireFormat.WIRETYPE_VARINT;
  private static final int SECOND_NUMBER = 2 << 3 | WireFormat.WIRETYPE_VARINT;
  private static final int FIRST_BYTES = 1 << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

  private KindCase kind = KindCase.KIND_NOT_SET;
  private long first;
  private long second;
  private ByteString nonce = ByteString.EMPTY;

  private RefusalSubject() {}

  /**
   * Returns a refusal that has only its subject and session, or null if the message has no request
   * that a refusal can name.
   *
   * @throws IOException if the message is malformed
   */
  static Refusal.@Nullable Builder of(InputStream message) throws IOException {
    CodedInputStream in = CodedInputStream.newInstance(message);
    RefusalSubject subject = new RefusalSubject();
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      KindCase kind = KindCase.forNumber(WireFormat.getTagFieldNumber(tag));
      if (kind == null || WireFormat.getTagWireType(tag) != WireFormat.WIRETYPE_LENGTH_DELIMITED) {
        in.skipField(tag);
      } else {
        // As in the generated parser, the last type wins, and occurrences of one type are merged.
        subject = kind == subject.kind ? subject : new RefusalSubject();
        subject.read(kind, in);
      }
    }
    return subject.refusal();
  }

  private void read(KindCase type, CodedInputStream in) throws IOException {
    kind = type;
    int outer = in.pushLimit(in.readRawVarint32());
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case FIRST_NUMBER -> first = in.readUInt64();
        case SECOND_NUMBER -> second = in.readUInt64();
        case FIRST_BYTES -> nonce = in.readBytes();
        default -> in.skipField(tag);
      }
    }
    in.popLimit(outer);
  }

  private Refusal.@Nullable Builder refusal() {
    Refusal.Builder refusal = Refusal.newBuilder();
    return switch (kind) {
      case OPEN -> nonce.size() == Limits.NONCE_BYTES ? refusal.setNonce(nonce) : null;
      case BATCH -> refusal.setSession(first).setSequence(second);
      case FENCE -> refusal.setSession(first).setFence(second);
      case CLOSE -> refusal.setClosing(first);
      case READ, STALE_READ -> refusal.setRead(first);
      case HELLO, KIND_NOT_SET -> null;
    };
  }
}
