package io.ratiskv.it.engine;

import static io.ratiskv.statemachine.snapshot.StorageConfig.Engine.MEMORY;
import static io.ratiskv.statemachine.snapshot.StorageConfig.Engine.ROCKSDB;

import io.ratiskv.client.KvClient;
import io.ratiskv.server.config.Member;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.slf4j.LoggerFactory;

/**
 * The program that {@link CrashesIT} traces. It takes one of three servers through each change of
 * its files. It reports its progress by creating directories, which appear in the trace in order.
 */
final class CrashScenario {
  /** The server whose files are traced. */
  static final int SUBJECT = 2;

  /** The directory for the marks, which are named {@code PHASE.TRANSACTIONS}. */
  static final String MARKS = "marks";

  enum Phase {
    TO_ROCKSDB,
    SEALS,
    INSTALL,
    TO_MEMORY
  }

  private final Ledger ledger = new Ledger();
  private final Path marks;
  private final Servers servers;
  private final KvClient kv;

  /** The number of transactions that the subject is known to have acknowledged. */
  private int acknowledged;

  private CrashScenario(Path directory, List<Member> members) {
    marks = directory.resolve(MARKS);
    servers = new Servers(directory, members);
    kv = servers.client().build();
  }

  /** Takes a directory and the members as arguments. */
  public static void main(String[] arguments) {
    int exitCode = 1;
    try {
      List<Member> members = Arrays.stream(arguments).skip(1).map(Member::parse).toList();
      new CrashScenario(Path.of(arguments[0]), members).run();
      exitCode = 0;
    } catch (Exception | AssertionError e) {
      LoggerFactory.getLogger(CrashScenario.class).error("the scenario failed", e);
    } finally {
      Runtime.getRuntime().halt(exitCode);
    }
  }

  /** While server 1 is down, the subject must have acknowledged each committed transaction. */
  private void run() throws Exception {
    Files.createDirectories(marks);
    servers.bootstrap(ROCKSDB, ROCKSDB, MEMORY);
    servers.elect(0);
    servers.stop(1);
    ledger.write(kv, 5);
    acknowledged = ledger.written();
    servers.stop(SUBJECT);

    mark(Phase.TO_ROCKSDB);
    servers.start(SUBJECT, ROCKSDB);
    // Enough for a compaction of the database, and a purge of the log.
    mark(Phase.SEALS);
    write(Phase.SEALS, 10);

    servers.start(1, ROCKSDB);
    servers.awaitCurrent(1);
    servers.stop(SUBJECT);
    servers.outrun(SUBJECT, ledger, kv);
    mark(Phase.INSTALL);
    servers.start(SUBJECT, ROCKSDB);
    servers.awaitCurrent(SUBJECT);
    servers.stop(1);
    write(Phase.INSTALL, 1);

    servers.stop(SUBJECT);
    mark(Phase.TO_MEMORY);
    servers.start(SUBJECT, MEMORY);
    write(Phase.TO_MEMORY, 1);
    servers.stop(SUBJECT);
    if (!servers.halts.isEmpty()) {
      throw new AssertionError(servers.halts);
    }
  }

  private void write(Phase phase, int transactions) throws IOException {
    for (int i = 0; i < transactions; i++) {
      ledger.write(kv, 1);
      acknowledged = ledger.written();
      mark(phase);
    }
  }

  private void mark(Phase phase) throws IOException {
    Files.createDirectory(marks.resolve(phase + "." + acknowledged));
  }
}
