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
  void aBlankThatNobodySeesIsNoPartOfAName(@TempDir Path folder) throws Exception {
    assertThat(converter.convert("\u00A0" + folder + "/a\uFEFF")).isEqualTo(folder.resolve("a"));
    assertThatThrownBy(() -> converter.convert(folder + "/a\u202Fb"))
        .hasMessageContaining("U+202F");
    Path odd = Files.createFile(folder.resolve("a\u202Fb"));
    assertThat(converter.convert(odd.toString())).isEqualTo(odd);
  }
}
