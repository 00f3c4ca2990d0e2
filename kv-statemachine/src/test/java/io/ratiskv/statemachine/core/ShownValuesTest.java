package io.ratiskv.statemachine.core;

import static io.ratiskv.statemachine.core.Entries.ALICE;
import static io.ratiskv.statemachine.core.Entries.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.watch.Histories;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that no {@code toString} exposes a client's value to messages or log files. */
class ShownValuesTest {
  private static final String SECRET = "4711";

  @Test
  void toStringOfRepliesAndStateNeverShowsAValue() {
    Replica replica = Replica.withExpiry();
    ClientSession client = new ClientSession(replica, ALICE);
    client.send(put("k", SECRET));
    var batch =
        client.batch(
            Transactions.transaction(
                List.of(Transactions.valueIs("k", SECRET)),
                List.of(Entries.append("k", SECRET), Transactions.get("k")),
                List.of()));

    Reply reply = replica.applyOne(batch);

    KvState state = replica.state();
    assertThat(ClientSession.result(reply).getTransactions(0).getValues(0).getValue())
        .as("the reply has the value")
        .isEqualTo(state.get(Bytes.utf8("k")).toByteString());
    assertThat(
            List.of(reply, state.get(Bytes.utf8("k")), Histories.changesAfter(state.history(), 0)))
        .extracting(Object::toString)
        .noneMatch(text -> text.contains(SECRET));
  }
}
