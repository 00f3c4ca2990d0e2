package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.Tx;
import io.ratiskv.testing.Slow;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the attempts of {@link KvClient#transact} that read from a read view. */
@Slow
class TransactReadViewIT {
  @RegisterExtension static final KvCluster cluster = KvCluster.of(3).withStableLeader();

  @AutoClose private final KvClient kv = cluster.client();
  @AutoClose private final KvClient rival = cluster.client();
  private int attempts;

  private void changeAll() {
    rival.commit(new Transaction().increment("a", 1).increment("b", 1).increment("c", 1));
  }

  /** Returns the value that all three keys have. */
  private String readAll(Tx tx, Runnable between) {
    assertThat(++attempts).isLessThan(20);
    String a = tx.scan(KeyRange.prefix("a")).get(0).valueAsString();
    between.run();
    assertThat(tx.scan(KeyRange.prefix("b")).get(0).valueAsString()).isEqualTo(a);
    assertThat(tx.get("c").valueAsString()).isEqualTo(a);
    return a;
  }

  @Test
  void aFunctionWhoseScansAlwaysConflictStillReachesItsEnd() {
    changeAll();
    String seen = kv.transact(tx -> readAll(tx, this::changeAll));
    assertThat(Long.parseLong(seen)).isEqualTo(kv.increment("a", 0) - 1);
    assertThat(attempts).isEqualTo(2);
  }

  @Test
  void aClientCanUseMoreReadViewsInSequenceThanAtOnce() {
    changeAll();
    for (int i = 0; i < 17; i++) {
      attempts = 0;
      String seen = kv.transact(tx -> readAll(tx, this::changeAll));
      assertThat(seen).isNotEmpty();
    }
  }

  @Test
  void theCommitValidatesWhatWasReadFromAReadView() {
    changeAll();
    kv.transact(tx -> {
      tx.put("total", readAll(tx, attempts < 5 ? this::changeAll : () -> {}));
      return null;
    });
    assertThat(kv.get("total").value()).isEqualTo(kv.get("a").value());
  }
}
