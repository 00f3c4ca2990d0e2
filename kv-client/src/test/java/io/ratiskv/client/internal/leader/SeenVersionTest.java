package io.ratiskv.client.internal.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.ServerMessage;
import java.util.Collections;
import org.junit.jupiter.api.Test;

class SeenVersionTest {
  private final SeenVersion seen = new SeenVersion();

  private long afterBatch(long firstVersion, int operations) {
    ServerMessage.Builder reply = ServerMessage.newBuilder();
    reply
        .getAppliedBuilder()
        .getResultBuilder()
        .setVersion(firstVersion)
        .addAllNumbers(Collections.nCopies(operations, 0L));
    seen.raise(reply.build());
    return seen.get();
  }

  @Test
  void aBatchCountsUpToItsLastOperationAndAnOlderReplyLowersNothing() {
    assertThat(afterBatch(10, 3)).isEqualTo(12);
    assertThat(afterBatch(13, 0)).isEqualTo(12);
    assertThat(afterBatch(5, 1)).isEqualTo(12);
  }
}
