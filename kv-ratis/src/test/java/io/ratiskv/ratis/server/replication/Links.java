package io.ratiskv.ratis.server.replication;

import java.util.concurrent.TimeUnit;

/** Creates links in a given state. */
public final class Links {
  private Links() {}

  /** Returns a link to a follower whose last write took this long. */
  public static PeerLink writing(long millis) {
    long[] nanos = {0};
    PeerLink link = new PeerLink(() -> nanos[0]);
    PeerLink.Stream stream = () -> {};
    link.opened(stream);
    link.sent(stream, 100);
    nanos[0] = TimeUnit.MILLISECONDS.toNanos(millis);
    link.acknowledged(stream);
    return link;
  }

  /** Ends the streams of a link, as a broken connection does. */
  public static void breakStreams(PeerLink link) {
    link.reconnecting().forEach(PeerLink.Stream::cancel);
  }
}
