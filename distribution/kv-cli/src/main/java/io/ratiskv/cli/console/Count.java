package io.ratiskv.cli.console;

/** Formats a count with a singular or plural noun, such as "1 key" or "2 keys". */
public final class Count {
  private Count() {}

  public static String of(long number, String thing) {
    return number + " " + thing + (number == 1 ? "" : "s");
  }
}
