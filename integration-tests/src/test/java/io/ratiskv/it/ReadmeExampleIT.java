package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.testing.Slow;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Compiles and runs the Java examples of the README, exactly as it shows them. */
@Slow
class ReadmeExampleIT {
  private static final Path README = Path.of("..", "README.md");
  private static final Pattern JAVA_BLOCK = Pattern.compile("```java\n(.*?)```", Pattern.DOTALL);

  @RegisterExtension static final KvCluster CLUSTER = KvCluster.of(3).withStableLeader();

  @TempDir Path folder;

  @Test
  void theFirstExampleWritesAndReads() throws Exception {
    compile("Example", examples().get(0));

    String printed = run("Example", CLUSTER.endpoints());

    assertThat(printed.lines()).containsExactly("hello, world");
  }

  @Test
  void theTransactionExampleSellsTheLastItemOnce() throws Exception {
    compile("Sale", examples().get(1));

    String printed = run("Sale", CLUSTER.endpoints()) + run("Sale", CLUSTER.endpoints());

    assertThat(printed.lines()).containsExactly("sold: true", "sold: false");
  }

  private static List<String> examples() throws IOException {
    List<String> blocks =
        JAVA_BLOCK.matcher(Files.readString(README)).results().map(java -> java.group(1)).toList();
    assertThat(blocks).as("the README's blocks of Java, each of which needs a test").hasSize(2);
    return blocks;
  }

  private void compile(String type, String source) throws IOException {
    Path file = Files.writeString(folder.resolve(type + ".java"), source);
    ByteArrayOutputStream messages = new ByteArrayOutputStream();
    int exit =
        ToolProvider.getSystemJavaCompiler()
            .run(
                null,
                messages,
                messages,
                "-cp",
                System.getProperty("java.class.path"),
                "-d",
                folder.toString(),
                file.toString());
    assertThat(exit).as(messages.toString(StandardCharsets.UTF_8)).isZero();
  }

  private String run(String type, String[] arguments) throws Exception {
    PrintStream original = System.out;
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    try (URLClassLoader loader = new URLClassLoader(new URL[] {folder.toUri().toURL()})) {
      System.setOut(new PrintStream(printed, true, StandardCharsets.UTF_8));
      loader.loadClass(type).getMethod("main", String[].class).invoke(null, (Object) arguments);
    } finally {
      System.setOut(original);
    }
    return printed.toString(StandardCharsets.UTF_8);
  }
}
