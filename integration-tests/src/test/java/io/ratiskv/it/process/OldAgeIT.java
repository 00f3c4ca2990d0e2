package io.ratiskv.it.process;

import io.ratiskv.testing.BeforeRelease;
import org.junit.jupiter.api.Test;

/** The short form of the quiet run of {@code SoakIT}. Tiny heaps make the servers age faster. */
@BeforeRelease
class OldAgeIT {
  @Test
  void serversOutliveMoreSingleWritesThanTheirHeapsCouldHold() throws Exception {
    QuietRun.run(27_000, 28);
  }
}
