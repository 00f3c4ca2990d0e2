package io.ratiskv.cli.continuous;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.protocol.v1.OpenSession;
import io.ratiskv.protocol.v1.Operations;
import io.ratiskv.protocol.v1.ReadLogReply;
import io.ratiskv.protocol.v1.ReadLogRequest;
import io.ratiskv.statemachine.core.EntryListener;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.SnapshotView;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** The log of an old cluster with a simulated clock, and a plain map of each state that it had. */
final class SimulatedCluster implements BackupClock {
  /** The index before the first entry. It does not fit in 32 bits. */
  static final long BASE = 5_000_000_000L;

  /** An entry, and the model after it. */
  record Moment(CopiedEntry entry, long version, Map<String, String> keys) {}

  final List<Moment> log = new ArrayList<>();

  /** The applied index of each server that is stuck. */
  final Map<String, Long> lagging = new HashMap<>();

  long purgedIndex = BASE;
  private final long epoch;
  private long millis = Recording.START;
  private long term = 1;
  private KvState state;

  SimulatedCluster(long epoch) {
    this.epoch = epoch;
    this.state = KvState.empty(epoch, FeatureLevel.NEWEST);
    OpenSession.Builder open =
        OpenSession.newBuilder().setNonce(ByteString.copyFromUtf8("n".repeat(16)));
    commit(data(Command.newBuilder().setOpen(open).build()), 0, Map.of());
  }

  @Override
  public long nanos() {
    return (millis - Recording.START) * 1_000_000;
  }

  @Override
  public Instant now() {
    return Instant.ofEpochMilli(millis);
  }

  void advance(Duration duration) {
    millis += duration.toMillis();
  }

  long index() {
    return BASE + log.size();
  }

  Moment at(long index) {
    return log.get((int) (index - BASE - 1));
  }

  Moment last() {
    return at(index());
  }

  void put(String key, String value) {
    long version = last().version() + 1;
    Map<String, String> keys = new TreeMap<>(last().keys());
    keys.put(key, value);
    Operations put = Operations.newBuilder().addOperation(Recording.put(key, value)).build();
    Batch.Builder batch =
        Batch.newBuilder()
            .setSession(1)
            .setSequence(version)
            .setFirstUnanswered(version)
            .setOperations(put.toByteString());
    commit(data(Command.newBuilder().setBatch(batch).build()), version, keys);
  }

  void write(int count) {
    for (int i = 0; i < count; i++) {
      put("k" + index() % 7, "at " + millis);
    }
  }

  /** Begins a term with one of Raft's own entries. */
  void elect() {
    term++;
    commit(ByteString.EMPTY, last().version(), last().keys());
  }

  /** Resets the cluster to a copy of its disks. */
  void rollBack(long index) {
    log.subList((int) (index - BASE), log.size()).clear();
    term = last().entry().term();
    state = KvState.empty(epoch, FeatureLevel.NEWEST);
    log.forEach(moment -> apply(moment.entry()));
  }

  private ByteString data(Command... commands) {
    return LogEntry.newBuilder()
        .setFeatureLevel(FeatureLevel.NEWEST)
        .setTerm(term)
        .setTimeMillis(log.size())
        .setWallMillis(++millis)
        .addAllCommands(List.of(commands))
        .build()
        .toByteString();
  }

  private void commit(ByteString data, long version, Map<String, String> keys) {
    log.add(new Moment(new CopiedEntry(term, index() + 1, data), version, keys));
    apply(last().entry());
  }

  private void apply(CopiedEntry entry) {
    if (!entry.data().isEmpty()) {
      state.apply(entry.term(), entry.index(), entry.data().toByteArray(), EntryListener.NONE);
    }
  }

  /** Commits an entry and writes a full backup, as the leader does. */
  SnapshotSummary backUp(Path file) throws IOException {
    commit(data(), last().version(), last().keys());
    SnapshotView view = state.view(term, index());
    try (OutputStream out = Files.newOutputStream(file, StandardOpenOption.CREATE_NEW)) {
      SnapshotWriter.write(view, out);
    }
    return view.summary();
  }

  /** Replies as a ready server does, with at most four entries. */
  ReadLogReply read(String server, ReadLogRequest request) {
    long applied = lagging.getOrDefault(server, index());
    long first = request.getFirstIndex() == 0 ? applied + 1 : request.getFirstIndex();
    ReadLogReply.Builder reply =
        ReadLogReply.newBuilder()
            .setEpoch(epoch)
            .setReady(true)
            .setFirstIndex(first)
            .setAppliedIndex(applied)
            .setAppliedVersion(at(applied).version());
    if (first - 1 > purgedIndex && first - 1 <= applied) {
      reply.setPreviousChecksum(at(first - 1).entry().checksum());
    }
    for (long i = first; first > purgedIndex && i <= Math.min(applied, first + 3); i++) {
      reply.addEntriesBuilder().setTerm(at(i).entry().term()).setData(at(i).entry().data());
    }
    return reply.build();
  }
}
