package io.ratiskv.statemachine.core.decode;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operations;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.WireFormat;

/**
 * The most common batch, without an {@link Operation} for each put. It has only puts with a key and
 * a non-empty value, in the usual encoding.
 *
 * <p>{@link OperationDecoder} accepts every such batch at every feature level, with the same keys
 * and values, and decides about all others. Releases before 0.14.0 applied every batch through it,
 * so any difference would change the replay of their logs.
 *
 * @param keys the key of each put, which must not be modified
 * @param values the value of each put, which must not be modified
 */
public record PlainPuts(List<byte[]> keys, List<byte[]> values) {
  public static final PlainPuts NONE = new PlainPuts(List.of(), List.of());

  private static final int BYTES = WireFormat.WIRETYPE_LENGTH_DELIMITED;

  /** Returns the number of puts. */
  public int size() {
    return keys.size();
  }

  /**
   * Returns the puts of a batch; {@link #NONE} unless {@link #count} accepts it. The keys and
   * values are copies, so storing them does not retain the batch.
   */
  static PlainPuts decode(ByteString batch) {
    int count = count(batch);
    if (count == 0) {
      return NONE;
    }
    PlainPuts puts = new PlainPuts(new ArrayList<>(count), new ArrayList<>(count));
    CodedInputStream in = batch.newCodedInput();
    try {
      for (int i = 0; i < count; i++) {
        // The tag and the length of the operation, and then its kind.
        in.readTag();
        in.readRawVarint32();
        in.readTag();
        in.readEnum();
        puts.keys.add(copyField(in));
        puts.values.add(copyField(in));
      }
    } catch (IOException e) {
      throw new IllegalStateException("bug: a batch of plain puts cannot be read again", e);
    }
    return puts;
  }

  private static byte[] copyField(CodedInputStream in) throws IOException {
    in.readTag();
    return in.readRawBytes(in.readRawVarint32());
  }

  /** Returns the number of operations if a batch is valid and has only plain puts; otherwise 0. */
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
