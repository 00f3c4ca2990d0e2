package io.ratiskv.statemachine.core;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.protocol.v1.OpenSession;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operations;
import io.ratiskv.statemachine.core.map.Bytes;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/**
 * A state with the default keys and values of {@code kv bench}. One session writes, with one batch
 * per entry.
 */
final class Sample {
  static final int VALUE_BYTES = 128;

  private static final int LOADED_TOGETHER = 512;
  private static final byte[][] VALUES = new byte[64][VALUE_BYTES];

  static {
    SplittableRandom random = new SplittableRandom(1);
    for (byte[] value : VALUES) {
      random.nextBytes(value);
    }
  }

  private final KvState state = KvState.empty();
  private long index;
  private long sequence;

  Sample(int keys) {
    OpenSession.Builder open =
        OpenSession.newBuilder().setNonce(ByteString.copyFrom(new byte[Limits.NONCE_BYTES]));
    apply(Command.newBuilder().setOpen(open).build());
    for (int first = 0; first < keys; first += LOADED_TOGETHER) {
      IntStream next = IntStream.range(first, Math.min(keys, first + LOADED_TOGETHER));
      applyBatch(operations(Operation.Kind.PUT, next, VALUE_BYTES));
    }
  }

  /** Returns the 16-byte key with the given number. */
  static Bytes key(int number) {
    String digits = Long.toString(10_000_000_000L + number).substring(1);
    return Bytes.wrap(("bench/" + digits).getBytes(US_ASCII));
  }

  /** Returns encoded operations, one for each of these keys. */
  static ByteString operations(Operation.Kind kind, IntStream keys, int valueBytes) {
    Operations.Builder operations = Operations.newBuilder();
    keys.forEach(key ->
        operations.addOperation(
            Operation.newBuilder()
                .setKind(kind)
                .setKey(key(key).toByteString())
                .setValue(
                    UnsafeByteOperations.unsafeWrap(VALUES[key % VALUES.length], 0, valueBytes))));
    return operations.build().toByteString();
  }

  static Command batch(long session, long sequence, ByteString operations) {
    return Command.newBuilder()
        .setBatch(
            Batch.newBuilder()
                .setSession(session)
                .setSequence(sequence)
                .setFirstUnanswered(sequence)
                .setOperations(operations))
        .build();
  }

  static byte[] entry(List<Command> commands) {
    return LogEntry.newBuilder()
        .setFeatureLevel(FeatureLevel.NEWEST)
        .addAllCommands(commands)
        .build()
        .toByteArray();
  }

  /**
   * Encodes an entry with the session's next batch, which copies the batch once, and applies it.
   */
  void applyBatch(ByteString operations) {
    sequence++;
    apply(batch(1, sequence, operations));
  }

  private void apply(Command command) {
    index++;
    state.apply(1, index, entry(List.of(command)), EntryListener.NONE);
  }

  SnapshotView view() {
    return state.view(1, index);
  }
}
