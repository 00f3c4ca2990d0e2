package io.ratiskv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.testing.Slow;
import org.junit.jupiter.api.Test;

@Slow
class SelfTestTest {
  @Test
  void selftestSucceedsOnThisMachine() {
    Run run = Run.kv("selftest");
    assertThat(run.err()).isEmpty();
    assertThat(run.out()).endsWith("ok\n");
    assertThat(run.exitCode()).isZero();
  }
}
