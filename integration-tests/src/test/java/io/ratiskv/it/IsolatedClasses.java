package io.ratiskv.it;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Extends {@link Isolated} to the JVMs that Maven forks for this module: such a class runs while no
 * other one does. Each JVM must run one class at a time.
 */
public final class IsolatedClasses implements TestExecutionListener {
  /** The byte that a class locks while it waits, so that later classes cannot overtake it. */
  private static final long WAITING = 0;

  /** The byte that a running class locks; exclusively if the class is isolated. */
  private static final long RUNNING = 1;

  private record Running(TestIdentifier test, FileChannel locks) {}

  private @Nullable Running running;

  @Override
  public void executionStarted(TestIdentifier test) {
    String reports = System.getProperty("test.reports");
    if (reports == null
        || running != null
        || !(test.getSource().orElse(null) instanceof ClassSource source)) {
      return;
    }
    try {
      Path file = Files.createDirectories(Path.of(reports)).resolve("classes.lock");
      FileChannel locks = FileChannel.open(file, CREATE, READ, WRITE);
      running = new Running(test, locks);
      boolean isShared = !source.getJavaClass().isAnnotationPresent(Isolated.class);
      try (FileLock _ = locks.lock(WAITING, 1, /* shared= */ false)) {
        var _ = locks.lock(RUNNING, 1, isShared);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    if (running != null && running.test().equals(test)) {
      try {
        running.locks().close();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      } finally {
        running = null;
      }
    }
  }
}
