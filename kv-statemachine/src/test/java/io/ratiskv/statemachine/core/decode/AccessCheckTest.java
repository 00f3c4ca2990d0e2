package io.ratiskv.statemachine.core.decode;

import static io.ratiskv.statemachine.core.Entries.append;
import static io.ratiskv.statemachine.core.Entries.operations;
import static io.ratiskv.statemachine.core.Entries.put;
import static io.ratiskv.statemachine.core.Transactions.all;
import static io.ratiskv.statemachine.core.Transactions.delete;
import static io.ratiskv.statemachine.core.Transactions.deleteRange;
import static io.ratiskv.statemachine.core.Transactions.get;
import static io.ratiskv.statemachine.core.Transactions.increment;
import static io.ratiskv.statemachine.core.Transactions.transaction;
import static io.ratiskv.statemachine.core.Transactions.unchanged;
import static io.ratiskv.statemachine.core.Transactions.versionIs;
import static io.ratiskv.statemachine.core.Transactions.when;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.statemachine.core.Leases;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class AccessCheckTest {
  /**
   * Allows reading keys that contain "r", and writing keys that contain "w" and the range from "w"
   * to "x".
   */
  private static final KeyAccess ACCESS =
      new KeyAccess() {
        @Override
        public boolean mayRead(ByteString key) {
          return key.toStringUtf8().contains("r");
        }

        @Override
        public boolean mayWrite(ByteString key) {
          return key.toStringUtf8().contains("w");
        }

        @Override
        public boolean mayReadRange(ByteString from, ByteString end) {
          return from.toStringUtf8().equals("r") && end.toStringUtf8().equals("s");
        }

        @Override
        public boolean mayWriteRange(ByteString from, ByteString end) {
          return from.toStringUtf8().equals("w") && end.toStringUtf8().equals("x");
        }
      };

  @Test
  void writesNeedWritePermissionForTheirKey() throws Exception {
    assertDenied(List.of(), put("w", ""), append("w", ""), delete("w"), deleteRange("w", "x"));
    assertDenied(
        List.of(0, 1, 2, 3, 5),
        put("r", ""),
        append("r", ""),
        delete("r"),
        deleteRange("w", "y"),
        put("rw", ""),
        deleteRange("v", "x"));
  }

  @Test
  void settingAnExpiryNeedsWritePermissionAndLeaseOperationsNeedNone() throws Exception {
    assertDenied(
        List.of(1, 2), Leases.expire("w", 1), Leases.expire("r", 1), Leases.attach("r", 1));
    assertDenied(List.of(), Leases.open(1, 1), Leases.renew(1, 1), Leases.close(1));
  }

  @Test
  void anIncrementNeedsReadAndWritePermissionBecauseItReturnsTheValue() throws Exception {
    assertDenied(List.of(1, 2), increment("rw", 1), increment("w", 1), increment("r", 1));
  }

  @Test
  void aTransactionIsDeniedIfAnyPartOfItIs() throws Exception {
    assertDenied(
        List.of(1, 2, 3),
        when(versionIs("r", 0), put("w", "")),
        when(versionIs("w", 0), put("w", "")),
        when(versionIs("r", 0), put("r", "")),
        transaction(List.of(), List.of(put("w", "")), List.of(put("r", ""))));
    assertDenied(List.of(), all(put("w", ""), get("r")));
    assertDenied(List.of(0), all(put("w", ""), get("w")));
  }

  @Test
  void aRangeConditionNeedsReadPermissionForTheWholeRange() throws Exception {
    assertDenied(
        List.of(1),
        when(unchanged("r", "s", 0, 0), put("w", "")),
        when(unchanged("r", "t", 0, 0), put("w", "")));
  }

  @Test
  void malformedOperationsAreRejectedBeforeTheirAccessIsChecked() {
    assertThatThrownBy(() -> OperationDecoder.denied(operations(put("", "")), ACCESS))
        .isInstanceOf(MalformedException.class);
    assertThatThrownBy(() -> OperationDecoder.denied(ByteString.copyFromUtf8("?"), ACCESS))
        .isInstanceOf(MalformedException.class);
  }

  private static void assertDenied(List<Integer> positions, Operation... operations)
      throws MalformedException {
    assertThat(OperationDecoder.denied(operations(operations), ACCESS)).isEqualTo(positions);
  }
}
