package io.ratiskv.cli;

import java.util.LinkedHashMap;
import java.util.Map;
import picocli.CommandLine.Help;

/** The sections of the command list in {@code kv --help}, in their order. */
enum CommandGroup {
  DATA("Read and write data"),
  CLUSTER("Operate a cluster"),
  SERVERS("Run servers"),
  TOOLS("Tools");

  private final String title;

  CommandGroup(String title) {
    this.title = title;
  }

  /** Renders the command list, given the group of each command name. */
  static String list(Help help, Map<String, CommandGroup> groups) {
    StringBuilder text = new StringBuilder();
    for (CommandGroup group : values()) {
      Map<String, Help> commands = new LinkedHashMap<>(help.subcommands());
      commands.keySet().removeIf(name -> groups.get(name) != group);
      text.append("%n%s:%n%s".formatted(group.title, help.commandList(commands)));
    }
    return text.toString();
  }
}
