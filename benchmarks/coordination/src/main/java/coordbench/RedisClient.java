package coordbench;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.StreamEntryID;
import redis.clients.jedis.exceptions.JedisConnectionException;

/** Appends to Redis Streams. Jedis blocks, so each operation has its own connection. */
final class RedisClient implements Client {
  private static final int TIMEOUT_MILLIS = 60_000;

  private final int port;
  private final List<Jedis> connections = new ArrayList<>();

  RedisClient(Ports ports) {
    port = ports.client(0);
  }

  private Jedis connect() {
    return new Jedis(Ports.HOST, port, TIMEOUT_MILLIS);
  }

  @Override
  public void awaitReady(String name) throws InterruptedException {
    while (true) {
      try (Jedis redis = connect()) {
        redis.ping();
        return;
      } catch (JedisConnectionException stillStarting) {
        Thread.sleep(100);
      }
    }
  }

  @Override
  public Operation append(String log) {
    Jedis redis = connect();
    connections.add(redis);
    return () -> redis.xadd(log, StreamEntryID.NEW_ENTRY, Map.of("item", JOB));
  }

  @Override
  public void endCell() {
    connections.forEach(Jedis::close);
    connections.clear();
  }

  @Override
  public Lock lock(String name) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void put(String key) {
    throw new UnsupportedOperationException();
  }

  @Override
  public AutoCloseable watch(String key, Runnable onChange) {
    throw new UnsupportedOperationException();
  }
}
