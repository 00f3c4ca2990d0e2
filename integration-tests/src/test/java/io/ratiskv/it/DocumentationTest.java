package io.ratiskv.it;

import static java.util.stream.Collectors.toCollection;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that the links, files, classes and tests named in the documentation exist, and that its
 * commands can be pasted.
 */
class DocumentationTest {
  private static final Path ROOT = Path.of("..");
  private static final Set<String> NOT_SOURCES = Set.of("target", "node_modules");

  /** The pages whose commands run on a Linux host or in a container. */
  private static final Set<String> FOR_LINUX =
      Set.of("debian-package.md", "kubernetes.md", "off-site-backup.md");

  private static final Pattern LINK = Pattern.compile("]\\(([^)\\s]+)\\)");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.+)$");

  /** Matches a file or directory of the repository, without a wildcard. */
  private static final Pattern PATH =
      Pattern.compile(
          "`\\.?/?((?:kv-[a-z-]+|integration-tests|extensions|distribution|benchmarks|docs)"
              + "/[\\w./-]+)[` ]");

  /** Matches names such as {@code KvClient} or {@code KvClient.close}. */
  private static final Pattern CLASS =
      Pattern.compile("`([A-Z][a-z]+(?:[A-Z][a-z0-9]*)+)(?:\\.\\w+)?`");

  /** Matches test class names. Requiring a lowercase letter excludes {@code QUIT}. */
  private static final Pattern TEST = Pattern.compile("`(\\w*[a-z]\\w*(?:Test|IT))\\b");

  /** Matches a row of a table, except its header. The group is the first cell. */
  private static final Pattern ROW = Pattern.compile("(?m)^\\| ([^|]+) \\|.*$(?!\\n\\|-)");

  private static final Pattern WORD = Pattern.compile("[A-Z]\\w+");

  /** The names of all classes, and below them all capitalized words in the sources. */
  private static final Set<String> CLASSES = new HashSet<>();

  private static final Set<String> WORDS = new HashSet<>();

  @BeforeAll
  static void readSources() throws IOException {
    Files.walkFileTree(
        ROOT,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
            String name = folder.getFileName().toString();
            return !folder.equals(ROOT) && (name.startsWith(".") || NOT_SOURCES.contains(name))
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            String name = file.getFileName().toString();
            if (name.endsWith(".java")) {
              CLASSES.add(name.substring(0, name.length() - ".java".length()));
            }
            if (name.matches(".*\\.(java|proto|yml)")) {
              WORDS.addAll(found(WORD, 0, Files.readString(file)));
            }
            return FileVisitResult.CONTINUE;
          }
        });
  }

  static Stream<Path> pages() throws IOException {
    List<Path> pages = new ArrayList<>();
    for (String folder :
        List.of(
            "",
            "docs",
            "docs/internals",
            "docs/reference",
            "examples",
            "benchmarks",
            "integration-tests",
            "distribution/rehearsal",
            "distribution/monitoring/tests")) {
      try (Stream<Path> files = Files.list(ROOT.resolve(folder))) {
        files.filter(file -> file.toString().endsWith(".md")).forEach(pages::add);
      }
    }
    return pages.stream().sorted();
  }

  @ParameterizedTest
  @MethodSource("pages")
  void everyLinkOfAPageLeadsToAFileAndAHeading(Path page) throws IOException {
    Set<String> dead = new TreeSet<>();
    for (String link : found(LINK, 1, Files.readString(page))) {
      if (!link.matches("\\w+:.*")) {
        String[] parts = link.split("#", 2);
        Path target = parts[0].isEmpty() ? page : page.resolveSibling(parts[0]);
        if (!Files.exists(target) || (parts.length == 2 && !headings(target).contains(parts[1]))) {
          dead.add(link);
        }
      }
    }
    assertThat(dead).as("dead links in %s", page).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("pages")
  void everyFileClassAndTestThatAPageNamesExists(Path page) throws IOException {
    String text = Files.readString(page);
    Set<String> unknown = found(TEST, 1, text);
    unknown.removeAll(CLASSES);
    found(CLASS, 1, text).stream().filter(name -> !WORDS.contains(name)).forEach(unknown::add);
    found(PATH, 1, text).stream()
        .filter(path -> !path.contains("/target") && !Files.exists(ROOT.resolve(path)))
        .forEach(unknown::add);
    assertThat(unknown).as("named in %s, but not there", page).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("pages")
  void everyCommandOfAPageCanBePastedIntoZshOnAMac(Path page) throws IOException {
    List<String> commands = PastedCommands.inPage(Files.readString(page));
    boolean isForLinux = FOR_LINUX.contains(page.getFileName().toString());

    assertThat(PastedCommands.faults(commands, isForLinux)).as("in %s", page).isEmpty();
  }

  @Test
  void everyExampleInTheHelpCanBePastedIntoZshOnAMac() throws IOException {
    List<String> examples = new ArrayList<>();
    try (Stream<Path> files = Files.walk(ROOT.resolve("distribution/kv-cli/src/main/java"))) {
      for (Path file :
          files.filter(it -> it.toString().matches(".*(Kv|Commands?)\\.java")).toList()) {
        examples.addAll(PastedCommands.inHelp(Files.readString(file)));
      }
    }

    assertThat(examples).contains("kv put --help", "eval \"$(kv completion bash)\"");
    assertThat(PastedCommands.faults(examples, false)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "    ./kv dev # starts a cluster",
        "    kv status --watch      refresh continuously",
        "Run `curl 127.0.0.1:7201/kv/?watch`.",
        "Run `mvn test -Dtest=Plain*`.",
        "```sh\n# A comment\n```",
        "```sh\ncat << END\nEND\nsource <(kv completion bash)\n```",
        "```sh\neval \"$(kv completion zsh)\"\n```",
        "```console\n$ sed -i'' 's/a/b/' file\n```",
        "```console\n$ sed -E -i 's/a/b/' file\n```",
        "```console\n$ update \"$(kv member list | paste -sd,)\"\n```",
        "```console\n$ options='--ttl 1m'\n```",
        "```console\n$ kill $(jobs -p)\n```",
        "```console\n$ now=$(date -Iseconds)\n```"
      })
  void aCommandThatFailsOnAMacIsFound(String page) {
    assertThat(PastedCommands.faults(PastedCommands.inPage(page), false)).hasSize(1);
  }

  @Test
  void everyFailureOnThePageOfGuaranteesHasARowInTheTableOfTests() throws IOException {
    String page = Files.readString(ROOT.resolve("docs/guarantees.md"));
    String tests = Files.readString(ROOT.resolve("integration-tests/README.md"));
    List<String> failures =
        found(ROW, 1, section(page, "What happens if something fails")).stream()
            .map(name -> "[" + name + "](../docs/guarantees.md#what-happens-if-something-fails)")
            .toList();

    assertThat(failures)
        .isNotEmpty()
        .isSubsetOf(found(ROW, 1, section(tests, "Tests of the guarantees")));
  }

  /** Returns the text between a second-level heading and the next one. */
  private static String section(String page, String heading) {
    String[] parts = page.split("\n## " + Pattern.quote(heading) + "\n", 2);
    assertThat(parts).as("the section %s", heading).hasSize(2);
    return parts[1].split("\n## ", 2)[0];
  }

  private static Set<String> found(Pattern pattern, int group, String text) {
    return pattern
        .matcher(text)
        .results()
        .map(match -> match.group(group))
        .collect(toCollection(TreeSet::new));
  }

  /** Returns the page's heading anchors: lowercase, with hyphens for spaces and no punctuation. */
  private static Set<String> headings(Path page) throws IOException {
    return found(HEADING, 1, Files.readString(page)).stream()
        .map(heading -> heading.toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", ""))
        .map(heading -> heading.replace(' ', '-'))
        .collect(toCollection(TreeSet::new));
  }
}
