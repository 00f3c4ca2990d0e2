package io.ratiskv.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.Run;
import io.ratiskv.testing.Slow;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Slow
class BenchCommandTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--mix remove | --mix: 'remove' is not one of put, get, append, delete, increment, cas,"
            + " scan",
        "--keys 0 | --keys must be between 1 and 100000000, got 0",
        "--value 1048577 | --value must be between 0 and 1048576, got 1048577",
        "--rate 0 | --rate must be between 1 and 10000000, got 0",
        "--outstanding 0 | --outstanding must be between 1 and 16384, got 0",
        "--connections 0 | --connections must be between 1 and 10000, got 0",
        "--start --server-count 0 | --server-count must be between 1 and 9, got 0",
        "--start --server-count 1 --slow-follower | --slow-follower requires at least two servers",
        "--time 0s | '0s' is not a positive duration",
        "--endpoints nowhere | --endpoints"
      })
  void benchRejectsInvalidOptions(String options, String message) {
    Run run = Run.kv(("bench " + options).split(" "));
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains(message);
    assertThat(run.out()).isEmpty();
  }
}
