package kvbench.zookeeper;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import kvbench.Cluster;
import kvbench.Target;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

/** An ensemble of three ZooKeeper JVMs and ZooKeeper's own asynchronous client. */
public final class ZooKeeperCluster extends Cluster {

  private static final String ROOT = "/kv";

  @Override
  public String settings() {
    return "forceSync=yes (default: fsync of the transaction log before an answer), tickTime 2000, initLimit 10, "
        + "syncLimit 5, snapCount 100000, autopurge 3/1h, G1 -Xmx"
        + option("server-heap", "2g")
        + "; read = sync + getData on one session; append emulated by getData + setData with version; "
        + "client i is bound to server i mod 3";
  }

  @Override
  public boolean jvm() {
    return true;
  }

  @Override
  public List<String> command(int id) throws IOException {
    Path dir = serverDir(id);
    Files.createDirectories(dir.resolve("data"));
    Files.createDirectories(dir.resolve("log"));
    Files.writeString(dir.resolve("data").resolve("myid"), Integer.toString(id + 1));
    StringBuilder conf =
        new StringBuilder()
            .append("tickTime=2000\ninitLimit=10\nsyncLimit=5\nmaxClientCnxns=0\n")
            .append("admin.enableServer=false\n4lw.commands.whitelist=srvr,ruok\n")
            .append("autopurge.snapRetainCount=3\nautopurge.purgeInterval=1\n")
            .append("clientPortAddress=127.0.0.1\nclientPort=")
            .append(port(id))
            .append('\n')
            .append("dataDir=")
            .append(dir.resolve("data"))
            .append('\n')
            .append("dataLogDir=")
            .append(dir.resolve("log"))
            .append('\n');
    for (int i = 0; i < size(); i++) {
      conf.append("server.")
          .append(i + 1)
          .append("=127.0.0.1:")
          .append(port(i) + 1)
          .append(':')
          .append(port(i) + 2)
          .append('\n');
    }
    Path file = dir.resolve("zoo.cfg");
    Files.writeString(file, conf);
    List<String> cmd =
        java("-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-Dzookeeper.jmx.log4j.disable=true");
    cmd.add("org.apache.zookeeper.server.quorum.QuorumPeerMain");
    cmd.add(file.toString());
    return cmd;
  }

  @Override
  public Target open(int index, boolean pinned) throws Exception {
    String connect = pinned ? endpoints().get(index % size()) : String.join(",", endpoints());
    CountDownLatch connected = new CountDownLatch(1);
    ZooKeeper zk =
        new ZooKeeper(
            connect,
            10_000,
            e -> {
              if (e.getState() == Watcher.Event.KeeperState.SyncConnected) {
                connected.countDown();
              }
            });
    if (!connected.await(15, TimeUnit.SECONDS)) {
      zk.close(100);
      throw new IOException("no connection to " + connect);
    }
    try {
      if (zk.exists(ROOT, false) == null) {
        zk.create(ROOT, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      }
    } catch (KeeperException.NodeExistsException e) {
      // Another client created it first.
    }
    return new ZkTarget(zk);
  }

  @Override
  public int leader() {
    for (int i = 0; i < size(); i++) {
      try (Socket s = new Socket()) {
        s.connect(new InetSocketAddress("127.0.0.1", port(i)), 500);
        s.setSoTimeout(2000);
        s.getOutputStream().write("srvr".getBytes(StandardCharsets.US_ASCII));
        s.getOutputStream().flush();
        if (new String(s.getInputStream().readAllBytes(), StandardCharsets.US_ASCII)
            .contains("Mode: leader")) {
          return i;
        }
      } catch (IOException e) {
        // This server is down.
      }
    }
    return -1;
  }

  private record ZkTarget(ZooKeeper zk) implements Target {

    private static String path(byte[] key) {
      return ROOT + "/" + new String(key, StandardCharsets.US_ASCII);
    }

    private static <T> void fail(CompletableFuture<T> f, Code code, String path) {
      f.completeExceptionally(KeeperException.create(code, path));
    }

    @Override
    public CompletableFuture<?> put(byte[] key, byte[] value) {
      CompletableFuture<Void> f = new CompletableFuture<>();
      set(path(key), value, f);
      return f;
    }

    private void set(String path, byte[] value, CompletableFuture<Void> f) {
      zk.setData(
          path,
          value,
          -1,
          (rc, p, ctx, stat) -> {
            Code code = Code.get(rc);
            if (code == Code.OK) {
              f.complete(null);
            } else if (code == Code.NONODE) {
              create(path, value, f);
            } else {
              fail(f, code, path);
            }
          },
          null);
    }

    @Override
    public CompletableFuture<?> load(byte[] key, byte[] value) {
      CompletableFuture<Void> f = new CompletableFuture<>();
      create(path(key), value, f);
      return f;
    }

    private void create(String path, byte[] value, CompletableFuture<Void> f) {
      zk.create(
          path,
          value,
          ZooDefs.Ids.OPEN_ACL_UNSAFE,
          CreateMode.PERSISTENT,
          (rc, p, ctx, name) -> {
            Code code = Code.get(rc);
            if (code == Code.OK) {
              f.complete(null);
            } else if (code == Code.NODEEXISTS) {
              set(path, value, f);
            } else {
              fail(f, code, path);
            }
          },
          null);
    }

    @Override
    public CompletableFuture<byte[]> get(byte[] key) {
      String path = path(key);
      CompletableFuture<byte[]> f = new CompletableFuture<>();
      // Send both without waiting, because a session's requests are processed in order.
      zk.sync(
          path,
          (rc, p, ctx) -> {
            if (rc != Code.OK.intValue()) {
              fail(f, Code.get(rc), path);
            }
          },
          null);
      zk.getData(
          path,
          false,
          (rc, p, ctx, data, stat) -> {
            Code code = Code.get(rc);
            if (code == Code.OK) {
              f.complete(data);
            } else if (code == Code.NONODE) {
              f.complete(null);
            } else {
              fail(f, code, path);
            }
          },
          null);
      return f;
    }

    @Override
    public CompletableFuture<?> append(byte[] key, byte[] value) {
      CompletableFuture<Void> f = new CompletableFuture<>();
      append(path(key), value, f);
      return f;
    }

    private void append(String path, byte[] value, CompletableFuture<Void> f) {
      zk.getData(
          path,
          false,
          (rc, p, ctx, data, stat) -> {
            Code code = Code.get(rc);
            if (code == Code.OK) {
              byte[] after = Arrays.copyOf(data, data.length + value.length);
              System.arraycopy(value, 0, after, data.length, value.length);
              zk.setData(
                  path,
                  after,
                  stat.getVersion(),
                  (rc2, p2, ctx2, stat2) -> finish(Code.get(rc2), path, value, f),
                  null);
            } else if (code == Code.NONODE) {
              zk.create(
                  path,
                  value,
                  ZooDefs.Ids.OPEN_ACL_UNSAFE,
                  CreateMode.PERSISTENT,
                  (rc2, p2, ctx2, name) -> finish(Code.get(rc2), path, value, f),
                  null);
            } else {
              fail(f, code, path);
            }
          },
          null);
    }

    private void finish(Code code, String path, byte[] value, CompletableFuture<Void> f) {
      if (code == Code.OK) {
        f.complete(null);
      } else if (code == Code.BADVERSION || code == Code.NODEEXISTS) {
        append(path, value, f);
      } else {
        fail(f, code, path);
      }
    }

    @Override
    public void close() {
      try {
        zk.close(2000);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
