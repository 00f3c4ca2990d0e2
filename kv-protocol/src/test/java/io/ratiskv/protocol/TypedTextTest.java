package io.ratiskv.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TypedTextTest {
  /** These characters come from web pages, French typography, editors and Windows dialogs. */
  @ParameterizedTest
  @ValueSource(chars = {'\u00A0', '\u2007', '\u202F', '\u200B', '\uFEFF', '\u202A', '\u00AD'})
  void invisibleCharactersAreStrippedAtTheEndsAndRejectedElsewhere(char invisible) {
    assertThat(TypedText.strip(" " + invisible + "/data " + invisible)).isEqualTo("/data");
    assertThat(TypedText.strip("" + invisible)).isEmpty();
    assertThatThrownBy(() -> TypedText.check("a:1," + invisible + "b:2"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("invisible character U+%04X after [a:1,]: delete it", (int) invisible);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/data/Köln ß",
        "/データ\u3000一",
        "/می\u200Cخواهم",
        "/\uD83D\uDC68\u200D\uD83D\uDCBB",
        ""
      })
  void textInAnyLanguageIsLeftUnchanged(String text) {
    assertThat(TypedText.strip(text)).isEqualTo(text);
    assertThat(TypedText.check(text)).isEqualTo(text);
  }
}
