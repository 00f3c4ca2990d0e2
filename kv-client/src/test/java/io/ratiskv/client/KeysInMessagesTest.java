package io.ratiskv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.internal.RefusalFailures;
import java.util.HashSet;
import java.util.Set;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class KeysInMessagesTest {
  private static final ByteString KEY =
      ByteString.copyFromUtf8("Zürich/\0\n").concat(ByteString.fromHex("c8"));
  private static final String SHOWN = "Zürich/\\x00\\x0a\\xc8";

  @Test
  void conflictsDenialsAndEntriesShowABinaryKeyInTheSameWay() {
    assertThat(TxConflict.describe(KEY)).contains(SHOWN);
    assertThat(TxConflict.describe(new KeyRange(ByteString.copyFromUtf8("\"\\"), KEY)))
        .isEqualTo("the range from \"\\\"\\\\\" to \"" + SHOWN + '"');
    assertThat(RefusalFailures.forbiddenRead(KEY).text()).contains(SHOWN);
    assertThat(new Entry(KEY, ByteString.EMPTY, 1).toString()).contains(SHOWN);
  }

  @Test
  void aDecodingFailureEscapesTheKeyOnlyInItsMessage() {
    assertThatThrownBy(() -> Codec.longs().decode(new byte[0], "a\0"))
        .hasMessageContaining("\"a\\x00\"")
        .isInstanceOfSatisfying(DecodingException.class, e -> assertThat(e.key()).isEqualTo("a\0"));
  }

  @Test
  void allKeysOfTwoBytesHaveDifferentTextsWithoutControlCharacters() {
    Set<String> texts = new HashSet<>();
    for (int i = 0; i < 1 << 16; i++) {
      texts.add(TxConflict.describe(ByteString.copyFrom(new byte[] {(byte) (i >> 8), (byte) i})));
    }
    assertThat(texts.size()).isEqualTo(1 << 16);
    assertThat(texts).noneMatch(text -> text.chars().anyMatch(Character::isISOControl));
  }
}
