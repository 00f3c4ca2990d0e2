package io.ratiskv.statemachine.core.snapshot;

import io.ratiskv.statemachine.core.Session;
import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.SnapshotView;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.KeyWalk;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.Objects;

/**
 * The bytes of a snapshot, produced on demand from a {@link SnapshotView}. They equal those that
 * {@link SnapshotWriter} writes. The export retains the view's data until it is closed. Not
 * thread-safe.
 */
public final class SnapshotExport extends InputStream {
  /** After this many bytes, the walk releases the files that compactions have replaced. */
  private static final int BYTES_PER_PAUSE = 16 << 20;

  private final SnapshotSummary summary;
  private final SectionBuffer written = new SectionBuffer();
  private final SnapshotWriter writer = new SnapshotWriter(written);
  private final Iterator<Session> sessions;
  private final KeyWalk walk;
  private final Runnable onClose;
  private ByteBuffer unread = ByteBuffer.allocate(0);
  private long bytesSincePause;
  private boolean isComplete;
  private boolean isClosed;

  public SnapshotExport(SnapshotView view, Runnable onClose) throws IOException {
    this.onClose = onClose;
    summary = view.summary();
    sessions = writer.beforeSessions(view);
    walk = view.values().walk(KeyRange.ALL, false);
  }

  public SnapshotSummary summary() {
    return summary;
  }

  @Override
  public int read() throws IOException {
    return fill() ? Byte.toUnsignedInt(unread.get()) : -1;
  }

  @Override
  public int read(byte[] into, int offset, int length) throws IOException {
    Objects.checkFromIndexSize(offset, length, into.length);
    if (length > 0 && !fill()) {
      return -1;
    }
    int count = Math.min(length, unread.remaining());
    unread.get(into, offset, count);
    return count;
  }

  /** Produces the next sections if all bytes were read. Returns false at the end. */
  private boolean fill() throws IOException {
    if (unread.hasRemaining()) {
      return true;
    }
    if (walk.isRevoked()) {
      // Open cursors would keep the data. The next step fails instead.
      walk.pause();
    }
    while (written.size() == 0 && !isComplete) {
      if (sessions.hasNext()) {
        writer.nextSession(sessions);
      } else if (walk.next()) {
        writer.entry(walk.key(), walk.value());
      } else {
        writer.afterEntries();
        isComplete = true;
      }
    }
    bytesSincePause += written.size();
    if (bytesSincePause >= BYTES_PER_PAUSE) {
      bytesSincePause = 0;
      walk.pause();
    }
    unread = ByteBuffer.wrap(written.array(), 0, written.size());
    written.reset();
    return unread.hasRemaining();
  }

  @Override
  public void close() {
    if (!isClosed) {
      isClosed = true;
      walk.close();
      onClose.run();
    }
  }
}
