package io.ratiskv.service.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.protocol.v1.OpenSession;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operations;
import io.ratiskv.protocol.v1.Read;
import io.ratiskv.protocol.v1.ReadResult;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.statemachine.core.EntryListener;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.decode.ReplayRules;
import java.lang.ref.WeakReference;
import java.util.Collections;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class ClientReadTest {
  private KvState state = KvState.empty(0, ReplayRules.EXPIRY);

  private void apply(long index, long timeMillis, Command.Builder command) {
    LogEntry entry =
        LogEntry.newBuilder()
            .setFeatureLevel(ReplayRules.EXPIRY)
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
    FakeClient.read(client.stream(), read, false, () -> now).serve(state);
    return client.sent().get(0).getRead().getResultsList().stream()
        .map(ReadResult::getExpiresAfterMillis)
        .toList();
  }

  /** Applies operations at the cluster time 1000. */
  private void write(Operation.Builder... all) {
    OpenSession open =
        OpenSession.newBuilder().setNonce(ByteString.copyFromUtf8("0123456789abcdef")).build();
    apply(1, 900, Command.newBuilder().setOpen(open));
    Operations.Builder operations = Operations.newBuilder();
    List.of(all).forEach(operations::addOperation);
    apply(
        2,
        1000,
        Command.newBuilder()
            .setBatch(
                Batch.newBuilder()
                    .setSession(1)
                    .setSequence(1)
                    .setFirstUnanswered(1)
                    .setOperations(operations.build().toByteString())));
  }

  @Test
  void aReadReportsTheRemainingTtlByTheLeadersClock() {
    write(
        operation(Operation.Kind.PUT, "short"),
        operation(Operation.Kind.PUT, "stays"),
        operation(Operation.Kind.EXPIRE, "short").setMillis(5000));

    assertThat(expiresAfter(4000)).containsExactly(0L, 2000L, 0L);
    assertThat(expiresAfter(7000)).as("due, and not deleted yet").containsExactly(0L, 1L, 0L);
  }

  @Test
  void aValueIsOmittedOnlyIfTheClientKnowsItsVersion() {
    ByteString key = ByteString.copyFromUtf8("a");
    write(operation(Operation.Kind.PUT, "a").setValue(key));
    Read.Builder read = Read.newBuilder().addAllKeys(List.of(key, key, key));
    FakeClient client = new FakeClient();

    client.read(read.addAllKnownVersions(List.of(0L, 1L, 2L)).build()).serve(state);

    assertThat(client.sent().get(0).getRead().getResultsList())
        .allMatch(result -> result.getFound() && result.getVersion() == 1)
        .map(ReadResult::getValue)
        .containsExactly(key, ByteString.EMPTY, key);
  }

  @Test
  void aStaleReadReportsNoExpiryAndCountsAsAScan() {
    write(
        operation(Operation.Kind.PUT, "short"),
        operation(Operation.Kind.EXPIRE, "short").setMillis(5000));
    Read read = Read.newBuilder().addKeys(ByteString.copyFromUtf8("short")).build();
    FakeClient client = new FakeClient();

    FakeClient.read(client.stream(), read, true, () -> 0).serve(state);

    assertThat(client.sent().get(0).getRead().getResultsList())
        .containsExactly(ReadResult.newBuilder().setFound(true).setVersion(1).build());
    assertThat(client.stream().metrics.entriesScanned()).isEqualTo(1);
    assertThat(client.stream().metrics.keysRead()).isZero();
  }

  @Test
  void aSlowClientGetsOnePageWheneverItIsReadyAndRetainsNoState() {
    ByteString page = ByteString.copyFrom(new byte[Limits.READ_PAGE_BYTES]);
    write(operation(Operation.Kind.PUT, "large").setValue(page));
    FakeClient client = new FakeClient();
    client.whenSent(() -> client.setReady(false));
    for (int id = 1; id <= 2; id++) {
      List<ByteString> keys = Collections.nCopies(2, ByteString.copyFromUtf8("large"));
      client.read(Read.newBuilder().setId(id).addAllKeys(keys).build()).serve(state);
    }
    WeakReference<KvState> replaced = new WeakReference<>(state);
    state = KvState.empty();
    await()
        .until(() -> {
          System.gc();
          return replaced.get() == null;
        });

    for (int sent = 1; sent < 4; sent++) {
      assertThat(client.sent()).hasSize(sent);
      client.setReady(true);
    }

    assertThat(client.sent())
        .map(ServerMessage::getRead)
        .allMatch(reply -> reply.getResults(0).getValue().equals(page))
        .map(reply -> reply.getId() + "/" + reply.getFirst())
        .containsExactly("1/0", "1/1", "2/0", "2/1");
  }
}
