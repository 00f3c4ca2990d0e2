package io.ratiskv.ratis.server.transport;

import static java.util.Objects.requireNonNull;

import io.ratiskv.ratis.AddressBook;
import io.ratiskv.ratis.AppliedIndices;
import io.ratiskv.ratis.GrpcConnections;
import io.ratiskv.ratis.PeerGate;
import io.ratiskv.ratis.PortTls;
import io.ratiskv.ratis.RaftConfig;
import io.ratiskv.ratis.ToolRequests;
import io.ratiskv.ratis.server.replication.LostEntries;
import io.ratiskv.ratis.server.replication.PeerLinks;
import io.ratiskv.ratis.server.replication.PeerPing;
import io.ratiskv.statemachine.runtime.FileDescriptors;
import java.util.EnumSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSsl;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;
import org.jspecify.annotations.Nullable;

/**
 * The ports of a Ratis server: the peer port, and an optional admin port for Ratis's own tools,
 * {@code ratis sh} and {@code RaftClient.admin()}.
 */
public final class RaftPorts implements GrpcServices.Customizer {
  private static final String NAME = RaftPorts.class.getName();

  private static final long HANDSHAKE_SECONDS = 5;
  private static final long KEEP_ALIVE_SECONDS = 10;
  private static final long KEEP_ALIVE_TIMEOUT_SECONDS = 20;

  /**
   * The maximum age of a connection. After each error Ratis leaks an open call ({@code
   * GrpcLogAppender.resetClient}), which is freed only when its connection closes.
   */
  private static final long CONNECTION_DAYS = 1;

  /** The grace period for calls at the maximum age. A leader's streams never complete. */
  private static final long GRACE_SECONDS = 1;

  public final PeerLinks links;

  /** The highest log index that a leader has reported as committed; -1 before its first message. */
  public final AtomicLong leaderProgress = new AtomicLong(-1);

  /** Whether this server lacks entries that a leader counts as stored here. */
  public final LostEntries lostEntries = new LostEntries();

  /** How a leader learns that a joining server has loaded its data; null until the service runs. */
  public volatile @Nullable AppliedIndices appliedIndices;

  /** Executes the requests of Ratis's tools; null until the service runs. */
  public volatile @Nullable ToolRequests tools;

  public final AddressBook addresses;

  final PeerGate gate;

  private final RaftConfig.Port own;
  private final RaftConfig.@Nullable Port admin;
  private @Nullable RaftServer server;

  /**
   * Creates the ports of one server; see {@link RaftConfig}.
   *
   * @param gate checked for each request and before each response; if it blocks, the call fails
   */
  public RaftPorts(
      RaftConfig.Port own, RaftConfig.@Nullable Port admin, PeerGate gate, AddressBook addresses) {
    this.own = own;
    this.admin = admin;
    this.gate = gate;
    this.addresses = addresses;
    this.links = new PeerLinks(addresses);
  }

  /**
   * Configures a server to use these ports. Build the server with {@code properties} and the
   * returned parameters.
   */
  public Parameters configure(RaftProperties properties) {
    RaftConfigKeys.Rpc.setType(properties, new PeerRpcType());
    GrpcConfigKeys.Server.setHost(properties, own.host());
    GrpcConfigKeys.Server.setPort(properties, own.number());
    if (admin != null) {
      GrpcConfigKeys.Admin.setHost(properties, admin.host());
      GrpcConfigKeys.Admin.setPort(properties, admin.number());
    }
    Parameters parameters = new Parameters();
    var _ = parameters.put(NAME, this, RaftPorts.class);
    GrpcConfigKeys.Server.setServicesCustomizer(parameters, this);
    PortTls credentials = own.tls();
    if (credentials != null) {
      GrpcTlsConfig.Builder config = GrpcTlsConfig.newBuilder();
      config.setMutualTls(true);
      config.setKeyManager(credentials.keys()).setTrustManager(credentials.trust());
      if (!OpenSsl.isAvailable()) {
        // Ratis would insist on the native library.
        config.setSslProvider(SslProvider.JDK);
      }
      GrpcConfigKeys.Server.setTlsConf(parameters, config.build());
    }
    return parameters;
  }

  static RaftPorts of(Parameters parameters) {
    return parameters.getNonNull(NAME, RaftPorts.class);
  }

  /** Records the server. Called during its construction, before {@link #customize}. */
  void open(RaftServer raft) {
    server = raft;
  }

  @Override
  public NettyServerBuilder customize(
      NettyServerBuilder builder, EnumSet<GrpcServices.Type> types) {
    RaftServer raft = requireNonNull(server);
    boolean isPeerPort = types.contains(GrpcServices.Type.SERVER);
    RaftConfig.Port port = isPeerPort ? own : requireNonNull(admin);
    PortTls tls = port.tls();
    if (tls != null) {
      // Replaces the context that Ratis builds from the same credentials. Ratis's context resumes
      // TLS sessions without rechecking the certificate, even if its CA is no longer trusted.
      builder.sslContext(tls.serverContext());
    }
    builder
        .handshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS)
        // Closes the connections of a peer that has vanished. gRPC clients accept any number of
        // pings.
        .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
        .keepAliveTimeout(KEEP_ALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .maxConnectionAge(CONNECTION_DAYS, TimeUnit.DAYS)
        .maxConnectionAgeGrace(GRACE_SECONDS, TimeUnit.SECONDS);
    GrpcConnections.limit(
        builder,
        FileDescriptors.PROCESS.quota(isPeerPort ? "the peer port" : "the Ratis admin port"));
    if (tls != null) {
      GrpcConnections.onAccept(builder, tls::closeWhenInvalid);
    }
    return isPeerPort
        ? builder
            .intercept(new PeerInterceptor(raft, gate, addresses, leaderProgress, lostEntries))
            .intercept(new PeerPing(raft, addresses))
        : builder.intercept(
            new AdminInterceptor(port, raft, new ToolCalls(raft, () -> tools).bindService()));
  }
}
