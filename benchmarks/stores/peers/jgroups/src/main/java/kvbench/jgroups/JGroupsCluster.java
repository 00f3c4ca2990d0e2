package kvbench.jgroups;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import kvbench.Cluster;
import kvbench.Target;

/** Three jgroups-raft JVMs over TCP, behind a small front end that the harness provides. */
public final class JGroupsCluster extends Cluster {

  @Override
  public String settings() {
    return "jgroups-raft: FileBasedLog, log_use_fsync=true, max_log_size 64 MB, TCP stack, G1 -Xmx"
        + option("server-heap", "2g")
        + "; map state machine of the harness with a real append; reads getAsync, without a quorum; "
        + "front end and client are the harness's own";
  }

  @Override
  public boolean jvm() {
    return true;
  }

  @Override
  public List<String> command(int id) throws IOException {
    Path dir = serverDir(id);
    StringBuilder hosts = new StringBuilder();
    for (int i = 0; i < size(); i++) {
      hosts.append(i == 0 ? "" : ",").append("127.0.0.1[").append(port(i) + 1).append(']');
    }
    Path stack = dir.resolve("stack.xml");
    // The protocol order and values are those of the library's own raft.xml, but over TCP.
    Files.writeString(
        stack,
        """
                <config xmlns="urn:org:jgroups">
                  <TCP bind_addr="127.0.0.1" bind_port="%d" port_range="0" diag.enabled="false"
                       thread_pool.min_threads="2" thread_pool.max_threads="100" thread_pool.keep_alive_time="5000"/>
                  <TCPPING initial_hosts="%s" port_range="0"/>
                  <MERGE3 max_interval="30000" min_interval="10000"/>
                  <FD_SOCK bind_addr="127.0.0.1"/>
                  <FD_ALL3/>
                  <VERIFY_SUSPECT timeout="1500"/>
                  <pbcast.NAKACK2 xmit_interval="500" use_mcast_xmit="false" discard_delivered_msgs="true"/>
                  <UNICAST3 xmit_interval="500" conn_expiry_timeout="0"/>
                  <pbcast.STABLE desired_avg_gossip="50000" max_bytes="4M"/>
                  <raft.NO_DUPES/>
                  <pbcast.GMS print_local_addr="false" join_timeout="2000"/>
                  <UFC max_credits="2M" min_threshold="0.4"/>
                  <MFC max_credits="2M" min_threshold="0.4"/>
                  <FRAG4 frag_size="60K"/>
                  <raft.ELECTION/>
                  <raft.RAFT members="n0,n1,n2" raft_id="n%d" log_dir="%s" log_use_fsync="true"
                             log_class="org.jgroups.protocols.raft.FileBasedLog" max_log_size="64000000"/>
                  <raft.REDIRECT/>
                </config>
                """
            .formatted(port(id) + 1, hosts, id, dir));
    List<String> cmd =
        java("-Djava.net.preferIPv4Stack=true", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn");
    cmd.addAll(
        List.of(
            JGroupsServer.class.getName(),
            stack.toString(),
            dir.resolve("role").toString(),
            Integer.toString(port(id))));
    return cmd;
  }

  @Override
  public Target open(int index, boolean pinned) throws Exception {
    return new JGroupsTarget(this);
  }

  @Override
  public int leader() throws IOException {
    for (int i = 0; i < size(); i++) {
      Path role = serverDir(i).resolve("role");
      if (reachable(i) && Files.exists(role) && Files.readString(role).equals("Leader")) {
        return i;
      }
    }
    return -1;
  }

  /** Sends requests to the leader, and rediscovers the leader when a request fails. */
  private static final class JGroupsTarget implements Target {

    private final JGroupsCluster cluster;
    private volatile Link link;
    private long lastTry;

    JGroupsTarget(JGroupsCluster cluster) throws Exception {
      this.cluster = cluster;
      this.link = connect();
    }

    private Link connect() throws IOException {
      int leader = cluster.leader();
      if (leader < 0) {
        throw new IOException("no leader");
      }
      return new Link(
          new Wire(new Socket(InetAddress.getByName("127.0.0.1"), cluster.port(leader)), "client"));
    }

    private CompletableFuture<byte[]> send(byte kind, byte[] key, byte[] value) {
      byte[] data = new byte[3 + key.length + value.length];
      data[0] = kind;
      data[1] = (byte) (key.length >> 8);
      data[2] = (byte) key.length;
      System.arraycopy(key, 0, data, 3, key.length);
      System.arraycopy(value, 0, data, 3 + key.length, value.length);
      Link used = link;
      if (used.broken) {
        reconnect(used);
        used = link;
      }
      return used.send(data);
    }

    private synchronized void reconnect(Link failed) {
      long now = System.nanoTime();
      if (link == failed && now - lastTry > TimeUnit.MILLISECONDS.toNanos(20)) {
        lastTry = now;
        try {
          link = connect();
        } catch (IOException e) {
          // The next request retries.
        }
      }
    }

    @Override
    public CompletableFuture<?> put(byte[] key, byte[] value) {
      return send(JGroupsServer.PUT, key, value);
    }

    @Override
    public CompletableFuture<byte[]> get(byte[] key) {
      return send(JGroupsServer.GET, key, new byte[0]);
    }

    @Override
    public CompletableFuture<?> append(byte[] key, byte[] value) {
      return send(JGroupsServer.APPEND, key, value);
    }

    @Override
    public void close() {
      link.wire.close();
    }
  }

  /** One connection. When any request fails, the connection and all its pending requests fail. */
  private static final class Link {

    private final Wire wire;
    private final Map<Integer, CompletableFuture<byte[]>> waiting = new ConcurrentHashMap<>();
    private final AtomicInteger ids = new AtomicInteger();
    private volatile boolean broken;

    Link(Wire wire) {
      this.wire = wire;
      Thread t = new Thread(this::read, "client-reader");
      t.setDaemon(true);
      t.start();
    }

    CompletableFuture<byte[]> send(byte[] data) {
      CompletableFuture<byte[]> f = new CompletableFuture<>();
      int id = ids.incrementAndGet();
      waiting.put(id, f);
      wire.send(id, data);
      if (broken && waiting.remove(id) != null) {
        f.completeExceptionally(new IOException("connection lost"));
      }
      return f;
    }

    private void read() {
      try {
        while (true) {
          Wire.Frame r = wire.receive();
          if (r.id() < 0) {
            throw new IOException("refused");
          }
          CompletableFuture<byte[]> f = waiting.remove(r.id());
          if (f != null) {
            f.complete(r.bytes());
          }
        }
      } catch (IOException e) {
        broken = true;
        wire.close();
        for (Integer id : waiting.keySet()) {
          CompletableFuture<byte[]> f = waiting.remove(id);
          if (f != null) {
            f.completeExceptionally(e);
          }
        }
      }
    }
  }
}
