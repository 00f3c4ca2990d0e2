package io.ratiskv.internal;

/**
 * Marks the network and timer threads. The deadlines and leases of many clients depend on each of
 * them, so they must not run code that may block: a listener, a callback or a log appender.
 */
public final class CriticalThreads {
  private static final ThreadLocal<Boolean> IS_CRITICAL = new ThreadLocal<>();

  private CriticalThreads() {}

  /** Returns the task of a new thread, which first marks that thread as critical. */
  public static Runnable marking(Runnable task) {
    return () -> {
      IS_CRITICAL.set(true);
      task.run();
    };
  }

  public static boolean isCurrent() {
    return IS_CRITICAL.get() != null;
  }
}
