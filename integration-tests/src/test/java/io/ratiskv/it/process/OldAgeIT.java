package io.ratiskv.it.process;

import io.ratiskv.testing.BeforeRelease;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The short form of the quiet run of {@code SoakIT}. Tiny heaps make the servers age faster. */
@BeforeRelease
class OldAgeIT {
  @Test
  @Timeout(900)
  void serversOutliveMoreSingleWritesThanTheirHeapsCouldHold() throws Exception {
    QuietRun.run(27_000, 28);
  }
}
