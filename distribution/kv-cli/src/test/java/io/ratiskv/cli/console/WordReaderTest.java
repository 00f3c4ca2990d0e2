package io.ratiskv.cli.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.testing.TestSeed;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class WordReaderTest {
  private static List<List<String>> read(String text) throws IOException {
    WordReader reader = new WordReader(new StringReader(text));
    List<List<String>> commands = new ArrayList<>();
    for (List<String> words = reader.next(); words != null; words = reader.next()) {
      commands.add(words);
    }
    return commands;
  }

  /**
   * Parses random lines with both {@link WordReader} and this machine's {@code sh}, and compares.
   */
  @Test
  void wordsAreSplitAsInAPosixShell() throws Exception {
    long seed = TestSeed.next();
    System.out.println("-Dseed=" + seed);
    Random random = new Random(seed);
    StringBuilder script = new StringBuilder();
    StringBuilder expected = new StringBuilder();
    for (int line = 0; line < 300; line++) {
      StringBuilder typed = new StringBuilder("w ");
      random.ints(12, 0, 11).forEach(i -> typed.append("aaé  ''\"\"\\\n".charAt(i)));
      typed.append('\n');
      try {
        expected.append(firstCommand(typed.toString())).append(".\n");
        script.append("(eval ").append(ShellWords.quote(typed.toString())).append("); echo .\n");
      } catch (WordReader.AmbiguousLineException e) {
        // The one deliberate difference; see InteractiveCommandTest.
      }
    }
    Process shell = new ProcessBuilder("sh").redirectError(ProcessBuilder.Redirect.DISCARD).start();
    try (var in = shell.getOutputStream()) {
      in.write(("w() { printf '<%s>' \"$@\"; exit; }\n" + script).getBytes(UTF_8));
    }
    assertThat(new String(shell.getInputStream().readAllBytes(), UTF_8)).isEqualTo(expected + "");
  }

  private static String firstCommand(String typed) throws IOException {
    try {
      List<String> words = new WordReader(new StringReader(typed)).next();
      return words.size() == 1
          ? "<>"
          : "<" + String.join("><", words.subList(1, words.size())) + ">";
    } catch (java.io.EOFException e) {
      return "";
    }
  }

  @Test
  void aNewlineEndsACommandExceptInAQuoteOrAfterABackslash() throws IOException {
    assertThat(read("\uFEFFput a 'two\r\nlines'\r\n\n  \ntxn put a 1 \\\n  put b 2\r\nget a"))
        .containsExactly(
            List.of("put", "a", "two\r\nlines"),
            List.of("txn", "put", "a", "1", "put", "b", "2"),
            List.of("get", "a"));
  }

  @Test
  void aHashStartsACommentOnlyAtTheStartOfACommandOrBeforeWhitespace() throws IOException {
    assertThat(read("#put a 1\nput a 1 # it's one\nput color #ff0000\nget job#1 '#' #"))
        .containsExactly(
            List.of("put", "a", "1"),
            List.of("put", "color", "#ff0000"),
            List.of("get", "job#1", "#"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"a\":1}",
        "{\"a\":\"it's \\\"x y\\\"\\n\"}",
        "[1,{\"b\":\"\\\\\"}]",
        "$HOME",
        "a;b|c"
      })
  void jsonAndShellMetacharactersAreTakenLiterally(String word) throws IOException {
    assertThat(read("put a " + word + " x")).containsExactly(List.of("put", "a", word, "x"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "get a\\nput b 'c\\nget d\\n | line 2: unterminated quote",
        "put b \"c\\\" | line 1: unterminated quote",
        "put b c\\ | line 1: unexpected end of input after a backslash"
      })
  void anUnfinishedCommandIsAnErrorThatNamesItsLine(String text, String message) {
    assertThatThrownBy(() -> read(text.replace("\\n", "\n"))).hasMessage(message);
  }

  @Test
  void anUnclosedQuoteDoesNotExhaustMemory() {
    assertThatThrownBy(() -> read("put a '" + "x".repeat(9 << 20)))
        .hasMessage("line 1: the command is longer than 8388608 characters");
  }
}
