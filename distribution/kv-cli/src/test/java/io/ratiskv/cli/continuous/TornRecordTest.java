package io.ratiskv.cli.continuous;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.continuous.LogFormat.Frame;
import io.ratiskv.statemachine.runtime.Sectors;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.Arrays;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each frame has only its first few bytes in one sector, and the rest in the next. */
class TornRecordTest {
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4})
  void theLeadingZerosOfALengthDoNotExcuseAFlippedBit(int inFirstSector) throws IOException {
    for (int at = 0; at < Frame.BYTES; at++) {
      byte[] record = record(100);
      record[at] ^= 1;

      assertThat(isTorn(record, inFirstSector)).as("byte %s", at).isFalse();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3, 4, 5})
  void theSectorWithTheStartOfALengthMayBeMissing(int inFirstSector) throws IOException {
    byte[] record = record(70_000);
    Arrays.fill(record, 0, inFirstSector, (byte) 0);

    assertThat(isTorn(record, inFirstSector)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4})
  void theSectorWithTheRestOfAFrameMayBeMissing(int inFirstSector) throws IOException {
    byte[] record = record(1000);
    Arrays.fill(record, inFirstSector, inFirstSector + Sectors.BYTES, (byte) 0);

    assertThat(isTorn(record, inFirstSector)).isTrue();
  }

  private static byte[] record(int bodyBytes) {
    byte[] frame = new Frame(bodyBytes, 1, 2, 3, 4).encode();
    byte[] record = Arrays.copyOf(frame, Frame.BYTES + bodyBytes);
    Arrays.fill(record, Frame.BYTES, record.length, (byte) 'x');
    return record;
  }

  private static boolean isTorn(byte[] record, int inFirstSector) throws IOException {
    ByteArrayInputStream in = new ByteArrayInputStream(record);
    return TornRecord.lacksFrame(in.readNBytes(Frame.BYTES), Sectors.BYTES - inFirstSector, in);
  }
}
