package io.ratiskv.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.jline.reader.CompletingParsedLine;
import org.jline.reader.EOFError;
import org.jline.reader.Parser.ParseContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TypedLineTest {
  private static CompletingParsedLine parse(String line, int cursor, ParseContext context) {
    return (CompletingParsedLine) new InteractiveCommand.TypedLine().parse(line, cursor, context);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "get gre | 1 | gre | 3",
        "`get ` | 1 | `` | 0",
        "get 'my fi | 1 | my fi | 6",
        "get my\\ fi | 1 | my fi | 6",
        "put a 1;get a | 3 | a | 1"
      })
  void theWordAtTheCursorCanBeCompletedWithItsQuotes(
      String line, int index, String word, int length) {
    CompletingParsedLine typed = parse(line + "|rest", line.length(), ParseContext.COMPLETE);
    assertThat(typed.wordIndex()).isEqualTo(index);
    assertThat(typed.word()).isEqualTo(word);
    assertThat(typed.rawWordLength()).isEqualTo(length);
  }

  @Test
  void aCompletedKeyIsQuotedSoThatItParsesBackUnchanged() {
    String escaped = "get " + parse("", 0, ParseContext.COMPLETE).escape("it's #1", true);
    assertThat(parse(escaped, escaped.length(), ParseContext.ACCEPT_LINE).word())
        .isEqualTo("it's #1");
  }

  @Test
  void anUnclosedQuoteMakesTheTerminalPromptForMoreInput() {
    String line = "put a 'first";
    assertThatThrownBy(() -> parse(line, line.length(), ParseContext.ACCEPT_LINE))
        .isInstanceOf(EOFError.class);
  }
}
