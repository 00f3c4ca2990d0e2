package io.ratiskv.statemachine.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LongStepsTest {
  private final List<String> lines = new ArrayList<>();
  private final LongSteps steps = new LongSteps(lines::add, Duration.ZERO);

  @Test
  void aStreamIsReportedUntilItIsClosedAndItsEstimateNeverFallsBelowItsProgress()
      throws IOException {
    try (InputStream in =
        steps.read("importing", 2 << 20, new ByteArrayInputStream(new byte[3 << 20]))) {
      assertThat(in.read(new byte[1 << 20])).isEqualTo(1 << 20);
      assertThat(steps.current()).isEqualTo(new LongSteps.Report("importing", 1 << 20, 2 << 20));
      assertThat(in.read(new byte[4 << 20])).isEqualTo(2 << 20);
      assertThat(in.read(new byte[1])).isEqualTo(-1);
    }

    assertThat(lines).containsExactly("importing: 1 of about 2 MiB", "importing: 3 of about 3 MiB");
    assertThat(steps.current()).isNull();
  }

  @Test
  void theOldestOfSeveralStepsIsReported() throws IOException {
    LongSteps.Step first = steps.begin("first", 5);
    steps.begin("second", 0).counting(OutputStream.nullOutputStream()).write(new byte[7]);
    assertThat(steps.current()).isEqualTo(new LongSteps.Report("first", 0, 5));

    first.close();

    assertThat(steps.current()).isEqualTo(new LongSteps.Report("second", 7, 0));
  }
}
