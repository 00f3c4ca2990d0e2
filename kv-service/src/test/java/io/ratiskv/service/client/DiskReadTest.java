package io.ratiskv.service.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.protocol.v1.OpenSession;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operations;
import io.ratiskv.protocol.v1.Read;
import io.ratiskv.protocol.v1.ReadResult;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.statemachine.core.Base;
import io.ratiskv.statemachine.core.Database;
import io.ratiskv.statemachine.core.DiskState;
import io.ratiskv.statemachine.core.EntryListener;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.StorageException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class DiskReadTest {
  private static final String PAGE = "x".repeat(Limits.READ_PAGE_BYTES);

  private final FakeCall<ServerMessage> call = new FakeCall<>();
  private final ClientStream stream =
      new ClientStream(call, "", 10, new HashSet<>(), new RequestMetrics(new PrometheusRegistry()));
  private final Set<String> readingThreads = ConcurrentHashMap.newKeySet();
  private final AtomicInteger references = new AtomicInteger();
  private final DiskState disk;
  private final KvState state;
  private volatile boolean isBroken;
  private long index;

  /** Leaves the keys a and b on disk. */
  DiskReadTest() throws IOException {
    ByteArrayOutputStream empty = new ByteArrayOutputStream();
    KvState.empty(0, FeatureLevel.NEWEST).view(1, 0).writeTo(empty);
    Database database = new PointDatabase();
    DiskState.importSnapshot("empty", new ByteArrayInputStream(empty.toByteArray()), database);
    disk = new DiskState(database);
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

    assertThat(call.failure()).hasMessageContaining("the client read nothing");
    await().until(() -> references.get() == 0);
  }

  @Test
  void aFailedReadClosesTheStreamInsteadOfReportingAMissingKey() {
    isBroken = true;
    read("b");

    await().until(() -> call.failure() != null && references.get() == 0);
    assertThat(call.sent()).isEmpty();
  }

  private void read(String... keys) {
    Read read =
        Read.newBuilder()
            .addAllKeys(Stream.of(keys).map(ByteString::copyFromUtf8).toList())
            .build();
    new ClientRead(stream, read, Set.of(), () -> 0).serve(state);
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

  /** A database for puts and gets only, whose cursors find nothing. It is its own only base. */
  private final class PointDatabase
      implements Database, Database.Batch, Database.Loader, Base, Base.Cursor {
    private final Map<ByteString, byte[]> rows = new ConcurrentHashMap<>();

    @Override
    public byte[] get(byte[] row) {
      readingThreads.add(Thread.currentThread().getName());
      if (isBroken) {
        throw new StorageException("broken", true, null);
      }
      return rows.get(ByteString.copyFrom(row));
    }

    @Override
    public void put(byte[] row, byte[] value) {
      rows.put(ByteString.copyFrom(row), value);
    }

    @Override
    public StorageException corrupt(String fault) {
      return new StorageException(fault, true, null);
    }

    @Override
    public void retain() {
      references.incrementAndGet();
    }

    @Override
    public void release() {
      references.decrementAndGet();
    }

    @Override
    public void write(Consumer<Database.Batch> changes) {
      changes.accept(this);
    }

    @Override
    public Base base() {
      return this;
    }

    @Override
    public Database.Loader loader() {
      return this;
    }

    @Override
    public Base.Cursor cursor(byte[] from, byte[] end, boolean descending) {
      return this;
    }

    @Override
    public boolean next() {
      return false;
    }

    @Override
    public long tombstones() {
      return 0;
    }

    @Override
    public void finish() {}

    @Override
    public void close() {}

    @Override
    public void add(byte[] row, byte[] value) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void append(byte[] row, byte[] tail) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void delete(byte[] row) {
      throw new UnsupportedOperationException();
    }

    @Override
    public byte[] row() {
      throw new UnsupportedOperationException();
    }

    @Override
    public byte[] value() {
      throw new UnsupportedOperationException();
    }
  }
}
