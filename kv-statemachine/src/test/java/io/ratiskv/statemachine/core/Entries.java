package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.Fingerprint;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.CloseSession;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.DigestCheck;
import io.ratiskv.protocol.v1.ExpireSession;
import io.ratiskv.protocol.v1.Fence;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.protocol.v1.OpenSession;
import io.ratiskv.protocol.v1.Operation.Kind;
import io.ratiskv.protocol.v1.OperationRefusal;
import io.ratiskv.protocol.v1.Operations;
import io.ratiskv.protocol.v1.SetParameters;
import io.ratiskv.statemachine.core.decode.ReplayRules;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;

/** Builds log entries as a server does, and the expected replies. */
public final class Entries {
  public static final String ALICE = "alice";
  public static final String BOB = "bob";

  private Entries() {}

  /** Encodes an entry at the first feature level. */
  public static byte[] entry(io.ratiskv.protocol.v1.Command... commands) {
    return LogEntry.newBuilder()
        .setFeatureLevel(ReplayRules.BASIC)
        .addAllCommands(List.of(commands))
        .build()
        .toByteArray();
  }

  /** Encodes an entry at the newest feature level with a clock reading, for a {@link Replica}. */
  public static byte[] at(long millis, io.ratiskv.protocol.v1.Command... commands) {
    return at(Replica.TERM, millis, commands);
  }

  /** Encodes an entry whose clock reading was taken in the given term. */
  static byte[] at(long term, long millis, io.ratiskv.protocol.v1.Command... commands) {
    return LogEntry.newBuilder()
        .setFeatureLevel(FeatureLevel.NEWEST)
        .setTerm(term)
        .setTimeMillis(millis)
        .addAllCommands(List.of(commands))
        .build()
        .toByteArray();
  }

  /** Returns the entry with a data limit added. */
  public static byte[] limited(long maxDataBytes, byte[] entry) {
    ByteString limit = LogEntry.newBuilder().setMaxDataBytes(maxDataBytes).build().toByteString();
    return ByteString.copyFrom(entry).concat(limit).toByteArray();
  }

  /** Returns the entry with a work limit added. */
  static byte[] withMaxWork(int units, byte[] entry) {
    ByteString limit = LogEntry.newBuilder().setMaxWork(units).build().toByteString();
    return ByteString.copyFrom(entry).concat(limit).toByteArray();
  }

  /** Encodes an entry without commands. */
  public static byte[] barrier() {
    return entry();
  }

  /** Encodes a barrier with the leader's digest after the entry at {@code index}. */
  public static byte[] barrier(long index, long digest) {
    return LogEntry.newBuilder()
        .setFeatureLevel(ReplayRules.BASIC)
        .setCheck(DigestCheck.newBuilder().setIndex(index).setDigest(digest))
        .build()
        .toByteArray();
  }

  public static io.ratiskv.protocol.v1.Command open(String principal, String nonce) {
    return io.ratiskv.protocol.v1.Command.newBuilder()
        .setPrincipal(principal)
        .setOpen(OpenSession.newBuilder().setNonce(nonce(nonce)))
        .build();
  }

  /** Returns {@code text} padded to the length of a nonce. */
  public static ByteString nonce(String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    return ByteString.copyFrom(Arrays.copyOf(bytes, Limits.NONCE_BYTES));
  }

  public static io.ratiskv.protocol.v1.Command close(String principal, long session) {
    return io.ratiskv.protocol.v1.Command.newBuilder()
        .setPrincipal(principal)
        .setClose(CloseSession.newBuilder().setSession(session))
        .build();
  }

  public static io.ratiskv.protocol.v1.Command batch(
      String principal,
      long session,
      long sequence,
      long firstUnanswered,
      io.ratiskv.protocol.v1.Operation... operations) {
    return batch(principal, session, sequence, firstUnanswered, operations(operations));
  }

  public static io.ratiskv.protocol.v1.Command batch(
      String principal, long session, long sequence, long firstUnanswered, ByteString operations) {
    return io.ratiskv.protocol.v1.Command.newBuilder()
        .setPrincipal(principal)
        .setBatch(
            Batch.newBuilder()
                .setSession(session)
                .setSequence(sequence)
                .setFirstUnanswered(firstUnanswered)
                .setOperations(operations))
        .build();
  }

  /** Returns the batch as a leader logs it after denying the operations at these positions. */
  public static io.ratiskv.protocol.v1.Command denying(
      io.ratiskv.protocol.v1.Command batch, Integer... positions) {
    return batch.toBuilder().addAllDenied(List.of(positions)).build();
  }

  public static ByteString operations(io.ratiskv.protocol.v1.Operation... operations) {
    return operations(List.of(operations));
  }

  public static ByteString operations(List<io.ratiskv.protocol.v1.Operation> operations) {
    return Operations.newBuilder().addAllOperation(operations).build().toByteString();
  }

  public static io.ratiskv.protocol.v1.Operation put(String key, String value) {
    return operation(Kind.PUT, ByteString.copyFromUtf8(key), ByteString.copyFromUtf8(value));
  }

  public static io.ratiskv.protocol.v1.Operation append(String key, String tail) {
    return operation(Kind.APPEND, ByteString.copyFromUtf8(key), ByteString.copyFromUtf8(tail));
  }

  public static io.ratiskv.protocol.v1.Operation operation(
      Kind kind, ByteString key, ByteString value) {
    return io.ratiskv.protocol.v1.Operation.newBuilder()
        .setKind(kind)
        .setKey(key)
        .setValue(value)
        .build();
  }

  public static ByteString zeros(int length) {
    return ByteString.copyFrom(new byte[length]);
  }

  /** Encodes a protobuf varint. */
  public static byte[] varint(int value) {
    byte[] bytes = new byte[CodedOutputStream.computeUInt32SizeNoTag(value)];
    try {
      CodedOutputStream.newInstance(bytes).writeUInt32NoTag(value);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
    return bytes;
  }

  static io.ratiskv.protocol.v1.Command fence(String principal, long session, long sequence) {
    return fence(principal, session, sequence, 0);
  }

  static io.ratiskv.protocol.v1.Command fence(
      String principal, long session, long sequence, long first) {
    return io.ratiskv.protocol.v1.Command.newBuilder()
        .setPrincipal(principal)
        .setFence(
            Fence.newBuilder().setSession(session).setSequence(sequence).setFirstUnanswered(first))
        .build();
  }

  /** Returns a fence for a batch, with the batch's fingerprint and {@code firstUnanswered}. */
  static io.ratiskv.protocol.v1.Command fence(io.ratiskv.protocol.v1.Command of) {
    var batch = of.getBatch();
    return io.ratiskv.protocol.v1.Command.newBuilder()
        .setPrincipal(of.getPrincipal())
        .setFence(
            Fence.newBuilder()
                .setSession(batch.getSession())
                .setSequence(batch.getSequence())
                .setFirstUnanswered(batch.getFirstUnanswered())
                .setFingerprint(Fingerprint.of(batch.getOperations().asReadOnlyByteBuffer())))
        .build();
  }

  static io.ratiskv.protocol.v1.Command expire(long session, long lastIndex) {
    return io.ratiskv.protocol.v1.Command.newBuilder()
        .setExpire(ExpireSession.newBuilder().setSession(session).setLastIndex(lastIndex))
        .build();
  }

  static io.ratiskv.protocol.v1.Command setSessionTtl(long millis) {
    return io.ratiskv.protocol.v1.Command.newBuilder()
        .setSetParameters(SetParameters.newBuilder().setSessionTtlMillis(millis))
        .build();
  }

  public static io.ratiskv.protocol.v1.Command retire(String server) {
    return io.ratiskv.protocol.v1.Command.newBuilder()
        .setSetParameters(SetParameters.newBuilder().setRetiredServer(server))
        .build();
  }

  static Reply fenced(long session, long sequence) {
    return new Reply.Fenced(session, sequence);
  }

  static Reply expired(long session, boolean removed) {
    return new Reply.Expired(session, removed);
  }

  public static Reply opened(long session) {
    return new Reply.Opened(session);
  }

  static Reply closed(long session) {
    return new Reply.Closed(session);
  }

  public static Reply refused(Code code, long actual, long limit) {
    return new Reply.Refused(code, actual, limit);
  }

  static Reply applied(long session, long sequence, long version, Integer... numbers) {
    return applied(session, sequence, result(version, numbers).build());
  }

  static Reply applied(long session, long sequence, BatchResult result) {
    return new Reply.Applied(session, sequence, false, result.toByteString());
  }

  public static Reply duplicate(long session, long sequence, long version, Integer... numbers) {
    return duplicate(session, sequence, result(version, numbers).build());
  }

  public static Reply duplicate(long session, long sequence, BatchResult result) {
    return new Reply.Applied(session, sequence, true, result.toByteString());
  }

  public static BatchResult.Builder result(long version, Integer... numbers) {
    return BatchResult.newBuilder()
        .setVersion(version)
        .addAllNumbers(Stream.of(numbers).map(Integer::longValue).toList());
  }

  static OperationRefusal denied(int position) {
    return OperationRefusal.newBuilder().setPosition(position).setCode(Code.DENIED).build();
  }

  public static OperationRefusal tooLarge(int position, long actual) {
    return OperationRefusal.newBuilder()
        .setPosition(position)
        .setCode(Code.VALUE_TOO_LARGE)
        .setActual(actual)
        .setLimit(Limits.MAX_VALUE_BYTES)
        .build();
  }
}
