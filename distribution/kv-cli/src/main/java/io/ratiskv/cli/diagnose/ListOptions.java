package io.ratiskv.cli.diagnose;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import picocli.CommandLine.Option;

/** The output options of all commands in this package. */
final class ListOptions {
  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Print at most this many rows of each list. Default: 20.")
  private int limit = 20;

  @Option(names = "--json", description = "Print one JSON object.")
  boolean json;

  int limit() {
    return atLeastOne("--limit", limit);
  }

  static int atLeastOne(String option, int value) {
    if (value < 1) {
      throw new CommandException(ExitCode.USAGE, option + " must be at least 1, got " + value);
    }
    return value;
  }
}
