package io.ratiskv.redis;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.AsyncKvClient;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvClientBuilder;
import io.ratiskv.client.Scan;
import io.ratiskv.client.Transaction;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.params.ScanParams;
import redis.clients.jedis.resps.ScanResult;

/** Tests replies that exceed the memory of the port, alone or together. */
@Slow
class LargeRepliesTest extends RedisPort {
  private static final InetSocketAddress ANY_PORT =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
  private static final int VALUE_BYTES = 500_000;

  private static Socket connect(RedisServer port) throws IOException {
    Socket socket = new Socket(port.address().getAddress(), port.address().getPort());
    socket.setSoTimeout(60_000);
    return socket;
  }

  private static Jedis jedis(RedisServer port) {
    return new Jedis(port.address().getHostString(), port.address().getPort(), 60_000);
  }

  private static void expect(Socket socket, String reply) throws IOException {
    byte[] bytes = reply.getBytes(US_ASCII);
    assertThat(socket.getInputStream().readNBytes(bytes.length)).isEqualTo(bytes);
  }

  private static String value(int number) {
    return Integer.toString(number % 3).repeat(VALUE_BYTES);
  }

  /** The small reads let each connection start as many concurrent reads as it ever does. */
  @Test
  void pipelinesOfLargeValuesThatExceedTheMemoryGetAllRepliesInOrder() throws IOException {
    int gets = 60;
    IntStream.range(0, 3).forEach(i -> kv.put("large" + i, value(i)));
    StringBuilder pipeline = new StringBuilder("GET absent\r\n".repeat(200));
    IntStream.range(0, gets).forEach(i -> pipeline.append("GET large" + i % 3 + "\r\n"));
    pipeline.append("INCR done\r\n");
    List<Socket> sockets = new ArrayList<>();
    try (RedisServer small = portWithMemory(client(), 12 << 20)) {
      for (int i = 0; i < 4; i++) {
        sockets.add(connect(small));
        sockets.get(i).getOutputStream().write(pipeline.toString().getBytes(US_ASCII));
      }
      for (int i = 0; i < 4; i++) {
        expect(sockets.get(i), "$-1\r\n".repeat(200));
        for (int get = 0; get < gets; get++) {
          expect(sockets.get(i), "$" + VALUE_BYTES + "\r\n" + value(get) + "\r\n");
        }
        expect(sockets.get(i), ":");
      }
      assertThat(kv.get("done").valueAsString()).isEqualTo("4");
      assertThat(small.commands()).isEqualTo(4L * (200 + gets + 1));
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
    }
  }

  /** ECHO completes at once, and its reply is too large to wait in the buffer for that of SET. */
  @Test
  void aLargeEchoBehindAWriteIsRepeatedOnlyAfterThatWrite() throws IOException {
    String text = "$1100000\r\n" + "e".repeat(1_100_000) + "\r\n";
    String round = "SET key value\r\n" + ("*2\r\n$4\r\nECHO\r\n" + text).repeat(2);
    try (Socket socket = connect(server)) {
      // A SET can complete before the port has read what follows it.
      for (int i = 0; i < 20; i++) {
        socket.getOutputStream().write(round.getBytes(US_ASCII));
        expect(socket, "+OK\r\n" + text + text);
      }
    }
  }

  @Test
  void aReplyThatWasSentNoLongerCountsAgainstItsIdleConnection() throws IOException {
    kv.put("large", value(1));
    List<Jedis> clients = new ArrayList<>();
    try (RedisServer small = portWithMemory(client(), 2 << 20)) {
      for (int i = 0; i < 8; i++) {
        clients.add(jedis(small));
        assertThat(clients.get(i).get("large")).hasSize(VALUE_BYTES);
      }
      assertThat(clients).map(Jedis::ping).containsOnly("PONG");
    } finally {
      clients.forEach(Jedis::close);
    }
  }

  @Test
  void aCommandWhoseValuesExceedTheMemoryFailsAndTheConnectionContinues() throws IOException {
    String[] keys = IntStream.range(0, 10).mapToObj(i -> "large" + i).toArray(String[]::new);
    List.of(keys).forEach(key -> kv.put(key, value(1)));
    try (RedisServer small = portWithMemory(client(), 1_400_000);
        Jedis redis = jedis(small)) {
      assertThatThrownBy(() -> redis.mget(keys)).hasMessageContaining("limit 4200000");
      assertThatThrownBy(() -> redis.mget(Collections.nCopies(9, keys[0]).toArray(String[]::new)))
          .hasMessageContaining("limit 4200000");

      assertThat(redis.mget(keys[0], keys[1])).hasSize(2);
    }
  }

  @Test
  void oneReadMayTakeMoreThanTheMemoryForBufferedReplies() throws IOException {
    String[] keys = IntStream.range(0, 50).mapToObj(i -> "large" + i).toArray(String[]::new);
    List.of(keys).forEach(key -> kv.put(key, value(1)));
    try (RedisServer small = portWithMemory(client(), 9 << 20);
        Jedis redis = jedis(small)) {
      assertThat(redis.mget(keys)).hasSize(50).containsOnly(value(1));
    }
  }

  @Test
  void commandsThatNeedNoValuesWorkOnKeysWhoseValuesExceedTheMemory() throws IOException {
    String[] keys = IntStream.range(0, 10).mapToObj(i -> "large" + i).toArray(String[]::new);
    List.of(keys).subList(1, 10).forEach(key -> kv.put(key, value(1).repeat(2)));
    try (RedisServer small = portWithMemory(client(), 1_400_000);
        Jedis redis = jedis(small)) {
      assertThat(redis.exists(keys)).isEqualTo(9);
      assertThat(redis.watch(keys)).isEqualTo("OK");
      var multi = redis.multi();
      multi.exists(keys);
      multi.expire(keys[1], 1000);
      multi.del(keys[2]);
      assertThat(multi.exec()).containsExactly(9L, 1L, 1L);
      assertThat(redis.get(keys[1])).isEqualTo(value(1).repeat(2));

      String script = "redis.call('del', KEYS[2]) return redis.pcall('get', KEYS[4])";
      assertThatThrownBy(() -> redis.eval(script, keys.length, keys))
          .hasMessageContaining("limit 4200000");
      assertThat(redis.exists(keys)).isEqualTo(8);
    }
  }

  @Test
  void aValueThatACommandUsesRepeatedlyIsCopiedOnce() {
    kv.put("large", value(1));
    byte[] key = "large".getBytes(US_ASCII);
    ReadKeys keys = new ReadKeys(List.of(ByteBuffer.wrap(key)), List.of(kv.get(key)), 0);

    assertThat(keys.get(key)).hasSize(VALUE_BYTES).isSameAs(keys.get(key));
  }

  @Test
  void keysThatExceedTheMemoryAreRejectedByKeysAndListedByScan() throws IOException {
    List<String> keys = IntStream.range(1000, 2200).mapToObj(i -> i + "k".repeat(4000)).toList();
    for (int from = 0; from < keys.size(); from += 200) {
      Transaction puts = new Transaction();
      keys.subList(from, from + 200).forEach(key -> puts.put(key, ""));
      assertThat(kv.commit(puts).applied()).isTrue();
    }
    try (RedisServer small = portWithMemory(client(), 2 << 20);
        Jedis redis = jedis(small)) {
      assertThatThrownBy(() -> redis.keys("*")).hasMessageContaining("limit 4194304");

      List<String> listed = new ArrayList<>();
      String cursor = ScanParams.SCAN_POINTER_START;
      do {
        ScanResult<String> page = redis.scan(cursor, new ScanParams().count(10_000));
        listed.addAll(page.getResult());
        cursor = page.getCursor();
      } while (!cursor.equals(ScanParams.SCAN_POINTER_START));
      assertThat(listed).isEqualTo(keys);
      assertThat(redis.keys("1[0-3]*")).hasSize(400);
    }
  }

  @Test
  void listingsThatTogetherExceedTheMemoryTakeTurns() throws Exception {
    for (int from = 1000; from < 3000; from += 200) {
      Transaction puts = new Transaction();
      IntStream.range(from, from + 200).forEach(i -> puts.put(i + "k".repeat(1000), ""));
      assertThat(kv.commit(puts).applied()).isTrue();
    }
    ScheduledExecutorService loop = Executors.newSingleThreadScheduledExecutor();
    try (AsyncKvClient own = client().callbackExecutor(loop).buildAsync()) {
      Listings listings = new Listings(own, loop, 1 << 20, 3 << 20);
      Scan all = Scan.of(KeyRange.all());
      Glob any = new Glob(new byte[] {'*'});
      List<CompletableFuture<Listings.Page>> pages =
          loop.submit(() ->
                  IntStream.range(0, 6)
                      .mapToObj(i ->
                          listings.list(all, any, Long.MAX_VALUE, () -> i > 0, () -> i % 2 == 1))
                      .toList())
              .get();

      assertThatThrownBy(pages.get(0)::join).hasMessageContaining("the connection is closed");
      assertThat(pages.subList(1, 6)).map(page -> page.join().keys().size()).containsOnly(2000);
    } finally {
      loop.shutdown();
    }
  }

  /** Sends a command from a client whose socket takes little of the reply. */
  private static Socket send(RedisServer port, String command) throws IOException {
    Socket socket = new Socket();
    socket.setReceiveBufferSize(64 << 10);
    socket.setSoTimeout(60_000);
    socket.connect(port.address());
    socket.getOutputStream().write((command + "\r\n").getBytes(US_ASCII));
    return socket;
  }

  /** Stores a key and a value, and returns an MGET whose reply has 10 MB. */
  private String largeMget() {
    kv.put("large", value(1));
    return "MGET" + " large".repeat(20);
  }

  private static void expectValues(Socket socket) throws IOException {
    expect(socket, ("$" + VALUE_BYTES + "\r\n" + value(1) + "\r\n").repeat(20));
  }

  /** Each reply counts as half of the memory, so the port cannot hold all three. */
  @Test
  void largeRepliesWaitUntilOtherClientsHaveReadTheirs() throws Exception {
    for (int from = 1000; from < 3600; from += 200) {
      Transaction puts = new Transaction();
      IntStream.range(from, from + 200).forEach(i -> puts.put("k".repeat(4000) + i, ""));
      assertThat(kv.commit(puts).applied()).isTrue();
    }
    String mget = largeMget();
    ExecutorService readers = Executors.newCachedThreadPool();
    try (RedisServer small = portWithMemory(client(), 16 << 20);
        Socket first = send(small, mget)) {
      expect(first, "*20\r\n");
      try (Socket values = send(small, mget + "\r\nPING");
          Socket keys = send(small, "KEYS k*\r\nPING");
          Jedis other = jedis(small)) {
        await().until(() -> small.replyTurns().size() == 2);
        assertThat(other.get("large")).isEqualTo(value(1));
        var keysRead =
            readers.submit(() -> {
              expect(keys, "*2600\r\n");
              keys.getInputStream().skipNBytes(2600 * (7 + 4004 + 2));
              expect(keys, "+PONG\r\n");
              return true;
            });

        expectValues(first);
        expect(values, "*20\r\n");
        expectValues(values);
        expect(values, "+PONG\r\n");
        assertThat(keysRead.get()).isTrue();
      }
    } finally {
      readers.shutdownNow();
    }
  }

  @Test
  void aClientThatNeverReadsItsLargeReplyIsDisconnectedForOneThatWaits() throws IOException {
    String mget = largeMget();
    try (RedisServer small = portWithMemory(client(), 16 << 20)) {
      small.replyTurns().patience = Duration.ofMillis(100);
      try (Socket stalled = send(small, mget)) {
        expect(stalled, "*20\r\n");
        try (Socket next = send(small, mget)) {
          expect(next, "*20\r\n");
          expectValues(next);
          await().until(() -> small.connections() == 1);
        }
      }
    }
  }

  @Test
  void aClientThatReadsSlowlyIsNotDisconnectedAndLetsOthersPass() throws IOException {
    String mget = largeMget();
    try (RedisServer small = portWithMemory(client(), 16 << 20);
        Socket slow = send(small, mget + "\r\nPING")) {
      expect(slow, "*20\r\n");
      AtomicLong left = new AtomicLong(20L * ("$500000\r\n\r\n".length() + VALUE_BYTES));
      for (int i = 0; i < 2; i++) {
        try (Socket next = send(small, mget)) {
          await()
              .atMost(Duration.ofSeconds(20))
              .until(() -> {
                left.addAndGet(-slow.getInputStream().readNBytes(10_000).length);
                return next.getInputStream().available() > 0;
              });
          expect(next, "*20\r\n");
          expectValues(next);
        }
      }
      slow.getInputStream().skipNBytes(left.get());
      expect(slow, "+PONG\r\n");
    }
  }

  @Test
  void aClientThatDisconnectsDoesNotBlockTheNextTurn() throws IOException {
    String mget = largeMget();
    try (RedisServer small = portWithMemory(client(), 16 << 20);
        Socket first = send(small, mget)) {
      expect(first, "*20\r\n");
      Socket gone = send(small, mget);
      await().until(() -> small.replyTurns().size() == 1);
      gone.close();

      try (Socket next = send(small, mget)) {
        expectValues(first);
        expect(next, "*20\r\n");
        expectValues(next);
        await().until(() -> small.connections() == 2);
      }
    }
  }

  @Test
  void aClientThatGaveUpDuringAnOutageLeavesItsPlaceToANewOne() throws IOException {
    KvClientBuilder unreachable =
        KvClient.builder()
            .endpoints("127.0.0.1:" + FreePorts.next(1).get(0))
            .timeout(Duration.ofSeconds(3));
    Semaphore one = new Semaphore(1);
    try (RedisServer port =
        RedisServer.start(unreachable, ANY_PORT, false, one::tryAcquire, one::release)) {
      send(port, "GET key").close();
      await()
          .until(
              () -> port.commands() == 1 && port.handlers().allMatch(Connection::mayBeAbandoned));
      try (Socket next = send(port, "PING")) {
        expect(next, "+PONG\r\n");
      }
    }
  }

  @Test
  void aConnectionThatIsNotAdmittedGetsAnErrorAndAClosedOneIsReported() throws IOException {
    Semaphore one = new Semaphore(1);
    try (RedisServer port =
        RedisServer.start(client(), ANY_PORT, false, one::tryAcquire, one::release)) {
      try (Jedis first = jedis(port)) {
        assertThat(first.ping()).isEqualTo("PONG");
        try (Socket second = connect(port)) {
          expect(second, "-ERR max number of clients reached\r\n");
        }
      }
      await().until(() -> one.availablePermits() == 1);
    }
  }
}
