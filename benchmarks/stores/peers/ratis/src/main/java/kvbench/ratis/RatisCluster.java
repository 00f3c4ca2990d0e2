package kvbench.ratis;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import kvbench.Cluster;
import kvbench.Target;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.client.RaftClientConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.GroupInfoReply;
import org.apache.ratis.retry.RetryPolicies;
import org.apache.ratis.retry.RetryPolicy;
import org.apache.ratis.rpc.SupportedRpcType;
import org.apache.ratis.util.TimeDuration;

/** Three JVMs with plain Ratis over its Netty transport. */
public final class RatisCluster extends Cluster {
  @Override
  public String settings() {
    return "plain Ratis: Netty transport, log fsynced by a majority before a response, no snapshots; "
        + "LINEARIZABLE reads, which ask a quorum only once per commit index; up to "
        + maxWriters()
        + " writing RaftClients per client; ParallelGC -Xmx"
        + option("server-heap", "2g");
  }

  @Override
  public boolean jvm() {
    return true;
  }

  @Override
  public List<String> command(int id) {
    List<String> command =
        java(
            // A call blocks its event loop until the reply, so each connection needs its own loop.
            "-Dorg.apache.ratis.thirdparty.io.netty.eventLoopThreads=256",
            "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
            "-XX:+UseParallelGC",
            // The remaining flags are those that speed up the servers of Ratis KV.
            "-XX:+UseTransparentHugePages",
            "-XX:MaxInlineLevel=6",
            "-XX:FreqInlineSize=100",
            "-XX:InlineSmallCode=800",
            "-XX:LoopUnrollLimit=10",
            "-XX:Tier3DelayOn=0",
            "-XX:CompileThresholdScaling=0.4");
    command.addAll(
        List.of(MapServer.class.getName(), Integer.toString(id), serverDir(id).toString()));
    command.addAll(endpoints());
    return command;
  }

  @Override
  public Target open(int index, boolean pinned) throws IOException {
    // Over Netty, a follower neither serves nor redirects a linearizable read, which times out.
    int firstServer = Math.max(0, leader());
    RetryPolicy retries =
        RetryPolicies.retryForeverWithSleep(TimeDuration.valueOf(50, TimeUnit.MILLISECONDS));
    return new RatisTarget(() -> newClient(firstServer, retries), maxWriters());
  }

  @Override
  public int leader() throws IOException {
    try (RaftClient client = newClient(0, RetryPolicies.noRetry())) {
      for (int i = 0; i < size(); i++) {
        if (reachable(i)) {
          GroupInfoReply info =
              client.getGroupManagementApi(MapServer.id(i)).info(client.getGroupId());
          if (info.getRoleInfoProto().getRole() == RaftPeerRole.LEADER) {
            return i;
          }
        }
      }
    }
    return -1;
  }

  private int maxWriters() {
    return Integer.parseInt(option("ratis-writers", "64"));
  }

  private RaftClient newClient(int firstServer, RetryPolicy retries) {
    RaftProperties properties = new RaftProperties();
    RaftConfigKeys.Rpc.setType(properties, SupportedRpcType.NETTY);
    // By default, the 101st concurrent call blocks the caller, which a Target must not do.
    RaftClientConfigKeys.Async.setOutstandingRequestsMax(properties, Integer.MAX_VALUE);
    // This request only prepares the ordered stream of the gRPC transport.
    RaftClientConfigKeys.Async.Experimental.setSendDummyRequest(properties, false);
    return RaftClient.newBuilder()
        .setRaftGroup(MapServer.group(endpoints()))
        .setLeaderId(MapServer.id(firstServer))
        .setProperties(properties)
        .setRetryPolicy(retries)
        .build();
  }
}
