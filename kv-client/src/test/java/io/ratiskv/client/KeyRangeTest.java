package io.ratiskv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class KeyRangeTest {
  private static byte[] bytes(int... values) {
    byte[] bytes = new byte[values.length];
    for (int i = 0; i < values.length; i++) {
      bytes[i] = (byte) values[i];
    }
    return bytes;
  }

  private static byte[] endOfPrefix(int... prefix) {
    return KeyRange.prefix(bytes(prefix)).end().toByteArray();
  }

  @Test
  void thePrefixRangeEndsBeforeTheNextPrefix() {
    assertThat(KeyRange.prefix("user/").end().toStringUtf8()).isEqualTo("user0");
    assertThat(endOfPrefix(1, 0x7f)).isEqualTo(bytes(1, 0x80));
    assertThat(endOfPrefix(1, 0xff, 0xff)).isEqualTo(bytes(2));
    // No key sorts after the keys with this prefix, so the range has no upper bound.
    assertThat(endOfPrefix(0xff, 0xff)).isEmpty();
  }

  @Test
  void aRangeWhoseEndPrecedesItsStartIsRejected() {
    assertThatThrownBy(() -> KeyRange.of("b", "a")).isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> KeyRange.of(bytes(0x80), bytes(0x7f)))
        .isInstanceOf(IllegalArgumentException.class);
    assertThat(KeyRange.of("", "a").from().isEmpty()).isTrue();
  }

  @Test
  void anEmptyPrefixIsRejectedToPreventDeletingAllKeysByAccident() {
    assertThatThrownBy(() -> KeyRange.prefix(""))
        .isInstanceOf(LimitExceededException.class)
        .hasMessageContaining("prefix size in bytes must be at least 1, got 0");
  }
}
