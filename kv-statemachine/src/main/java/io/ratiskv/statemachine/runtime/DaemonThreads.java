package io.ratiskv.statemachine.runtime;

import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Creates the server's background threads: named daemons that do not keep the JVM alive. */
public final class DaemonThreads {
  private DaemonThreads() {}

  /** Returns a factory of threads that report their failures to the {@link TaskMonitor}. */
  public static ThreadFactory named(String name) {
    return task -> {
      Thread thread = forRequests(name).newThread(task);
      thread.setUncaughtExceptionHandler((failed, cause) -> TaskMonitor.failed(cause));
      return thread;
    };
  }

  /** Like {@link #named}, but with virtual threads, for tasks that wait for the network. */
  public static ThreadFactory virtual(String name) {
    return Thread.ofVirtual()
        .name(name)
        .uncaughtExceptionHandler((_, cause) -> TaskMonitor.failed(cause))
        .factory();
  }

  /**
   * Returns a factory of threads that parse requests. An error there, such as a stack overflow,
   * fails only its request, because no input may stop a server.
   */
  public static ThreadFactory forRequests(String name) {
    return task -> {
      Thread thread = new Thread(task, name);
      thread.setDaemon(true);
      return thread;
    };
  }

  /**
   * Returns a pool of at most {@code threads} threads, which end after a second without work. Its
   * queue is unbounded, so the caller must limit its tasks.
   */
  public static Executor pool(String name, int threads) {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads, threads, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), named(name));
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }
}
