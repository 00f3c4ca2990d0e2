package io.ratiskv.statemachine;

import static io.ratiskv.statemachine.core.Entries.ALICE;
import static io.ratiskv.statemachine.core.Entries.append;
import static io.ratiskv.statemachine.core.Entries.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.Command;
import io.ratiskv.statemachine.core.ClientSession;
import io.ratiskv.statemachine.core.Replica;
import io.ratiskv.statemachine.core.watch.ChangeHistory.Change;
import io.ratiskv.statemachine.core.watch.Histories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HistoryFileTest {
  private final Replica replica = Replica.empty();
  private final ClientSession client = new ClientSession(replica, ALICE);
  @TempDir Path directory;

  private Path save() {
    new HistoryFile(directory).save(replica.state());
    return directory.resolve("watch-history");
  }

  private Replica start(byte[] snapshot) throws IOException {
    Replica started = Replica.restored(snapshot);
    new HistoryFile(directory).restore(started.state());
    assertThat(directory).isEmptyDirectory();
    return started;
  }

  private static List<Change> after(Replica of, long version) {
    return Histories.changesAfter(of.state().history(), version);
  }

  @Test
  void theFileAndTheReplayedLogTogetherGiveEachChangeOnce() throws IOException {
    client.send(put("a", "1"));
    byte[] snapshot = replica.snapshot();
    Command logged = client.batch(put("a", "2"));
    replica.applyOne(logged);
    save();

    Replica started = start(snapshot);
    started.applyOne(logged);

    assertThat(after(started, 0)).extracting(Change::version).containsExactly(1L, 2L);
  }

  @Test
  void aFileThatEndsBeforeTheSnapshotIsIgnored() throws IOException {
    client.send(put("a", "1"));
    save();
    client.send(put("a", "2"));

    assertThat(after(start(replica.snapshot()), 1)).isNull();
  }

  @Test
  void aDamagedFileIsIgnored() throws IOException {
    client.send(put("a", "1"));
    Path file = save();
    byte[] good = Files.readAllBytes(file);
    for (int i = good.length - 28; i < good.length; i++) {
      byte[] damaged = good.clone();
      damaged[i] ^= 0x40;
      Files.write(file, damaged);

      assertThat(after(start(replica.snapshot()), 0)).isNull();
    }
  }

  @Test
  void aLongValueIsSavedOnceHoweverOftenItWasAppendedTo() throws IOException {
    client.send(put("a", "x".repeat(500_000)));
    for (int i = 0; i < 100; i++) {
      client.send(append("a", "y"));
    }

    assertThat(Files.size(save())).isLessThan(600_000);
    assertThat(after(start(replica.snapshot()), 0).get(100).value().length()).isEqualTo(500_100);
  }

  @Test
  void appendsToManyLongValuesShortenTheSavedHistory() throws IOException {
    for (int i = 0; i < 20; i++) {
      client.send(put("k" + i, "x".repeat(1_000_000)));
    }
    for (int i = 0; i < 20; i++) {
      client.send(append("k" + i, "y"));
    }
    save();

    Replica started = start(replica.snapshot());

    assertThat(after(started, 23)).isNull();
    assertThat(after(started, 24)).hasSize(16);
  }
}
