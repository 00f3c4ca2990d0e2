package io.ratiskv.it.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.it.process.Release;
import io.ratiskv.testing.Slow;
import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.model.AccessModifier;
import japicmp.model.JApiBehavior;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import japicmp.model.JApiHasAccessModifier;
import japicmp.model.JApiParameter;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Uses japicmp to check that programs written against the previous release still compile and run.
 */
@Slow
class PublicApiTest {
  /** The libraries that users import. */
  private static final Pattern PROMISED =
      Pattern.compile(
          "io\\.ratiskv\\.(client|micrometer|recipes|embedded|testkit|spring|json)\\.[A-Z].*");

  private static final List<JApiCmpArchive> CURRENT = new ArrayList<>();

  @BeforeAll
  static void findModules(@TempDir Path directory) {
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      File file = new File(entry);
      if (entry.matches(".*[/\\\\]kv-[a-z-]+[/\\\\].*")) {
        CURRENT.add(new JApiCmpArchive(file.isDirectory() ? jar(file, directory) : file, "now"));
      }
    }
  }

  private static File jar(File classes, Path directory) {
    File jar = directory.resolve(CURRENT.size() + ".jar").toFile();
    ToolProvider.findFirst("jar")
        .orElseThrow()
        .run(System.out, System.err, "c0f", jar.getPath(), "-C", classes.getPath(), ".");
    return jar;
  }

  @Test
  void thePublicApiIsSourceAndBinaryCompatibleWithThePreviousRelease() throws IOException {
    Release release = Release.previous();
    JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
    options.setAccessModifier(AccessModifier.PROTECTED);
    options.getIgnoreMissingClasses().setIgnoreAllMissingClasses(true);
    List<JApiCmpArchive> old =
        Stream.of(release.jar("ratis-kv.jar"), release.jar("integrations.jar"))
            .map(jar -> new JApiCmpArchive(jar.toFile(), release.toString()))
            .toList();

    List<JApiClass> types =
        new JarArchiveComparator(options)
            .compare(old, CURRENT).stream()
                .filter(type -> PROMISED.matcher(type.getFullyQualifiedName()).matches())
                .filter(type -> type.getOldClass().isPresent() && wasVisible(type))
                .toList();

    Set<String> visible =
        types.stream().map(JApiClass::getFullyQualifiedName).collect(Collectors.toSet());

    assertThat(types).hasSizeGreaterThan(50);
    Set<String> broken = new TreeSet<>();
    for (JApiClass type : types) {
      if (!visible.contains(type.getFullyQualifiedName().replaceFirst("\\$.*", ""))) {
        continue; // Skip types nested in a package-private type.
      }
      String name = "api " + type.getFullyQualifiedName();
      add(broken, name, type);
      type.getInterfaces()
          .forEach(each -> add(broken, name + " implements " + each.getFullyQualifiedName(), each));
      add(broken, name + " extends", type.getSuperclass());
      type.getFields().stream()
          .filter(PublicApiTest::wasVisible)
          .forEach(field -> add(broken, name + "#" + field.getName(), field));
      type.getConstructors().stream()
          .filter(PublicApiTest::wasVisible)
          .forEach(each -> add(broken, name + "#new" + parameters(each), each));
      type.getMethods().stream()
          .filter(PublicApiTest::wasVisible)
          // Users cannot implement a sealed interface, so it may gain methods.
          .filter(each -> each.getOldMethod().isPresent() || !isSealed(type))
          .forEach(each -> add(broken, name + "#" + each.getName() + parameters(each), each));
    }

    assertThat(broken)
        .as("changes since %s", release)
        .containsExactlyInAnyOrderElementsOf(Release.exceptions("api "));
  }

  /** Returns whether the element was public or protected in the release, or is new. */
  private static boolean wasVisible(JApiHasAccessModifier element) {
    return element
        .getAccessModifier()
        .getOldModifier()
        .map(old -> old.getLevel() >= AccessModifier.PROTECTED.getLevel())
        .orElse(true);
  }

  private static boolean isSealed(JApiClass type) {
    return type.getOldClass().orElseThrow().getClassFile2().getAttribute("PermittedSubclasses")
        != null;
  }

  private static String parameters(JApiBehavior behavior) {
    return behavior.getParameters().stream()
        .map(JApiParameter::getType)
        .map(type -> type.substring(type.lastIndexOf('.') + 1))
        .collect(Collectors.joining(",", "(", ")"));
  }

  private static void add(Set<String> broken, String name, JApiCompatibility element) {
    element.getCompatibilityChanges().stream()
        .filter(change -> !change.isBinaryCompatible() || !change.isSourceCompatible())
        .forEach(change -> broken.add(name + " " + change.getType()));
  }

  @ParameterizedTest
  @EnumSource
  void theFilesOfEachReleaseMatchTheirChecksums(Release release) throws Exception {
    List<String> sums = Files.readAllLines(release.file("SHA256SUMS"));

    assertThat(sums).anyMatch(line -> line.endsWith(" data.zip"));
    for (String line : sums) {
      Path file = release.file(line.substring(line.lastIndexOf(' ') + 1));
      byte[] sum = MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(file));
      assertThat(line).startsWith(HexFormat.of().formatHex(sum));
    }
  }
}
