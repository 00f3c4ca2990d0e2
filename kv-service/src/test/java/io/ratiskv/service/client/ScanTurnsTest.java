package io.ratiskv.service.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.protocol.v1.OpenSession;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operations;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.statemachine.core.EntryListener;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.disk.DiskState;
import java.io.IOException;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a scan over many recently deleted keys does not occupy the thread of all scans. */
class ScanTurnsTest {
  private static final int KEYS = 2 * ScanPages.DELETED_KEYS_PER_TURN + 10;

  private final DiskState disk = new PointDatabase().emptyState();
  private final KvState state = disk.loaded().state();
  private long index;

  ScanTurnsTest() throws IOException {}

  /** Each scan needs a new state, because later scans skip the deletions that it has passed. */
  @BeforeEach
  void deleteAllButTheFirstAndTheLastKey() {
    apply(
        Command.newBuilder()
            .setOpen(OpenSession.newBuilder().setNonce(ByteString.copyFrom(new byte[16]))));
    write(Operation.Kind.PUT, 0, KEYS);
    var _ = disk.seal(1, index);
    write(Operation.Kind.DELETE, 1, KEYS - 1);
  }

  @Test
  void aReplyIsBuiltInSeveralTurnsAndLosesNoEntry() {
    try (ScanPages pages = new ScanPages(ScanRequest.getDefaultInstance(), state)) {
      assertThat(pages.tryNext()).isNull();
      assertThat(pages.tryNext()).isNull();
      ScanReply reply = pages.tryNext();

      assertThat(reply.getDone()).isTrue();
      assertThat(reply.getVersion()).isEqualTo(state.version());
      assertThat(reply.getEntriesList())
          .map(entry -> entry.getKey())
          .containsExactly(key(0), key(KEYS - 1));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void aRangeConditionIsCheckedInSeveralTurns(int count) {
    Condition all =
        Condition.newBuilder()
            .setKind(Condition.Kind.RANGE_UNCHANGED)
            .setCount(count)
            .setNumber(state.version())
            .build();
    try (ScanPages pages =
        new ScanPages(ScanRequest.newBuilder().setLimit(1).build(), List.of(all), state, 0)) {
      assertThat(pages.tryNext()).as("conditions take turns too").isNull();
      assertThat(pages.tryNext()).isNull();
      assertThat(pages.tryNext().getConditionFailed()).isEqualTo(count == 3);
    }
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("k" + (100_000 + number));
  }

  private void write(Operation.Kind kind, int from, int end) {
    for (int first = from; first < end; first += 1_000) {
      Operations.Builder operations = Operations.newBuilder();
      for (int i = first; i < Math.min(end, first + 1_000); i++) {
        operations.addOperation(Operation.newBuilder().setKind(kind).setKey(key(i)));
      }
      Command.Builder command = Command.newBuilder();
      command
          .getBatchBuilder()
          .setSession(1)
          .setSequence(index)
          .setFirstUnanswered(index)
          .setOperations(operations.build().toByteString());
      apply(command);
    }
  }

  private void apply(Command.Builder command) {
    LogEntry entry =
        LogEntry.newBuilder().setFeatureLevel(FeatureLevel.NEWEST).addCommands(command).build();
    state.apply(1, ++index, entry.toByteArray(), EntryListener.NONE);
  }
}
