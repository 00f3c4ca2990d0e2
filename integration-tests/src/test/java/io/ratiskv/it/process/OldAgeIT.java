package io.ratiskv.it.process;

import io.ratiskv.testing.BeforeRelease;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The short form of the quiet run of {@code SoakIT}. Tiny heaps make the servers age faster. */
@BeforeRelease
@Timeout(900)
class OldAgeIT {
  @Test
  void serversOutliveMoreSingleWritesThanTheirHeapsCouldHold() throws Exception {
    QuietRun.run(27_000, 28);
  }
}
