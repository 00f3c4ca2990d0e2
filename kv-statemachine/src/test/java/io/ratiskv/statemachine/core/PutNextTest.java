package io.ratiskv.statemachine.core;

import static io.ratiskv.statemachine.core.Entries.ALICE;
import static io.ratiskv.statemachine.core.Entries.operations;
import static io.ratiskv.statemachine.core.Entries.put;
import static io.ratiskv.statemachine.core.Transactions.all;
import static io.ratiskv.statemachine.core.Transactions.putNext;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.statemachine.core.decode.MalformedException;
import io.ratiskv.statemachine.core.decode.OperationDecoder;
import io.ratiskv.statemachine.core.decode.ReplayRules;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests puts under the next position of a counter. */
class PutNextTest {
  private final Replica replica = Replica.of(KvState.empty(0, FeatureLevel.NEWEST), 0);
  private final ClientSession client = new ClientSession(replica, ALICE);

  @Test
  void aCounterBehindTheVersionJumpsToItSoThatARestoreRepeatsNoPosition() {
    client.send(put("log/", "1"), put("a", ""), put("b", ""));
    client.send(all(putNext("log/", "first"), putNext("log/", "second")));

    assertThat(replica.value("log/0000000000000000004")).isEqualTo("first");
    assertThat(replica.value("log/0000000000000000005")).isEqualTo("second");
    assertThat(replica.value("log/")).isEqualTo("5");
  }

  @Test
  void aCounterAheadOfTheVersionContinuesSoThatAnImportedLogStaysInOrder() {
    client.send(put("log/", "400000000000000"), all(putNext("log/", "next")));

    assertThat(replica.value("log/0000400000000000001")).isEqualTo("next");
  }

  @ParameterizedTest
  @ValueSource(strings = {"text", "9223372036854775807"})
  void aCounterThatCannotRiseRollsTheTransactionBack(String counter) {
    client.send(put("log/", counter), all(put("other", ""), putNext("log/", "never")));

    assertThat(replica.value("log/")).isEqualTo(counter);
    assertThat(replica.value("other")).isEqualTo("absent");
    assertThat(replica.value("log/0000000000000000000")).isEqualTo("absent");
  }

  @Test
  void itNeedsItsFeatureLevelATransactionAndRoomForThePositionInTheKey() throws Exception {
    Operation longest = all(putNext("k".repeat(4077), ""));
    assertThat(OperationDecoder.decode(operations(longest), ReplayRules.POSITIONS)).hasSize(1);
    assertThat(FeatureLevel.neededBy(longest)).isEqualTo(ReplayRules.POSITIONS);

    assertMalformed(longest, ReplayRules.POSITIONS - 1, "unknown operation type 14");
    assertMalformed(putNext("k", ""), ReplayRules.POSITIONS, "in a transaction");
    assertMalformed(all(putNext("k".repeat(4078), "")), ReplayRules.POSITIONS, "4097");
    assertMalformed(all(putNext("", "")), ReplayRules.POSITIONS, "length of a key");
  }

  private static void assertMalformed(Operation operation, int level, String message) {
    assertThatThrownBy(() -> OperationDecoder.decode(operations(operation), level))
        .isInstanceOf(MalformedException.class)
        .hasMessageContaining(message);
  }
}
