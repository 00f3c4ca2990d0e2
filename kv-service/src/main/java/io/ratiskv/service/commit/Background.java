package io.ratiskv.service.commit;

import io.ratiskv.statemachine.DaemonThreads;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Runs short tasks that must leave the thread that applies entries, or an event loop. The common
 * pool will not do: an embedded member shares it with an application that may saturate it.
 */
public final class Background {
  /** Each queued task belongs to a pending request. Idle threads exit after a second. */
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
