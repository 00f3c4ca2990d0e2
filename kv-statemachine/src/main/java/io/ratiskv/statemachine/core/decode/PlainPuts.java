package io.ratiskv.statemachine.core.decode;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operations;
import java.io.IOException;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.WireFormat;

/**
 * Recognizes the most common batch without creating an object for each operation, so that the
 * leader decodes it only when it applies it. {@link OperationDecoder} accepts every such batch at
 * every feature level, and decides about all others.
 */
final class PlainPuts {
  private static final int BYTES = WireFormat.WIRETYPE_LENGTH_DELIMITED;

  private PlainPuts() {}

  /**
   * Returns the number of operations if a batch is valid, and has only puts with a key and a value
   * in the usual encoding; otherwise 0.
   */
  static int count(ByteString batch) {
    if (batch.size() > Limits.MAX_BATCH_BYTES) {
      return 0;
    }
    CodedInputStream in = batch.newCodedInput();
    int puts = 0;
    try {
      in.pushLimit(batch.size());
      while (!in.isAtEnd()) {
        if (++puts > Limits.MAX_BATCH_OPERATIONS || !skipPut(in)) {
          return 0;
        }
      }
    } catch (IOException e) {
      return 0;
    }
    return puts;
  }

  private static boolean skipPut(CodedInputStream in) throws IOException {
    if (in.readTag() != (Operations.OPERATION_FIELD_NUMBER << 3 | BYTES)) {
      return false;
    }
    int outer = in.pushLimit(in.readRawVarint32());
    boolean isPut =
        in.readTag() == Operation.KIND_FIELD_NUMBER << 3
            && in.readEnum() == Operation.Kind.PUT_VALUE
            && skipField(in, Operation.KEY_FIELD_NUMBER, Limits.MAX_KEY_BYTES)
            && skipField(in, Operation.VALUE_FIELD_NUMBER, Limits.MAX_VALUE_BYTES)
            && in.isAtEnd();
    in.popLimit(outer);
    return isPut;
  }

  /** Skips the next field if it has this number and 1 to {@code maxBytes} bytes. */
  private static boolean skipField(CodedInputStream in, int number, int maxBytes)
      throws IOException {
    int length = in.readTag() == (number << 3 | BYTES) ? in.readRawVarint32() : 0;
    if (length < 1 || length > maxBytes) {
      return false;
    }
    in.skipRawBytes(length);
    return true;
  }
}
