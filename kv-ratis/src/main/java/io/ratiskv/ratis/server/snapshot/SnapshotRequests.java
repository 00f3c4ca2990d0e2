package io.ratiskv.ratis.server.snapshot;

import io.ratiskv.ratis.server.settings.RaftSettings;
import io.ratiskv.statemachine.snapshot.SnapshotContent;
import io.ratiskv.statemachine.snapshot.SnapshotFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.MD5FileUtil;

/**
 * The requests that send a snapshot for which there is no file. To the follower they look like the
 * chunks of a snapshot file, so it may run any engine and any release. Not thread-safe.
 */
public final class SnapshotRequests
    implements Iterator<InstallSnapshotRequestProto>, AutoCloseable {
  private final SnapshotContent content;
  private final TermIndex last;
  private final String requestId;
  private final Supplier<InstallSnapshotRequestProto> envelope;
  private final MessageDigest md5 = MD5FileUtil.newMD5();
  private int chunks;
  private long offset;
  private boolean isDone;

  /**
   * Creates the requests, which take over {@code content}.
   *
   * @param envelope returns a request with the leader's current term and configuration
   */
  public SnapshotRequests(
      SnapshotContent content,
      TermIndex last,
      String requestId,
      Supplier<InstallSnapshotRequestProto> envelope) {
    this.content = content;
    this.last = last;
    this.requestId = requestId;
    this.envelope = envelope;
  }

  @Override
  public boolean hasNext() {
    return !isDone;
  }

  @Override
  public InstallSnapshotRequestProto next() {
    if (isDone) {
      throw new NoSuchElementException();
    }
    byte[] data = read();
    md5.update(data);
    // The last chunk may be empty.
    isDone = data.length < RaftSettings.SNAPSHOT_CHUNK_BYTES;
    FileChunkProto.Builder file =
        FileChunkProto.newBuilder()
            .setFilename("sm/" + SnapshotFile.name(last.getTerm(), last.getIndex()))
            .setOffset(offset)
            .setChunkIndex(chunks)
            .setData(UnsafeByteOperations.unsafeWrap(data))
            .setDone(isDone);
    if (isDone) {
      file.setFileDigest(ByteString.copyFrom(md5.digest()));
      close();
    }
    // The total size is unknown; Ratis ignores it.
    SnapshotChunkProto.Builder chunk =
        SnapshotChunkProto.newBuilder()
            .setRequestId(requestId)
            .setRequestIndex(chunks)
            .setTermIndex(last.toProto())
            .addFileChunks(file)
            .setDone(isDone);
    offset += data.length;
    chunks++;
    return envelope.get().toBuilder().setSnapshotChunk(chunk).build();
  }

  private byte[] read() {
    try {
      // A seal may finish between Ratis's choice of a snapshot and its opening. Ratis then retries.
      if (content.index() != last.getIndex()) {
        throw new IOException(
            "the snapshot at index " + last.getIndex() + " was replaced by " + content.index());
      }
      byte[] data = new byte[RaftSettings.SNAPSHOT_CHUNK_BYTES];
      int length = content.bytes().readNBytes(data, 0, data.length);
      return length == data.length ? data : Arrays.copyOf(data, length);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Releases the snapshot. Idempotent. */
  @Override
  public void close() {
    try {
      content.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
