package io.ratiskv.statemachine.database;

import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.protocol.v1.OpenSession;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operations;
import io.ratiskv.statemachine.core.EntryListener;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.decode.ReplayRules;
import java.util.Random;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Applies the writes of one session to a new state, each as one log entry of term 1. */
final class OneClient {
  private final KvState state;
  private final Random random = new Random(1);
  private long index;
  private long sequence;

  OneClient(KvState state) {
    this.state = state;
    apply(
        Command.newBuilder()
            .setOpen(OpenSession.newBuilder().setNonce(ByteString.copyFrom(new byte[16]))));
  }

  /** Returns the index of the last entry. */
  long index() {
    return index;
  }

  /** Puts a value that cannot be compressed. */
  void put(String key, int bytes) {
    byte[] value = new byte[bytes];
    random.nextBytes(value);
    write(operation(Operation.Kind.PUT, key).setValue(ByteString.copyFrom(value)));
  }

  void delete(String key) {
    write(operation(Operation.Kind.DELETE, key));
  }

  private static Operation.Builder operation(Operation.Kind kind, String key) {
    return Operation.newBuilder().setKind(kind).setKey(ByteString.copyFromUtf8(key));
  }

  private void write(Operation.Builder operation) {
    sequence++;
    apply(
        Command.newBuilder()
            .setBatch(
                Batch.newBuilder()
                    .setSession(1)
                    .setSequence(sequence)
                    .setFirstUnanswered(sequence)
                    .setOperations(
                        Operations.newBuilder().addOperation(operation).build().toByteString())));
  }

  private void apply(Command.Builder command) {
    LogEntry.Builder entry = LogEntry.newBuilder().setFeatureLevel(ReplayRules.BASIC);
    state.apply(1, ++index, entry.addCommands(command).build().toByteArray(), EntryListener.NONE);
  }
}
