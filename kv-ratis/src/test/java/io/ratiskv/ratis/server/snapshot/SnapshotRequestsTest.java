package io.ratiskv.ratis.server.snapshot;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.statemachine.snapshot.SnapshotContent;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.OptionalLong;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;

/** Tests the requests that send an exported snapshot. */
class SnapshotRequestsTest {
  @Test
  void aSnapshotThatASealHasReplacedFailsLikeAReadAndIsNotSentUnderTheOldIndex() {
    SnapshotContent newer =
        new SnapshotContent(8, OptionalLong.empty(), InputStream.nullInputStream());
    try (SnapshotRequests requests =
        new SnapshotRequests(
            newer,
            TermIndex.valueOf(1, 7),
            "id",
            InstallSnapshotRequestProto::getDefaultInstance)) {
      assertThatThrownBy(requests::next)
          .isInstanceOf(UncheckedIOException.class)
          .hasRootCauseMessage("the snapshot at index 7 was replaced by 8");
    }
  }
}
