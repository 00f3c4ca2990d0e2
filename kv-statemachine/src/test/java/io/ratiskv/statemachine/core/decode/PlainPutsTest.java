package io.ratiskv.statemachine.core.decode;

import static io.ratiskv.statemachine.core.Entries.operation;
import static io.ratiskv.statemachine.core.Entries.operations;
import static io.ratiskv.statemachine.core.Entries.put;
import static io.ratiskv.statemachine.core.Transactions.delete;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.Operation;
import java.util.stream.IntStream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class PlainPutsTest {
  private final ByteString batch = operations(put("a", "one"), put("bb", "two"), put("c", "3"));

  @Test
  void onlyABatchOfPutsIsRecognized() {
    assertThat(PlainPuts.count(batch)).isEqualTo(3);
    assertThat(PlainPuts.count(operations(put("a", "one"), delete("a")))).isZero();
    assertThat(PlainPuts.count(ByteString.EMPTY)).isZero();
  }

  @Test
  void aDamagedBatchIsRecognizedOnlyIfTheReplicasDecodeItAsTheSamePuts() throws Exception {
    for (int at = 0; at < batch.size(); at++) {
      assertAgreement(batch.substring(0, at));
      for (int replacement = 0; replacement < 256; replacement++) {
        byte[] bytes = batch.toByteArray();
        bytes[at] = (byte) replacement;
        assertAgreement(ByteString.copyFrom(bytes));
      }
    }
  }

  private static void assertAgreement(ByteString bytes) throws MalformedException {
    PlainPuts puts = PlainPuts.decode(bytes);
    assertThat(puts.size()).isEqualTo(PlainPuts.count(bytes));
    if (puts.size() > 0) {
      assertThat(OperationDecoder.decode(bytes, ReplayRules.BASIC))
          .isEqualTo(IntStream.range(0, puts.size()).mapToObj(i -> putAt(puts, i)).toList());
    }
  }

  private static Operation putAt(PlainPuts puts, int position) {
    ByteString key = ByteString.copyFrom(puts.keys().get(position));
    return operation(Operation.Kind.PUT, key, ByteString.copyFrom(puts.values().get(position)));
  }
}
