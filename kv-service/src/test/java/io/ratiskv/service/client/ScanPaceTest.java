package io.ratiskv.service.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests the throttling of scans. Each page takes one simulated millisecond. */
class ScanPaceTest {
  private static final long PAGE = 1_000_000;

  private long now = Long.MAX_VALUE - PAGE;
  private long writes;
  private double load = 0.8;
  private final Scans.Pace pace = new Scans.Pace(1, 4, () -> load, () -> now);

  /** Produces pages for one second, as fast as the throttle allows, and returns their number. */
  private int pagesInASecond(int writesForEach) {
    long end = now + 1_000 * PAGE;
    int pages = 0;
    while (now - end < 0) {
      now += PAGE;
      pages++;
      writes += writesForEach;
      now += Math.max(0, pace.delayNanos(PAGE, writes));
    }
    return pages;
  }

  @Test
  void scansUseTwoPercentOfACoreWhileWritesSaturateTheCpu() {
    pagesInASecond(1);
    assertThat(pagesInASecond(1)).isBetween(19, 21);
  }

  @Test
  void scansAreNotThrottledWithoutWrites() {
    pagesInASecond(0);
    assertThat(pagesInASecond(0)).isEqualTo(1_000);
  }

  @Test
  void scansAreNotThrottledWhileACoreIsIdle() {
    load = 0.7;
    pagesInASecond(1);
    assertThat(pagesInASecond(1)).isEqualTo(1_000);
  }

  @Test
  void aShortScanIsNotThrottledEvenDuringWrites() {
    pagesInASecond(0);
    for (int page = 0; page < 4; page++) {
      assertThat(pace.delayNanos(PAGE, ++writes)).isNotPositive();
    }
  }

  @Test
  void aLongPauseWithinAPageDelaysTheNextPageByAtMost100Milliseconds() {
    now += 500 * PAGE;
    assertThat(pace.delayNanos(500 * PAGE, ++writes)).isEqualTo(100 * PAGE);
  }
}
