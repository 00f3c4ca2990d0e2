package io.ratiskv.cli.continuous;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.Run;
import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.protocol.v1.OpenSession;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operations;
import io.ratiskv.protocol.v1.ReadLogReply;
import io.ratiskv.protocol.v1.Transaction;
import io.ratiskv.statemachine.core.EntryListener;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import io.ratiskv.statemachine.runtime.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Plays a cluster with a clock that the test sets, and writes its continuous backup. */
final class Recording implements AutoCloseable {
  static final long EPOCH = 42;
  static final long START = Instant.parse("2026-05-04T12:00:00Z").toEpochMilli();

  /** The sessions of the principals {@code client/shop} and {@code client/billing}. */
  static final long SHOP = 1;

  static final long BILLING = 2;

  final Path directory;
  final KvState state = KvState.empty(EPOCH, FeatureLevel.NEWEST);

  /** The entries from index 1 on. */
  final List<CopiedEntry> log = new ArrayList<>();

  /** The leader's clock, which each entry advances by a second; 0 for an older leader. */
  long wallMillis = START;

  /** Whether new entries reach the directory. */
  boolean copies = true;

  private final long[] sequences = new long[3];
  private final LogWriter writer;

  /** Opens the two sessions in one entry, and takes a full backup. */
  Recording(Path directory) throws IOException {
    this.directory = directory;
    this.writer =
        LogWriter.resume(BackupDirectory.list(directory), EPOCH, BackupClock.SYSTEM, warning -> {});
    entry(open(SHOP), open(BILLING));
    fullBackup();
  }

  private static Command.Builder by(long session) {
    return Command.newBuilder().setPrincipal(session == SHOP ? "client/shop" : "client/billing");
  }

  private static Command open(long session) {
    ByteString nonce = ByteString.copyFromUtf8(Long.toString(session).repeat(16));
    return by(session).setOpen(OpenSession.newBuilder().setNonce(nonce)).build();
  }

  static Operation.Builder operation(Operation.Kind kind, String key) {
    return Operation.newBuilder().setKind(kind).setKey(ByteString.copyFromUtf8(key));
  }

  static Operation put(String key, String value) {
    return operation(Operation.Kind.PUT, key).setValue(ByteString.copyFromUtf8(value)).build();
  }

  static Operation put(String key, String value, long ttlMillis) {
    return transaction(
        put(key, value), operation(Operation.Kind.EXPIRE, key).setMillis(ttlMillis).build());
  }

  static Operation delete(String key) {
    return operation(Operation.Kind.DELETE, key).build();
  }

  static Operation transaction(Operation... operations) {
    return Operation.newBuilder()
        .setKind(Operation.Kind.TRANSACTION)
        .setTransaction(Transaction.newBuilder().addAllThen(List.of(operations)))
        .build();
  }

  Command batch(long session, Operation... operations) {
    long sequence = ++sequences[(int) session];
    Operations all = Operations.newBuilder().addAllOperation(List.of(operations)).build();
    return by(session)
        .setBatch(
            Batch.newBuilder()
                .setSession(session)
                .setSequence(sequence)
                .setFirstUnanswered(sequence)
                .setOperations(all.toByteString()))
        .build();
  }

  /** Commits each operation in an entry of its own. */
  void write(Operation... operations) throws IOException {
    for (Operation operation : operations) {
      entry(batch(SHOP, operation));
    }
  }

  void entry(Command... commands) throws IOException {
    long index = log.size() + 1L;
    ByteString data =
        LogEntry.newBuilder()
            .setFeatureLevel(FeatureLevel.NEWEST)
            .setTerm(1)
            .setTimeMillis(1000 * index)
            .setWallMillis(wallMillis)
            .addAllCommands(List.of(commands))
            .build()
            .toByteString();
    wallMillis += wallMillis == 0 ? 0 : 1000;
    log.add(new CopiedEntry(1, index, data));
    state.apply(1, index, data.toByteArray(), EntryListener.NONE);
    if (copies) {
      writer.append(EPOCH, List.of(log.getLast()), state.version());
    }
  }

  Path fullBackup() throws IOException {
    Instant time = Instant.ofEpochMilli(wallMillis - 1000);
    Path file = BackupDirectory.newBackup(directory, log.size(), time).path();
    DurableFiles.write(file, out -> SnapshotWriter.write(state.view(1, log.size()), out));
    newFile();
    return file;
  }

  void newFile() throws IOException {
    writer.close();
  }

  /** Returns the log file that begins with an entry. */
  Path logFile(long firstIndex) {
    return BackupDirectory.newLog(directory, firstIndex).path();
  }

  /** Returns what a server with the whole log replies. */
  ReadLogReply reply(long firstIndex) {
    ReadLogReply.Builder reply =
        purged(firstIndex).toBuilder()
            .setPreviousChecksum(log.get((int) firstIndex - 2).checksum());
    log.subList((int) firstIndex - 1, log.size())
        .forEach(entry -> reply.addEntriesBuilder().setTerm(entry.term()).setData(entry.data()));
    return reply.build();
  }

  /** Returns what a server without a log replies. */
  ReadLogReply purged(long firstIndex) {
    return ReadLogReply.newBuilder()
        .setEpoch(EPOCH)
        .setFirstIndex(firstIndex)
        .setAppliedIndex(log.size())
        .setAppliedVersion(state.version())
        .build();
  }

  /** Runs a command with the directory after its first words. */
  Run kv(String command, String... options) {
    return Run.kv(
        Stream.of(
                Stream.of(command.split(" ")), Stream.of(directory.toString()), Stream.of(options))
            .flatMap(words -> words)
            .toArray(String[]::new));
  }

  /** Exports a state, and returns it as {@code key=value} words. */
  String export(String... options) {
    Run run = kv("export --backup", options);
    assertThat(run.exitCode()).as(run.err()).isZero();
    return run.out().replaceAll("\\{\"key\":\"(.*?)\",\"value\":\"(.*?)\".*\n", "$1=$2 ").strip();
  }

  /** Returns the error of an export that must fail before its first key. */
  String exportError(String... options) {
    Run run = kv("export --backup", options);
    assertThat(run.exitCode()).as(run.out()).isEqualTo(7);
    assertThat(run.out())
        .as("an unfinished line, which no import accepts")
        .isEqualTo("{\"key\":\"");
    return run.err();
  }

  @Override
  public void close() throws IOException {
    writer.close();
  }
}
