package io.ratiskv.embedded;

import io.ratiskv.ratis.server.RatisTimers;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;

/**
 * The threads of all members in this application: their own, and those that Ratis and gRPC start
 * for them. gRPC and Netty keep some for a second or two after their last use. The end of the last
 * member waits for them, so that the class loader of the application may be closed afterwards.
 */
final class MemberThreads {
  /** How long that may take on a busy machine. */
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private static final Duration PAUSE = Duration.ofMillis(20);

  /** A thread belongs to the group of the one that made it. */
  private static final ThreadGroup GROUP = new ThreadGroup("kv-members");

  /** Guarded by this class. */
  private static int members;

  static {
    // Java makes its thread for delays when somebody first needs it, and never ends it. Made by a
    // member, it would keep the application's class loader; so a thread of Java's own makes it.
    // On two processors, that has to be said: futures then make new threads.
    CompletableFuture<Void> start = new CompletableFuture<>();
    var unused =
        start.thenRunAsync(() -> {}, CompletableFuture.delayedExecutor(1, TimeUnit.NANOSECONDS));
    start.completeAsync(() -> null, ForkJoinPool.commonPool());
  }

  private MemberThreads() {}

  /** Makes the thread of a member, which has to {@link #leave} once. */
  static synchronized Thread join(String name, Runnable task) {
    members++;
    Thread thread = new Thread(GROUP, task, name);
    thread.setDaemon(true);
    return thread;
  }

  /** Returns whether there is no member any more. Then {@link #awaitEnd} is to be called. */
  static synchronized boolean leave() {
    members--;
    return members == 0;
  }

  /** Waits for all other threads. */
  static void awaitEnd() throws InterruptedException {
    long end = System.nanoTime() + TIMEOUT.toNanos();
    for (List<Thread> left = left(); !left.isEmpty() && System.nanoTime() < end; left = left()) {
      // Not sooner, because the others may still make new ones.
      if (left.stream().allMatch(thread -> thread.getName().startsWith("timer"))) {
        RatisTimers.end();
      }
      Thread.sleep(PAUSE.toMillis());
    }
  }

  private static List<Thread> left() {
    Thread[] threads = new Thread[GROUP.activeCount() + 1];
    int unused = GROUP.enumerate(threads);
    return Arrays.stream(threads)
        .filter(each -> each != null && each != Thread.currentThread())
        .toList();
  }
}
