package io.ratiskv.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.ratis.Peer;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.snapshot.SnapshotSource;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NewClusterTest {
  /** Starts a restore that never completes. */
  public static void main(String[] arguments) throws IOException {
    Path directory = Path.of(arguments[0]);
    List<Peer> members = List.of(new Peer("n1", "127.0.0.1:1", "127.0.0.1:2"));
    NewCluster.create(
        "orders", members, new Endless(directory.resolve("started")), directory.resolve("new"));
  }

  @Test
  @Slow
  void aRestoreThatSigtermStopsLeavesNoDirectory(@TempDir Path directory) throws Exception {
    Process restore =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                getClass().getName(),
                directory.toString())
            .start();
    try {
      await().atMost(1, TimeUnit.MINUTES).until(() -> Files.exists(directory.resolve("started")));
      // Unlike Process.destroy, this leaves the input open.
      restore.toHandle().destroy();
      assertThat(restore.waitFor(1, TimeUnit.MINUTES)).isTrue();
      assertThat(restore.exitValue()).isEqualTo(143);
      assertThat(directory.toFile().list()).containsExactly("started");
    } finally {
      restore.destroyForcibly();
    }
  }

  private record Endless(Path started) implements SnapshotSource {
    @Override
    public SnapshotSummary summary() {
      return KvState.empty().view(1, 0).summary();
    }

    @Override
    public void writeInEpoch(long epoch, long version, OutputStream out) throws IOException {
      Files.createFile(started);
      System.in.transferTo(out);
    }

    @Override
    public SnapshotSource withoutLeases() {
      return this;
    }
  }
}
