package io.ratiskv.cli.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.Run;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.ratis.storage.DataDirectory;
import io.ratiskv.ratis.storage.InitPermission;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class InitCommandTest {
  private static final ServerIdentity N1 = new ServerIdentity("kv", "n1");

  @TempDir Path directory;

  @Test
  void initCreatesTheDirectoryOfTheSettingsFileWhichTheServerThenAccepts() throws IOException {
    Path data = directory.resolve("new/data");
    Path settings = Files.writeString(directory.resolve("kv.properties"), "id=n1\ndata=" + data);

    Run run = Run.kv("init", "--config", settings.toString());

    assertThat(run.exitCode()).as(run.err()).isZero();
    DataDirectory.open(data, N1).close();
    assertThat(InitPermission.isGranted(data)).isTrue();
  }

  @Test
  void initCanBeRepeatedWhileTheServerWaitsButNotOnceItIsAMember() throws IOException {
    try (DataDirectory server = DataDirectory.open(directory, N1)) {
      assertThat(init().exitCode()).isZero();
      assertThat(init().exitCode()).isZero();
      server.update(server.incarnation().asInitialMember(Map.of("n1", "1")));
      InitPermission.revoke(directory);

      assertRejected("that cluster already exists");
    }
  }

  @Test
  void initRejectsADirectoryWithUnrelatedFiles() throws IOException {
    Files.writeString(directory.resolve("letter.txt"), "dear");

    assertRejected("letter.txt");
  }

  @Test
  void initRejectsADirectoryWhoseIdentityIsCorrupt() throws IOException {
    Files.writeString(directory.resolve("identity.properties"), "format=1");

    assertRejected("checksum");
  }

  @Test
  void initDoesNotTakeAnEmptyPathForTheWorkingDirectory() {
    Run run = Run.kv("init", "--data", "");

    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains("--data");
  }

  private void assertRejected(String reason) {
    Run run = init();
    assertThat(run.exitCode()).isEqualTo(7);
    assertThat(run.err()).contains(reason);
    assertThat(InitPermission.isGranted(directory)).isFalse();
  }

  private Run init() {
    return Run.kv(Map.of("KV_DATA", directory.toString()), new byte[0], "init");
  }
}
