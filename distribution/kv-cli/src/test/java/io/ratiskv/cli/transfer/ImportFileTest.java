package io.ratiskv.cli.transfer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.CharConversionException;
import java.io.IOException;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ImportFileTest {
  private static final String MARK = "\uFEFF";
  private static final String ROW = "K\u00e4se,\u4e00\uD83C\uDF50\r\n";

  @TempDir Path directory;

  private String read(byte[] bytes, @Nullable Charset given) throws IOException {
    return text(ImportFile.of(Files.write(directory.resolve("file"), bytes), given).open());
  }

  private static String readOnce(byte[] bytes) throws IOException {
    return text(ImportFile.openOnce(new ByteArrayInputStream(bytes)));
  }

  private static String text(Reader reader) throws IOException {
    try (reader) {
      StringWriter text = new StringWriter();
      reader.transferTo(text);
      return text.toString();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"})
  void aByteOrderMarkDeterminesTheEncodingEvenIfAnotherIsGiven(Charset charset) throws IOException {
    for (String text : new String[] {"", "a", ROW.repeat(5_000)}) {
      byte[] bytes = (MARK + text).getBytes(charset);
      assertThat(read(bytes, null)).isEqualTo(text);
      assertThat(read(bytes, ISO_8859_1)).isEqualTo(text);
      assertThat(readOnce(bytes)).isEqualTo(text);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE"})
  void onlyTheFirstMarkIsDropped(Charset charset) throws IOException {
    byte[] bytes = (MARK + ROW + MARK + ROW).getBytes(charset);
    assertThat(read(bytes, null)).isEqualTo(ROW + MARK + ROW);
    assertThat(readOnce(bytes)).isEqualTo(ROW + MARK + ROW);
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-16LE", "UTF-16BE", "UTF-32LE", "windows-1252"})
  void aFileWithoutAMarkNeedsTheOptionUnlessItIsUtf8(Charset charset) throws IOException {
    byte[] bytes = "K\u00e4se,1\n".getBytes(charset);
    assertThatThrownBy(() -> read(bytes, null))
        .isInstanceOf(CharConversionException.class)
        .hasMessageContaining("--encoding");
    assertThat(read(bytes, charset)).isEqualTo("K\u00e4se,1\n");
  }

  @Test
  void nulCharactersAreKeptOnlyIfUtf8IsGiven() throws IOException {
    String text = "a,1\n".repeat(5_000) + "b,\0";
    for (Charset given : new Charset[] {null, ISO_8859_1}) {
      assertThatThrownBy(() -> read(text.getBytes(UTF_8), given)).hasMessageContaining("NUL");
    }
    assertThat(read(text.getBytes(UTF_8), UTF_8)).isEqualTo(text);
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE"})
  void aFileThatEndsInsideACharacterIsRejected(Charset charset) {
    byte[] whole = (MARK + "a,\u4e00").getBytes(charset);
    byte[] cut = Arrays.copyOf(whole, whole.length - 1);
    assertThatThrownBy(() -> read(cut, null)).hasMessageStartingWith("is not valid " + charset);
    assertThatThrownBy(() -> readOnce(cut)).isInstanceOf(CharacterCodingException.class);
  }
}
