package io.ratiskv.ratis.storage;

import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.protocol.v1.OpenSession;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operations;
import io.ratiskv.statemachine.core.EntryListener;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.SnapshotView;
import java.util.List;
import java.util.stream.LongStream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** A small state with one session and one key, and log entries that follow it. */
final class SmallState {
  static final long TERM = 3;

  /** The index of the last entry in {@link #view}. */
  static final long INDEX = 2;

  private SmallState() {}

  /** Returns a state in which "key" has the value "value". */
  static SnapshotView view() {
    KvState state = KvState.empty();
    Command open =
        Command.newBuilder()
            .setOpen(OpenSession.newBuilder().setNonce(ByteString.copyFrom(new byte[16])))
            .build();
    state.apply(1, 1, entry(open), EntryListener.NONE);
    state.apply(1, INDEX, entry(put(1, "key", "value")), EntryListener.NONE);
    return state.view(TERM, INDEX);
  }

  /** Returns the log entries {@code from} to {@code to}, each of which puts a different key. */
  static List<LogEntryProto> log(long from, long to) {
    return LongStream.rangeClosed(from, to)
        .mapToObj(
            index -> RatisSegment.entry(index, entry(put(index - 1, "key-" + index, "later"))))
        .toList();
  }

  private static Command put(long sequence, String key, String value) {
    Operation put =
        Operation.newBuilder()
            .setKind(Operation.Kind.PUT)
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFromUtf8(value))
            .build();
    return Command.newBuilder()
        .setBatch(
            Batch.newBuilder()
                .setSession(1)
                .setSequence(sequence)
                .setFirstUnanswered(sequence)
                .setOperations(Operations.newBuilder().addOperation(put).build().toByteString()))
        .build();
  }

  private static byte[] entry(Command command) {
    return LogEntry.newBuilder().setFeatureLevel(1).addCommands(command).build().toByteArray();
  }
}
