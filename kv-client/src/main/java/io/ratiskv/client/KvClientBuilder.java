package io.ratiskv.client;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.internal.engine.ClientThreads;
import io.ratiskv.client.internal.engine.Engine;
import io.ratiskv.client.internal.leader.ClientSettings;
import io.ratiskv.client.internal.leader.Tuning;
import io.ratiskv.client.internal.net.Channels;
import io.ratiskv.client.internal.net.Endpoint;
import io.ratiskv.client.internal.net.GrpcTransport;
import io.ratiskv.client.internal.net.Transport;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.TypedText;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Makes clients. Only {@link #endpoints} must be called. Not thread-safe. */
public final class KvClientBuilder {
  private static final Duration LONGEST = Duration.ofDays(365);

  private List<Endpoint> endpoints = List.of();
  private String cluster = "";
  private boolean rejectsReset;
  private long timeoutNanos = Duration.ofSeconds(10).toNanos();
  private long closeTimeoutNanos = Duration.ofSeconds(5).toNanos();
  private int maxPendingOperations = 16_384;
  private long maxPendingBytes = 64L << 20;
  private @Nullable Executor callbackExecutor;
  private @Nullable CallListener callListener;
  private Supplier<Transport> transport = () -> new GrpcTransport(Channels.PLAIN);
  private Tuning tuning = Tuning.DEFAULT;

  KvClientBuilder() {}

  /**
   * Some servers of the cluster. One that can be reached is enough: it names the leader.
   *
   * @param hostAndPorts each {@code host:port} or {@code [v6]:port}
   */
  public KvClientBuilder endpoints(String... hostAndPorts) {
    return endpoints(List.of(hostAndPorts));
  }

  /** As {@link #endpoints(String...)}. */
  public KvClientBuilder endpoints(List<String> hostAndPorts) {
    endpoints = hostAndPorts.stream().map(Endpoint::parse).distinct().toList();
    return this;
  }

  /** The cluster's name; other clusters are refused. Default: the first server's cluster. */
  public KvClientBuilder cluster(String name) {
    cluster = TypedText.clean("the cluster's name", requireNonNull(name, "name"));
    return this;
  }

  /**
   * Sets what the client does when it finds that its cluster was reinitialized or restored from a
   * backup, so that data may be missing and versions may repeat. If true, calls fail with {@link
   * WrongClusterException}. Default: false; the client logs a warning, reports its leases as lost,
   * and continues.
   */
  public KvClientBuilder rejectClusterReset(boolean rejects) {
    rejectsReset = rejects;
    return this;
  }

  /** Uses TLS with these files. Default: plain text. */
  public KvClientBuilder tls(Tls files) {
    Channels channels = new Channels(requireNonNull(files, "files").files());
    transport = () -> new GrpcTransport(channels);
    return this;
  }

  /** How long a call may take. Default: 10 s. */
  public KvClientBuilder timeout(Duration timeout) {
    timeoutNanos = positiveNanos(timeout, "timeout");
    return this;
  }

  /** How long a close waits for pending calls. Default: 5 s. */
  public KvClientBuilder closeTimeout(Duration timeout) {
    closeTimeoutNanos = positiveNanos(timeout, "closeTimeout");
    return this;
  }

  /** How many calls may be pending; one more fails at once. Default: 16,384. */
  public KvClientBuilder maxPendingOperations(int operations) {
    if (operations < 1) {
      throw new IllegalArgumentException("maxPendingOperations is " + operations + ", at least 1");
    }
    maxPendingOperations = operations;
    return this;
  }

  /**
   * How many bytes of keys and values pending calls may hold; a call that would exceed it fails at
   * once. Default: 64 MiB.
   *
   * @param bytes enough for the largest write: a little over 1 MiB
   */
  public KvClientBuilder maxPendingBytes(long bytes) {
    if (bytes < Limits.MAX_BATCH_BYTES) {
      throw new IllegalArgumentException(
          "maxPendingBytes is " + bytes + ", at least " + Limits.MAX_BATCH_BYTES);
    }
    maxPendingBytes = bytes;
    return this;
  }

  /**
   * Sets the executor that completes futures and runs listeners. Default: daemon threads of the
   * client, which also run the tasks that this executor rejects. Do not use an executor that runs
   * tasks on the calling thread: a slow callback would delay all calls of the client.
   *
   * <p>Synchronous calls, leases and recipes do not depend on this executor, unless it leaves more
   * than {@link #maxPendingBytes} of asynchronously read values undelivered.
   *
   * <p>Futures that are answered together are completed together, and calls that their callbacks
   * make are sent together afterwards. If a callback waits for such a call by {@code get} or {@code
   * join} of its own future, they are sent at once; if it waits in another way, some 20 ms later.
   */
  public KvClientBuilder callbackExecutor(Executor executor) {
    callbackExecutor = requireNonNull(executor, "executor");
    return this;
  }

  /** Is told of each call when it ends, for metrics. Default: none. */
  public KvClientBuilder callListener(CallListener listener) {
    callListener = requireNonNull(listener, "listener");
    return this;
  }

  /** For tests. */
  KvClientBuilder transport(Supplier<Transport> supplier) {
    transport = supplier;
    return this;
  }

  /** For tests. */
  KvClientBuilder tuning(Tuning times) {
    tuning = times;
    return this;
  }

  /** Makes a client, which connects when it is first used. */
  public KvClient build() {
    return new KvClient(buildAsync());
  }

  /** Makes a client, which connects when it is first used. */
  public AsyncKvClient buildAsync() {
    if (endpoints.isEmpty()) {
      throw new IllegalStateException("endpoints() was not called, or with an empty list");
    }
    Executor callbacks = callbackExecutor == null ? new ClientThreads() : callbackExecutor;
    ClientSettings settings =
        new ClientSettings(
            endpoints,
            cluster,
            rejectsReset,
            maxPendingOperations,
            maxPendingBytes,
            callbacks,
            tuning);
    Engine engine = new Engine(settings, transport.get());
    Calls calls = new Calls(engine, callListener, timeoutNanos, false);
    return new AsyncKvClient(calls, closeTimeoutNanos);
  }

  static long positiveNanos(Duration duration, String name) {
    requireNonNull(duration, name);
    if (duration.isZero() || duration.isNegative()) {
      throw new IllegalArgumentException(name + " is " + duration + ", more than 0 is needed");
    }
    return duration.compareTo(LONGEST) > 0 ? LONGEST.toNanos() : duration.toNanos();
  }
}
