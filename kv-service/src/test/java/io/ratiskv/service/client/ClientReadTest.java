package io.ratiskv.service.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.protocol.v1.OpenSession;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operations;
import io.ratiskv.protocol.v1.Read;
import io.ratiskv.protocol.v1.ReadResult;
import io.ratiskv.statemachine.core.EntryListener;
import io.ratiskv.statemachine.core.KvState;
import java.util.List;
import java.util.Set;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class ClientReadTest {
  private final KvState state = KvState.empty(0, FeatureLevel.EXPIRY);

  private void apply(long index, long timeMillis, Command.Builder command) {
    LogEntry entry =
        LogEntry.newBuilder()
            .setFeatureLevel(FeatureLevel.EXPIRY)
            .setTerm(1)
            .setTimeMillis(timeMillis)
            .addCommands(command)
            .build();
    state.apply(1, index, entry.toByteArray(), EntryListener.NONE);
  }

  private static Operation.Builder operation(Operation.Kind kind, String key) {
    return Operation.newBuilder().setKind(kind).setKey(ByteString.copyFromUtf8(key));
  }

  private List<Long> expiresAfter(long now) {
    Read read =
        Read.newBuilder()
            .addKeys(ByteString.copyFromUtf8("absent"))
            .addKeys(ByteString.copyFromUtf8("short"))
            .addKeys(ByteString.copyFromUtf8("stays"))
            .build();
    FakeClient client = new FakeClient();
    new ClientRead(client.stream(), read, Set.of(), () -> now).serve(state);
    return client.sent().get(0).getRead().getResultsList().stream()
        .map(ReadResult::getExpiresAfterMillis)
        .toList();
  }

  @Test
  void aReadReportsTheRemainingTtlByTheLeadersClock() {
    OpenSession open =
        OpenSession.newBuilder().setNonce(ByteString.copyFromUtf8("0123456789abcdef")).build();
    apply(1, 900, Command.newBuilder().setOpen(open));
    Operations operations =
        Operations.newBuilder()
            .addOperation(operation(Operation.Kind.PUT, "short"))
            .addOperation(operation(Operation.Kind.PUT, "stays"))
            .addOperation(operation(Operation.Kind.EXPIRE, "short").setMillis(5000))
            .build();
    apply(
        2,
        1000,
        Command.newBuilder()
            .setBatch(
                Batch.newBuilder()
                    .setSession(1)
                    .setSequence(1)
                    .setFirstUnanswered(1)
                    .setOperations(operations.toByteString())));

    assertThat(expiresAfter(4000)).containsExactly(0L, 2000L, 0L);
    assertThat(expiresAfter(7000)).as("due, and not deleted yet").containsExactly(0L, 1L, 0L);
  }
}
