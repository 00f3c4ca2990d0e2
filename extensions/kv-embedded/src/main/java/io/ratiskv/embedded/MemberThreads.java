package io.ratiskv.embedded;

import io.ratiskv.ratis.server.RatisTimers;
import io.ratiskv.statemachine.runtime.TaskMonitor;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.TimeUnit;

/**
 * Tracks the threads of all members in this application, including those that Ratis and gRPC start
 * for them. gRPC and Netty keep some threads for a second or two after their last use. Closing the
 * last member waits for them, so that the application's class loader can be closed afterwards.
 */
final class MemberThreads {
  /** How long to wait for the threads to exit; enough for a busy machine. */
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

  /** Contains all member threads, since a new thread inherits the group of its creator. */
  private static final ThreadGroup GROUP = new ThreadGroup("kv-members");

  /** The number of open members. Guarded by the class lock. */
  private static int members;

  private MemberThreads() {}

  /**
   * Registers a member and creates its thread. The member must call {@link #leave} exactly once.
   */
  static synchronized Thread join(String name, Runnable task) {
    if (members++ == 0) {
      startJdkTimer();
    }
    Thread thread = new Thread(GROUP, task, name);
    thread.setDaemon(true);
    return thread;
  }

  /**
   * The JDK starts the thread for the timeouts of futures on first use, and never stops it. It
   * would inherit the group and the class loader of a member's thread, and so retain the
   * application.
   */
  private static void startJdkTimer() {
    ThreadGroup root = GROUP;
    while (root.getParent() != null) {
      root = root.getParent();
    }
    Thread starter =
        Thread.ofPlatform()
            .group(root)
            .inheritInheritableThreadLocals(false)
            .start(() -> {
              var _ = new CompletableFuture<>().orTimeout(0, TimeUnit.NANOSECONDS);
            });
    try {
      starter.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Unregisters a member. Returns true for the last one, which must then call {@link #awaitEnd}.
   */
  static synchronized boolean leave() {
    members--;
    return members == 0;
  }

  /**
   * Makes the death of one of Ratis's current threads a failure of the members. Ratis does not
   * notice when a full heap ends such a thread. It keeps these threads in subgroups. A subclass of
   * {@link ThreadGroup} would need no polling, but would retain the application's class loader.
   */
  static void watchRatisThreads() {
    for (Thread thread : remaining()) {
      ThreadGroup group = thread.getThreadGroup();
      if (group != null && !group.equals(GROUP) && !(thread instanceof ForkJoinWorkerThread)) {
        thread.setUncaughtExceptionHandler((dead, cause) -> TaskMonitor.failed(cause));
      }
    }
  }

  /** Waits until all other member threads have exited, or the timeout elapses. */
  static void awaitEnd() throws InterruptedException {
    long end = System.nanoTime() + TIMEOUT.toNanos();
    for (List<Thread> remaining = remaining();
        !remaining.isEmpty() && System.nanoTime() < end;
        remaining = remaining()) {
      // Stop the Ratis timers last, because other threads could still start new ones.
      if (remaining.stream().allMatch(thread -> thread.getName().startsWith("timer"))) {
        RatisTimers.end();
      }
      Thread.sleep(POLL_INTERVAL.toMillis());
    }
  }

  private static List<Thread> remaining() {
    Thread[] threads = new Thread[GROUP.activeCount() + 1];
    var _ = GROUP.enumerate(threads);
    return Arrays.stream(threads)
        .filter(each -> each != null && each != Thread.currentThread())
        .toList();
  }
}
