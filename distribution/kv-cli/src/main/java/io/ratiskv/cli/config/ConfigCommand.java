package io.ratiskv.cli.config;

import static java.util.Objects.requireNonNull;

import io.ratiskv.cli.config.Settings.Found;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.server.monitor.Json;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

@Command(
    name = "config",
    header = "Shows the effective settings and their sources.",
    description = {
      "Accepts all settings. Specify a setting as an option (--snapshot-log-bytes), as an"
          + " environment variable (KV_SNAPSHOT_LOG_BYTES), or in the file named by --config or"
          + " KV_CONFIG (snapshot-log-bytes = 256MiB). Options override variables, and variables"
          + " override the file.",
      "An unknown setting in the file, or an unknown variable that starts with KV_, is an error."
          + " Sizes are in bytes or have a unit (64KiB, 256MiB, 1GiB). Durations require a unit"
          + " (500ms, 10s, 2m, 1h)."
    },
    footer = {"", "Example:", "  kv config --config /etc/ratis-kv/kv.properties --id n1"})
public final class ConfigCommand implements Callable<Integer> {
  private static final String SNAPSHOT_ENTRIES_NOTE =
      "A server with a small heap lowers the default of the setting above, and takes snapshots sooner."
          + " A value that you set is never lowered, even if it equals the default.";

  private final Shell shell;
  private final Settings settings;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Option(names = "--json", description = "Print each setting as a JSON object, one per line.")
  private boolean json;

  public ConfigCommand(Shell shell, Settings settings) {
    this.shell = shell;
    this.settings = settings;
  }

  /**
   * Adds the settings of all commands to {@code kv config} as options. If several commands have a
   * setting with the same name, the option of {@code kv server} is used.
   */
  public static void addSettings(CommandSpec config, CommandLine kv) {
    Map<String, OptionSpec> options =
        Settings.of(requireNonNull(kv.getSubcommands().get("server")));
    Settings.of(kv).forEach(options::putIfAbsent);
    options.values().forEach(option -> config.addOption(OptionSpec.builder(option).build()));
  }

  @Override
  public Integer call() {
    Map<String, Found> rows = new LinkedHashMap<>();
    if (!json) {
      rows.put("SETTING", new Found("VALUE", "FROM"));
    }
    Settings.of(spec.commandLine()).forEach((name, option) -> rows.put(name, effective(option)));
    rows.remove("config"); // Not listed, because it only names the file.
    int names = width(rows.keySet().stream());
    int origins = width(rows.values().stream().map(Found::origin));
    // Values may be long, so they are in the last column.
    String format = "%-" + names + "s  %-" + origins + "s  %s%n";
    rows.forEach((name, found) -> {
      if (json) {
        Json object = new Json().put("setting", name).put("from", found.origin());
        shell.out().println(object.put("value", found.value()));
      } else {
        shell.out().printf(format, name, found.origin(), found.value());
        if (name.equals("snapshot-entries")) {
          // With this source, a script that lists the changed settings skips the note.
          shell.out().printf(format, "#", "default", SNAPSHOT_ENTRIES_NOTE);
        }
      }
    });
    shell.flush();
    return ExitCode.DONE.number();
  }

  private static int width(Stream<String> column) {
    return column.mapToInt(String::length).max().orElse(0);
  }

  private Found effective(OptionSpec option) {
    String standard = option.defaultValue() == null ? "-" : option.defaultValue();
    return settings.find(option).orElse(new Found(standard, "default"));
  }
}
