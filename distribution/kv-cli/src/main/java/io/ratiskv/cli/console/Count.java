package io.ratiskv.cli.console;

/** Formats a number of things. */
public final class Count {
  private Count() {}

  public static String of(long number, String thing) {
    return number + " " + thing + (number == 1 ? "" : "s");
  }
}
