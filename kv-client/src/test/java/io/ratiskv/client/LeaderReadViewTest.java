package io.ratiskv.client;

import static io.ratiskv.client.Harness.result;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ServerMessage;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests when a get in a read view may use the current state. */
class LeaderReadViewTest {
  private final ScriptedTransport transport = new ScriptedTransport();

  /** The current state has epoch 0 and version 20, and its key has version 7. */
  @ParameterizedTest
  @CsvSource({"0, 10, current", "5, 10, frozen", "0, 21, frozen", "0, 6, frozen"})
  void aGetUsesOnlyALaterStateOfTheSameEpochInWhichItsKeyIsUnchanged(
      long epoch, long version, String expected) {
    try (KvClient kv = Harness.scripted(transport).build()) {
      transport.lead(kv);
      CompletableFuture<String> value =
          CompletableFuture.supplyAsync(() -> kv.read(view -> view.get("k").valueAsString()));
      transport
          .nextScan()
          .reply(ScanReply.newBuilder().setView(1).setEpoch(epoch).setVersion(version).build());

      ServerMessage.Builder current =
          Messages.found(transport.leader().takeRead(), 0, List.of("current")).toBuilder();
      current.getReadBuilder().setVersion(20);
      transport.leader().reply(current.build());
      if (expected.equals("frozen")) {
        ScanReply.Builder frozen = ScanReply.newBuilder().setView(1).setDone(true);
        frozen.addResultsBuilder().setFound(true).setValue(ByteString.copyFromUtf8(expected));
        transport.nextScan().reply(frozen.build());
      }

      assertThat(result(value)).isEqualTo(expected);
    }
  }
}
