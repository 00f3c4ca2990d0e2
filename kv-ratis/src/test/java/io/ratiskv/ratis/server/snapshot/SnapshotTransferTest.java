package io.ratiskv.ratis.server.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.ratis.server.settings.RaftSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How a leader sends a snapshot: {@link SnapshotChunks} and {@link SnapshotCall}. */
class SnapshotTransferTest {
  private final Wire wire = new Wire();
  private final SnapshotCall<String, String> call = new SnapshotCall<>(wire);

  private static final class Wire extends ClientCall<String, String> {
    Listener<String> listener;
    volatile int requested;
    volatile int sent;

    @Override
    public void start(Listener<String> responses, Metadata headers) {
      listener = responses;
    }

    @Override
    public synchronized void request(int replies) {
      requested += replies;
    }

    @Override
    public synchronized void sendMessage(String chunk) {
      sent++;
    }

    @Override
    public void cancel(String message, Throwable cause) {}

    @Override
    public void halfClose() {}
  }

  @BeforeEach
  void start() {
    call.start(new ClientCall.Listener<>() {}, new Metadata());
    call.request(1);
  }

  @Test
  void aReplyIsNotDeliveredBeforeRatisHasRecordedItsChunk() {
    call.sendMessage("first");
    assertThat(wire.requested).isZero();
    call.sendMessage("second");
    assertThat(wire.requested).isEqualTo(1);
    call.halfClose();
    assertThat(wire.requested).isEqualTo(2);
  }

  @Test
  void aSenderThatWaitsForRepliesFailsAsSoonAsTheStreamCloses() {
    CompletableFuture<Void> sender =
        CompletableFuture.runAsync(
            () -> IntStream.range(0, 100).forEach(i -> call.sendMessage("")));
    await().until(() -> wire.sent == RaftSettings.SNAPSHOT_WINDOW);
    wire.listener.onMessage("reply");
    await().until(() -> wire.sent == RaftSettings.SNAPSHOT_WINDOW + 1);

    wire.listener.onClose(Status.UNAVAILABLE, new Metadata());

    assertThatThrownBy(sender::join).hasMessageContaining("UNAVAILABLE");
    assertThat(wire.sent).isEqualTo(RaftSettings.SNAPSHOT_WINDOW + 1);
  }

  @Test
  void aBufferIsReusedOnlyAfterItsChunkHasLeftTheWindow() {
    List<InstallSnapshotRequestProto> original =
        IntStream.range(100, 200).mapToObj(SnapshotTransferTest::chunk).toList();
    List<InstallSnapshotRequestProto> sent = new ArrayList<>();

    for (InstallSnapshotRequestProto request : new SnapshotChunks().of(original)) {
      sent.add(request);
      int oldest = Math.max(0, sent.size() - RaftSettings.SNAPSHOT_WINDOW - 1);
      assertThat(sent.subList(oldest, sent.size()))
          .isEqualTo(original.subList(oldest, sent.size()));
    }

    assertThat(
            sent.stream()
                .map(each -> each.getSnapshotChunk().getFileChunks(0).getData().toStringUtf8())
                .distinct())
        .hasSize(RaftSettings.SNAPSHOT_WINDOW + 2);
  }

  @Test
  void onlyTheFirstAndTheLastChunkMakeTheFollowerWriteItsConfiguration() {
    List<InstallSnapshotRequestProto> original = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      InstallSnapshotRequestProto.Builder request = chunk(i).toBuilder();
      request.setLastRaftConfigurationLogEntryProto(LogEntryProto.newBuilder().setIndex(7));
      request.getSnapshotChunkBuilder().setDone(i == 3);
      original.add(request.build());
    }
    List<Boolean> hasConfiguration = new ArrayList<>();

    for (InstallSnapshotRequestProto request : new SnapshotChunks().of(original)) {
      hasConfiguration.add(request.hasLastRaftConfigurationLogEntryProto());
    }

    assertThat(hasConfiguration).containsExactly(true, false, false, true);
  }

  private static InstallSnapshotRequestProto chunk(int index) {
    return InstallSnapshotRequestProto.newBuilder()
        .setSnapshotChunk(
            InstallSnapshotRequestProto.SnapshotChunkProto.newBuilder()
                .setRequestIndex(index)
                .addFileChunks(
                    FileChunkProto.newBuilder().setData(ByteString.copyFromUtf8("" + index))))
        .build();
  }
}
