package io.ratiskv.it.chaos;

import io.ratiskv.client.LabNetwork;
import io.ratiskv.client.ServerStatus;
import io.ratiskv.client.Tls;
import io.ratiskv.it.Eventually;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A running cluster for a chaos run, either in this JVM or as separate processes. */
interface ChaosCluster extends AutoCloseable {
  /** Returns the cluster name that clients must use. */
  String name();

  /** Returns the ids of all servers, including those that are down. */
  List<String> ids();

  /** Returns a server's client address as {@code host:port}. It stays the same across restarts. */
  String endpoint(String id);

  /** Returns credentials that may do everything, or null if the cluster uses plaintext. */
  default @Nullable Tls tls() {
    return null;
  }

  /** Returns a server's current status, or empty if it doesn't respond. Thread-safe. */
  Optional<ServerStatus> status(String id);

  /** Returns the current leader, or empty while there is none. */
  Optional<String> leader();

  /** Waits until a server other than {@code id} is the leader. */
  default void awaitSuccessor(String id) {
    Eventually.until(
        "another server takes over from " + id,
        () -> leader().filter(now -> !now.equals(id)).isPresent());
  }

  /** Returns how many calls must succeed after a fault before the next one is injected. */
  default int callsAfterEachFault() {
    return 0;
  }

  /** Creates the faults for one run on this cluster. */
  List<Fault> faults();

  /** Creates the faults for one run, including those that need the clients' network. */
  default List<Fault> faults(LabNetwork clients) {
    return faults();
  }

  /**
   * Returns the version of the snapshot that a server's current state was loaded from, or 0 if
   * there was none or it is unknown. The server knows writes up to that version only from the
   * snapshot.
   */
  default long restoredVersion(String id) {
    return 0;
  }

  /**
   * Waits until there is a leader and all servers have the same applied index and digest. Call
   * after all faults are healed.
   *
   * @throws AssertionError on timeout, or if digests differ at the same index
   */
  void awaitWhole();

  /** Adds the cluster's counts of restarts and snapshot installs to the coverage. */
  void report(Coverage coverage);

  /** Returns each server's state and data directory, for an error message. */
  String describe();

  /** Makes {@link #close} keep the data directories. */
  void keepData();

  /**
   * Stops all servers.
   *
   * @throws AssertionError if a server failed for a reason that no fault explains
   */
  @Override
  void close() throws IOException;
}
