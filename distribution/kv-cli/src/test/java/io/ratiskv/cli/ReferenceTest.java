package io.ratiskv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.config.Settings;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.data.DataCommand.Clients;
import io.ratiskv.cli.reference.ReferencePages;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/**
 * Checks that the reference pages match the picocli options. With {@code -Dreference.update=true}
 * it rewrites them first. The text above a page's marker is handwritten and is kept.
 */
class ReferenceTest {
  private static final Path DOCS = Path.of("../../docs/reference");
  private static final String MARKER =
      "<!-- ReferenceTest generates the rest of this page from the help texts. Do not edit it. -->\n";
  private static final String UPDATE =
      "mvn test -pl :kv-cli -am -Dtest=ReferenceTest"
          + " -Dsurefire.failIfNoSpecifiedTests=false -Dreference.update=true";

  private static final Shell SHELL =
      new Shell(
          InputStream.nullInputStream(), System.out, System.err, Map.of(), false, false, "kv");
  private static final CommandLine KV = new Kv(SHELL, new Clients()).withAllCommands();

  private final ReferencePages pages = new ReferencePages(KV.getCommandSpec());

  @Test
  void theSettingsPageIsUpToDateAndListsEverySetting() throws IOException {
    String page = assertUpToDate("settings.md", pages.settings());

    assertThat(Settings.of(KV).values())
        .isNotEmpty()
        .allSatisfy(setting -> assertThat(page).contains("| `" + Settings.variable(setting) + "`"));
  }

  @Test
  void theCommandsPageIsUpToDateAndListsEveryCommand() throws IOException {
    String page = assertUpToDate("commands.md", pages.commands());

    assertThat(KV.getSubcommands().keySet())
        .isNotEmpty()
        .allSatisfy(command -> assertThat(page).contains("\n## kv " + command + "\n"));
  }

  private static String assertUpToDate(String name, String generated) throws IOException {
    Path file = DOCS.resolve(name);
    String page = Files.readString(file).replace("\r\n", "\n");
    assertThat(page).as("the marker in docs/reference/%s", name).containsOnlyOnce(MARKER);
    String expected = page.substring(0, page.indexOf(MARKER)) + MARKER + generated;
    if (Boolean.getBoolean("reference.update")) {
      Files.writeString(file, expected);
      return expected;
    }
    assertThat(page)
        .withFailMessage(
            "docs/reference/%s is out of date. Change the help text in the source, not the page, and"
                + " regenerate the page with:%n  %s",
            name, UPDATE)
        .isEqualTo(expected);
    return page;
  }
}
