package io.ratiskv.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.AppendResult;
import io.ratiskv.client.AsyncKvClient;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.If;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.LimitExceededException;
import io.ratiskv.client.Outcome;
import io.ratiskv.client.PutResult;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.ratis.RatisVersion;
import io.ratiskv.statemachine.core.Session;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the basic operations on a cluster without faults. */
class BasicOperationsIT {
  @RegisterExtension static final KvCluster cluster = KvCluster.of(3).withStableLeader();

  private KvClient kv;

  @BeforeEach
  void connect() {
    kv = cluster.client();
  }

  @AfterEach
  void disconnect() {
    kv.close();
  }

  /** {@code MiniRaftCluster} may come from the test jars of another version of Ratis. */
  @Test
  void theServersOfTheTestClustersRunTheRequiredVersionOfRatis() throws Exception {
    RatisVersion.check();
    for (String name :
        List.of(
            "server.impl.RaftServerImpl",
            "grpc.server.GrpcServicesImpl",
            "client.RaftClient",
            "util.LifeCycle")) {
      assertThat(Class.forName("org.apache.ratis." + name).getProtectionDomain().getCodeSource())
          .asString()
          .contains("-" + RatisVersion.REQUIRED + ".jar");
    }
  }

  @Test
  void aGetReturnsWhatPutsAndAppendsWrote() {
    // A get returns what a put wrote.
    PutResult put = kv.put("greeting", "hello");
    GetResult first = kv.get("greeting");
    assertThat(first.found()).isTrue();
    assertThat(first.valueAsString()).isEqualTo("hello");
    assertThat(first.version()).isEqualTo(put.version()).isPositive();

    // An append extends the value and returns the new length.
    AppendResult appended = kv.append("greeting", ", wörld");
    assertThat(appended.length()).isEqualTo("hello, wörld".getBytes(UTF_8).length);
    assertThat(appended.version()).isGreaterThan(put.version());
    assertThat(kv.get("greeting").valueAsString()).isEqualTo("hello, wörld");
    assertThat(kv.get("greeting").version()).isEqualTo(appended.version());

    // A put replaces the whole value.
    kv.put("greeting", "bye");
    assertThat(kv.get("greeting").valueAsString()).isEqualTo("bye");
  }

  @Test
  void keysAndValuesMayHoldAnyBytes() {
    // Use all byte values in the key and the value, even though that is not valid UTF-8.
    byte[] all = new byte[256];
    for (int i = 0; i < all.length; i++) {
      all[i] = (byte) i;
    }
    kv.put(all, all);
    assertThat(kv.get(all).value()).isEqualTo(all);
    kv.append(all, new byte[] {0, -1});
    byte[] expected = Arrays.copyOf(all, 258);
    expected[257] = -1;
    assertThat(kv.get(all).value()).isEqualTo(expected);

    // A key is distinct from its prefix.
    byte[] zero = {0};
    byte[] zeroZero = {0, 0};
    kv.put(zero, new byte[] {1});
    kv.put(zeroZero, new byte[] {2});
    assertThat(kv.get(zero).value()).containsExactly(1);
    assertThat(kv.get(zeroZero).value()).containsExactly(2);
  }

  @Test
  void aMissingKeyDiffersFromAnEmptyValue() {
    // A key that was never written is not found.
    GetResult missing = kv.get("nobody");
    assertThat(missing.found()).isFalse();
    assertThat(missing.value()).isEmpty();
    assertThat(missing.version()).isZero();

    // An empty value is found.
    kv.put("empty", "");
    assertThat(kv.get("empty").found()).isTrue();
    assertThat(kv.get("empty").value()).isEmpty();
    assertThat(kv.get("empty").version()).isPositive();

    // An append creates a missing key, even if it appends no bytes.
    assertThat(kv.append("new", "x").length()).isEqualTo(1);
    assertThat(kv.append("new and empty", "").length()).isZero();
    assertThat(kv.get("new and empty").found()).isTrue();
  }

  @Test
  void valuesOfOneMebibyteAreWrittenAndRead() {
    // The largest value under the largest key is written and read back intact.
    byte[] key = new byte[Limits.MAX_KEY_BYTES];
    Arrays.fill(key, (byte) 'k');
    byte[] value = new byte[Limits.MAX_VALUE_BYTES];
    new Random(1).nextBytes(value);
    kv.put(key, value);
    assertThat(kv.get(key).value()).isEqualTo(value);

    // The same size works as two appended halves, and as one append to a missing key.
    byte[] half = Arrays.copyOf(value, value.length / 2);
    kv.put("halves", "");
    byte[] halves = "halves".getBytes(UTF_8);
    kv.append(halves, half);
    assertThat(kv.append(halves, Arrays.copyOfRange(value, half.length, value.length)).length())
        .isEqualTo(value.length);
    assertThat(kv.get(halves).value()).isEqualTo(value);
    assertThat(kv.append("appended".getBytes(UTF_8), value).length()).isEqualTo(value.length);

    // Several large values are written and read concurrently.
    List<CompletableFuture<?>> writes = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      writes.add(kv.async().put(("big-" + i).getBytes(UTF_8), value));
    }
    List<CompletableFuture<GetResult>> reads = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      reads.add(kv.async().get("big-" + i));
    }
    writes.forEach(CompletableFuture::join);
    reads.forEach(read -> assertThat(read.join().value()).isEqualTo(value));
  }

  @Test
  void keysAndValuesOverTheLimitAreRejectedAndNotApplied() {
    // A key has 1 to 4096 bytes.
    assertRefused(() -> kv.put(new byte[0], new byte[1]), 0, 1);
    assertRefused(() -> kv.get(new byte[0]), 0, 1);
    byte[] longest = new byte[Limits.MAX_KEY_BYTES];
    kv.put(longest, new byte[] {7});
    assertThat(kv.get(longest).value()).containsExactly(7);
    byte[] tooLong = new byte[Limits.MAX_KEY_BYTES + 1];
    assertRefused(() -> kv.put(tooLong, new byte[1]), tooLong.length, Limits.MAX_KEY_BYTES);
    assertRefused(() -> kv.append(tooLong, new byte[1]), tooLong.length, Limits.MAX_KEY_BYTES);
    assertRefused(() -> kv.get(tooLong), tooLong.length, Limits.MAX_KEY_BYTES);

    // A value has at most 1 MiB.
    byte[] key = "limit".getBytes(UTF_8);
    byte[] value = new byte[Limits.MAX_VALUE_BYTES];
    kv.put(key, value);
    byte[] tooLarge = new byte[value.length + 1];
    assertRefused(() -> kv.put(key, tooLarge), tooLarge.length, value.length);
    assertRefused(() -> kv.append(key, tooLarge), tooLarge.length, value.length);

    // The servers reject an append over the limit; the value and its version are unchanged.
    long version = kv.get(key).version();
    assertRefused(() -> kv.append(key, new byte[1]), tooLarge.length, value.length);
    assertThat(kv.get(key).value()).isEqualTo(value);
    assertThat(kv.get(key).version()).isEqualTo(version);

    // The client and the key remain usable.
    assertThat(kv.append(key, new byte[0]).length()).isEqualTo(value.length);
    kv.put(key, new byte[] {1});
    assertThat(kv.append(key, new byte[] {2}).length()).isEqualTo(2);
  }

  private static void assertRefused(Runnable call, long actual, long limit) {
    assertThatThrownBy(call::run)
        .isInstanceOfSatisfying(
            LimitExceededException.class,
            e -> {
              assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED);
              assertThat(e.actual()).isEqualTo(actual);
              assertThat(e.limit()).isEqualTo(limit);
            });
  }

  @Test
  void aRejectedOperationLeavesTheRestOfItsBatchIntact() {
    // Of three appends that are batched together, only the one over the limit is rejected.
    byte[] key = "edge".getBytes(UTF_8);
    kv.put(key, new byte[Limits.MAX_VALUE_BYTES - 1]);
    AsyncKvClient async = kv.async();
    CompletableFuture<AppendResult> before = async.append("beside", "a");
    CompletableFuture<AppendResult> over = async.append(key, new byte[2]);
    CompletableFuture<AppendResult> after = async.append(key, new byte[1]);
    assertThat(before.join().length()).isEqualTo(1);
    assertThatThrownBy(over::join).hasCauseInstanceOf(LimitExceededException.class);
    assertThat(after.join().length()).isEqualTo(Limits.MAX_VALUE_BYTES);
  }

  @Test
  void callsOfOneClientTakeEffectInOrder() {
    // Pipeline thousands of calls on one key. The value must be the last put, followed by the later
    // appends in call order.
    AsyncKvClient async = kv.async();
    StringBuilder expected = new StringBuilder();
    List<CompletableFuture<?>> calls = new ArrayList<>();
    for (int i = 0; i < 3000; i++) {
      if (i % 1000 == 0) {
        expected.setLength(0);
        expected.append("put ");
        calls.add(async.put("order", "put "));
      }
      expected.append(i).append(' ');
      calls.add(async.append("order", i + " "));
    }
    CompletableFuture<GetResult> last = async.get("order");
    calls.forEach(CompletableFuture::join);
    assertThat(last.join().valueAsString()).isEqualTo(expected.toString());
  }

  @Test
  void aReadSeesTheEarlierWritesOfItsClient() {
    // Each get is called right after an append, without waiting for the append.
    AsyncKvClient async = kv.async();
    List<CompletableFuture<AppendResult>> appends = new ArrayList<>();
    List<CompletableFuture<GetResult>> gets = new ArrayList<>();
    for (int i = 0; i < 500; i++) {
      appends.add(async.append("mine", "x"));
      gets.add(async.get("mine"));
    }
    for (int i = 0; i < gets.size(); i++) {
      // A get sees its own append, and possibly later ones.
      assertThat(appends.get(i).join().length()).isEqualTo(i + 1);
      assertThat(gets.get(i).join().value().length).isGreaterThan(i);
    }
    // Another client sees all acknowledged writes.
    try (KvClient other = cluster.client()) {
      assertThat(other.get("mine").value()).hasSize(500);
    }
  }

  @Test
  void twoPutsOfOneKeyInOneLogEntryHaveDifferentVersions() {
    try (RawSession one = new RawSession(cluster);
        RawSession other = new RawSession(cluster);
        RawClient stream = cluster.raw(cluster.leader())) {
      // Both puts queue while an entry is in flight, so they nearly always share the next entry.
      Map<Long, Long> entries;
      long oneVersion;
      long otherVersion;
      int round = 0;
      do {
        round++;
        int next = 2 * round;
        stream.send(Messages.batch(one.id(), next - 1, next - 1, Messages.append("ahead", "x")));
        stream.send(Messages.batch(one.id(), next, next - 1, Messages.put("both", "one")));
        stream.send(Messages.batch(other.id(), round, round, Messages.put("both", "other")));
        oneVersion = stream.answer(one.id(), next).getApplied().getResult().getVersion();
        otherVersion = stream.answer(other.id(), round).getApplied().getResult().getVersion();
        entries =
            cluster.state(cluster.leader()).openSessions().stream()
                .collect(toMap(Session::id, Session::lastIndex));
      } while (round < 100 && !entries.get(one.id()).equals(entries.get(other.id())));
      assertThat(entries.get(one.id())).isEqualTo(entries.get(other.id()));

      // The client of the first put has not seen the second: its compare-and-set must fail.
      long first = Math.min(oneVersion, otherVersion);
      long second = Math.max(oneVersion, otherVersion);
      assertThat(first).isPositive().isLessThan(second);
      assertThat(kv.put("both", "new", If.version(first))).isEqualTo(new PutResult(false, second));
      assertThat(kv.put("both", "new", If.version(second)).applied()).isTrue();
    }
  }

  @Test
  void sessionsOpenedAtTheSameTimeHaveDifferentIds() {
    // Fifty concurrent opens share one or a few log entries.
    Set<Long> sessions = new HashSet<>();
    try (RawClient client = cluster.raw(cluster.leader())) {
      List<ByteString> nonces = Stream.generate(Messages::nonce).limit(50).toList();
      nonces.forEach(nonce -> client.send(Messages.open(nonce)));
      for (ByteString nonce : nonces) {
        ServerMessage opened =
            client.await("a session", m -> m.hasOpened() && m.getOpened().getNonce().equals(nonce));
        assertThat(sessions.add(opened.getOpened().getSession()))
            .as("session %d was given once", opened.getOpened().getSession())
            .isTrue();
      }
      // Each session can use sequence number 1 independently.
      for (long session : sessions) {
        client.send(Messages.batch(session, 1, 1, Messages.append("fifty", "x")));
      }
      for (long session : sessions) {
        assertThat(client.answer(session, 1).getApplied().getDuplicate()).isFalse();
      }
      assertThat(client.read(1, "fifty")).hasSize(50);
    }
  }

  @Test
  void allServersHaveTheSameState() {
    kv.put("same", "everywhere");
    cluster.awaitEqualDigests();
    for (String id : cluster.ids()) {
      assertThat(cluster.state(id).keys()).isEqualTo(cluster.state(cluster.leader()).keys());
    }
  }
}
