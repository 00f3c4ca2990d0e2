package io.ratiskv.client.internal.net;

import io.ratiskv.internal.CriticalThreads;
import io.ratiskv.protocol.FrameLogs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.DefaultEventLoop;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoop;
import org.apache.ratis.thirdparty.io.netty.channel.nio.NioEventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.DefaultThreadFactory;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.FastThreadLocal;

/**
 * The network threads shared by all clients in this process. Closing the last client stops them and
 * waits for them to exit, so that the clients' class loader can then be closed.
 *
 * <p>gRPC's default threads, and those of Netty's event loop groups, would linger for a second or
 * more.
 *
 * <p>An {@link Error} can end an event loop. Netty then neither closes its connections nor reports
 * anything, so the ending thread fails their streams, and later connections get a new loop.
 */
public final class NetworkThreads {
  /** Half of the cores; the other half is left to the application. */
  private static final int MAX_LOOPS = (Runtime.getRuntime().availableProcessors() + 1) / 2;

  /** The maximum wait on close, which is reached on a busy machine or during a DNS lookup. */
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  private static final long HELPER_IDLE_SECONDS = 1;

  private static final int RECOVERY_ATTEMPTS = 600;
  private static final long RECOVERY_PAUSE_NANOS = 100_000_000;

  private static final ThreadFactory FACTORY = new DefaultThreadFactory("kv-net", true);

  /**
   * A strong reference, because java.util.logging loses the level of a garbage-collected logger.
   */
  private static final Logger TCP_METRICS =
      Logger.getLogger("org.apache.ratis.thirdparty.io.grpc.netty.TcpMetrics");

  static {
    // At INFO, this logger reports in every application that epoll is available.
    TCP_METRICS.setLevel(Level.WARNING);
    FrameLogs.hide();
  }

  /** Guarded by the class, as are all fields below. */
  private static int users;

  private static int opened;

  /** The loops, channels and threads of the current users. */
  private static Resources resources = new Resources();

  private record Resources(
      List<EventLoop> loops,
      Map<EventLoop, ConnectQueue> connects,
      Map<ManagedChannel, EventLoop> channels,
      Set<GrpcTransport> transports,
      ExecutorService helpers,
      List<Thread> threads) {
    Resources() {
      this(
          new ArrayList<>(),
          new HashMap<>(),
          new HashMap<>(),
          new HashSet<>(),
          newHelpers(),
          new ArrayList<>());
    }
  }

  private NetworkThreads() {}

  /**
   * Returns a pool for DNS lookups, which block, and for the computations of TLS handshakes. It has
   * at most one busy thread per connection, and reuses them: a new thread costs more than its task.
   */
  private static ExecutorService newHelpers() {
    return new ThreadPoolExecutor(
        0,
        Integer.MAX_VALUE,
        HELPER_IDLE_SECONDS,
        TimeUnit.SECONDS,
        new SynchronousQueue<>(),
        NetworkThreads::newThread,
        // A channel that outlives the last client still needs its tasks.
        (task, stopped) -> FACTORY.newThread(task).start());
  }

  /** Adds a user, which must call {@link #leave} once. */
  public static synchronized void join() {
    users++;
  }

  /** Adds a transport as a user, which is told when an event loop has died. */
  static synchronized void join(GrpcTransport transport) {
    join();
    resources.transports.add(transport);
  }

  /**
   * Returns the event loop for a new connection.
   *
   * @throws IllegalStateException if all users have left meanwhile
   */
  public static synchronized EventLoop next() {
    checkUsed(users > 0);
    List<EventLoop> loops = resources.loops;
    loops.removeIf(EventLoop::isShuttingDown);
    if (loops.size() < MAX_LOOPS) {
      loops.add(newLoop());
    }
    return loops.get(opened++ % loops.size());
  }

  /** Returns the queue for the connection attempts on an event loop from {@link #next}. */
  static synchronized ConnectQueue connects(EventLoop loop) {
    return resources.connects.computeIfAbsent(
        loop, key -> new ConnectQueue(task -> afterPoll(loop, task)));
  }

  /** Runs a task once a loop has polled its connections again. Called on that loop. */
  static void afterPoll(EventLoop loop, Runnable task) {
    var _ = loop.schedule(task, 1, TimeUnit.MILLISECONDS);
  }

  /**
   * Creates an event loop without a group, whose shutdown would start a thread that lingers for a
   * second.
   */
  private static EventLoop newLoop() {
    List<EventLoop> created = new ArrayList<>();
    Resources owner = resources;
    ThreadFactory factory =
        task ->
            newThread(() -> {
              try {
                task.run();
              } finally {
                recover(owner, created.get(0));
              }
            });
    NioEventLoopGroup _ =
        new NioEventLoopGroup(1, factory) {
          @Override
          protected EventLoop newChild(Executor executor, Object... args) throws Exception {
            created.add(super.newChild(executor, args));
            return new DefaultEventLoop();
          }
        };
    // Start the thread now. Otherwise the shutdown would start it, and close would not wait for it.
    created.get(0).execute(() -> {});
    return created.get(0);
  }

  /** Runs on the thread of a loop that has ended, and retries while the heap is full. */
  private static void recover(Resources owner, EventLoop ended) {
    for (int attempt = 0; attempt < RECOVERY_ATTEMPTS; attempt++) {
      try {
        abandon(owner, ended);
        return;
      } catch (OutOfMemoryError e) {
        LockSupport.parkNanos(RECOVERY_PAUSE_NANOS);
      }
    }
  }

  @SuppressWarnings("ReferenceEquality") // The last user replaces the resources when it leaves.
  private static void abandon(Resources owner, EventLoop ended) {
    List<GrpcTransport> transports;
    List<ManagedChannel> channels = new ArrayList<>();
    synchronized (NetworkThreads.class) {
      if (owner != resources) {
        return;
      }
      transports = List.copyOf(owner.transports);
      for (Map.Entry<ManagedChannel, EventLoop> open : owner.channels.entrySet()) {
        if (open.getValue().equals(ended)) {
          channels.add(open.getKey());
        }
      }
      // They cannot terminate without their loop, so the last user must not wait for them.
      channels.forEach(owner.channels::remove);
      owner.loops.remove(ended);
      owner.connects.remove(ended);
    }
    for (GrpcTransport transport : transports) {
      transport.failStreams(ended);
    }
    channels.forEach(ManagedChannel::shutdownNow);
  }

  private static void checkUsed(boolean used) {
    if (!used) {
      throw new IllegalStateException("the client is closed");
    }
  }

  private static synchronized Thread newThread(Runnable task) {
    Thread thread = FACTORY.newThread(CriticalThreads.marking(task));
    resources.threads.removeIf(each -> each.getState() == Thread.State.TERMINATED);
    resources.threads.add(thread);
    return thread;
  }

  /**
   * Opens a channel on the given event loop.
   *
   * @throws IllegalStateException if all users have left meanwhile
   */
  static synchronized ManagedChannel open(NettyChannelBuilder builder, EventLoop loop) {
    checkUsed(resources.loops.contains(loop));
    ManagedChannel channel =
        builder.eventLoopGroup(loop).offloadExecutor(resources.helpers).build();
    resources.channels.keySet().removeIf(ManagedChannel::isTerminated);
    resources.channels.put(channel, loop);
    return channel;
  }

  /** Returns the number of users, for tests. */
  public static synchronized int users() {
    return users;
  }

  /** Removes a transport, like {@link #leave()}. */
  static void leave(GrpcTransport transport) {
    synchronized (NetworkThreads.class) {
      resources.transports.remove(transport);
    }
    leave();
  }

  /** Removes a user. The last one closes all open channels and stops the threads. */
  public static void leave() {
    Resources last;
    synchronized (NetworkThreads.class) {
      users--;
      if (users > 0) {
        return;
      }
      last = resources;
      resources = new Resources();
    }
    last.channels.keySet().forEach(ManagedChannel::shutdownNow);
    boolean isOwnThread = last.threads.contains(Thread.currentThread());
    long end = System.nanoTime() + TIMEOUT.toNanos();
    // A channel that is still open needs its thread; without it gRPC logs an error.
    long quietSeconds = !isOwnThread && areTerminated(last.channels.keySet(), end) ? 0 : 1;
    last.helpers.shutdown();
    for (EventLoop loop : last.loops) {
      var _ = loop.shutdownGracefully(quietSeconds, 2 * quietSeconds, TimeUnit.SECONDS);
    }
    if (quietSeconds == 0) {
      awaitExit(last.threads, end);
    }
    clearThreadLocals();
  }

  /**
   * Removes Netty's thread-local state from the calling thread. In a thread that outlives the
   * clients, that state would leak their class loader.
   */
  public static void clearThreadLocals() {
    FastThreadLocal.removeAll();
  }

  private static boolean areTerminated(Set<ManagedChannel> open, long end) {
    try {
      for (ManagedChannel channel : open) {
        if (!channel.awaitTermination(end - System.nanoTime(), TimeUnit.NANOSECONDS)) {
          return false;
        }
      }
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** Waits for stopping threads to exit, until the {@code nanoTime} {@code end} at the latest. */
  public static void awaitExit(List<Thread> ending, long end) {
    try {
      for (Thread thread : ending) {
        TimeUnit.NANOSECONDS.timedJoin(thread, end - System.nanoTime());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
