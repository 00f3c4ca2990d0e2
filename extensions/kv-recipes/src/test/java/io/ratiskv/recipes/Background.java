package io.ratiskv.recipes;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/** Runs a task on a dedicated thread. */
final class Background<T> extends FutureTask<T> {
  static final Duration LONG = Duration.ofMinutes(1);

  private final Thread thread = new Thread(this);

  private Background(Callable<T> task) {
    super(task);
  }

  static <T> Background<T> start(Callable<T> task) {
    Background<T> background = new Background<>(task);
    background.thread.setDaemon(true);
    background.thread.start();
    return background;
  }

  static void eventually(Callable<Boolean> condition) {
    await().atMost(LONG).pollInterval(Duration.ofMillis(10)).until(condition);
  }

  T result() throws Exception {
    return get(LONG.toSeconds(), TimeUnit.SECONDS);
  }

  void interrupt() {
    thread.interrupt();
  }

  /** Returns whether the thread is executing a method of the given class. */
  boolean isIn(Class<?> type) {
    for (StackTraceElement frame : thread.getStackTrace()) {
      if (frame.getClassName().equals(type.getName())) {
        return true;
      }
    }
    return false;
  }
}
