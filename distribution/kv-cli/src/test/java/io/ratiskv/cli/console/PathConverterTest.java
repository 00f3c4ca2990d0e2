package io.ratiskv.cli.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PathConverterTest {
  private final PathConverter converter = new PathConverter();

  @Test
  void invisibleCharactersInAPathAreStrippedOrRejectedUnlessTheFileExists(@TempDir Path directory)
      throws Exception {
    assertThat(converter.convert("\u00A0" + directory + "/a\uFEFF"))
        .isEqualTo(directory.resolve("a"));
    assertThatThrownBy(() -> converter.convert(directory + "/a\u202Fb"))
        .hasMessageContaining("U+202F");
    Path odd = Files.createFile(directory.resolve("a\u202Fb"));
    assertThat(converter.convert(odd.toString())).isEqualTo(odd);
  }
}
