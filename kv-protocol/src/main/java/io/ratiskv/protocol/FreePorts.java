package io.ratiskv.protocol;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Free ports for servers that stop and start again on the same port: in tests, and in commands that
 * start servers of their own. Thread-safe.
 *
 * <p>While its server is down, no connection gets such a port, because they are below those that
 * the system gives to connections (from 32768 on Linux). Nor does another process that uses this
 * class: each has a range of its own.
 */
public final class FreePorts {
  private static final int FIRST = 15_000;
  private static final int LAST = 31_000;
  private static final int PORTS = 1_000;

  /**
   * Listens on the first port of the range, which keeps other processes out of it. Null if they
   * have all ranges: then this process shares the last one.
   */
  private static final @Nullable ServerSocket RESERVATION = reserve();

  private static int count = RESERVATION == null ? ThreadLocalRandom.current().nextInt(PORTS) : 0;

  private FreePorts() {}

  private static @Nullable ServerSocket reserve() {
    for (int first = FIRST; first <= LAST; first += PORTS) {
      try {
        return new ServerSocket(first, 1, InetAddress.getLoopbackAddress());
      } catch (IOException e) {
        // Another process has this range.
      }
    }
    return null;
  }

  /** Returns a port without a listener; a new one with each call until the range is used up. */
  public static synchronized int next() {
    int first = RESERVATION == null ? LAST : RESERVATION.getLocalPort();
    while (true) {
      int port = first + ++count % PORTS;
      if (isFree(port, (number, address) -> new ServerSocket(number, 1, address).close())) {
        return port;
      }
    }
  }

  /** Binds a port and releases it. */
  interface Probe {
    /** Binds the port on one address, or on all addresses if that is null. */
    void bind(int port, @Nullable InetAddress address) throws IOException;
  }

  /** Tries two addresses, because macOS permits a bind to all beside a listener on loopback. */
  static boolean isFree(int port, Probe probe) {
    try {
      probe.bind(port, InetAddress.getLoopbackAddress());
      probe.bind(port, null);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /** Returns several such ports. */
  public static List<Integer> next(int count) {
    return Stream.generate(FreePorts::next).limit(count).toList();
  }
}
