package io.ratiskv.protocol;

import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * The name and the epoch of a cluster. An address may lead to any cluster, so a caller sends the
 * identity that it expects, and the server rejects the call unless it {@linkplain #check matches}.
 * Admin calls have no handshake, so a caller also checks the identity in their responses: a server
 * that is too old would ignore it.
 *
 * @param name empty if it is unknown
 * @param epoch 0 if it is unknown
 */
public record ClusterIdentity(String name, long epoch) {
  /** Matches every cluster. */
  public static final ClusterIdentity ANY = new ClusterIdentity("", 0);

  /** The start of a rejection's description. */
  private static final String MISMATCH = "the call reached another cluster: ";

  /** Returns the identity that a call expects. A malformed epoch matches no cluster. */
  public static ClusterIdentity expectedBy(Metadata headers) {
    String name = headers.get(Headers.CLUSTER);
    String epoch = headers.get(Headers.EPOCH);
    long parsed;
    try {
      parsed = epoch == null ? 0 : Long.parseUnsignedLong(epoch);
    } catch (NumberFormatException e) {
      parsed = -1;
    }
    return new ClusterIdentity(name == null ? "" : name, parsed);
  }

  /** Sets the headers of a call to the known parts of this identity, and returns the headers. */
  public Metadata addTo(Metadata headers) {
    if (!name.isEmpty()) {
      headers.discardAll(Headers.CLUSTER);
      headers.put(Headers.CLUSTER, name);
    }
    if (epoch != 0) {
      headers.discardAll(Headers.EPOCH);
      headers.put(Headers.EPOCH, Long.toUnsignedString(epoch));
    }
    return headers;
  }

  /** Returns whether the parts that both identities know are equal. */
  public boolean matches(ClusterIdentity other) {
    return hasNameOf(other) && (epoch == 0 || other.epoch == 0 || epoch == other.epoch);
  }

  private boolean hasNameOf(ClusterIdentity other) {
    return name.isEmpty() || other.name.isEmpty() || name.equals(other.name);
  }

  /** Returns {@code OK} if the cluster that a call reached matches this one, else its rejection. */
  public Status check(ClusterIdentity actual) {
    if (matches(actual)) {
      return Status.OK;
    }
    String difference =
        hasNameOf(actual)
            ? "its epoch is %s, not %s"
                .formatted(Long.toUnsignedString(actual.epoch), Long.toUnsignedString(epoch))
            : "it belongs to the cluster %.255s, not to %.255s".formatted(actual.name, name);
    return Status.ABORTED.withDescription(MISMATCH + difference);
  }

  /**
   * Checks the identity in a response.
   *
   * @throws org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException the rejection that a current
   *     server would have sent
   */
  public void verify(String actualName, long actualEpoch) {
    Status status = check(new ClusterIdentity(actualName, actualEpoch));
    if (!status.isOk()) {
      throw status.asRuntimeException();
    }
  }

  /** Returns whether a call failed because it reached another cluster. */
  public static boolean isMismatch(Status status) {
    return status.getCode() == Status.Code.ABORTED
        && String.valueOf(status.getDescription()).startsWith(MISMATCH);
  }

  @Override
  public String toString() {
    return "cluster " + name + " with epoch " + Long.toUnsignedString(epoch);
  }
}
