package io.ratiskv.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class CodecTest {
  @Test
  void numbersAreStoredAsDecimalText() {
    assertThat(Codec.longs().encode(Long.MIN_VALUE)).asString().isEqualTo("-9223372036854775808");
    assertThat(Codec.integers().decode("42".getBytes(UTF_8))).isEqualTo(42);
    assertThat(Codec.doubles().decode(Codec.doubles().encode(0.1))).isEqualTo(0.1);
  }

  @Test
  void aPrimitiveClassStandsForItsWrapper() {
    assertThat(Codec.asText(boolean.class, Boolean::valueOf).encode(true))
        .asString()
        .isEqualTo("true");
    assertThat(Codec.asText(char.class, text -> text.charAt(0)).encode('x'))
        .asString()
        .isEqualTo("x");
    assertThat(MapBounds.sortsNumbersAsText(Codec.asText(long.class, Long::valueOf))).isTrue();
  }

  @Test
  void malformedTextIsRejectedInBothDirections() {
    assertThatIllegalArgumentException().isThrownBy(() -> Codec.strings().encode("\ud800"));
    assertThatIllegalArgumentException().isThrownBy(() -> Codec.strings().decode(new byte[] {-1}));
  }

  @Test
  void aDecodingErrorNamesKeyAndTypeButNotTheValue() {
    assertThatThrownBy(() -> Codec.longs().decode("secret".getBytes(UTF_8), "stock/7"))
        .isInstanceOf(DecodingException.class)
        .hasMessageContainingAll("stock/7", "java.lang.Long")
        .hasMessageNotContaining("secret")
        .hasNoCause();
  }
}
