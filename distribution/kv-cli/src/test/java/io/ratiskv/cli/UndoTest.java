package io.ratiskv.cli;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.Codec;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Lease;
import io.ratiskv.client.Transaction;
import io.ratiskv.recipes.KvLog;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import io.ratiskv.testkit.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Undoes changes that a real continuous backup has recorded. Each test has its own prefix. */
@Slow
@ExtendWith(KvClusterExtension.class)
class UndoTest {
  private static final AtomicInteger TESTS = new AtomicInteger();

  @TempDir static Path directory;
  private static Map<String, String> environment;
  private static KvClient kv;
  private static Thread backup;

  private String prefix;
  private long damageStart;

  @BeforeAll
  static void startBackup(TestCluster cluster) {
    kv = cluster.client().build();
    environment = Map.of("KV_ENDPOINTS", String.join(",", cluster.endpoints()));
    backup = new Thread(() -> run(new byte[0], "backup", "--continuous", directory.toString()));
    backup.start();
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> Run.kv("offline", "inspect", directory.toString()).exitCode() == 0);
  }

  @AfterAll
  static void stopBackup() throws InterruptedException {
    backup.interrupt();
    backup.join();
    kv.close();
  }

  @BeforeEach
  void choosePrefix() {
    prefix = TESTS.incrementAndGet() + "/";
  }

  private static Run run(byte[] input, String... arguments) {
    return Run.kv(environment, input, arguments);
  }

  private static Run undo(String lines, String... options) {
    return run(
        lines.getBytes(UTF_8),
        Stream.concat(Stream.of("undo", "-"), Stream.of(options)).toArray(String[]::new));
  }

  private void put(String... keysAndValues) {
    for (int i = 0; i < keysAndValues.length; i += 2) {
      kv.put(prefix + keysAndValues[i], keysAndValues[i + 1]);
    }
  }

  private void beginDamage() {
    damageStart = kv.put("marker", "").version();
  }

  /** Waits until the backup has caught up, and returns the changes since the damage began. */
  private String damage() {
    return damage("--json");
  }

  private String damage(String... options) {
    String now = Long.toString(kv.put("marker", "").version() + 1);
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() ->
            Run.kv("export", "marker", "--backup=" + directory, "--before=" + now).exitCode() == 0);
    Stream<String> command =
        Stream.of("history", directory.toString(), prefix, "--since=" + damageStart);
    return Run.kv(Stream.concat(command, Stream.of(options)).toArray(String[]::new)).out();
  }

  private String contents() {
    try (var entries = kv.scan(KeyRange.prefix(prefix))) {
      return entries
          .map(
              entry -> entry.keyAsString().substring(prefix.length()) + "=" + entry.valueAsString())
          .collect(Collectors.joining(" "));
    }
  }

  @Test
  void anUndoReversesPutsDeletesAndAppendsAndAFurtherRunChangesNothing() {
    put("a", "1", "b", "2", "c", "3");
    beginDamage();
    put("a", "0", "a", "00", "new", "0");
    kv.commit(new Transaction().delete(prefix + "b").append(prefix + "c", "0"));
    String damage = damage();

    assertThat(undo(damage, "--dry-run").out()).isEqualTo("4 keys would be restored\n");
    assertThat(contents()).isEqualTo("a=00 c=30 new=0");
    assertThat(undo(damage).out()).isEqualTo("4 keys restored\n");
    assertThat(contents()).isEqualTo("a=1 b=2 c=3");

    long version = kv.get(prefix + "a").version();
    Run again = undo(damage);
    assertThat(again.exitCode()).isZero();
    assertThat(again.out()).isEqualTo("0 keys restored, 4 handled by an earlier run\n");
    assertThat(kv.get(prefix + "a").version()).isEqualTo(version);
  }

  @Test
  void anUndoLeavesTheAppendsToALogAndRestoresItsDeletedItems() {
    KvLog<String> log = new KvLog<>(kv, prefix + "events", Codec.strings());
    log.append("good");
    beginDamage();
    Transaction bad = new Transaction().put(prefix + "order", "bad");
    for (int i = 0; i < 50; i++) {
      log.append(bad, "bad");
    }
    kv.commit(bad);
    long seen = log.append("bad");
    kv.deleteRange(KeyRange.prefix(prefix + "events#"));

    Run run = undo(damage());

    assertThat(run.err()).contains("leaves 51 appended items in place");
    assertThat(kv.get(prefix + "order").found()).isFalse();
    assertThat(log.read(0, 100)).hasSize(52);
    assertThat(log.append("correction")).isGreaterThan(seen);
  }

  @Test
  void keysThatHaveChangedSinceAreListedAndBlockTheUndoUnlessTheyAreSkipped() {
    put("price", "1", "fixed", "2", "cancelled", "3", "between", "4");
    beginDamage();
    put("price", "0", "fixed", "0", "cancelled", "0", "between", "0");
    put("between", "good", "between", "0");
    String damage = damage().replaceAll(".*\"value\":\"good\".*\n", "");
    put("fixed", "5");
    kv.delete(prefix + "cancelled");

    Run blocked = undo(damage);
    assertThat(blocked.exitCode()).isEqualTo(9);
    assertThat(blocked.out())
        .contains(prefix + "fixed  (now has version", prefix + "cancelled  (now deleted)")
        .contains(prefix + "between  (a change between", "3 changed since");
    assertThat(contents()).isEqualTo("between=0 fixed=5 price=0");

    assertThat(undo(damage, "--skip-changed").exitCode()).isZero();
    assertThat(contents()).isEqualTo("between=0 fixed=5 price=1");
  }

  @Test
  void anUndoRestoresTtlsRevivesNothingThatHasExpiredAndSkipsLeasedKeys() {
    try (Lease lease = kv.lease(Duration.ofMinutes(5))) {
      kv.put(prefix + "hour", "1", Expiry.after(Duration.ofHours(1)));
      kv.put(prefix + "released", "2", lease);
      put("permanent", "3", "taken", "4");
      kv.put(prefix + "brief", "5", Expiry.after(Duration.ofSeconds(2)));
      kv.put(prefix + "clock", "", Expiry.after(Duration.ofSeconds(2)));
      beginDamage();
      kv.delete(prefix + "brief");
      kv.delete(prefix + "released");
      put("hour", "1", "taken", "0");
      kv.put(prefix + "permanent", "3", Expiry.after(Duration.ofHours(1)));
      kv.expire(prefix + "taken", lease);
      await().atMost(Duration.ofMinutes(1)).until(() -> !kv.get(prefix + "clock").found());

      assertThat(undo(damage()).out())
          .contains("2 keys restored", "expired and not revived", "2 with a lease");

      assertThat(contents()).isEqualTo("hour=1 permanent=3 taken=0");
      assertThat(kv.get(prefix + "hour").expiresAfter().orElseThrow())
          .isBetween(Duration.ofMinutes(55), Duration.ofHours(1));
      assertThat(kv.get(prefix + "permanent").expiresAfter()).isEmpty();
    }
  }

  @Test
  void linesWorkAsPeopleSaveThemAndAKeyThatOtherLinesRestoredCountsAsChanged(@TempDir Path saved)
      throws IOException {
    put("a", "1", "b", "2");
    kv.put((prefix + "c").getBytes(UTF_8), new byte[] {(byte) 0xff});
    beginDamage();
    put("a", "x", "b", "x", "c", "x", "a", "y");
    List<String> lines = new ArrayList<>(damage().lines().toList());
    assertThat(undo(lines.get(1)).out()).isEqualTo("1 key restored\n");

    Collections.reverse(lines);
    lines.add(lines.get(0));
    lines.replaceAll(line -> line.replaceFirst("\\{(\"key\":\".*?\"),(.*)}", "{$2, $1}"));
    String text = "\uFEFF" + String.join("\r\n\r\n", lines);
    Path file = Files.write(saved.resolve("utf-16"), text.substring(1).getBytes(UTF_16));

    assertThat(run(new byte[0], "undo", file.toString(), "--dry-run").out()).contains("2 keys");
    assertThat(undo(text).err()).contains("nothing was changed: --skip-changed");
    assertThat(undo(text, "--skip-changed").out()).endsWith("2 keys restored, 1 changed since\n");
    assertThat(contents()).startsWith("a=1 b=2");
    assertThat(kv.get(prefix + "c").value()).containsExactly(0xff);
  }

  @Test
  void aDamagedLineOrAnotherEpochIsRejectedBeforeAnyWrite() {
    put("a", "1", "b", "2");
    beginDamage();
    put("a", "0", "b", "0");
    List<String> lines = damage().lines().toList();
    String second = lines.get(1);

    Map.of(
            second.substring(0, second.length() - 9),
            "truncated",
            second.replace(",\"previousValue\":\"2\"", ""),
            "previousValue",
            second.replace("previousValue", "previousValues"),
            "unknown field",
            second.replace("\"put\"", "\"delete\""),
            "the type is delete",
            second.replaceFirst("\"epoch\":\"\\d+", "\"epoch\":\"7"),
            "the epoch is 7",
            "\uFEFF" + second,
            "byte order mark",
            "{\"key\":\"a\",\"value\":\"1\"}",
            "kv history --json")
        .forEach((line, message) -> {
          Run run = undo(lines.get(0) + "\n" + line);
          assertThat(run.exitCode()).isEqualTo(2);
          assertThat(run.err()).contains("line 2", message, "Nothing was changed");
        });
    assertThat(run(new byte[] {'{', '"', (byte) 0xe4, '"'}, "undo", "-").err())
        .contains("standard input is not valid text", "as UTF-8", "Nothing was changed");
    assertThat(undo(second.replaceFirst("\"epoch\":\"\\d+", "\"epoch\":\"7")).err())
        .contains("another cluster", "their epoch is 7");
    assertThat(contents()).isEqualTo("a=0 b=0");
  }

  @Test
  void aRangeDeletionOfManyGroupsAndTheLargestValueAreUndone() {
    for (int i = 0; i < 2000; i++) {
      var _ = kv.async().put(prefix + i, "v" + i);
    }
    kv.put(prefix + "k".repeat(4000), "\u0001".repeat(1 << 20));
    String before = contents();
    beginDamage();
    kv.deleteRange(KeyRange.prefix(prefix));

    assertThat(undo(damage()).out()).isEqualTo("2001 keys restored\n");
    assertThat(contents().equals(before)).isTrue();
  }

  @Test
  void undoingAnUndoLeavesItsRecord() {
    beginDamage();
    for (int i = 0; i < 400; i++) {
      var _ = kv.async().put(prefix + (1000 + i), "bad");
    }
    assertThat(undo(damage()).out()).isEqualTo("400 keys restored\n");
    prefix = "ratiskv/undo/";
    String records = contents();
    String ofProgress = damage();
    assertThat(ofProgress).hasLineCount(2);

    assertThat(undo(ofProgress).exitCode()).isZero();

    assertThat(contents()).isEqualTo(records);
  }

  @Test
  void compactLinesUndoAppendsWhateverFollowedThemAndWhicheverLineIsTheFirst() {
    String start = "x".repeat(2000);
    put("appended", start, "deleted", start, "filtered", start, "replaced", start);
    beginDamage();
    kv.append(prefix + "filtered", "good");
    String before = contents();
    for (String key : List.of("appended", "deleted", "filtered", "replaced")) {
      kv.append(prefix + key, "bad");
      kv.append((prefix + key).getBytes(UTF_8), new byte[] {(byte) 0xff});
    }
    kv.delete(prefix + "deleted");
    put("replaced", "y".repeat(3000));
    kv.append(prefix + "replaced", "bad");
    String damage = damage("--compact").replaceAll(".*\"appended\":\"good\".*\n", "");

    Run edited = undo(damage.replaceFirst("Length\":2000", "Length\":1999"));
    assertThat(edited.exitCode()).isEqualTo(2);
    assertThat(edited.err()).contains("line 1", "previousLength", "Nothing was changed");
    assertThat(undo(damage).out()).isEqualTo("4 keys restored\n");
    assertThat(contents()).isEqualTo(before);
    assertThat(undo(damage).out()).isEqualTo("0 keys restored, 4 handled by an earlier run\n");
    kv.deleteRange(KeyRange.prefix("ratiskv/undo/"));
    assertThat(undo(damage, "--dry-run").out()).endsWith("4 already as before\n");
    put("appended", "z".repeat(2000));
    assertThat(undo(damage).exitCode()).isEqualTo(9);
  }

  @Test
  void depositsBesideACompactAppendToALargeValueAreNotTakenForAnUndo() {
    put("a", "100", "b", "100", "c", "x".repeat(140_000), "d", "100");
    beginDamage();
    kv.commit(
        new Transaction()
            .put(prefix + "a", "90")
            .put(prefix + "b", "90")
            .append(prefix + "c", "bad")
            .put(prefix + "d", "120"));
    String damage = damage("--compact");
    kv.commit(new Transaction().increment(prefix + "a", 10).increment(prefix + "b", 10));

    assertThat(undo(damage).exitCode()).isEqualTo(9);
    assertThat(kv.get(prefix + "d").valueAsString()).isEqualTo("120");
  }

  @Test
  void aKeyThatAWrongTtlHasRemovedComesBack() {
    put("user", "anna");
    beginDamage();
    kv.put(prefix + "user", "cached", Expiry.after(Duration.ofMillis(1)));
    await().atMost(Duration.ofMinutes(1)).until(() -> !kv.get(prefix + "user").found());
    String damage = damage();

    assertThat(undo(damage.lines().findFirst().orElseThrow()).err()).contains("'expire' line");
    assertThat(undo(damage).out()).isEqualTo("1 key restored\n");
    assertThat(contents()).isEqualTo("user=anna");
    assertThat(kv.get(prefix + "user").expiresAfter()).isEmpty();
  }

  @Test
  void anUndoReversesTheCommandExpire() {
    put("permanent", "x".repeat(2000));
    kv.put(prefix + "brief", "1", Expiry.after(Duration.ofHours(1)));
    beginDamage();
    run(new byte[0], "expire", prefix + "permanent", "--ttl=1h");
    run(new byte[0], "expire", prefix + "brief", "--never");

    assertThat(undo(damage("--compact")).out()).isEqualTo("2 keys restored\n");
    assertThat(contents()).isEqualTo("brief=1 permanent=" + "x".repeat(2000));
    assertThat(kv.get(prefix + "permanent").expiresAfter()).isEmpty();
    assertThat(kv.get(prefix + "brief").expiresAfter()).isPresent();
  }

  @Test
  void aTtlThatAnotherClientHasChangedBlocksTheUndoButThatOfTheWriterDoesNot(TestCluster cluster) {
    put("own", "1", "revoked", "2");
    beginDamage();
    put("own", "0", "revoked", "0");
    kv.expire(prefix + "own", Expiry.after(Duration.ofHours(1)));
    try (KvClient other = cluster.client().build()) {
      other.expire(prefix + "revoked", Expiry.after(Duration.ofHours(1)));
    }
    String damage = damage();

    Run blocked = undo(damage);
    assertThat(blocked.exitCode()).isEqualTo(9);
    assertThat(blocked.out())
        .contains("revoked  (a later call changed its TTL)", "1 changed since");
    assertThat(undo(damage, "--skip-changed").exitCode()).isZero();
    assertThat(contents()).isEqualTo("own=1 revoked=0");
    assertThat(kv.get(prefix + "revoked").expiresAfter()).isPresent();
  }

  @Test
  void aTtlJustAfterTheLastPointBlocksTheUndoAndTheErrorNamesTheRemedy() {
    put("a", "1");
    beginDamage();
    long last = kv.put(prefix + "a", "0").version();
    kv.expire(prefix + "a", Expiry.after(Duration.ofHours(1)));

    Run blocked = undo(damage("--json", "--until=" + last));

    assertThat(blocked.exitCode()).isEqualTo(9);
    assertThat(undo(damage("--json", "--until=" + (last + 1))).exitCode()).isZero();
    assertThat(contents()).isEqualTo("a=1");
    assertThat(blocked.err()).contains("a later --until", "changedLater");
  }

  @Test
  void aFinishedUndoIsRecognizedInLinesThatAreSavedAgainWithNewMarks() {
    put("deleted", "1", "replaced", "2");
    beginDamage();
    kv.delete(prefix + "deleted");
    kv.put(prefix + "new", "0", Expiry.after(Duration.ofHours(1)));
    String until = "--until=" + kv.put(prefix + "replaced", "0").version();
    assertThat(undo(damage("--json", until)).out()).isEqualTo("3 keys restored\n");
    kv.delete(prefix + "deleted");
    kv.expire(prefix + "replaced", Expiry.after(Duration.ofHours(1)));
    String again = damage("--json", until);

    assertThat(again).containsOnlyOnce("changedLater");
    assertThat(undo(again).out()).isEqualTo("0 keys restored, 3 handled by an earlier run\n");
    assertThat(contents()).isEqualTo("replaced=2");
  }

  @Test
  void aKeyThatWasDeletedAgainBlocksTheUndoBeyondTheWatchHistoryUnlessTheFileHasAllItsLines() {
    put("job", "1");
    beginDamage();
    kv.delete(prefix + "job");
    put("job", "2");
    kv.delete(prefix + "job");
    for (int i = 0; i < 20; i++) {
      kv.put(prefix + "job/large", "x".repeat(1 << 19));
    }
    List<String> lines = damage("--compact").lines().limit(3).toList();

    Run blocked = undo(lines.get(0));
    assertThat(blocked.exitCode()).isEqualTo(9);
    assertThat(blocked.out()).contains("job  (created and deleted again)");
    Run whole = undo(String.join("\n", lines));
    assertThat(whole.out()).isEqualTo("1 key restored\n");
    assertThat(whole.err()).contains("watch-history does not reach back");
  }

  @Test
  void aBackupWithWrongTlsSettingsEndsInsteadOfWaiting(@TempDir Path other) {
    Run.kv("certificate", "--folder=" + other, "admin", "alice");

    Run run =
        run(new byte[0], "backup", "--continuous", other + "/kv", "--tls-ca=" + other + "/ca.crt");

    assertThat(run.exitCode()).as(run.err()).isEqualTo(3);
  }

  @Test
  void aSecondBackupOfTheDirectoryIsRejected() {
    Run second = run(new byte[0], "backup", "--continuous", directory.toString());

    assertThat(second.exitCode()).isEqualTo(7);
    assertThat(second.err()).contains("in use by another continuous backup");
  }
}
