package io.ratiskv.cli.diagnose;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.console.Printable;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class FormatsTest {
  private static final String CONTROL_AND_BIDI =
      Character.toString(0x9b) + Character.toString(0x202e);

  @Test
  void aTerminalInterpretsNothingInAKey() {
    assertThat(Formats.text("é😀\\\n" + CONTROL_AND_BIDI))
        .isEqualTo("é😀\\\\\\x0a\\xc2\\x9b\\xe2\\x80\\xae");
    assertThat(Formats.key(ByteString.copyFrom(new byte[] {'a', -1, 'b', (byte) 0xc3})))
        .isEqualTo("a\\xffb\\xc3");
  }

  @Test
  void aTerminalInterpretsNothingInJson() {
    assertThat(Printable.json("é" + CONTROL_AND_BIDI)).isEqualTo("é\\u009b\\u202e");
  }
}
