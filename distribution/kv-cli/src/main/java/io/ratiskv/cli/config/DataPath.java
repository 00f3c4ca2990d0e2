package io.ratiskv.cli.config;

import java.io.File;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Keeps a {@code ${name}} in a data path from the environment or the settings file. picocli
 * replaces it with a variable's value, or with "null". Installations may rely on that, and a server
 * that changed its directory would start without its data.
 */
final class DataPath {
  private static final Pattern VARIABLE = Pattern.compile("\\$\\{[^}]*}");

  private DataPath() {}

  /**
   * Returns the path as a default value for picocli. It is taken literally if a name in it is no
   * variable, or a directory has that literal name; but never if the replaced path exists.
   */
  static String asDefault(String path) {
    int last = path.lastIndexOf("${");
    if (last < 0 || path.contains("$${") || exists(replaced(path))) {
      return path;
    }
    int end = path.indexOf('/', last);
    boolean isLiteral =
        exists(end < 0 ? path : path.substring(0, end))
            || VARIABLE.matcher(path).results().anyMatch(name -> replaced(name.group()) == null);
    return isLiteral ? path.replace("${", "$${") : path;
  }

  private static boolean exists(@Nullable String path) {
    return path != null && new File(path).exists();
  }

  /** Returns what picocli makes of a default value; null for a single undefined variable. */
  private static @Nullable String replaced(String text) {
    OptionSpec option = OptionSpec.builder("--text").defaultValue(text).build();
    CommandSpec.create().addOption(option);
    return option.defaultValue();
  }
}
