package io.ratiskv.redis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ScanCursorsTest {
  @ParameterizedTest
  @CsvSource({"1, 10000", "4096, 256"})
  void onlyTheNewestCursorsWithinBothLimitsAreKept(int keyBytes, int kept) {
    ScanCursors cursors = new ScanCursors(1 << 20);
    byte[] key = new byte[keyBytes];

    List<String> added = Stream.generate(() -> cursors.add(key)).limit(kept + 1).toList();

    assertThat(cursors.get(added.get(0))).isNull();
    assertThat(added.stream().map(cursors::get).filter(Objects::nonNull)).hasSize(kept);
  }
}
