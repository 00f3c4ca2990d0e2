package io.ratiskv.client.internal.leader;

import io.ratiskv.client.internal.net.Endpoint;
import io.ratiskv.client.internal.net.Transport;
import io.ratiskv.protocol.v1.Leader;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.protocol.v1.WatchReply;
import io.ratiskv.protocol.v1.WatchRequest;

/**
 * An address that the {@link ClusterGuard} has admitted. Scans and watches reach the network only
 * through a route. Each call carries the cluster name and epoch, because a new connection to the
 * address may reach a different cluster. Calls fail over when their route is replaced by another
 * instance. Thread-safe.
 */
public final class Route {
  private final Transport transport;
  private final Endpoint endpoint;
  private final String cluster;
  private final long epoch;
  private final Leader leader;

  Route(Transport transport, Endpoint endpoint, String cluster, long epoch, Leader leader) {
    this.transport = transport;
    this.endpoint = endpoint;
    this.cluster = cluster;
    this.epoch = epoch;
    this.leader = leader;
  }

  /** Compares the leaders too, because a load balancer's address outlives them. */
  boolean isSameAs(Route other) {
    return endpoint.equals(other.endpoint) && epoch == other.epoch && leader.equals(other.leader);
  }

  public Endpoint endpoint() {
    return endpoint;
  }

  long epoch() {
    return epoch;
  }

  /** Starts a scan; see {@link Transport#scan}. */
  public Transport.Stream<?> scan(
      ScanRequest request, boolean alone, Transport.Listener<ScanReply> replies) {
    ScanRequest named = request.toBuilder().setCluster(cluster).build();
    Transport.Stream<ScanRequest> stream = transport.scan(endpoint, epoch, alone, replies);
    stream.send(() -> named);
    return stream;
  }

  /** Starts a watch; see {@link Transport#watch}. */
  public Transport.Stream<WatchRequest> watch(
      WatchRequest request, Transport.Listener<WatchReply> replies) {
    WatchRequest named = request.toBuilder().setCluster(cluster).build();
    Transport.Stream<WatchRequest> stream = transport.watch(endpoint, epoch, replies);
    stream.send(() -> named);
    return stream;
  }
}
