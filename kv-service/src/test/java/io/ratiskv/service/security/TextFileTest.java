package io.ratiskv.service.security;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TextFileTest {
  @TempDir private Path directory;

  private Path file(String text, Charset charset) throws IOException {
    return Files.write(directory.resolve("file"), text.getBytes(charset));
  }

  @Test
  void aByteOrderMarkIsNotPartOfTheText() throws IOException {
    assertThat(TextFile.read(file("\uFEFFGrüße\n", UTF_8))).isEqualTo("Grüße\n");
  }

  @Test
  void aLatin1FileIsRejectedWithItsName() throws IOException {
    Path file = file("a\nb\nGrüße\nÜ", ISO_8859_1);
    assertThatThrownBy(() -> TextFile.read(file))
        .hasMessageStartingWith(file + " is not valid UTF-8 (it may be ISO-8859-1)");
  }

  @Test
  void aUtf16FileIsRejectedWithAnErrorThatNamesTheEncoding() throws IOException {
    for (Charset charset : List.of(UTF_16, UTF_16LE)) {
      Path file = file("id = n1", charset);
      assertThatThrownBy(() -> TextFile.read(file)).hasMessageContaining("appears to be UTF-16");
    }
  }

  @Test
  void theErrorForAMissingFileNamesTheFile() {
    assertThatThrownBy(() -> TextFile.read(directory.resolve("none")))
        .hasMessage("file not found: " + directory.resolve("none"));
  }

  @Test
  void aFileOfSeveralGigabytesIsRejectedWithItsNameAndTheLimit() throws IOException {
    Path file = directory.resolve("backup");
    try (var sparse = new RandomAccessFile(file.toFile(), "rw")) {
      sparse.setLength(3L << 30);
    }
    assertThatThrownBy(() -> TextFile.read(file))
        .hasMessageStartingWith(file + " is larger than 8 MiB");
  }
}
