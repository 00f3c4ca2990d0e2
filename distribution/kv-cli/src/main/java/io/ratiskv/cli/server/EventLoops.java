package io.ratiskv.cli.server;

/** Sizes Netty's event loops, which serve both client and peer connections. */
public final class EventLoops {
  private static final String NUMBER = "org.apache.ratis.thirdparty.io.netty.eventLoopThreads";

  private EventLoops() {}

  /**
   * Sets the number of event loops to half the cores, unless the user has set it. They only enqueue
   * requests, so Netty's default of two per core causes more wake-ups for the same work. Must be
   * called before Netty is loaded.
   */
  public static void limit() {
    // This respects a container's CPU limit.
    int processors = Runtime.getRuntime().availableProcessors();
    System.getProperties().putIfAbsent(NUMBER, Integer.toString((processors + 1) / 2));
  }
}
