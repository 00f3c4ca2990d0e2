package io.ratiskv.cli.server;

import io.ratiskv.cli.config.Settings;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/**
 * The server settings from the settings file and the environment, for commands that print how to
 * start a new cluster. Derived from {@link ServerOptions}, so it covers every option.
 *
 * @param words the options and values that apply to every server
 * @param perHost the options that are set but host-specific, because they name a file or an address
 */
public record SharedSettings(List<String> words, List<String> perHost) {
  /**
   * Settings that are not copied. The command chooses the first four itself, and the contents of
   * the {@code config} file are copied individually.
   */
  private static final Set<String> REPLACED = Set.of("id", "servers", "data", "cluster", "config");

  private static final Set<String> PER_HOST_LABELS = Set.of("FILE", "DIR", "HOST:PORT");

  public static SharedSettings of(Settings settings) {
    List<String> words = new ArrayList<>();
    List<String> perHost = new ArrayList<>();
    for (OptionSpec option : Settings.of(new CommandLine(new ServerOptions())).values()) {
      String value = settings.find(option).map(Settings.Found::value).orElse("");
      if (value.isEmpty() || REPLACED.contains(Settings.name(option))) {
        continue;
      }
      if (PER_HOST_LABELS.contains(option.paramLabel())) {
        perHost.add(option.longestName());
      } else if (option.arity().max() > 0) {
        words.addAll(List.of(option.longestName(), value));
      } else if (Boolean.parseBoolean(value)) {
        words.add(option.longestName());
      }
    }
    return new SharedSettings(List.copyOf(words), List.copyOf(perHost));
  }
}
