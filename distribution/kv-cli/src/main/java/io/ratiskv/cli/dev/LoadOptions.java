package io.ratiskv.cli.dev;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.Count;
import io.ratiskv.cli.console.DurationConverter;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.protocol.Limits;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code kv bench} that define the workload, its rate and its duration. */
final class LoadOptions {
  /** Bounded because the workload needs a few bytes of memory per key. */
  private static final int MAX_KEYS = 100_000_000;

  @Option(
      names = "--mix",
      paramLabel = "KIND=WEIGHT,...",
      description =
          "Operation mix: put, get, append, delete, increment, cas (a get followed by a put"
              + " conditional on its version), scan (100 entries). Default: ${DEFAULT-VALUE}.")
  String mix = "put";

  @Option(
      names = "--keys",
      paramLabel = "NUMBER",
      description =
          "Number of keys, from 1 to 100000000. They are preloaded if the mix includes gets"
              + " or scans. Default: 10000.")
  int keys = 10_000;

  @Option(
      names = "--zipfian",
      description = "Choose keys from a Zipfian distribution, as YCSB does, instead of uniformly.")
  boolean zipfian;

  @Option(
      names = "--value",
      paramLabel = "BYTES",
      description = "Value size in bytes, from 0 to 1048576. Default: ${DEFAULT-VALUE}.")
  int value = 128;

  @Option(
      names = "--connections",
      paramLabel = "NUMBER",
      description =
          "Number of clients, each with its own session and connection; from 1 to 10000."
              + " Default: ${DEFAULT-VALUE}.")
  int connections = 3;

  @Option(
      names = "--outstanding",
      paramLabel = "NUMBER",
      description =
          "Maximum calls in flight per client, from 1 to 16384. Default: 16, or 4096 with"
              + " --rate, where further calls are queued.")
  @Nullable Integer outstanding;

  @Option(
      names = "--rate",
      paramLabel = "NUMBER",
      description =
          "Target operations per second across all clients, from 1 to 10000000. Default:"
              + " closed loop.")
  @Nullable Integer rate;

  @Option(
      names = "--warm",
      paramLabel = "TIME",
      converter = DurationConverter.class,
      description = "Warm-up time before the measurement. Default: 5s.")
  Duration warm = Duration.ofSeconds(5);

  @Option(
      names = "--time",
      paramLabel = "TIME",
      converter = DurationConverter.class,
      description = "Duration of the measurement. Default: 10s.")
  Duration time = Duration.ofSeconds(10);

  int outstanding() {
    return outstanding != null ? outstanding : rate == null ? 16 : 4096;
  }

  /**
   * Validates the options and returns the workload that they define.
   *
   * @throws CommandException naming the invalid option
   */
  Workload workload() {
    require(keys, 1, MAX_KEYS, "--keys");
    require(value, 0, Limits.MAX_VALUE_BYTES, "--value");
    require(rate == null ? 1 : rate, 1, 10_000_000, "--rate");
    require(outstanding(), 1, 16_384, "--outstanding");
    require(connections, 1, 10_000, "--connections");
    try {
      return new Workload(mix, keys, zipfian, value);
    } catch (IllegalArgumentException e) {
      throw new CommandException(ExitCode.USAGE, "--mix: " + e.getMessage(), e);
    }
  }

  static void require(int number, int least, int most, String option) {
    if (number < least || number > most) {
      throw new CommandException(
          ExitCode.USAGE,
          option + " must be between " + least + " and " + most + ", got " + number);
    }
  }

  /** Describes the concurrency or the fixed rate. */
  @Override
  public String toString() {
    return rate == null
        ? connections + " x " + outstanding() + " outstanding"
        : rate + " a second on " + Count.of(connections, "connection");
  }
}
