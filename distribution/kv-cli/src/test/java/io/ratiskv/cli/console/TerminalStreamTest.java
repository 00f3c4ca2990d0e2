package io.ratiskv.cli.console;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TerminalStreamTest {
  private final ByteArrayOutputStream screen = new ByteArrayOutputStream();
  private final PrintStream terminal = TerminalStream.of(screen);

  @Test
  void controlCharactersOtherThanNewlinesAndTabsAreShownAsBytes() {
    terminal.writeBytes("\0\7\b\t\n\r\033[2K\177\200\233\237".getBytes(UTF_8));
    terminal.print("\033");
    terminal.write(033);

    assertThat(screen.toString(UTF_8))
        .isEqualTo("\\x00\\x07\\x08\t\n\\x0d\\x1b[2K\\x7f\\xc2\\x80\\xc2\\x9b\\xc2\\x9f\\x1b\\x1b");
  }

  @Test
  void everyOtherCharacterIsUnchanged() {
    StringBuilder text = new StringBuilder();
    for (int each = 0; each <= Character.MAX_CODE_POINT; each++) {
      if (!Character.isISOControl(each) && Character.getType(each) != Character.SURROGATE) {
        text.appendCodePoint(each);
      }
    }
    terminal.writeBytes(text.toString().getBytes(UTF_8));

    assertThat(screen.toString(UTF_8).contentEquals(text)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"9b, \\x9b", "c09b, À\\x9b", "e0829b, à\\x82\\x9b", "e29b, â\\x9b", "e21b, â\\x1b"})
  void invalidUtf8HidesNoControlCharacter(String bytes, String shown) {
    terminal.writeBytes(HexFormat.of().parseHex(bytes));

    assertThat(screen.toString(ISO_8859_1)).isEqualTo(shown);
  }

  @Test
  void twoWritesCannotFormAControlCharacter() {
    terminal.write(0xc2);
    terminal.write(0x9b);

    assertThat(screen.toString(ISO_8859_1)).isEqualTo("Â\\x9b");
  }

  @Test
  void theProgramCanStillClearTheScreenInsideAShell() {
    TerminalStream.unescaped(TerminalStream.of(terminal)).print("\033[H");

    assertThat(screen.toString(UTF_8)).isEqualTo("\033[H");
  }
}
