package io.ratiskv.server.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LastBackupTest {
  @TempDir private Path directory;

  @Test
  void theTimeOfTheLastBackupSurvivesARestart() {
    LastBackup last = new LastBackup(directory.resolve("time"));
    assertThat(last.millis()).isZero();
    last.record();
    assertThat(new LastBackup(directory.resolve("time")).millis())
        .isPositive()
        .isEqualTo(last.millis());
  }

  @Test
  void aCorruptOrUnwritableFileFailsNeitherTheStartNorTheBackup() throws IOException {
    Path corrupt = Files.writeString(directory.resolve("time"), "yesterday");
    assertThat(new LastBackup(corrupt).millis()).isZero();
    LastBackup unwritable = new LastBackup(corrupt.resolve("time"));
    unwritable.record();
    assertThat(unwritable.millis()).isPositive();
  }
}
