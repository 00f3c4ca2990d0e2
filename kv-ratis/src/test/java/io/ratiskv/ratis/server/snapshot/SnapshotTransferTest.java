package io.ratiskv.ratis.server.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.ratis.server.settings.RaftSettings;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How a leader sends a snapshot: {@link SnapshotChunks} and {@link SnapshotCall}. */
class SnapshotTransferTest {
  /** The length of a chunk. Protobuf would copy shorter strings instead of joining them. */
  private static final int BYTES = 200;

  private final Wire wire = new Wire();
  private final SnapshotCall<Object, String> call = new SnapshotCall<>(wire);
  private long nanos;
  private boolean hasOtherQuorum = true;
  private final SnapshotChunks chunks =
      new SnapshotChunks(Duration.ofSeconds(1), () -> hasOtherQuorum, () -> nanos);

  private static final class Wire extends ClientCall<Object, String> {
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
    public synchronized void sendMessage(Object request) {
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
            () -> IntStream.range(0, 100).forEach(i -> call.sendMessage("")),
            Thread.ofPlatform()::start);
    await().until(() -> wire.sent == RaftSettings.SNAPSHOT_WINDOW);
    wire.listener.onMessage("reply");
    await().until(() -> wire.sent == RaftSettings.SNAPSHOT_WINDOW + 1);

    wire.listener.onClose(Status.UNAVAILABLE, new Metadata());

    assertThatThrownBy(sender::join).hasMessageContaining("UNAVAILABLE");
    assertThat(wire.sent).isEqualTo(RaftSettings.SNAPSHOT_WINDOW + 1);
  }

  @Test
  void largeRequestsAreLimitedByTheirChunks() {
    byte[] data = new byte[ChunkRate.MAX_PER_REQUEST * RaftSettings.SNAPSHOT_CHUNK_BYTES];
    InstallSnapshotRequestProto large = chunk(0, ByteString.copyFrom(data), false);
    CompletableFuture<Void> sender =
        CompletableFuture.runAsync(
            () -> IntStream.range(0, 100).forEach(i -> call.sendMessage(large)),
            Thread.ofPlatform()::start);
    int fit = RaftSettings.SNAPSHOT_WINDOW_CHUNKS / ChunkRate.MAX_PER_REQUEST;
    await().until(() -> wire.sent == fit);
    wire.listener.onMessage("reply");
    await().until(() -> wire.sent == fit + 1);

    wire.listener.onClose(Status.UNAVAILABLE, new Metadata());

    assertThatThrownBy(sender::join).hasMessageContaining("UNAVAILABLE");
    assertThat(wire.sent).isEqualTo(fit + 1);
  }

  @Test
  void theFirstRequestAfterASlowdownIsSmallAnywhereInARound() {
    for (int extra = 1; extra <= ChunkRate.ROUND_CHUNKS / ChunkRate.MAX_PER_REQUEST; extra++) {
      Iterator<InstallSnapshotRequestProto> requests = chunks.of(file(1_000)).iterator();

      assertThat(sizes(requests, ChunkRate.ROUND_CHUNKS + extra, Duration.ofMillis(1))).endsWith(8);
      assertThat(sizes(requests, 1, Duration.ofSeconds(4))).containsExactly(1);
    }
  }

  @Test
  void requestsAreLargeOnlyWhileTheLinkIsFast() {
    Iterator<InstallSnapshotRequestProto> requests = chunks.of(file(10_000)).iterator();
    Duration slow = Duration.ofMillis(500);

    assertThat(sizes(requests, 3 * ChunkRate.ROUND_CHUNKS, slow)).containsOnly(1);
    assertThat(sizes(requests, 2 * ChunkRate.ROUND_CHUNKS, Duration.ofMillis(1))).endsWith(8);
    assertThat(sizes(requests, 10, slow.multipliedBy(8))).containsOnly(1);
  }

  @Test
  void requestsStaySmallWhileTheLeaderNeedsTheFollowerForItsQuorum() {
    hasOtherQuorum = false;
    Iterator<InstallSnapshotRequestProto> requests = chunks.of(file(1_000)).iterator();

    assertThat(sizes(requests, 3 * ChunkRate.ROUND_CHUNKS, Duration.ofMillis(1))).containsOnly(1);
  }

  /** Returns the number of chunks in each of the next requests, which leave at this interval. */
  private List<Integer> sizes(
      Iterator<InstallSnapshotRequestProto> requests, int count, Duration interval) {
    List<Integer> sizes = new ArrayList<>();
    while (sizes.size() < count) {
      nanos += interval.toNanos();
      sizes.add(requests.next().getSnapshotChunk().getFileChunks(0).getData().size() / BYTES);
    }
    return sizes;
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 129, 400, 401, 407})
  void theRequestsHoldTheWholeFileInOrderAndKeepTheirDataWhileInFlight(int length) {
    List<InstallSnapshotRequestProto> file = file(length);
    ByteString all = ByteString.copyFrom(file.stream().map(each -> data(each)).toList());
    Deque<FileChunkProto> inFlight = new ArrayDeque<>();
    int index = 0;
    int offset = 0;

    for (InstallSnapshotRequestProto request : chunks.of(file)) {
      FileChunkProto part = request.getSnapshotChunk().getFileChunks(0);
      assertThat(request.getSnapshotChunk().getRequestIndex()).isEqualTo(index++);
      assertThat(part.getOffset()).isEqualTo(offset);
      int window = offset - RaftSettings.SNAPSHOT_WINDOW_CHUNKS * BYTES;
      inFlight.removeIf(each -> each.getOffset() < window);
      inFlight.add(part);
      for (FileChunkProto each : inFlight) {
        int from = (int) each.getOffset();
        assertThat(each.getData()).isEqualTo(all.substring(from, from + each.getData().size()));
      }
      offset += part.getData().size();
      assertThat(List.of(part.getDone(), request.getSnapshotChunk().getDone()))
          .containsOnly(offset == all.size());
    }

    assertThat(offset).isEqualTo(all.size());
  }

  @Test
  void acknowledgedRequestsKeepNoDataOfTheirOwn() {
    List<InstallSnapshotRequestProto> sent = new ArrayList<>();
    chunks.of(file(1_000)).forEach(sent::add);

    assertThat(sent.stream().map(each -> data(each).substring(0, BYTES)).distinct())
        .hasSizeLessThanOrEqualTo(
            RaftSettings.SNAPSHOT_WINDOW_CHUNKS + ChunkRate.MAX_PER_REQUEST + 1);
  }

  @Test
  void onlyTheFirstAndTheLastChunkMakeTheFollowerWriteItsConfiguration() {
    List<InstallSnapshotRequestProto> original = new ArrayList<>();
    for (InstallSnapshotRequestProto each : file(4)) {
      LogEntryProto members = LogEntryProto.newBuilder().setIndex(7).build();
      original.add(each.toBuilder().setLastRaftConfigurationLogEntryProto(members).build());
    }

    List<Boolean> hasConfiguration = new ArrayList<>();

    for (InstallSnapshotRequestProto request : chunks.of(original)) {
      hasConfiguration.add(request.hasLastRaftConfigurationLogEntryProto());
    }

    assertThat(hasConfiguration).containsExactly(true, false, false, true);
  }

  private static ByteString data(InstallSnapshotRequestProto request) {
    return request.getSnapshotChunk().getFileChunks(0).getData();
  }

  /** Returns the chunks of a file, which all differ. */
  private static List<InstallSnapshotRequestProto> file(int chunks) {
    return IntStream.range(0, chunks)
        .mapToObj(i ->
            chunk(
                i, ByteString.copyFromUtf8("%05d".formatted(i).repeat(BYTES / 5)), i == chunks - 1))
        .toList();
  }

  private static InstallSnapshotRequestProto chunk(int index, ByteString data, boolean isLast) {
    FileChunkProto.Builder part =
        FileChunkProto.newBuilder().setOffset((long) index * BYTES).setData(data).setDone(isLast);
    return InstallSnapshotRequestProto.newBuilder()
        .setSnapshotChunk(
            InstallSnapshotRequestProto.SnapshotChunkProto.newBuilder()
                .setRequestIndex(index)
                .setDone(isLast)
                .addFileChunks(part))
        .build();
  }
}
