package io.ratiskv.ratis.server.replication;

import io.ratiskv.protocol.ServerNames;
import io.ratiskv.ratis.RatisInternals;
import io.ratiskv.ratis.server.snapshot.SnapshotCall;
import java.io.IOException;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServerRpcWithProxy;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptor;
import org.apache.ratis.thirdparty.io.grpc.InternalConfigSelector;
import org.apache.ratis.thirdparty.io.grpc.LoadBalancer.PickSubchannelArgs;
import org.apache.ratis.thirdparty.io.grpc.NameResolver;
import org.apache.ratis.thirdparty.io.grpc.NameResolver.ConfigOrError;
import org.apache.ratis.thirdparty.io.grpc.NameResolver.ResolutionResult;
import org.apache.ratis.thirdparty.io.grpc.stub.AbstractStub;
import org.apache.ratis.util.MemoizedSupplier;
import org.apache.ratis.util.PeerProxyMap;
import org.apache.ratis.util.function.CheckedFunction;

/**
 * Installs our name resolver ({@link ServerNames}) and our interceptor ({@link ReplicationCalls})
 * on a server's channels to its peers, and {@link SnapshotCall} above those channels.
 *
 * <p>Ratis has no setting for either: it builds each channel from the peer's address alone ({@code
 * GrpcServerProtocolClient.buildChannel}). This class prefixes that address with a dedicated
 * scheme, whose resolver also supplies the interceptor. The addresses in Raft's configuration do
 * not change, and other Ratis servers and clients in the JVM are not affected.
 */
public final class PeerChannels {
  private static final String SCHEME = "ratiskv-peer";
  private static final ClientInterceptor CALLS = new ReplicationCalls();

  static {
    ServerNames.register(SCHEME, PeerChannels::withInterceptor);
  }

  private PeerChannels() {}

  /**
   * Wraps the private channel factory of a server's transport, before the server starts.
   *
   * @throws IllegalStateException if Ratis's fields have changed, or the JVM forbids the access
   */
  public static void install(GrpcServices transport) {
    // The map cannot be created yet: it needs the server's id, which Ratis sets later.
    PeerChannels.<Supplier<PeerProxyMap<?>>>wrap(
        RaftServerRpcWithProxy.class,
        "proxiesSupplier",
        transport,
        original -> MemoizedSupplier.valueOf(() -> withScheme(original.get())));
  }

  private static PeerProxyMap<?> withScheme(PeerProxyMap<?> proxies) {
    PeerChannels.<CheckedFunction<RaftPeer, Object, IOException>>wrap(
        PeerProxyMap.class,
        "createProxy",
        proxies,
        original ->
            peer ->
                withSnapshotCalls(
                    original.apply(
                        RaftPeer.newBuilder(peer).setAddress(target(peer.getAddress())).build())));
    return proxies;
  }

  private static Object withSnapshotCalls(Object client) {
    PeerChannels.<AbstractStub<?>>wrap(
        client.getClass(),
        "asyncStub",
        client,
        stub -> stub.withInterceptors(SnapshotCall.INTERCEPTOR));
    return client;
  }

  private static <T> void wrap(Class<?> type, String name, Object owner, UnaryOperator<T> wrapper) {
    try {
      RatisInternals.wrap(type, name, owner, wrapper);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot configure Ratis's connections to its peers", e);
    }
  }

  /** Returns the gRPC target for a peer's {@code host:port}. */
  static String target(String address) {
    return ServerNames.target(SCHEME, address);
  }

  private static ResolutionResult withInterceptor(NameResolver.Args args) {
    ConfigOrError config = args.getServiceConfigParser().parseServiceConfig(Map.of());
    InternalConfigSelector selector =
        new InternalConfigSelector() {
          @Override
          public Result selectConfig(PickSubchannelArgs call) {
            return Result.newBuilder().setConfig(config.getConfig()).setInterceptor(CALLS).build();
          }
        };
    return ResolutionResult.newBuilder()
        .setServiceConfig(config)
        .setAttributes(Attributes.newBuilder().set(InternalConfigSelector.KEY, selector).build())
        .build();
  }
}
