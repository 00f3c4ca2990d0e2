package io.ratiskv.service.commit;

import io.ratiskv.statemachine.runtime.DaemonThreads;
import java.util.concurrent.Executor;

/**
 * Runs short tasks that must not run on the apply thread or an event loop. The common pool is
 * unsuitable: an embedded member shares it with an application that may saturate it.
 */
public final class Background {
  /** The queue is bounded by the pending requests. Idle threads exit after one second. */
  public static final Executor THREADS = DaemonThreads.pool("kv-background", 4);

  private Background() {}
}
