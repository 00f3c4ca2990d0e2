package kvbench.ratis;

import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.netty.NettyConfigKeys;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.SupportedRpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.NetUtils;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/** One Ratis server. The arguments are its index, its directory, and every server's endpoint. */
public final class MapServer {
  private MapServer() {}

  public static void main(String[] args) throws IOException, InterruptedException {
    int index = Integer.parseInt(args[0]);
    List<String> endpoints = List.of(args).subList(2, args.length);
    InetSocketAddress address = NetUtils.createSocketAddr(endpoints.get(index));
    RaftProperties properties = settings();
    NettyConfigKeys.Server.setHost(properties, address.getHostString());
    NettyConfigKeys.Server.setPort(properties, address.getPort());
    RaftServerConfigKeys.setStorageDir(properties, List.of(new File(args[1])));
    RaftServer.newBuilder()
        .setServerId(id(index))
        .setGroup(group(endpoints))
        .setProperties(properties)
        .setOption(RaftStorage.StartupOption.RECOVER)
        .setStateMachine(new MapStateMachine())
        .build()
        .start();
    Thread.currentThread().join();
  }

  static RaftPeerId id(int index) {
    return RaftPeerId.valueOf("n" + index);
  }

  static RaftGroup group(List<String> endpoints) {
    RaftPeer[] peers = new RaftPeer[endpoints.size()];
    for (int i = 0; i < peers.length; i++) {
      peers[i] = RaftPeer.newBuilder().setId(id(i)).setAddress(endpoints.get(i)).build();
    }
    return RaftGroup.valueOf(RaftGroupId.valueOf(new UUID(0, 1)), peers);
  }

  /** Keeps Ratis's default of calling fsync before an entry is acknowledged. */
  private static RaftProperties settings() {
    RaftProperties properties = new RaftProperties();
    RaftConfigKeys.Rpc.setType(properties, SupportedRpcType.NETTY);
    RaftServerConfigKeys.Read.setOption(properties, RaftServerConfigKeys.Read.Option.LINEARIZABLE);
    // These are as in Ratis KV, whose RaftSettings gives the reasons.
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, millis(1000));
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, millis(1500));
    RaftServerConfigKeys.Log.Appender.setWaitTimeMin(properties, TimeDuration.ZERO);
    RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
    RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
    RaftServerConfigKeys.Log.setPreallocatedSize(properties, SizeInBytes.valueOf("256KB"));
    // The threads that send and apply entries then do not wait for the one that appends.
    RaftServerConfigKeys.Log.setReadLockEnabled(properties, false);
    // Appending takes the server's lock, so more threads would only compete for it.
    RaftServerConfigKeys.ThreadPool.setClientCached(properties, false);
    RaftServerConfigKeys.ThreadPool.setClientSize(properties, 1);
    // The default keeps a minute of replies on the heap. A client retries after 3 s.
    RaftServerConfigKeys.RetryCache.setExpiryTime(properties, millis(5000));
    return properties;
  }

  private static TimeDuration millis(long millis) {
    return TimeDuration.valueOf(millis, TimeUnit.MILLISECONDS);
  }
}
