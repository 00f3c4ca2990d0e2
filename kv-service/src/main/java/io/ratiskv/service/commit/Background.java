package io.ratiskv.service.commit;

import io.ratiskv.statemachine.DaemonThreads;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Runs short tasks that must not run on the apply thread or an event loop. The common pool is
 * unsuitable: an embedded member shares it with an application that may saturate it.
 */
public final class Background {
  /** The queue is bounded by the pending requests. Idle threads exit after one second. */
  public static final Executor THREADS = threads();

  private Background() {}

  private static Executor threads() {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            4,
            4,
            1,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            DaemonThreads.named("kv-background"));
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }
}
