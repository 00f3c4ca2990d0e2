package io.ratiskv.statemachine.core.decode;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.OperationRefusal;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.DiscardUnknownFieldsParser;
import org.apache.ratis.thirdparty.com.google.protobuf.Parser;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/**
 * Decodes a {@link LogEntry}. An entry is decoded completely before any of its commands is
 * executed.
 */
public final class EntryDecoder {
  /** Discards unknown fields, which would take many times their encoded size on the heap. */
  private static final Parser<LogEntry> PARSER = DiscardUnknownFieldsParser.wrap(LogEntry.parser());

  /**
   * A decoded entry.
   *
   * @param entry the parsed message, whose byte strings alias the input array
   * @param requests its commands
   */
  public record Decoded(LogEntry entry, List<Request> requests) {}

  /**
   * A decoded command. A batch has either {@code operations} or {@code puts}, and any other command
   * has neither.
   *
   * @param operations the operations of a batch, unless all are plain puts
   * @param puts the operations of a batch, if all are plain puts
   * @param refused the operations that the leader rejected, by position
   */
  public record Request(
      Command command,
      List<Operation> operations,
      PlainPuts puts,
      Map<Integer, OperationRefusal> refused) {
    /** Returns whether this is a batch of plain puts. */
    public boolean isPlain() {
      return puts.size() > 0;
    }

    /** Returns the number of operations, in either form. */
    public int size() {
      return operations.size() + puts.size();
    }

    /** Returns the kind of the operation at a position. */
    public Operation.Kind kind(int position) {
      return isPlain() ? Operation.Kind.PUT : operations.get(position).getKind();
    }

    /** Returns the length of the value of the operation at a position; 0 if it has none. */
    public int valueBytes(int position) {
      return isPlain()
          ? puts.values().get(position).length
          : operations.get(position).getValue().size();
    }

    /** Returns why the leader rejected the operation at a position; null if it did not. */
    public @Nullable OperationRefusal refusal(int position) {
      // Most batches have none, and the lookup would box the position.
      return refused.isEmpty() ? null : refused.get(position);
    }
  }

  private EntryDecoder() {}

  /**
   * Decodes an entry.
   *
   * @param clusterLevel the feature level before the entry. The operations may use features up to
   *     this level or the entry's own, whichever is higher
   * @throws MalformedException if the bytes are not a valid entry
   * @throws IllegalStateException if the entry needs a feature level that this server does not
   *     support
   */
  public static Decoded decode(byte[] bytes, int clusterLevel) throws MalformedException {
    MalformedException.check(
        Code.MALFORMED, "length of a log entry in bytes", bytes.length, Limits.MAX_ENTRY_BYTES);
    LogEntry entry;
    try {
      CodedInputStream in = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
      in.enableAliasing(true);
      entry = PARSER.parseFrom(in);
      in.checkLastTagWas(0);
    } catch (IOException e) {
      throw new MalformedException("the log entry cannot be parsed");
    }
    int level = entry.getFeatureLevel();
    if (level == 0) {
      throw new MalformedException("the log entry has no feature level");
    }
    if (Integer.compareUnsigned(level, FeatureLevel.NEWEST) > 0) {
      throw new IllegalStateException(
          "the entry requires feature level "
              + Integer.toUnsignedString(level)
              + ", but this server supports only up to "
              + FeatureLevel.NEWEST
              + ": run a version at least as new as the leader's");
    }
    List<Request> requests = new ArrayList<>();
    for (Command command : entry.getCommandsList()) {
      requests.add(request(command, Math.max(level, clusterLevel)));
    }
    return new Decoded(entry, requests);
  }

  private static Request request(Command command, int level) throws MalformedException {
    int principal = command.getPrincipal().getBytes(StandardCharsets.UTF_8).length;
    if (principal > Limits.MAX_PRINCIPAL_BYTES) {
      throw new MalformedException(
          "the principal is too long: "
              + principal
              + " bytes, limit "
              + Limits.MAX_PRINCIPAL_BYTES);
    }
    List<Operation> operations = List.of();
    PlainPuts puts = PlainPuts.NONE;
    switch (command.getKindCase()) {
      case OPEN -> checkNonce(command.getOpen().getNonce().size());
      case BATCH -> {
        Batch batch = command.getBatch();
        checkSequenceNumbers(batch.getSequence(), batch.getFirstUnanswered());
        puts = PlainPuts.decode(batch.getOperations());
        if (puts.size() == 0) {
          operations = OperationDecoder.decode(batch.getOperations(), level);
        }
      }
      case FENCE ->
          checkFence(command.getFence().getSequence(), command.getFence().getFirstUnanswered());
      case SET_PARAMETERS -> {
        checkParameters(command.getSetParameters().getSessionTtlMillis());
        checkServerId(command.getSetParameters().getRetiredServer());
      }
      case CLOSE, EXPIRE -> {}
      case KIND_NOT_SET -> throw new MalformedException("unknown command type");
    }
    int size = operations.size() + puts.size();
    return new Request(command, operations, puts, refused(command, size, level));
  }

  private static Map<Integer, OperationRefusal> refused(Command command, int operations, int level)
      throws MalformedException {
    if (command.getDeniedCount() == 0 && command.getRefusedCount() == 0) {
      return Map.of();
    }
    Map<Integer, OperationRefusal> refused = new HashMap<>();
    for (int position : command.getDeniedList()) {
      refused.put(position, OperationRefusal.newBuilder().setCode(Code.DENIED).build());
    }
    if (level >= ReplayRules.REFUSALS) {
      command.getRefusedList().forEach(refusal -> refused.put(refusal.getPosition(), refusal));
    }
    for (Map.Entry<Integer, OperationRefusal> each : refused.entrySet()) {
      if (each.getKey() < 0 || each.getKey() >= operations) {
        throw new MalformedException("the position of a rejected operation is outside the command");
      }
      if (each.getValue().getCode() == Code.UNRECOGNIZED) {
        throw new MalformedException("a rejected operation has an unknown error code");
      }
    }
    return Collections.unmodifiableMap(refused);
  }

  /** Checks the length of a nonce in bytes. */
  public static void checkNonce(int length) throws MalformedException {
    if (length != Limits.NONCE_BYTES) {
      throw new MalformedException(
          "the nonce must be " + Limits.NONCE_BYTES + " bytes, got " + length);
    }
  }

  /**
   * Checks the sequence numbers of a fence. Unlike in a batch, {@code firstUnanswered} may be 0.
   */
  public static void checkFence(long sequence, long firstUnanswered) throws MalformedException {
    checkSequenceNumbers(sequence, firstUnanswered == 0 ? 1 : firstUnanswered);
  }

  public static void checkSequenceNumbers(long sequence, long firstUnanswered)
      throws MalformedException {
    if (sequence < 1 || firstUnanswered < 1 || firstUnanswered > sequence) {
      throw new MalformedException(
          "invalid batch numbers: sequence number "
              + sequence
              + ", first unacknowledged "
              + firstUnanswered);
    }
  }

  /** Checks the id of a server, which may be empty. */
  public static void checkServerId(String id) throws MalformedException {
    MalformedException.check(
        Code.MALFORMED, "length of a server id", id.length(), Limits.MAX_SERVER_ID_BYTES);
    if (!id.chars().allMatch(letter -> letter > ' ' && letter <= '~')) {
      throw new MalformedException("a server ID must contain only visible ASCII characters");
    }
  }

  /** Checks a session TTL; 0 stands for no change. */
  public static void checkParameters(long sessionTtlMillis) throws MalformedException {
    boolean isShort = sessionTtlMillis < Limits.MIN_SESSION_TTL_MILLIS;
    if (sessionTtlMillis != 0 && (isShort || sessionTtlMillis > Limits.MAX_SESSION_TTL_MILLIS)) {
      throw new MalformedException(
          Code.MALFORMED,
          "session TTL in milliseconds",
          sessionTtlMillis,
          isShort ? Limits.MIN_SESSION_TTL_MILLIS : Limits.MAX_SESSION_TTL_MILLIS);
    }
  }
}
