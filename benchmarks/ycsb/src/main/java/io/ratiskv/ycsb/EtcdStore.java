package io.ratiskv.ycsb;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.maintenance.StatusResponse;
import io.etcd.jetcd.options.GetOption;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** etcd through jetcd. Like our client, it calls the leader, so that no follower has to forward. */
final class EtcdStore implements Store {
  private static final long TIMEOUT_SECONDS = 30;

  private final KV kv;

  EtcdStore(String... endpoints) {
    kv = Client.builder().endpoints(findLeader(endpoints)).build().getKVClient();
  }

  private static String findLeader(String... endpoints) {
    for (String endpoint : endpoints) {
      try (Client client = Client.builder().endpoints(endpoint).build()) {
        // A linearizable read waits for the election.
        await(client.getKVClient().get(bytes("any")));
        StatusResponse status = await(client.getMaintenanceClient().statusMember(endpoint));
        if (status.getLeader() == status.getHeader().getMemberId()) {
          return endpoint;
        }
      }
    }
    throw new IllegalStateException("etcd has no leader among " + List.of(endpoints));
  }

  @Override
  public @Nullable Row get(String key) {
    List<KeyValue> found = await(kv.get(bytes(key))).getKvs();
    return found.isEmpty() ? null : new Row(key, found.get(0).getValue().getBytes());
  }

  @Override
  public void put(Row row) {
    await(kv.put(bytes(row.key()), ByteSequence.from(row.value())));
  }

  @Override
  public void delete(String key) {
    await(kv.delete(bytes(key)));
  }

  @Override
  public List<Row> scan(String from, String end, int limit) {
    GetOption range = GetOption.builder().withRange(bytes(end)).withLimit(limit).build();
    return await(kv.get(bytes(from), range)).getKvs().stream()
        .map(entry -> new Row(entry.getKey().toString(UTF_8), entry.getValue().getBytes()))
        .toList();
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }

  private static <T> T await(Future<T> call) {
    try {
      return call.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted during a call to etcd", e);
    } catch (ExecutionException | TimeoutException e) {
      throw new IllegalStateException("a call to etcd failed", e);
    }
  }
}
