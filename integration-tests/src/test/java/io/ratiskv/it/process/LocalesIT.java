package io.ratiskv.it.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.testing.Slow;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code kv} in a language into which the C library translates its error messages. */
@Slow
class LocalesIT {
  @TempDir Path directory;

  @BeforeEach
  void requireTranslations() {
    Tool.TRANSLATIONS.require();
  }

  @Test
  void aCommandExitsSilentlyOnABrokenPipeInSpanish() throws Exception {
    Process kv = helpInSpanish().start();
    kv.getInputStream().close();

    assertThat(run(kv)).isEqualTo(new KvProgram.Result(0, ""));
  }

  @Test
  void aCommandFailsOnAFullDiskInSpanish() throws Exception {
    Process kv = helpInSpanish().redirectOutput(new File("/dev/full")).start();

    assertThat(run(kv))
        .isEqualTo(new KvProgram.Result(3, "error: cannot write to standard output\n"));
  }

  /** Returns a command that starts once its standard input is closed. */
  private ProcessBuilder helpInSpanish() throws IOException {
    List<String> command = new ArrayList<>(List.of("sh", "-c", "read -r _; exec \"$@\"", "sh"));
    command.addAll(KvProgram.command(KvProgram.classPath(), List.of("--help")));
    ProcessBuilder kv = new ProcessBuilder(command).redirectError(errors().toFile());
    // The C library chooses the messages by the locale's name, so a link is enough.
    Files.createSymbolicLink(directory.resolve("es_ES.UTF-8"), Tool.BUILT_IN_LOCALE);
    kv.environment().remove("LANGUAGE");
    kv.environment().put("LOCPATH", directory.toString());
    kv.environment().put("LC_ALL", "es_ES.UTF-8");
    return kv;
  }

  private KvProgram.Result run(Process kv) throws IOException, InterruptedException {
    try {
      kv.getOutputStream().close();
      assertThat(kv.waitFor(2, TimeUnit.MINUTES)).isTrue();
      return new KvProgram.Result(kv.exitValue(), Files.readString(errors(), UTF_8));
    } finally {
      kv.destroyForcibly();
    }
  }

  private Path errors() {
    return directory.resolve("errors");
  }
}
