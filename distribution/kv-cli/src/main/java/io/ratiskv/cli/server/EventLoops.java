package io.ratiskv.cli.server;

/** The threads that serve the network, for clients and between the servers. */
public final class EventLoops {
  private static final String NUMBER = "org.apache.ratis.thirdparty.io.netty.eventLoopThreads";

  private EventLoops() {}

  /**
   * Half as many as there are processors, unless the user has set a number: they only queue
   * requests. Netty's own number, two for each processor, wakes more threads for less work. Call it
   * before Netty is loaded.
   */
  public static void limit() {
    // Java knows the limits of a container.
    int processors = Runtime.getRuntime().availableProcessors();
    System.getProperties().putIfAbsent(NUMBER, Integer.toString((processors + 1) / 2));
  }
}
