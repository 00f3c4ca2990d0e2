package io.ratiskv.cli.reference;

import static io.ratiskv.cli.reference.Markdown.code;
import static io.ratiskv.cli.reference.Markdown.prose;
import static java.util.stream.Collectors.joining;

import io.ratiskv.cli.config.ConfigCommand;
import io.ratiskv.cli.config.Settings;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/**
 * Generates the tables and sections of {@code docs/reference/settings.md} and {@code
 * docs/reference/commands.md}. It reads picocli's model instead of its rendered help, so the
 * terminal does not affect the result.
 */
public final class ReferencePages {
  private static final String DEFAULT = "Default: ";
  private static final List<String> SETTING_TITLES =
      List.of("Name in the file", "Option", "Environment variable", "Default", "Meaning");
  private static final List<String> OPTION_TITLES = List.of("Argument or option", "Meaning");

  /** All commands in the order of {@code kv help}, each followed by its subcommands. */
  private final List<CommandSpec> commands;

  public ReferencePages(CommandSpec kv) {
    commands = descendants(kv).toList();
  }

  private static Stream<CommandSpec> descendants(CommandSpec parent) {
    return parent.subcommands().values().stream()
        .map(sub -> sub.getCommandSpec())
        .flatMap(sub -> Stream.concat(Stream.of(sub), descendants(sub)));
  }

  /** Returns the generated part of the settings page. Hidden settings are included. */
  public String settings() {
    Markdown page = new Markdown();
    for (OptionGroup group : OptionGroup.values()) {
      if (group.isSettings) {
        List<CommandSpec> users = commandsWith(group::contains);
        page.block("## " + group.title);
        page.block(
            "Used by " + users.stream().map(ReferencePages::name).collect(joining(", ")) + ".");
        page.table(SETTING_TITLES, settingRows(users.get(0), group::contains));
      }
    }
    Predicate<OptionSpec> isElsewhere =
        option -> OptionGroup.of(option).filter(group -> group.isSettings).isPresent();
    page.block("## Settings of individual commands");
    for (CommandSpec command : commands) {
      List<List<String>> rows = settingRows(command, isElsewhere.negate());
      if (!rows.isEmpty()) {
        page.block(links(List.of(command), "commands.md") + ":");
        page.table(SETTING_TITLES, rows);
      }
    }
    return page.toString();
  }

  private static List<List<String>> settingRows(CommandSpec command, Predicate<OptionSpec> filter) {
    Collection<OptionSpec> settings = Settings.of(command.commandLine()).values();
    return options(command)
        .filter(filter.and(settings::contains))
        .map(ReferencePages::settingRow)
        .toList();
  }

  /** Returns a setting's table row, with the help text's closing "Default:" in its own column. */
  private static List<String> settingRow(OptionSpec setting) {
    String[] help = prose(setting.description()).split(DEFAULT, 2);
    String name = Settings.name(setting);
    return List.of(
        name.equals("config") ? "not allowed" : code(name),
        code(syntax(setting)),
        code(Settings.variable(setting)),
        defaultOf(setting, help.length == 2 ? help[1].replaceFirst("\\.$", "") : "none"),
        help[0].strip());
  }

  private static String defaultOf(OptionSpec setting, String described) {
    String value = setting.arity().max() == 0 ? "false" : setting.defaultValue();
    return value == null || value.isEmpty() ? described : code(value);
  }

  /** Returns the generated part of the commands page. Hidden options are internal and omitted. */
  public String commands() {
    Markdown page = new Markdown();
    page.table(
        List.of("Command", "Purpose"),
        commands.stream()
            .map(each -> List.of(links(List.of(each), ""), prose(each.usageMessage().header())))
            .toList());
    commands.forEach(command -> describe(command, page));
    page.block("## Shared options");
    for (OptionGroup group : OptionGroup.values()) {
      if (!group.isSettings) {
        List<CommandSpec> users = commandsWith(group::contains);
        page.block("### " + group.title);
        page.block("Used by " + links(users, "") + ".");
        page.table(OPTION_TITLES, optionRows(users.get(0), group::contains));
      }
    }
    return page.toString();
  }

  private static void describe(CommandSpec command, Markdown page) {
    page.block((command.parent().parent() == null ? "## " : "### ") + command.qualifiedName());
    page.block(prose(command.usageMessage().header()));
    page.codeBlock(List.of(usage(command)));
    Arrays.stream(command.usageMessage().description())
        .map(Markdown::prose)
        .filter(paragraph -> !paragraph.isEmpty())
        .forEach(page::block);

    List<List<String>> rows = new ArrayList<>();
    for (PositionalParamSpec parameter : command.positionalParameters()) {
      rows.add(List.of(code(parameter.paramLabel()), prose(parameter.description())));
    }
    rows.addAll(optionRows(command, option -> OptionGroup.of(option).isEmpty()));
    page.table(OPTION_TITLES, rows);

    String shared =
        options(command)
            .flatMap(option -> OptionGroup.of(option).stream())
            .distinct()
            .sorted(
                Comparator.comparing((OptionGroup group) -> group.isSettings)
                    .thenComparing(OptionGroup::compareTo))
            .map(OptionGroup::link)
            .collect(joining(", "));
    if (!shared.isEmpty()) {
      page.block("Also accepts: " + shared + ".");
    }
    List<String> examples =
        Arrays.stream(command.usageMessage().footer()).filter(line -> !line.isEmpty()).toList();
    if (!examples.isEmpty()) {
      page.codeBlock(examples);
    }
  }

  private static List<List<String>> optionRows(CommandSpec command, Predicate<OptionSpec> filter) {
    return options(command)
        .filter(option -> !option.hidden() && filter.test(option))
        .map(option -> List.of(code(syntax(option)), prose(option.description())))
        .toList();
  }

  private static String usage(CommandSpec command) {
    List<String> words = new ArrayList<>(List.of(command.qualifiedName()));
    options(command).filter(OptionSpec::required).forEach(option -> words.add(syntax(option)));
    if (options(command).anyMatch(option -> !option.required())) {
      words.add("[OPTIONS]");
    }
    for (PositionalParamSpec parameter : command.positionalParameters()) {
      String label = parameter.paramLabel() + (parameter.isMultiValue() ? "..." : "");
      words.add(parameter.arity().min() == 0 ? "[" + label + "]" : label);
    }
    if (!command.subcommands().isEmpty()) {
      words.add("COMMAND");
    }
    return String.join(" ", words);
  }

  private static String syntax(OptionSpec option) {
    String names = String.join(", ", option.names());
    if (option.arity().max() == 0) {
      return option.negatable() ? names.replace("--", "--[no-]") : names;
    }
    String label = option.paramLabel();
    return names + " " + (option.arity().min() == 0 ? "[" + label + "]" : label);
  }

  /**
   * Returns a command's options, sorted by name. Omits {@code --help}, which every command has, and
   * the copies of all settings that {@code kv config} has.
   */
  private static Stream<OptionSpec> options(CommandSpec command) {
    Collection<OptionSpec> copies =
        command.userObject() instanceof ConfigCommand
            ? Settings.of(command.commandLine()).values()
            : List.of();
    return command.options().stream()
        .filter(option -> !option.usageHelp() && !copies.contains(option))
        .sorted(Comparator.comparing(OptionSpec::longestName));
  }

  private List<CommandSpec> commandsWith(Predicate<OptionSpec> filter) {
    return commands.stream().filter(command -> options(command).anyMatch(filter)).toList();
  }

  private static String links(List<CommandSpec> commands, String file) {
    return commands.stream()
        .map(command -> Markdown.link(name(command), file, command.qualifiedName()))
        .collect(joining(", "));
  }

  private static String name(CommandSpec command) {
    return code(command.qualifiedName().substring("kv ".length()));
  }
}
