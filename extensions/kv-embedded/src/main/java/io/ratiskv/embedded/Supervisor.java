package io.ratiskv.embedded;

import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.ratis.server.RatisTimers;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.monitor.StatusReport;
import io.ratiskv.statemachine.runtime.Fatal;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a member's server on a dedicated thread and restarts it after a failure, as a service
 * manager does for a standalone server.
 *
 * <p>A full heap can end a thread. If that is the thread that writes the log, the member restarts.
 * The client's network threads are replaced. Two faults go undetected: the end of a network thread
 * of the server, and a lock of Ratis that stays taken, with which the member neither stops nor
 * restarts.
 */
final class Supervisor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Supervisor.class);

  /** The delay before a restart. */
  private static final Duration RESTART_DELAY = Duration.ofSeconds(5);

  /** How long {@link #close} waits for the server. It is bounded because a disk may hang. */
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);

  /** Readiness is polled, because a server does not announce changes to it. */
  private static final Duration READINESS_POLL = Duration.ofMillis(20);

  /** The free heap that stopping a server needs. */
  private static final int STOP_BYTES = 2 << 20;

  /** How long to wait for that heap. If the server's own data fills it, only stopping frees it. */
  private static final long STOP_MEMORY_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final long THREAD_POLL_MILLIS = 1_000;

  /** How often a step is repeated while the heap is full. */
  static final long MEMORY_POLL_MILLIS = 100;

  /** Starts a server, as {@link KvServer} does. */
  interface Starter {
    /** Returns once the server is running. Until then, reports its progress to {@code status}. */
    KvServer start(Fatal fatal, Consumer<String> status) throws IOException;
  }

  private enum State {
    STOPPED,
    RUNNING,
    ENDED
  }

  private final String id;
  private final Starter starter;
  private final Consumer<MemberFailure> listener;
  private final Thread thread;
  private final HeapFit fit = new HeapFit();

  /**
   * The last failure message reported since the server last ran. Confined to the member's thread.
   */
  private String lastReported = "";

  /** Guarded by this object, as are all fields below. */
  private State state = State.STOPPED;

  private String status = "starting";

  /** The status source of the running server; null while no server is running. */
  private @Nullable StatusReport report;

  private boolean closed;

  private Supervisor(String id, Starter starter, Consumer<MemberFailure> listener) {
    this.id = id;
    this.starter = starter;
    this.listener = listener;
    this.thread = MemberThreads.join("kv-member-" + id, this::run);
  }

  static Supervisor start(String id, Starter starter, Consumer<MemberFailure> listener) {
    Supervisor supervisor = new Supervisor(id, starter, listener);
    supervisor.thread.start();
    return supervisor;
  }

  private void run() {
    try {
      boolean restarts;
      do {
        restarts = runAndAwaitRestart();
      } while (restarts);
    } catch (InterruptedException e) {
      become(State.ENDED, "closed");
    }
  }

  /** Runs a server until it fails. Returns true once it is time to restart it. */
  private boolean runAndAwaitRestart() throws InterruptedException {
    try {
      MemberFailure failure = runServer();
      if (fit.ended(failure.cause())) {
        announce(failure);
        if (failure.isFinal()) {
          return false;
        }
        // The listener may have consumed the interrupt of close().
        checkOpen();
        if (fit.awaitRestart(RESTART_DELAY)) {
          return true;
        }
      }
      announce(doesNotFit(failure));
      return false;
    } catch (OutOfMemoryError e) {
      checkOpen();
      // No server runs now. If the failure was final, the next start fails in the same way.
      if (fit.awaitRestart(RESTART_DELAY)) {
        return true;
      }
      announce(doesNotFit(new MemberFailure(id, e.toString(), e, true)));
      return false;
    }
  }

  private MemberFailure doesNotFit(MemberFailure failure) {
    String message = "its data does not fit into the heap; raise -Xmx: " + failure.message();
    return new MemberFailure(id, message, failure.cause(), true);
  }

  /**
   * Changes the state, and notifies the listener unless the failure repeats the last one: a disk
   * may be full for hours.
   */
  private void announce(MemberFailure failure) {
    become(failure.isFinal() ? State.ENDED : State.STOPPED, failure.message());
    if (failure.message().equals(lastReported)) {
      return;
    }
    lastReported = failure.message();
    try {
      listener.accept(failure);
    } catch (Throwable e) {
      LOG.error("The onFailure listener threw an exception while handling: {}", failure, e);
    }
  }

  /**
   * Runs a server until it fails.
   *
   * @throws InterruptedException if the supervisor was closed
   */
  @SuppressWarnings("InterruptedInCatchBlock") // An interrupt would abort the hand-over.
  private MemberFailure runServer() throws InterruptedException {
    FirstFailure failure = new FirstFailure();
    KvServer server;
    try {
      RatisTimers.surviveErrors();
      server = starter.start(failure, description -> become(State.STOPPED, description));
    } catch (IOException | RuntimeException | Error e) {
      checkOpen();
      String message = e.getMessage() == null ? e.toString() : e.getMessage();
      failure.halt(Fatal.Reason.SERVICE_FAILED, message, e);
      return failure.of(id);
    }
    try {
      checkOpen();
      becomeRunning(server.status());
      lastReported = "";
      awaitFailure(failure);
    } catch (InterruptedException e) {
      become(State.STOPPED, "closing");
      boolean _ = Thread.interrupted();
      var _ = server.transferLeadership();
      stop(server::close);
      throw e;
    }
    kill(server, failure);
    return failure.of(id);
  }

  private void awaitFailure(FirstFailure failure) throws InterruptedException {
    do {
      try {
        MemberThreads.watchRatisThreads();
        if (fit.isOnTrial() && isRunning()) {
          fit.becameReady();
        }
      } catch (OutOfMemoryError e) {
        // The server may be intact, and the next round tries again.
      }
    } while (!failure.await(THREAD_POLL_MILLIS));
  }

  /** Stops a failed server. That needs memory, so it is repeated while the heap is full. */
  private void kill(KvServer server, FirstFailure failure) throws InterruptedException {
    long begin = System.nanoTime();
    while (true) {
      try {
        fit.dataBytes =
            failure.isInSnapshot()
                ? HeapFit.UNKNOWN_BYTES
                : server.status().raft().state().heapBytes();
        become(State.STOPPED, failure.of(id).message());
        if (fit.mayFit() && System.nanoTime() - begin < STOP_MEMORY_NANOS) {
          // A close of Ratis that is interrupted is hard to complete, so prefer to wait.
          var _ = ByteBuffer.allocate(STOP_BYTES);
        }
        stop(server::kill);
        return;
      } catch (OutOfMemoryError e) {
        Thread.sleep(MEMORY_POLL_MILLIS);
      }
    }
  }

  private void stop(Closeable server) {
    try {
      server.close();
    } catch (IOException | RuntimeException e) {
      LOG.warn("Member {} did not stop cleanly", id, e);
    }
  }

  /** Throws if closed. The interrupt alone is unreliable, because a server start may swallow it. */
  private synchronized void checkOpen() throws InterruptedException {
    if (closed) {
      throw new InterruptedException("closed");
    }
  }

  private synchronized void become(State next, String description) {
    state = next;
    status = description;
    report = null;
    notifyAll();
  }

  private synchronized void becomeRunning(StatusReport running) {
    become(State.RUNNING, "running");
    report = running;
  }

  /** Returns the status source of the server; empty unless one runs. */
  synchronized Optional<StatusReport> report() {
    return Optional.ofNullable(report);
  }

  /** Returns whether a server is running and ready, by the same rule as {@code /readyz}. */
  boolean isRunning() {
    return report().filter(server -> server.now().getReady()).isPresent();
  }

  synchronized String status() {
    ServerStatus server = report == null ? null : report.now();
    return server == null || server.getReady() ? status : "not ready: " + server.getReadiness();
  }

  synchronized boolean awaitRunning(Duration timeout) throws InterruptedException {
    long start = System.nanoTime();
    while (!isRunning()) {
      long left = TimeUnit.NANOSECONDS.convert(timeout) - (System.nanoTime() - start);
      if (state == State.ENDED || left <= 0 || timeout.isNegative()) {
        return false;
      }
      TimeUnit.NANOSECONDS.timedWait(this, Math.min(left, READINESS_POLL.toNanos()));
    }
    return true;
  }

  /** Stops the server and waits for it, unless a listener calls this on the member's thread. */
  @Override
  public void close() {
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
      thread.interrupt();
    }
    boolean isLast = MemberThreads.leave();
    if (Thread.currentThread() != thread) {
      awaitStop(isLast);
    }
  }

  /** Waits even if the calling thread is interrupted, and keeps its interrupt status. */
  private void awaitStop(boolean isLast) {
    long end = System.nanoTime() + STOP_TIMEOUT.toNanos();
    boolean interrupted = false;
    while (true) {
      try {
        TimeUnit.NANOSECONDS.timedJoin(thread, end - System.nanoTime());
        if (isLast) {
          MemberThreads.awaitEnd();
        }
        break;
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
