package io.ratiskv.client;

import io.ratiskv.client.internal.net.Channels;
import io.ratiskv.client.internal.net.Endpoint;
import io.ratiskv.client.internal.net.GrpcTransport;
import io.ratiskv.client.internal.net.Transport;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.protocol.v1.WatchReply;
import io.ratiskv.protocol.v1.WatchRequest;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Blocks a client's connections to some addresses. The servers can still reach those addresses. */
public final class Firewall implements Transport {
  private static final Endpoint CLOSED = new Endpoint("127.0.0.1", FreePorts.next());

  private final Transport transport;
  private final Predicate<String> isBlocked;

  Firewall(Channels channels, Predicate<String> isBlocked) {
    this.transport = new GrpcTransport(channels);
    this.isBlocked = isBlocked;
  }

  /** Puts the builder's client behind a firewall; {@code tls} is null for plaintext. */
  public static KvClientBuilder around(
      KvClientBuilder builder, @Nullable Tls tls, Predicate<String> isBlocked) {
    Channels channels = tls == null ? Channels.PLAIN : new Channels(tls.files());
    return builder.transport(() -> new Firewall(channels, isBlocked));
  }

  /** Like {@link #around} without TLS, and names the client so that servers recognize its calls. */
  public static KvClientBuilder aroundNamed(KvClientBuilder builder, Predicate<String> isBlocked) {
    Channels channels = new Channels(null, "1 test behind-firewall");
    return builder.transport(() -> new Firewall(channels, isBlocked));
  }

  private Endpoint route(Endpoint endpoint) {
    return isBlocked.test(endpoint.toString()) ? CLOSED : endpoint;
  }

  @Override
  public Stream<ClientMessage> connect(Endpoint endpoint, Listener<ServerMessage> listener) {
    return transport.connect(route(endpoint), listener);
  }

  @Override
  public Stream<ScanRequest> scan(
      Endpoint endpoint, long epoch, boolean alone, Listener<ScanReply> listener) {
    return transport.scan(route(endpoint), epoch, alone, listener);
  }

  @Override
  public Stream<WatchRequest> watch(Endpoint endpoint, long epoch, Listener<WatchReply> listener) {
    return transport.watch(route(endpoint), epoch, listener);
  }

  @Override
  public void retain(Predicate<Endpoint> addresses) {
    transport.retain(addresses);
  }

  @Override
  public void abandonAll() {
    transport.abandonAll();
  }

  @Override
  public void separateRelayed(boolean isSeparate) {
    transport.separateRelayed(isSeparate);
  }

  @Override
  public void reset() {
    transport.reset();
  }

  @Override
  public void close() {
    transport.close();
  }
}
