package io.ratiskv.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * Runs the compiled tests of a release for {@code releases/compare}. Unlike Surefire, it continues
 * after a class that does not link.
 *
 * <p>Each input line names a class, and optionally some of its methods. The output of each test is
 * followed by the line {@code @@ STATUS METHOD MESSAGE}, and that of a class by {@code @@ END}.
 */
public final class ReleaseTestRunner implements TestExecutionListener {
  /** Stands for the method if a class fails as a whole. */
  private static final String WHOLE_CLASS = "*";

  /** Saved here because some tests replace {@code System.out}. */
  private final PrintStream out = System.out;

  private ReleaseTestRunner() {}

  /** Runs the classes that standard input names, without the tests that have these tags. */
  public static void main(String[] excludedTags) throws IOException {
    ReleaseTestRunner runner = new ReleaseTestRunner();
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    System.setIn(InputStream.nullInputStream());
    for (String line; (line = input.readLine()) != null; ) {
      List<String> words = List.of(line.split(" ", -1));
      runner.run(words.get(0), words.subList(1, words.size()), excludedTags);
    }
    System.exit(0);
  }

  private void run(String className, List<String> methods, String[] excludedTags) {
    PostDiscoveryFilter selected =
        test ->
            FilterResult.includedIf(
                methods.isEmpty() || methods.contains(method(test.getSource().orElse(null))));
    try {
      LauncherFactory.create()
          .execute(
              LauncherDiscoveryRequestBuilder.request()
                  .selectors(DiscoverySelectors.selectClass(className))
                  .filters(selected, TagFilter.excludeTags(excludedTags))
                  .build(),
              this);
    } catch (RuntimeException | LinkageError e) {
      report(WHOLE_CLASS, TestExecutionResult.failed(e));
    }
    out.println("\n@@ END");
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    if (test.isTest() || result.getStatus() != TestExecutionResult.Status.SUCCESSFUL) {
      report(method(test.getSource().orElse(null)), result);
    }
  }

  @Override
  public void executionSkipped(TestIdentifier test, String reason) {
    executionFinished(test, TestExecutionResult.aborted(new IllegalStateException(reason)));
  }

  private void report(String method, TestExecutionResult result) {
    result.getThrowable().ifPresent(cause -> cause.printStackTrace(out));
    String message = result.getThrowable().map(Throwable::toString).orElse("");
    out.println(
        "\n@@ " + result.getStatus() + " " + method + " " + message.replaceAll("\\s+", " "));
  }

  private static String method(@Nullable TestSource source) {
    return source instanceof MethodSource method ? method.getMethodName() : WHOLE_CLASS;
  }
}
