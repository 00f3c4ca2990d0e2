package io.ratiskv.cli.config;

import io.ratiskv.cli.console.Suggestion;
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
 * The {@link Setting}s in force: from the command line, else from the environment, else from the
 * file that {@code --config} or {@code KV_CONFIG} names. Gives picocli those that are not on the
 * command line. An empty variable counts as one that isn't set.
 */
public final class Settings implements IDefaultValueProvider {
  private static final String PREFIX = "KV_";

  /** Variables of the launcher, and those that {@code kv lock} sets. */
  private static final Set<String> OTHER_VARIABLES =
      Set.of("KV_DEBUG", "KV_JAVA_OPTS", "KV_LOCK_KEY", "KV_LOCK_TOKEN");

  /**
   * Variables, with their values, that Kubernetes and Docker set in each process beside a service
   * or a linked container whose name is kv or begins with kv-.
   */
  private static final Pattern LINK =
      Pattern.compile(
          "KV_(\\w+_)?(SERVICE_HOST=.*|SERVICE_PORT(_\\w+)?=\\d*|PORT(_\\w+)?=(tcp|udp|sctp)://.*"
              + "|PORT_\\d+_(TCP|UDP|SCTP)_\\w+=.*|NAME=/.*/.*|ENV_\\w+=.*)",
          Pattern.DOTALL);

  private static final Pattern COMMENT = Pattern.compile("\\s#");

  /** By the names of the settings. */
  private final Map<String, Found> found = new TreeMap<>();

  private @Nullable String problem;

  /** A value, and the option, the variable or the file that it comes from. */
  public record Found(String value, String origin) {
    public boolean isTyped() {
      return origin.startsWith("--");
    }
  }

  /** Reads the environment. {@link #check} reports what is wrong there, and in the file. */
  public Settings(Map<String, String> environment) {
    environment.forEach(
        (variable, value) -> {
          if (isSetting(variable, value) && !TypedText.strip(value).isEmpty()) {
            String name = variable.substring(PREFIX.length()).toLowerCase(Locale.ROOT);
            add(name.replace('_', '-'), value, variable);
          }
        });
  }

  /** Reads a command line, and the file. Returns the line with its settings as they were meant. */
  public String[] read(CommandLine kv, String... arguments) {
    Map<String, OptionSpec> settings = of(kv);
    String[] meant = arguments.clone();
    for (int i = 0; i < meant.length && !meant[i].equals("--"); i++) {
      String[] parts = meant[i].split("=", 2);
      OptionSpec option = parts[0].startsWith("--") ? settings.get(parts[0].substring(2)) : null;
      if (option != null && parts.length == 2) {
        meant[i] = parts[0] + "=" + typed(parts[0], parts[1]);
      } else if (option != null && option.arity().max() > 0 && i + 1 < meant.length) {
        i++;
        meant[i] = typed(parts[0], meant[i]);
      } else if (option != null) {
        typed(parts[0], "true");
      }
    }
    Found file = found.get("config");
    if (file != null && !file.value().isEmpty()) {
      readFile(file.value());
    }
    return meant;
  }

  private String typed(String option, String value) {
    Found typed = new Found(meant(option, value), option);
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
      lines.load(new StringReader(TextFile.read(Path.of(file))));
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

  /** Unless something that takes precedence has it. */
  private void add(String name, String value, String origin) {
    if (!found.containsKey(name)) {
      String meant = meant(origin, unquote(value));
      if (COMMENT.matcher(meant).find()) {
        String is = ": the value of " + name + " is [" + meant + "]; ";
        problem = origin + is + "move the comment to a separate line";
      }
      found.put(name, new Found(meant, origin));
    }
  }

  /** {@code docker --env-file} leaves quotes in a value, and so does Java in its files. */
  private static String unquote(String value) {
    String text = value.strip();
    int last = text.length() - 1;
    return last > 0 && text.charAt(0) == text.charAt(last) && "\"'".indexOf(text.charAt(0)) >= 0
        ? text.substring(1, last)
        : text;
  }

  /**
   * A value without blanks at its ends, also those that nobody sees. But what names a file or
   * folder that is there stays as it is.
   */
  private String meant(String origin, String value) {
    if (value.contains("PRIVATE KEY-----")) {
      // Other messages would show it.
      problem = origin + ": expected a file name, but got the contents of a private key";
      return "";
    }
    return new File(value).exists() ? value : TypedText.strip(value);
  }

  /**
   * The value of a setting that the command has: {@link #check} refuses characters in it that
   * nobody sees. Others may name a folder of another machine.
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

  /** What was found of a setting; empty for other arguments. */
  public Optional<Found> find(@Nullable ArgSpec argument) {
    return argument instanceof OptionSpec option && isSetting(option)
        ? Optional.ofNullable(found.get(name(option)))
        : Optional.empty();
  }

  @Override
  public @Nullable String defaultValue(ArgSpec argument) {
    // A flag that is typed becomes the opposite of its default.
    return find(argument).filter(it -> !it.isTyped()).map(this::used).orElse(null);
  }

  private static boolean isSetting(OptionSpec option) {
    return option.userObject() instanceof Field field
        && (field.isAnnotationPresent(Setting.class)
            || field.getDeclaringClass().isAnnotationPresent(Setting.class));
  }

  /** The name in the file. */
  public static String name(OptionSpec option) {
    return option.longestName().substring(2);
  }

  /** The environment variable. */
  public static String variable(OptionSpec option) {
    return PREFIX + name(option).toUpperCase(Locale.ROOT).replace('-', '_');
  }

  /** The settings of a command and of those below it, by name; of several, the first counts. */
  public static Map<String, OptionSpec> of(CommandLine command) {
    Map<String, OptionSpec> settings = new TreeMap<>();
    command.getCommandSpec().options().stream()
        .filter(Settings::isSetting)
        .forEach(option -> settings.putIfAbsent(name(option), option));
    command.getSubcommands().values().forEach(sub -> of(sub).forEach(settings::putIfAbsent));
    return settings;
  }

  /**
   * Refuses a file that can't be read, comments in values, characters in them that nobody sees, and
   * names that are no setting of any command.
   *
   * @param command the one that was called
   * @param all the program with all of its commands, which takes long to make
   * @throws ParameterException naming it, and the setting that may have been meant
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
