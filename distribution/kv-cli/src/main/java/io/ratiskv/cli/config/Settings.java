package io.ratiskv.cli.config;

import io.ratiskv.cli.console.Suggestion;
import io.ratiskv.cli.console.Windows;
import io.ratiskv.protocol.TypedText;
import io.ratiskv.service.security.TextFile;
import java.io.File;
import java.io.IOException;
import java.io.StringReader;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.IDefaultValueProvider;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/**
 * Resolves each {@link Setting} from the command line, then the environment, then the file named by
 * {@code --config} or {@code KV_CONFIG}. Values that are not on the command line reach picocli as
 * defaults. An empty variable counts as unset.
 */
public final class Settings implements IDefaultValueProvider {
  private static final String PREFIX = "KV_";

  /**
   * {@code KV_} variables that are not settings: the launcher's, and those set by {@code kv lock}.
   */
  private static final Set<String> OTHER_VARIABLES =
      Set.of("KV_DEBUG", "KV_JAVA_OPTS", "KV_SERVER_JAVA_OPTS", "KV_LOCK_KEY", "KV_LOCK_TOKEN");

  /**
   * Matches the {@code NAME=value} pairs that Kubernetes and Docker inject for a service or linked
   * container named {@code kv} or {@code kv-*}. They are not settings.
   */
  private static final Pattern LINK =
      Pattern.compile(
          "KV_(\\w+_)?(SERVICE_HOST=.*|SERVICE_PORT(_\\w+)?=\\d*|PORT(_\\w+)?=(tcp|udp|sctp)://.*"
              + "|PORT_\\d+_(TCP|UDP|SCTP)_\\w+=.*|NAME=/.*/.*|ENV_\\w+=.*)",
          Pattern.DOTALL);

  private static final Pattern COMMENT = Pattern.compile("\\s#");

  /** The values found so far, by setting name. */
  private final Map<String, Found> found = new TreeMap<>();

  private @Nullable String problem;

  /** A setting's value and its source: an option, an environment variable or a file. */
  public record Found(String value, String origin) {
    public boolean isTyped() {
      return origin.startsWith("--");
    }
  }

  /** Reads the settings in the environment. Errors are reported later, by {@link #check}. */
  public Settings(Map<String, String> environment) {
    environment.forEach((variable, value) -> {
      if (isSetting(variable, value) && !TypedText.strip(value).isEmpty()) {
        String name = variable.substring(PREFIX.length()).toLowerCase(Locale.ROOT);
        add(name.replace('_', '-'), value, variable);
      }
    });
  }

  /**
   * Reads the settings on the command line and in the settings file. Returns the arguments with
   * each setting's value normalized.
   */
  public String[] read(CommandLine kv, String... arguments) {
    Map<String, OptionSpec> settings = of(kv);
    String[] normalized = arguments.clone();
    for (int i = 0; i < normalized.length && !normalized[i].equals("--"); i++) {
      String[] parts = normalized[i].split("=", 2);
      OptionSpec option = parts[0].startsWith("--") ? settings.get(parts[0].substring(2)) : null;
      if (option != null && parts.length == 2) {
        normalized[i] = parts[0] + "=" + typed(parts[0], parts[1]);
      } else if (option != null && option.arity().max() > 0 && i + 1 < normalized.length) {
        i++;
        normalized[i] = typed(parts[0], normalized[i]);
      } else if (option != null) {
        typed(parts[0], "true");
      }
    }
    Found file = found.get("config");
    if (file != null && !file.value().isEmpty()) {
      readFile(file.value());
    }
    return normalized;
  }

  private String typed(String option, String value) {
    Found typed = new Found(normalized(option, value), option);
    found.put(option.substring(2), typed);
    return used(typed);
  }

  private void readFile(String file) {
    Properties lines =
        new Properties() {
          @Override
          public synchronized @Nullable Object put(Object typed, Object value) {
            String key = TypedText.strip((String) typed);
            if (containsKey(key)) {
              throw new IllegalArgumentException("duplicate setting '" + key + "'");
            }
            return super.put(key, value);
          }
        };
    try {
      String text = TextFile.read(Path.of(file));
      if (Windows.IS_CURRENT) {
        Windows.checkSettings(text);
      }
      lines.load(new StringReader(text));
    } catch (IOException e) {
      problem = "--config: " + e.getMessage();
    } catch (IllegalArgumentException e) {
      problem = "--config: cannot read " + file + ": " + e.getMessage();
    }
    if (lines.containsKey("config")) {
      problem = file + ": 'config' cannot be set in the configuration file";
    }
    lines.stringPropertyNames().forEach(name -> add(name, lines.getProperty(name), file));
  }

  /** Records a value, unless a source with higher precedence has already set it. */
  private void add(String name, String value, String origin) {
    if (!found.containsKey(name)) {
      String normalized = normalized(origin, unquote(value));
      if (COMMENT.matcher(normalized).find()) {
        String is = ": the value of " + name + " is [" + normalized + "]; ";
        problem = origin + is + "move the comment to a separate line";
      }
      found.put(name, new Found(normalized, origin));
    }
  }

  /** Removes enclosing quotes, which {@code docker --env-file} and Java properties files keep. */
  private static String unquote(String value) {
    String text = value.strip();
    int last = text.length() - 1;
    return last > 0 && text.charAt(0) == text.charAt(last) && "\"'".indexOf(text.charAt(0)) >= 0
        ? text.substring(1, last)
        : text;
  }

  /**
   * Strips whitespace and invisible characters from both ends of a value, unless the value names an
   * existing file or directory.
   */
  private String normalized(String origin, String value) {
    if (value.contains("PRIVATE KEY-----")) {
      // Drop the value, or later error messages would print the key.
      problem = origin + ": expected a file name, but got the contents of a private key";
      return "";
    }
    return new File(value).exists() ? value : TypedText.strip(value);
  }

  /**
   * Returns the value of a setting that the running command uses, and records an error for {@link
   * #check} if it contains invisible characters. Unused settings are not checked, because they may
   * name a directory on another machine.
   */
  private String used(Found setting) {
    if (!new File(setting.value()).exists()) {
      try {
        TypedText.check(setting.value());
      } catch (IllegalArgumentException e) {
        problem = setting.origin() + ": " + e.getMessage();
      }
    }
    return setting.value();
  }

  private static boolean isSetting(String variable, String value) {
    return variable.startsWith(PREFIX)
        && !OTHER_VARIABLES.contains(variable)
        && !LINK.matcher(variable + "=" + value).matches();
  }

  /** Removes all settings from the environment of a child process. */
  public static void clear(Map<String, String> environment) {
    environment.entrySet().removeIf(each -> isSetting(each.getKey(), each.getValue()));
  }

  /**
   * Returns the value found for a setting; empty if it is unset or the argument is not a setting.
   */
  public Optional<Found> find(@Nullable ArgSpec argument) {
    return argument instanceof OptionSpec option && isSetting(option)
        ? Optional.ofNullable(found.get(name(option)))
        : Optional.empty();
  }

  @Override
  public @Nullable String defaultValue(ArgSpec argument) {
    // Skip command-line values: picocli sets a given flag to the opposite of its default.
    Optional<String> value = find(argument).filter(it -> !it.isTyped()).map(this::used);
    boolean isData = argument instanceof OptionSpec option && name(option).equals("data");
    return (isData ? value.map(DataPath::asDefault) : value).orElse(null);
  }

  private static boolean isSetting(OptionSpec option) {
    return option.userObject() instanceof Field field
        && (field.isAnnotationPresent(Setting.class)
            || field.getDeclaringClass().isAnnotationPresent(Setting.class));
  }

  /** Returns the setting's name in the settings file. */
  public static String name(OptionSpec option) {
    return option.longestName().substring(2);
  }

  /** Returns the name of the setting's environment variable. */
  public static String variable(OptionSpec option) {
    return PREFIX + name(option).toUpperCase(Locale.ROOT).replace('-', '_');
  }

  /**
   * Returns the settings of a command and its subcommands, by name. If several have the same name,
   * the first is used.
   */
  public static Map<String, OptionSpec> of(CommandLine command) {
    Map<String, OptionSpec> settings = new TreeMap<>();
    command.getCommandSpec().options().stream()
        .filter(Settings::isSetting)
        .forEach(option -> settings.putIfAbsent(name(option), option));
    command.getSubcommands().values().forEach(sub -> of(sub).forEach(settings::putIfAbsent));
    return settings;
  }

  /**
   * Rejects an unreadable settings file, values that contain comments or invisible characters, and
   * names that are not a setting of any command. A misspelled setting would otherwise silently keep
   * its default.
   *
   * @param command the invoked command
   * @param all supplies the full command tree, which is slow to build
   * @throws ParameterException naming the problem and, for an unknown setting, a similar name
   */
  public void check(CommandLine command, Supplier<CommandLine> all) {
    if (problem != null) {
      throw new ParameterException(command, problem);
    }
    if (of(command).keySet().containsAll(found.keySet())) {
      return;
    }
    Set<String> names = of(all.get()).keySet();
    for (String name : found.keySet()) {
      if (!names.contains(name)) {
        String near =
            Suggestion.of(name, names).map(it -> "; did you mean '" + it + "'?").orElse("");
        throw new ParameterException(
            command, found.get(name).origin() + ": unknown setting '" + name + "'" + near);
      }
    }
  }
}
