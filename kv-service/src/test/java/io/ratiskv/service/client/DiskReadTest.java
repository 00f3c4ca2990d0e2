package io.ratiskv.service.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Code;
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
import io.ratiskv.statemachine.core.disk.DiskState;
import java.io.IOException;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class DiskReadTest {
  private static final String PAGE = "x".repeat(Limits.READ_PAGE_BYTES);

  private final FakeCall<ServerMessage> call = new FakeCall<>();
  private final ClientStream stream =
      new ClientStream(call, "", 10, new HashSet<>(), new RequestMetrics(new PrometheusRegistry()));
  private final PointDatabase database = new PointDatabase();
  private final Set<String> readingThreads = database.readingThreads;
  private final AtomicInteger references = database.references;
  private final DiskState disk;
  private final KvState state;
  private long index;

  /** Leaves the keys a and b on disk. */
  DiskReadTest() throws IOException {
    disk = database.emptyState();
    state = disk.loaded().state();
    apply(
        Command.newBuilder()
            .setOpen(OpenSession.newBuilder().setNonce(ByteString.copyFrom(new byte[16]))));
    put("a", PAGE);
    put("b", "old");
    seal();
    references.set(0);
    readingThreads.clear();
  }

  @Test
  void aSlowClientGetsPagesFromTheReaderThreadsWithTheValuesAtItsPosition() {
    call.setReady(false);
    read("a", "b", "absent");
    assertThat(readingThreads).doesNotContain(Thread.currentThread().getName());
    put("b", "new");
    readingThreads.clear();

    call.setReady(true);

    await().until(() -> call.sent().size() == 2 && references.get() == 0);
    assertThat(call.sent().stream().flatMap(page -> page.getRead().getResultsList().stream()))
        .map(result -> result.getFound() ? result.getValue().toStringUtf8() : "none")
        .containsExactly(PAGE, "old", "none");
    assertThat(readingThreads).containsOnly("kv-reads");
  }

  @Test
  void aStreamHasOnlyOneReadWithFullPagesAtATime() {
    for (int id = 0; id < 8; id++) {
      ByteString key = ByteString.copyFromUtf8("a");
      Read read = Read.newBuilder().setId(id).addAllKeys(Collections.nCopies(20, key)).build();
      FakeClient.read(stream, read, false, () -> 0).serve(state);
    }

    await().until(() -> call.sent().size() == 160 && references.get() == 0);
    List<Long> ids = call.sent().stream().map(page -> page.getRead().getId()).toList();
    for (int i = 0; i < ids.size(); i += 20) {
      assertThat(ids.subList(i, i + 20)).containsOnly(ids.get(i));
    }
  }

  @Test
  void aRecentlyWrittenKeyIsReturnedAtOnce() {
    put("b", "new");
    read("b");

    ReadResult result = call.sent().get(0).getRead().getResults(0);
    assertThat(result.getValue().toStringUtf8()).isEqualTo("new");
    assertThat(references).hasValue(0);
  }

  @Test
  void aClientThatReadsNothingLosesItsStreamAndTheDataIsReleased() {
    put("b", "new");
    call.setReady(false);
    read("b");
    stream.failIfStalled(System.nanoTime());
    assertThat(references).hasValue(1);
    assertThat(call.failure()).isNull();

    stream.failIfStalled(System.nanoTime() + Scans.TIMEOUT.toNanos());

    assertThat(call.failure()).hasMessageContaining("the client read too slowly");
    await().until(() -> references.get() == 0);
  }

  @Test
  void aFailedReadClosesTheStreamInsteadOfReportingAMissingKey() {
    database.isBroken = true;
    read("b");

    await().until(() -> call.failure() != null && references.get() == 0);
    assertThat(call.sent()).isEmpty();
  }

  @Test
  void aReadWhoseDataWasRevokedIsRejectedAsRetryableAndItsStreamStaysOpen() throws IOException {
    call.setReady(false);
    read("a", "b");
    put("b", "new");
    seal();
    disk.releasePrevious();
    disk.limitPinned(0);

    call.setReady(true);

    await().until(() -> !call.sent().isEmpty() || call.failure() != null);
    assertThat(call.failure()).isNull();
    assertThat(call.sent()).hasSize(1);
    assertThat(call.sent().get(0).getRefusal().getCode()).isEqualTo(Code.UNAVAILABLE);
    assertThat(call.sent().get(0).getRefusal().hasRead()).isTrue();
  }

  private void read(String... keys) {
    Read read =
        Read.newBuilder()
            .addAllKeys(Stream.of(keys).map(ByteString::copyFromUtf8).toList())
            .build();
    FakeClient.read(stream, read, false, () -> 0).serve(state);
  }

  private void put(String key, String value) {
    Operation.Builder put =
        Operation.newBuilder()
            .setKind(Operation.Kind.PUT)
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFromUtf8(value));
    Command.Builder command = Command.newBuilder();
    command
        .getBatchBuilder()
        .setSession(1)
        .setSequence(index)
        .setFirstUnanswered(index)
        .setOperations(Operations.newBuilder().addOperation(put).build().toByteString());
    apply(command);
  }

  private void apply(Command.Builder command) {
    LogEntry entry =
        LogEntry.newBuilder().setFeatureLevel(FeatureLevel.NEWEST).addCommands(command).build();
    state.apply(1, ++index, entry.toByteArray(), EntryListener.NONE);
  }

  private void seal() throws IOException {
    DiskState.Seal seal = disk.seal(1, index);
    seal.write();
    seal.finish();
  }
}
