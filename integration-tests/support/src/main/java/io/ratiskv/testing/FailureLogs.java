package io.ratiskv.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Prints the path of a failed test's log. Surefire writes each class's output to a file in the
 * directory {@code test.reports}, but does not name that file.
 */
public final class FailureLogs implements TestExecutionListener {
  /** The real standard error, because Surefire redirects {@code System.err} to the log. */
  private final PrintStream console =
      new PrintStream(new FileOutputStream(FileDescriptor.err), true, UTF_8);

  private volatile String runningClass = "";

  /** Creates the listener; called by JUnit. */
  public FailureLogs() {}

  @Override
  public void executionStarted(TestIdentifier test) {
    if (test.getSource().orElse(null) instanceof ClassSource source) {
      runningClass = source.getClassName();
    }
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    if (result.getStatus() == TestExecutionResult.Status.FAILED) {
      Optional.ofNullable(System.getProperty("test.reports"))
          .map(directory -> Path.of(directory, runningClass + "-output.txt"))
          .ifPresent(log -> console.println("FAILED " + test.getDisplayName() + "; log: " + log));
    }
  }
}
