package io.ratiskv.cli;

import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
    name = "completion",
    header = "Prints a shell completion script.",
    description = "Generates completions of commands and options for bash, zsh or fish.",
    footer = {
      "",
      "In ~/.bashrc:",
      "  eval \"$(kv completion bash)\"",
      "In ~/.zshrc, after compinit:",
      "  source <(kv completion zsh)",
      "For fish:",
      "  kv completion fish > ~/.config/fish/completions/kv.fish"
    })
final class CompletionCommand implements Callable<Integer> {
  private enum Script {
    bash,
    zsh,
    fish
  }

  private final Shell shell;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Parameters(paramLabel = "SHELL", description = "bash, zsh or fish.")
  private Script script = Script.bash;

  CompletionCommand(Shell shell) {
    this.shell = shell;
  }

  @Override
  public Integer call() {
    CommandLine kv = spec.parent().commandLine();
    // The bash script also serves zsh: picocli enables zsh's bash compatibility in it.
    shell.say(script == Script.fish ? fish(kv) : AutoComplete.bash("kv", kv));
    return ExitCode.DONE.number();
  }

  private static String fish(CommandLine kv) {
    StringBuilder lines = new StringBuilder("complete -c kv -f -n __fish_use_subcommand\n");
    for (Map.Entry<String, CommandLine> sub : kv.getSubcommands().entrySet()) {
      CommandSpec command = sub.getValue().getCommandSpec();
      String[] header = command.usageMessage().header();
      lines.append(fish("-f -n __fish_use_subcommand -a " + sub.getKey(), header));
      for (OptionSpec option : command.options()) {
        StringBuilder names = new StringBuilder();
        for (String name : option.names()) {
          names.append(name.startsWith("--") ? " -l " : " -s ").append(name.replaceFirst("-+", ""));
        }
        String value = option.arity().max() > 0 ? " -r" : "";
        String condition = "-n '__fish_seen_subcommand_from " + sub.getKey() + "'";
        if (!option.hidden()) {
          lines.append(fish(condition + names + value, option.description()));
        }
      }
    }
    return lines.toString().stripTrailing();
  }

  private static String fish(String what, String[] description) {
    String text = description.length == 0 ? "" : description[0];
    String quoted = text.replace("\\", "\\\\").replace("'", "\\'");
    return "complete -c kv " + what + " -d '" + quoted + "'\n";
  }
}
