import io.ratiskv.client.GetResult;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.ServerStatus;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import kvbench.ClientFactory;
import kvbench.Target;

/**
 * Adapts this store to the harness that compares several stores, using clients with default
 * settings. Compiled and run by side-by-side.sh.
 */
public class SideBySide implements ClientFactory {
  @Override
  public Target open(List<String> endpoints, int index, Map<String, String> options) {
    return new Client(KvClient.builder().endpoints(endpoints).build());
  }

  /** Returns the leader's index, or -1. If two servers claim to be leader, the later term wins. */
  @Override
  public int leader(List<String> endpoints) {
    int leader = -1;
    long leaderTerm = -1;
    try (KvAdmin admin = KvAdmin.withTimeout(Duration.ofSeconds(1))) {
      for (int i = 0; i < endpoints.size(); i++) {
        long term = termOfLeader(admin, endpoints.get(i));
        if (term > leaderTerm) {
          leader = i;
          leaderTerm = term;
        }
      }
    }
    return leader;
  }

  /** Returns the server's term if it is the leader, or else -1. */
  private static long termOfLeader(KvAdmin admin, String endpoint) {
    try {
      ServerStatus status = admin.status(endpoint);
      return status.raft().role() == ServerStatus.Role.LEADER ? status.raft().term() : -1;
    } catch (KvException e) {
      return -1; // The server is down.
    }
  }

  /** The harness expects null for a missing key. */
  private record Client(KvClient kv) implements Target {
    @Override
    public CompletableFuture<?> put(byte[] key, byte[] value) {
      return kv.async().put(key, value);
    }

    @Override
    public void blockingPut(byte[] key, byte[] value) {
      kv.put(key, value);
    }

    @Override
    public CompletableFuture<byte[]> get(byte[] key) {
      return kv.async().get(key).thenApply(Client::valueOrNull);
    }

    @Override
    public CompletableFuture<byte[]> staleGet(byte[] key) {
      return kv.async().getStale(key).thenApply(read -> valueOrNull(read.value()));
    }

    private static byte[] valueOrNull(GetResult result) {
      return result.found() ? result.value() : null;
    }

    @Override
    public CompletableFuture<?> append(byte[] key, byte[] value) {
      return kv.async().append(key, value);
    }

    @Override
    public void close() {
      kv.close();
    }
  }
}
