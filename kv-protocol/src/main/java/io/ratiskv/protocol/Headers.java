package io.ratiskv.protocol;

import org.apache.ratis.thirdparty.io.grpc.Metadata;

/** The gRPC request headers of the client protocol. */
public final class Headers {
  /** Sent by a client, with any value: a follower should relay this call to the leader. */
  public static final Metadata.Key<String> RELAY = key("kv-relay");

  /**
   * Sent by a follower that relays a call: the principal of its client, as {@code role/name}. The
   * leader accepts it only from a certificate with the role {@code peer}.
   */
  public static final Metadata.Key<String> CALLER = key("kv-caller");

  /**
   * The epoch of the cluster that the caller expects, as an unsigned decimal number. A server of
   * another epoch rejects the call with {@code ABORTED}.
   */
  public static final Metadata.Key<String> EPOCH = key("kv-epoch");

  /** The cluster name that the caller expects, like {@link #EPOCH}. */
  public static final Metadata.Key<String> CLUSTER = key("kv-cluster");

  /**
   * Identifies a client to operators: a random ID, the release of its library, and its
   * percent-encoded name, separated by spaces.
   */
  public static final Metadata.Key<String> CLIENT = key("kv-client");

  /** Sent with {@link #CALLER}: the client's address, as {@code host:port}. */
  public static final Metadata.Key<String> ADDRESS = key("kv-address");

  private Headers() {}

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }
}
