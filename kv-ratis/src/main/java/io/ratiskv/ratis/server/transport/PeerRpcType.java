package io.ratiskv.ratis.server.transport;

import io.ratiskv.ratis.server.replication.OrderedRequests;
import io.ratiskv.ratis.server.replication.PeerChannels;
import io.ratiskv.ratis.server.replication.Quorum;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.util.AwaitForSignal;

/** Ratis's gRPC transport with our {@link PeerAppender}, ports and channels. */
public final class PeerRpcType implements RpcType {
  /** Returns the class name, from which Ratis creates one instance per server. */
  @Override
  public String name() {
    return PeerRpcType.class.getName();
  }

  @Override
  public RpcFactory newFactory(Parameters parameters) {
    return new Factory(parameters);
  }

  /** Returns the ports that a server was configured with. */
  public static RaftPorts ports(RaftServer server) {
    return ((Factory) server.getFactory()).ports;
  }

  /** Returns whether the servers with these ids of Ratis are a {@link Quorum}. */
  static boolean isQuorum(Set<RaftPeerId> servers, RaftConfiguration members) {
    return Quorum.isFormedBy(
        servers.stream().map(RaftPeerId::toString).collect(Collectors.toSet()), members);
  }

  private static final class Factory extends GrpcFactory {
    private final RaftPorts ports;

    Factory(Parameters parameters) {
      super(parameters);
      this.ports = RaftPorts.of(parameters);
    }

    @Override
    public GrpcServices newRaftServerRpc(RaftServer server) {
      ports.open(server);
      GrpcServices transport = super.newRaftServerRpc(OrderedRequests.of(server, ports.gate));
      PeerChannels.install(transport);
      return transport;
    }

    @Override
    public LogAppender newLogAppender(
        RaftServer.Division division, LeaderState state, FollowerInfo follower) {
      return new PeerAppender(division, state, follower, ports);
    }
  }

  /**
   * A signal that is kept for the next wait if no thread is waiting yet. Ratis's own signal is lost
   * in that case, which is harmless only as long as redundant signals follow.
   *
   * <p>One thread waits; any thread may signal.
   */
  static final class KeptSignal extends AwaitForSignal {
    private final Semaphore given = new Semaphore(0);

    KeptSignal(Object name) {
      super(name);
    }

    @Override
    public void signal() {
      if (given.availablePermits() == 0) {
        given.release();
      }
    }

    @Override
    public void await() throws InterruptedException {
      var _ = await(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
    }

    @Override
    public boolean await(long time, TimeUnit unit) throws InterruptedException {
      boolean wasGiven = given.tryAcquire(time, unit);
      given.drainPermits();
      return wasGiven;
    }
  }
}
