package io.ratiskv.cli.continuous;

import static io.ratiskv.cli.continuous.Recording.BILLING;
import static io.ratiskv.cli.continuous.Recording.SHOP;
import static io.ratiskv.cli.continuous.Recording.delete;
import static io.ratiskv.cli.continuous.Recording.put;
import static io.ratiskv.cli.continuous.Recording.transaction;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.ratiskv.cli.Run;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HistoryCommandTest {
  private Recording cluster;

  @TempDir Path directory;

  @BeforeEach
  void start() throws IOException {
    cluster = new Recording(directory);
  }

  @AfterEach
  void stop() throws IOException {
    cluster.close();
  }

  private List<String> versions(String... options) {
    Run run = cluster.kv("history", options);
    assertThat(run.exitCode()).as(run.err()).isZero();
    return run.out().lines().map(line -> line.substring(0, line.indexOf(' '))).toList();
  }

  @Test
  void eachChangeShowsItsVersionTimeAuthorAndValues() throws IOException {
    cluster.write(put("users/17", "anna", 60_000), put("brief", "x", 1));
    cluster.entry(cluster.batch(BILLING, delete("users/17")));

    assertThat(cluster.kv("history").out().lines())
        .containsExactly(
            "1  2026-05-04T12:00:01.000Z  client/shop  put  users/17  \"anna\"  (new)  session 1",
            "2  2026-05-04T12:00:02.000Z  client/shop  put  brief  \"x\"  (new)  session 1",
            "3  2026-05-04T12:00:03.000Z  -  expire  brief  (was \"x\")",
            "4  2026-05-04T12:00:03.000Z  client/billing  delete  users/17  (was \"anna\")  session 2");
    assertThat(cluster.kv("history", "--since", "4", "--json").out())
        .isEqualTo(
            """
            {"key":"users/17","version":4,"type":"delete","time":"2026-05-04T12:00:03.000Z",\
            "principal":"client/billing","session":2,"previousVersion":1,"previousValue":"anna",\
            "previousExpiresAfterMillis":58000,"epoch":"42"}
            """);
  }

  @Test
  void bothPointsAreInclusiveAndAPrefixOrAnAuthorSelects() throws IOException {
    cluster.entry(
        cluster.batch(SHOP, put("a/1", "1"), put("b", "2")),
        cluster.batch(BILLING, put("a/1", "3")));
    cluster.fullBackup();
    cluster.write(put("a/2", "4"), put("b", "5"));

    assertThat(versions("--since", "2", "--until", "4")).containsExactly("2", "3", "4");
    assertThat(versions("--until", "1")).containsExactly("1");
    String time = "2026-05-04T14:00:02+02:00";
    assertThat(versions("--since", time, "--until", time)).containsExactly("4");
    assertThat(versions("--since", "4", "--until", "2030-01-01T00:00Z")).containsExactly("4", "5");
    assertThat(versions("a/")).containsExactly("1", "3", "4");
    assertThat(versions("--by", "client/billing")).containsExactly("3");
    assertThat(versions("a/", "--by", "1")).containsExactly("1", "4");
    assertThat(cluster.kv("history", "--since", "7").err()).contains("point is version 6 (");
    assertThat(cluster.kv("history", "--since", "3", "--until", "2").exitCode()).isEqualTo(2);
  }

  @Test
  void anAuthorsChangesIncludeTheExpiryOfItsValuesAndOfNoOthers() throws IOException {
    cluster.entry(
        cluster.batch(BILLING, put("own", "1", 1), put("taken", "2", 1)),
        cluster.batch(SHOP, put("taken", "3", 1), put("other", "4", 1)));
    cluster.write(put("later", "5"));

    assertThat(cluster.kv("history", "--by", "client/billing").out())
        .hasLineCount(3)
        .contains("expire  own");
  }

  @Test
  void anExpiryBelongsToTheClientThatLastSetTheTtl() throws IOException {
    Operation append = Recording.operation(Operation.Kind.APPEND, "appended").build();
    cluster.entry(
        cluster.batch(
            BILLING,
            transaction(put("own", "1"), put("revoked", "2"), put("appended", "3")),
            put("shortened", "4", 60_000),
            put("rewritten", "5")),
        cluster.batch(
            SHOP, expire("revoked"), expire("appended"), expire("shortened"), expire("rewritten")),
        cluster.batch(BILLING, expire("own"), append, put("rewritten", "6", 1)));
    cluster.write(put("later", "7"));

    assertThat(cluster.kv("history", "--by", "client/billing").out().lines())
        .filteredOn(line -> line.contains("expire"))
        .map(line -> line.replaceAll(".*expire  (\\w+).*", "$1"))
        .containsExactly("own", "rewritten");
  }

  private static Operation expire(String key) {
    return expire(key, 1);
  }

  /** Removes the TTL if it is 0. */
  private static Operation expire(String key, long ttlMillis) {
    return Recording.operation(Operation.Kind.EXPIRE, key).setMillis(ttlMillis).build();
  }

  /** Returns the key and the version of each line that has the field {@code changedLater}. */
  private List<String> marked(String... options) {
    Run run = cluster.kv("history --json", options);
    assertThat(run.exitCode()).as(run.err()).isZero();
    return run.out()
        .lines()
        .filter(line -> line.endsWith(",\"changedLater\":true}"))
        .map(line -> line.replaceAll(".*\"key\":\"(.*?)\",\"version\":(\\d+).*", "$1 $2"))
        .toList();
  }

  @Test
  void aLineIsMarkedIfAnotherSessionOrACallAfterTheLastPointChangesItsTtl() throws IOException {
    cluster.write(
        transaction(
            put("set", "1"), put("own", "2"), put("same", "3"), put("late", "4"), put("new", "5")),
        put("removed", "6", 60_000),
        expire("own", 60_000));
    String until = "--until=" + Point.format(cluster.wallMillis - 1);
    cluster.entry(
        cluster.batch(
            BILLING,
            expire("set", 60_000),
            expire("removed", 0),
            expire("same", 0),
            put("new", "7", 60_000)));
    cluster.write(expire("late", 60_000));

    assertThat(marked()).containsExactly("set 1", "removed 2");
    assertThat(marked("--by=client/shop")).containsExactly("set 1", "removed 2");
    assertThat(marked("--by=client/billing")).isEmpty();
    assertThat(marked(until)).containsExactly("set 1", "late 1", "removed 2");
    assertThat(marked("--until=1")).containsExactly("set 1", "own 1", "late 1");
    assertThat(cluster.kv("history", until, "--json").out()).hasLineCount(6);
  }

  @Test
  void aDeletionIsMarkedIfItsKeyIsDeletedAgainWhetherOrNotThatHasALine() throws IOException {
    cluster.write(
        transaction(put("gone", "1"), put("deleted", "2"), put("expired", "3"), put("back", "4")),
        transaction(delete("gone"), delete("deleted"), delete("expired"), delete("back")));
    cluster.entry(
        cluster.batch(BILLING, put("deleted", "5"), put("expired", "6", 1), put("back", "7")));
    cluster.entry(cluster.batch(BILLING, delete("deleted"), delete("gone")));

    for (String selection : List.of("--since=1", "--by=client/shop", "--until=2")) {
      assertThat(marked(selection)).containsExactly("deleted 2", "expired 2");
    }
  }

  @Test
  void aGapAfterTheLastPointIsAWarningAndTheWritesAfterItAreStillMarked() throws IOException {
    cluster.write(put("a", "1"), put("b", "2"));
    cluster.copies = false;
    cluster.write(put("b", "3"));
    cluster.fullBackup();
    cluster.copies = true;
    cluster.write(expire("a", 60_000));

    assertThat(marked("--until=1")).containsExactly("a 1");
    assertThat(cluster.kv("history", "--until=1", "--json").err())
        .contains("warning: an undo of these lines may miss writes", "gap after entry 3");
  }

  @Test
  void aCorruptFileFailsOnlyAHistoryThatNeedsItAndTheLinesBeforeItArePrinted() throws IOException {
    cluster.write(put("a", "1"), put("a", "2"));
    cluster.copies = false;
    cluster.write(put("a", "3"));
    Files.writeString(cluster.fullBackup(), "corrupt");

    Run before = cluster.kv("history", "--until=1", "--json");
    Run all = cluster.kv("history", "--json");

    assertThat(before.exitCode()).as(before.err()).isZero();
    assertThat(before.out()).hasLineCount(1);
    assertThat(all.exitCode()).isEqualTo(7);
    assertThat(all.out()).hasLineCount(2);
  }

  @Test
  void aHistoryThatFailsBeforeItsFirstLineLeavesAnOutputThatNoUndoAccepts() throws IOException {
    cluster.write(put("a", "1"));

    Run failed = cluster.kv("history", "--since=0", "--json");
    Run undo = Run.kv(Map.of(), failed.out().getBytes(UTF_8), "undo", "-");

    assertThat(failed.exitCode()).isEqualTo(7);
    assertThat(undo.exitCode()).as(undo.err()).isEqualTo(2);
    assertThat(cluster.kv("history", "other/", "--json").out()).isEmpty();
  }

  @Test
  void aTemporaryDirectoryThatFailsAfterTheLastPointIsAnError(@TempDir Path scratch)
      throws IOException {
    cluster.write(put("a", "1"), put("large", "x".repeat(2000)), expire("a", 60_000));
    Path unusable = Files.createFile(scratch.resolve("file"));
    History.Sequel sequel =
        new History.Sequel() {
          @Override
          public boolean isNeeded() {
            return true;
          }

          @Override
          public void changedAfterEnd(PastChange change) {}

          @Override
          public void expiryChanged(
              Bytes key, long valueVersion, PastChange.Origin origin, boolean isAfterEnd) {}
        };
    List<Long> versions = new ArrayList<>();
    History history =
        new History(
                BackupDirectory.list(directory),
                KeyRange.ALL,
                null,
                new Point(1, false),
                change -> versions.add(change.version()),
                note -> {})
            .withSequel(sequel);

    assertThatIOException()
        .isThrownBy(() -> history.run(new ReplayState.Storage(1000, unusable), LongSteps.logged()));
    assertThat(versions).containsExactly(1L);
  }

  @Test
  void aUnixTimeIsNoVersionButOtherNumbersBeyondTheEndAre() throws IOException {
    cluster.write(put("a", "1"), put("a", "2"));

    for (String time : List.of("1777896001", "1777896001000")) {
      Run until = cluster.kv("history", "--until", time);
      assertThat(until.exitCode()).isEqualTo(2);
      assertThat(until.out()).isEmpty();
      assertThat(
              List.of(
                  until.err(),
                  cluster.kv("history", "--since", time).err(),
                  cluster.exportError("--before", time)))
          .allSatisfy(error -> assertThat(error).contains("12:00:01.000Z, write @1777896001"));
    }
    assertThat(versions("--until", "@1777896001")).containsExactly("1");
    assertThat(cluster.kv("history", "--until", "@1777896001").err())
        .containsOnlyOnce("'@1777896001' means 2026-05-04T12:00:01.000Z");
    for (String version : List.of("3", "1000000000", "9999999999", "999999999999999999")) {
      assertThat(versions("--until", version)).containsExactly("1", "2");
    }
  }

  @Test
  void aStartBeforeTheBackupNamesTheValueToUse() throws IOException {
    cluster.write(put("a", "1"));

    for (String since : List.of("0", "2026-05-04T11:00Z")) {
      Run run = cluster.kv("history", "--since", since);
      assertThat(run.exitCode()).isEqualTo(7);
      assertThat(run.err()).contains("use --since 1 or");
    }
    assertThat(versions("--since", "1")).containsExactly("1");
    assertThat(cluster.kv("history", "--since", "2026-05-04T13:00Z").err())
        .doesNotContain("use --since");
  }

  @Test
  void anAppendToALongValueShowsItsBytesAndItsCompactLineHasNoOthers() throws IOException {
    String start = "x".repeat(2000);
    cluster.write(
        put("audit", start),
        Recording.operation(Operation.Kind.APPEND, "audit")
            .setValue(ByteString.copyFromUtf8("anna\n"))
            .build(),
        put("audit", "y".repeat(3000)));

    assertThat(cluster.kv("history").out())
        .containsOnlyOnce("appended")
        .contains("... 2000 bytes)  (appended \"anna\\x0a\")  session 1");
    List<String> full = cluster.kv("history", "--json").out().lines().toList();
    List<String> compact = cluster.kv("history", "--compact").out().lines().toList();
    assertThat(full.get(1)).contains("\"previousValue\":\"" + start).doesNotContain("appended");
    assertThat(compact).hasSize(3).startsWith(full.get(0)).endsWith(full.get(2));
    assertThat(compact.get(1))
        .contains("\"appended\":\"anna", "\"previousLength\":2000,")
        .doesNotContain("xx");
  }

  @Test
  void anEndAfterTheLastEntryStillAppliesToALogThatGrows() throws IOException {
    cluster.write(put("a", "1"));
    List<Long> versions = new ArrayList<>();
    Point until = new Point(Recording.START + 30_000, true);
    History history =
        new History(
            BackupDirectory.list(directory),
            KeyRange.ALL,
            null,
            until,
            change -> versions.add(change.version()),
            note -> {});
    cluster.write(put("a", "2"));
    cluster.wallMillis += 60_000;
    cluster.write(put("a", "3"));

    history.run(new ReplayState.Storage(Long.MAX_VALUE, directory), LongSteps.logged());

    assertThat(versions).containsExactly(1L, 2L);
  }

  @Test
  void aTransactionHasOneLineForEachKeyThatItLeavesChanged() throws IOException {
    cluster.write(
        put("a", "old"),
        transaction(put("a", "1"), put("gone", "1"), put("a", "2"), delete("gone")));

    assertThat(cluster.kv("history", "--since", "2").out())
        .hasLineCount(1)
        .contains("a  \"2\"  (was \"old\")");
  }

  @Test
  void noByteOfAKeyOrValueReachesTheTerminalAsAControlCharacter() throws IOException {
    cluster.write(
        put("a\u001b[2J\n", "\"\u009b\u202e\u007f"),
        Recording.operation(Operation.Kind.PUT, "b")
            .setValue(ByteString.copyFrom(new byte[] {(byte) 0xff, 0}))
            .build());

    assertThat(cluster.kv("history").out())
        .matches("([ -~]*\n){2}")
        .contains("a\\x1b[2J\\x0a  \"\\\"\\xc2\\x9b", "\"\\xff\\x00\"");
    assertThat(cluster.kv("history", "--json").out())
        .matches("([ -~]*\n){2}")
        .contains("\"valueBase64\":\"/wA=\"");
  }

  @Test
  void aGapIsAnErrorButTheChangesAroundItArePrinted() throws IOException {
    cluster.write(put("a", "1"));
    cluster.copies = false;
    cluster.write(put("a", "2"));
    cluster.fullBackup();
    cluster.copies = true;
    cluster.write(put("a", "3"));

    Run run = cluster.kv("history");
    assertThat(run.exitCode()).isEqualTo(7);
    assertThat(run.out()).hasLineCount(2).contains("\"3\"  (was \"2\")");
    assertThat(run.err()).contains("incomplete", "gap after entry 2");
    assertThat(versions("--since", "3")).containsExactly("3");
    assertThat(versions("--until", "1")).containsExactly("1");
  }

  @Test
  @Slow
  void aReplayThatOutgrowsItsHeapMovesToDiskAndMissesNoChange(@TempDir Path scratch)
      throws IOException {
    List<String> expected = new ArrayList<>();
    String filler = "x".repeat(1 << 19);
    for (int i = 0; i < 200; i++) {
      cluster.write(put("key" + i % 150, i + filler));
      expected.add(i + " replaced " + (i < 150 ? "" : i - 150));
    }
    cluster.fullBackup();
    BackupDirectory files = BackupDirectory.list(directory);
    ReplayState.Storage small = new ReplayState.Storage(1 << 20, scratch);
    List<String> found = new ArrayList<>();

    new History(
            files,
            KeyRange.ALL,
            null,
            null,
            change -> {
              var previous = change.previous();
              String old = previous == null ? "" : previous.toByteString().toStringUtf8();
              String now = change.value().toByteString().toStringUtf8();
              found.add((now + " replaced " + old).replace(filler, ""));
            },
            note -> {})
        .run(small, LongSteps.logged());

    assertThat(found).isEqualTo(expected);
    Inventory.Range all = Inventory.of(files, LongSteps.logged()).ranges().get(0);
    assertThat(Rehearsal.run(files, all, small, LongSteps.logged())).isEqualTo(1);
    assertThat(scratch).isEmptyDirectory();
  }
}
