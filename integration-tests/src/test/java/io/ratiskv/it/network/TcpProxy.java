package io.ratiskv.it.network;

import io.ratiskv.protocol.FreePorts;
import io.ratiskv.server.config.Member;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** A loopback port that forwards connections to its targets in turn, as a load balancer does. */
public final class TcpProxy implements AutoCloseable {
  private static final int CHUNK_BYTES = 16 << 10;

  private final ServerSocket port;
  private final ExecutorService threads = Executors.newCachedThreadPool(TcpProxy::daemon);
  private final Set<Connection> open = ConcurrentHashMap.newKeySet();
  private final AtomicLong carried = new AtomicLong();
  private final List<Member.Endpoint> targets;
  private volatile boolean refusesNew;
  private volatile long delayNanos;
  private volatile long maxBytes = Long.MAX_VALUE;
  private volatile long bytesPerSecond = Long.MAX_VALUE;

  /** Bytes and their delivery time. An empty chunk marks the end of the stream. */
  @SuppressWarnings("ArrayRecordComponent") // Chunks are never compared.
  private record Chunk(byte[] bytes, long dueNanos) {}

  private interface Task {
    void run() throws IOException, InterruptedException;
  }

  public TcpProxy(List<Member.Endpoint> targets) throws IOException {
    this.targets = targets;
    port = new ServerSocket(FreePorts.next(), 200, InetAddress.getLoopbackAddress());
    threads.execute(this::accept);
  }

  /** Avoids the server's thread factory, which is in another package in earlier releases. */
  private static Thread daemon(Runnable task) {
    Thread thread = new Thread(task, "proxy");
    thread.setDaemon(true);
    return thread;
  }

  public Member.Endpoint endpoint() {
    return new Member.Endpoint("127.0.0.1", port.getLocalPort());
  }

  public void delay(Duration roundTrip) {
    delayNanos = roundTrip.toNanos() / 2;
  }

  /** Limits the bandwidth of each connection, in each direction. */
  public void throttle(long bytesEachSecond) {
    bytesPerSecond = bytesEachSecond;
  }

  /** Sets whether new connections are closed at once, as by a server at its limit. */
  public void refuse(boolean refusesNew) {
    this.refusesNew = refusesNew;
  }

  /** Closes each connection once it has carried this many bytes in one direction. */
  public void closeAfter(long bytes) {
    maxBytes = bytes;
  }

  /**
   * Silently discards everything on the open connections from now on, as a firewall that has lost
   * its state does. New connections work. Returns how many were open.
   */
  public int forget() {
    List<Connection> all = List.copyOf(open);
    all.forEach(connection -> connection.isForgotten = true);
    return all.size();
  }

  /**
   * Returns the number of bytes delivered so far, in both directions. A byte counts before its
   * receiver can see it.
   */
  public long carried() {
    return carried.get();
  }

  private void accept() {
    for (int turn = 0; !port.isClosed(); turn++) {
      try {
        Socket client = port.accept();
        if (refusesNew) {
          client.close();
          continue;
        }
        Connection connection = new Connection(client);
        Member.Endpoint target = targets.get(turn % targets.size());
        connection.run(() -> connection.connect(target));
      } catch (IOException | RuntimeException e) {
        // The proxy is closing.
      }
    }
  }

  private final class Connection {
    private final Socket client;
    private final Socket server = new Socket();
    private volatile boolean isForgotten;

    Connection(Socket client) {
      this.client = client;
      open.add(this);
    }

    void connect(Member.Endpoint target) throws IOException {
      server.connect(target.address());
      for (Socket from : List.of(client, server)) {
        from.setTcpNoDelay(true);
        BlockingQueue<Chunk> wire = new ArrayBlockingQueue<>(256);
        run(() -> read(from, wire));
        run(() -> write(wire, from.equals(client) ? server : client));
      }
    }

    void run(Task task) {
      threads.execute(() -> {
        try {
          task.run();
        } catch (IOException | InterruptedException | RuntimeException e) {
          if (!isForgotten) {
            close();
          }
        }
      });
    }

    private void read(Socket from, BlockingQueue<Chunk> wire)
        throws IOException, InterruptedException {
      byte[] buffer = new byte[CHUNK_BYTES];
      long due = System.nanoTime();
      try {
        for (int count; (count = from.getInputStream().read(buffer)) > 0; ) {
          due =
              Math.max(due, System.nanoTime() + delayNanos)
                  + TimeUnit.SECONDS.toNanos(count) / bytesPerSecond;
          wire.put(new Chunk(Arrays.copyOf(buffer, count), due));
        }
      } finally {
        var _ = wire.offer(new Chunk(new byte[0], due), 1, TimeUnit.SECONDS);
      }
    }

    private void write(BlockingQueue<Chunk> wire, Socket to)
        throws IOException, InterruptedException {
      long sent = 0;
      for (Chunk chunk = wire.take();
          chunk.bytes().length > 0 && sent < maxBytes;
          chunk = wire.take()) {
        sent += chunk.bytes().length;
        while (chunk.dueNanos() - System.nanoTime() > 0) {
          LockSupport.parkNanos(chunk.dueNanos() - System.nanoTime());
        }
        if (!isForgotten) {
          carried.addAndGet(chunk.bytes().length);
          to.getOutputStream().write(chunk.bytes());
        }
      }
      if (!isForgotten) {
        close();
      }
    }

    void close() {
      open.remove(this);
      try (client;
          server) {
        isForgotten = true;
      } catch (IOException e) {
        // Closed either way.
      }
    }
  }

  @Override
  public void close() throws IOException {
    port.close();
    List.copyOf(open).forEach(Connection::close);
    threads.shutdownNow();
  }
}
