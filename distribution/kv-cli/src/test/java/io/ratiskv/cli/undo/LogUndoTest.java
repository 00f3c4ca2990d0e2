package io.ratiskv.cli.undo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.ratiskv.cli.Run;
import io.ratiskv.client.Codec;
import io.ratiskv.client.Transaction;
import io.ratiskv.protocol.Positions;
import io.ratiskv.recipes.KvLog;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that an undo lets no reader of a log miss an item. */
@Slow
class LogUndoTest {
  private static Damage damage;

  private final KvLog<String> log = new KvLog<>(damage.kv, "events", Codec.strings());

  @BeforeAll
  static void start(@TempDir Path directory) {
    damage = new Damage(directory);
  }

  @BeforeEach
  void reset() {
    damage.reset();
  }

  @AfterAll
  static void stop() {
    damage.close();
  }

  @Test
  void anUndoOfATrimKeepsReadersOutUntilAllItemsAreBack() throws IOException {
    Transaction appends = new Transaction();
    for (int i = 0; i < 1000; i++) {
      log.append(appends, "item");
    }
    damage.kv.commit(appends);
    List<KvLog.Item<String>> items = log.read(0, 1000);
    Map<String, String> deletions = new TreeMap<>();
    items.subList(0, 999).forEach(item -> deletions.put(keyOf(item.position()), Damage.NONE));
    damage.bad(Map.of(keyOf(log.last()), Damage.NONE, "events#trimmed", "" + log.last()));
    damage.bad(deletions);

    damage.interruptUndo(1);
    assertThatIllegalStateException().isThrownBy(() -> log.read(0, 1));

    assertThat(damage.undo().exitCode()).isZero();
    assertThat(log.read(0, 2000)).hasSize(1000);
  }

  @Test
  void anUndoReversesWritesThatOnlyResembleAnAppend() {
    String nanos = "1800000000000000000";
    damage.bad(Map.of("ids/", "1800000000000000001", "ids/" + nanos, "not the counter's number"));
    damage.bad(Map.of("last", nanos, "other/" + nanos, "not the counter's prefix"));

    Run undo = damage.undo();

    assertThat(undo.out()).isEqualTo("4 keys restored\n");
    assertThat(damage.contents()).isEmpty();
  }

  private static String keyOf(long position) {
    return "events#log/" + Positions.digits(position);
  }
}
