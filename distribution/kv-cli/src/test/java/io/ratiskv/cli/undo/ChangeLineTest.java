package io.ratiskv.cli.undo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ChangeLineTest {
  private static final String ONE = "1970-01-01T00:00:01Z";

  private static List<ChangeLine> read(String key, String... times) throws IOException {
    StringBuilder text = new StringBuilder();
    for (String time : times) {
      text.append(
          """
          {"key":"%s","time":"%s","version":2,"type":"delete","epoch":"1",
           "previousVersion":1,"previousValue":"","previousExpiresAfterMillis":5}
          """
              .formatted(key, time));
    }
    List<ChangeLine> lines = new ArrayList<>();
    ChangeLine.read(new StringReader(text.toString()), lines::add);
    return lines;
  }

  @Test
  void eachTtlCountsFromTheTimeOfItsOwnLine() throws IOException {
    assertThat(read("a", ONE, ONE, "1970-01-01T00:00:02Z", ONE))
        .map(ChangeLine::expiryMillis)
        .containsExactly(1005L, 1005L, 2005L, 1005L);
    assertThatThrownBy(() -> read("a", ONE, "noon")).hasMessageContaining("must have the form");
  }

  @Test
  void surrogatesAreAcceptedOnlyInPairs() throws IOException {
    assertThat(read("\\ud83d\\ude00", ONE).get(0).previous().key()).hasSize(4);
    for (String key : List.of("\\ud83da", "\\ude00\\ud83d", "\\ud83d\\ude00\\ude00")) {
      assertThatThrownBy(() -> read(key, ONE)).hasMessageContaining("unpaired surrogate");
    }
  }
}
