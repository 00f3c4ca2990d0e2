package io.ratiskv.ratis;

import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The settings of one Ratis server. The service has validated them.
 *
 * @param self this server, with its advertised addresses
 * @param members the configured members, including this server
 * @param peerPort the port that peers connect to. Its credentials also authenticate this server's
 *     connections to them
 * @param adminPort the port for Ratis's own tools, or null. Unless it is on a loopback address, all
 *     servers need the same port number, each on the host of its peer port. With TLS it accepts
 *     only the admin role
 * @param segmentBytes the size of a log segment
 */
public record RaftConfig(
    Peer self,
    List<Peer> members,
    Port peerPort,
    @Nullable Port adminPort,
    Duration electionTimeout,
    SnapshotPolicy snapshots,
    StorageConfig storage,
    long segmentBytes) {
  /** The default election timeout, which tolerates a leader pause of up to 0.9 s. */
  public static final Duration DEFAULT_ELECTION_TIMEOUT = Duration.ofSeconds(1);

  /**
   * An address to listen on.
   *
   * @param tls null for plaintext
   */
  public record Port(String host, int number, @Nullable PortTls tls) {
    @Override
    public String toString() {
      return host + ":" + number;
    }
  }
}
