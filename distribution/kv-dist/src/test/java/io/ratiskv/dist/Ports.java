package io.ratiskv.dist;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.stream.IntStream;

/**
 * Finds free ports in the pattern of the manuals and {@code kv dev}: 7001 to 7004, and the same
 * plus 100, 200 and 300.
 */
final class Ports {
  private static final int SERVERS = 7;

  private Ports() {}

  /**
   * Returns a free replacement for 7000: a multiple of ten from {@code first} to {@code first +
   * 90}. Test classes may run concurrently, so their values of {@code first} must be 400 apart.
   */
  static int freeBlock(int first) {
    for (int base = first; base < first + 100; base += 10) {
      if (IntStream.rangeClosed(base + 1, base + SERVERS)
          .flatMap(port -> IntStream.of(port, port + 100, port + 200, port + 300))
          .allMatch(Ports::isFree)) {
        return base;
      }
    }
    throw new IllegalStateException("no free ports from " + first + " on");
  }

  private static boolean isFree(int port) {
    try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      return socket.isBound();
    } catch (IOException e) {
      return false;
    }
  }
}
