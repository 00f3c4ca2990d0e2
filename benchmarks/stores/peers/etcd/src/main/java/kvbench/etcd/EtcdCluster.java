package kvbench.etcd;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import kvbench.Cluster;
import kvbench.Target;

/** Three etcd processes, found on the PATH (or --etcd), and jetcd. */
public final class EtcdCluster extends Cluster {

  private final HttpClient http =
      HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(1)).build();

  private boolean serializable() {
    return option("target", "").endsWith("serializable");
  }

  private String version() {
    try (BufferedReader out =
        new ProcessBuilder(option("etcd", "etcd"), "--version").start().inputReader()) {
      return out.readLine();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public String settings() {
    return version()
        + "; etcd defaults: WAL fdatasync before an answer, heartbeat 100 ms, election 1000 ms; quota 8 GiB; reads "
        + (serializable() ? "serializable" : "linearizable (ReadIndex)")
        + "; append emulated by get + txn on mod_revision; jetcd, round robin over the 3 endpoints";
  }

  @Override
  public List<String> command(int id) {
    List<String> cluster = new ArrayList<>();
    for (int i = 0; i < size(); i++) {
      cluster.add("n" + i + "=http://127.0.0.1:" + (port(i) + 1));
    }
    String client = "http://127.0.0.1:" + port(id);
    String peer = "http://127.0.0.1:" + (port(id) + 1);
    return List.of(
        option("etcd", "etcd"),
        "--name",
        "n" + id,
        "--data-dir",
        serverDir(id).resolve("data").toString(),
        "--listen-client-urls",
        client,
        "--advertise-client-urls",
        client,
        "--listen-peer-urls",
        peer,
        "--initial-advertise-peer-urls",
        peer,
        "--initial-cluster",
        String.join(",", cluster),
        "--initial-cluster-state",
        "new",
        "--quota-backend-bytes",
        "8589934592",
        "--log-level",
        "warn");
  }

  @Override
  public Target open(int index, boolean pinned) {
    List<URI> uris = new ArrayList<>();
    for (int i = 0; i < size(); i++) {
      uris.add(URI.create("http://127.0.0.1:" + port(i)));
    }
    // Round robin is the documented default. It is explicit because it decides where requests go.
    return new EtcdTarget(
        Client.builder().endpoints(uris).loadBalancerPolicy("round_robin").build(), serializable());
  }

  @Override
  public int leader() {
    for (int i = 0; i < size(); i++) {
      try {
        HttpRequest r =
            HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port(i) + "/metrics"))
                .timeout(Duration.ofSeconds(2))
                .build();
        if (http.send(r, HttpResponse.BodyHandlers.ofString())
            .body()
            .contains("\netcd_server_is_leader 1\n")) {
          return i;
        }
      } catch (java.io.IOException e) {
        // This server is down.
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
    }
    return -1;
  }

  private static final class EtcdTarget implements Target {

    private final Client client;
    private final KV kv;
    private final GetOption read;

    EtcdTarget(Client client, boolean serializable) {
      this.client = client;
      this.kv = client.getKVClient();
      this.read = GetOption.builder().withSerializable(serializable).build();
    }

    @Override
    public CompletableFuture<?> put(byte[] key, byte[] value) {
      return kv.put(ByteSequence.from(key), ByteSequence.from(value));
    }

    @Override
    public CompletableFuture<byte[]> get(byte[] key) {
      return kv.get(ByteSequence.from(key), read)
          .thenApply(r -> r.getKvs().isEmpty() ? null : r.getKvs().get(0).getValue().getBytes());
    }

    @Override
    public CompletableFuture<?> append(byte[] key, byte[] value) {
      ByteSequence k = ByteSequence.from(key);
      GetOption any =
          GetOption.builder().withSerializable(true).build(); // The txn validates this read.
      return kv.get(k, any)
          .thenCompose(
              r -> {
                KeyValue old = r.getKvs().isEmpty() ? null : r.getKvs().get(0);
                byte[] before = old == null ? new byte[0] : old.getValue().getBytes();
                byte[] after = java.util.Arrays.copyOf(before, before.length + value.length);
                System.arraycopy(value, 0, after, before.length, value.length);
                return kv.txn()
                    .If(
                        new Cmp(
                            k,
                            Cmp.Op.EQUAL,
                            CmpTarget.modRevision(old == null ? 0 : old.getModRevision())))
                    .Then(Op.put(k, ByteSequence.from(after), PutOption.DEFAULT))
                    .commit();
              })
          .thenCompose(
              t -> t.isSucceeded() ? CompletableFuture.completedFuture(null) : again(key, value));
    }

    private CompletableFuture<Object> again(byte[] key, byte[] value) {
      return append(key, value).thenApply(x -> null);
    }

    @Override
    public void close() {
      client.close();
    }
  }
}
