import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import java.util.concurrent.CompletableFuture;

/** The driver of etcd. Its argument lists the endpoints, which it uses in turn. */
public class EtcdDriver extends Driver {
  private final KV kv;

  private EtcdDriver(String endpoints) {
    String[] urls = ("http://" + endpoints.replace(",", ",http://")).split(",");
    kv = Client.builder().endpoints(urls).loadBalancerPolicy("round_robin").build().getKVClient();
  }

  public static void main(String[] args) throws Exception {
    new EtcdDriver(args[0]).serve();
  }

  @Override
  CompletableFuture<?> put(byte[] key, byte[] value) {
    return kv.put(ByteSequence.from(key), ByteSequence.from(value));
  }

  @Override
  CompletableFuture<Integer> get(byte[] key) {
    return kv.get(ByteSequence.from(key))
        .thenApply(got -> got.getKvs().isEmpty() ? -1 : got.getKvs().get(0).getValue().size());
  }
}
