package io.ratiskv.client;

import static io.ratiskv.client.Harness.result;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.protocol.Limits;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the results of scans over real gRPC. */
@Timeout(30)
class ScanTest {
  private final FakeCluster cluster = new FakeCluster(3);
  private final KvClient client =
      KvClient.builder().endpoints(cluster.endpoints()).tuning(Harness.LONG_TIMEOUTS).build();

  @AfterEach
  void close() {
    client.close();
    cluster.close();
  }

  @BeforeEach
  void fill() {
    for (String key : List.of("b", "a/2", "c", "a/1", "a")) {
      client.put(key, "value of " + key);
    }
  }

  private List<String> keys(Scan scan) {
    try (Stream<Entry> entries = client.scan(scan)) {
      return entries.map(Entry::keyAsString).toList();
    }
  }

  @Test
  void aScanListsTheEntriesOfItsRangeInTheOrderOfTheirKeys() {
    assertThat(keys(Scan.of(KeyRange.all()))).containsExactly("a", "a/1", "a/2", "b", "c");
    assertThat(keys(Scan.of(KeyRange.prefix("a/")))).containsExactly("a/1", "a/2");
    assertThat(keys(Scan.of(KeyRange.of("a/1", "b")))).containsExactly("a/1", "a/2");
    assertThat(keys(Scan.of(KeyRange.from("b")))).containsExactly("b", "c");
    assertThat(keys(Scan.of(KeyRange.prefix("x")))).isEmpty();
  }

  /** Opening a connection takes longer than a small scan. */
  @Test
  void consecutiveScansShareAConnection() {
    int before = cluster.connections();
    for (int i = 0; i < 30; i++) {
      assertThat(client.count(KeyRange.all())).isEqualTo(5);
    }
    // Another connection may be opened if a scan starts just as the previous one finishes.
    assertThat(cluster.connections() - before).isLessThan(10);
  }

  @Test
  void aScanCanBeDescendingAndLimited() {
    Scan descending = Scan.of(KeyRange.all()).descending();
    assertThat(keys(descending)).containsExactly("c", "b", "a/2", "a/1", "a");
    assertThat(keys(descending.limit(2))).containsExactly("c", "b");
    assertThat(keys(Scan.of(KeyRange.all()).limit(1))).containsExactly("a");
    assertThatThrownBy(() -> descending.limit(0)).isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void aScanResumesAfterTheLastKeyOfThePreviousPage() {
    Scan all = Scan.of(KeyRange.all()).limit(2);
    assertThat(keys(all.after(""))).containsExactly("a", "a/1");
    assertThat(keys(all.after("a/1"))).containsExactly("a/2", "b");
    assertThat(keys(all.after("b"))).containsExactly("c");
    assertThat(keys(all.after("c"))).isEmpty();
    assertThat(keys(all.after("a/1").descending())).containsExactly("a");
    assertThat(keys(all.descending().after("c"))).containsExactly("b", "a/2");
    assertThat(keys(all.descending().after("a"))).isEmpty();

    Scan some = Scan.of(KeyRange.prefix("a/"));
    assertThat(keys(some.after("a"))).as("before the range").containsExactly("a/1", "a/2");
    assertThat(keys(some.after("a/1"))).containsExactly("a/2");
    assertThat(keys(some.after("b"))).as("behind the range").isEmpty();
    assertThat(keys(some.descending().after("a"))).isEmpty();
    assertThat(keys(some.descending().after("b"))).containsExactly("a/2", "a/1");
  }

  @Test
  void aScanResumesAfterAKeyOfMaximumLength() {
    String longest = "x".repeat(Limits.MAX_KEY_BYTES);
    client.put(longest, "");
    client.put("x".repeat(Limits.MAX_KEY_BYTES - 1) + "y", "");
    client.put("y", "");
    assertThat(keys(Scan.of(KeyRange.prefix("x")).after(longest))).hasSize(1);
    byte[] last = new byte[Limits.MAX_KEY_BYTES];
    Arrays.fill(last, (byte) -1);
    assertThat(keys(Scan.of(KeyRange.all()).after(last))).isEmpty();
  }

  @Test
  void aKeysOnlyScanOmitsValuesButKeepsVersions() {
    long version = client.get("b").version();
    try (Stream<Entry> entries = client.scan(KeyRange.of("b", "c"))) {
      assertThat(entries)
          .singleElement()
          .satisfies(entry -> {
            assertThat(entry.valueAsString()).isEqualTo("value of b");
            assertThat(entry.version()).isEqualTo(version);
          });
    }
    try (Stream<Entry> entries = client.scan(Scan.of(KeyRange.of("b", "c")).keysOnly())) {
      assertThat(entries)
          .singleElement()
          .satisfies(entry -> {
            assertThat(entry.value()).isEmpty();
            assertThat(entry.version()).isEqualTo(version);
          });
    }
  }

  @Test
  void aScanOfManyPagesReturnsEveryEntry() {
    int count = 10 * ServedState.PAGE + 1;
    List<CompletableFuture<PutResult>> puts = new ArrayList<>();
    IntStream.range(0, count)
        .forEach(i -> puts.add(client.async().put("many/%04d".formatted(i), "")));
    puts.forEach(Harness::result);
    List<String> expected = IntStream.range(0, count).mapToObj("many/%04d"::formatted).toList();
    assertThat(keys(Scan.of(KeyRange.prefix("many/")))).isEqualTo(expected);
    assertThat(client.count(KeyRange.prefix("many/"))).isEqualTo(count);
    assertThat(result(client.async().count(KeyRange.prefix("many/")))).isEqualTo(count);

    Collector all = new Collector(Long.MAX_VALUE);
    client.async().scan(KeyRange.prefix("many/")).subscribe(all);
    result(all.end());
    assertThat(all.keys()).isEqualTo(expected);
  }

  @Test
  void aScanFindsTheLeader() {
    cluster.lead(2);
    try (KvClient other = KvClient.builder().endpoints(cluster.endpoint(0)).build()) {
      assertThat(other.count(KeyRange.all())).isEqualTo(5);
    }
  }
}
