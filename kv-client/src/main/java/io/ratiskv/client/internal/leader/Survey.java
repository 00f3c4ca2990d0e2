package io.ratiskv.client.internal.leader;

import io.ratiskv.client.internal.net.Endpoint;
import io.ratiskv.protocol.v1.Welcome;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Collects the {@link Welcome} of several servers concurrently. Not thread-safe. */
final class Survey {
  record Reply(Endpoint server, Welcome welcome) {}

  private final Reply first;
  private final List<Probe> probes;
  private final long startNanos;

  /** Probes all servers except {@code first}, whose Welcome is already known. */
  Survey(
      Endpoint first,
      Welcome welcome,
      List<Endpoint> servers,
      Function<Endpoint, Probe> probe,
      long now) {
    this.first = new Reply(first, welcome);
    this.probes = servers.stream().filter(server -> !server.equals(first)).map(probe).toList();
    this.startNanos = now;
  }

  long startNanos() {
    return startNanos;
  }

  boolean isDone(long now) {
    return probes.stream().allMatch(probe -> probe.isDone(now));
  }

  /** Closes the streams, and returns the replies. */
  List<Reply> finish() {
    List<Reply> replies = new ArrayList<>(List.of(first));
    for (Probe probe : probes) {
      Welcome welcome = probe.welcome();
      probe.close(welcome != null);
      if (welcome != null) {
        replies.add(new Reply(probe.endpoint(), welcome));
      }
    }
    return replies;
  }
}
