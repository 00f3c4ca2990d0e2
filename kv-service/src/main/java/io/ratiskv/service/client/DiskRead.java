package io.ratiskv.service.client;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.ReadReply;
import io.ratiskv.protocol.v1.ReadResult;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.statemachine.DaemonThreads;
import io.ratiskv.statemachine.core.Bytes;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.Lookup;
import io.ratiskv.statemachine.core.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The response to a read from a disk engine. Its pages are built one at a time on the reader
 * threads, outside all locks, and only while the client reads. Used by one thread at a time.
 */
final class DiskRead {
  /** Enough concurrent reads to keep an SSD busy. */
  private static final int THREADS = 16;

  /**
   * Shared by the servers of a process; idle threads end. The queue has at most one task for each
   * pending read, and each stream limits those.
   */
  private static final Executor READERS = DaemonThreads.pool("kv-reads", THREADS);

  private final ClientRead request;
  private final ClientStream stream;
  private final KvState state;
  private final long version;
  private final long clusterMillis;
  private final Lookup lookup;

  /** The values of the next page, which ends before {@link #next}. Long ones are still on disk. */
  private final List<@Nullable Value> pageValues = new ArrayList<>();

  private int pageBytes;
  private int next;

  private DiskRead(ClientRead request, KvState state) {
    this.request = request;
    this.stream = request.stream();
    this.state = state;
    this.version = state.version();
    this.clusterMillis = request.clusterMillis().getAsLong();
    this.lookup = state.lookUp(request.read().getKeysList().stream().map(Bytes::copyOf).toList());
  }

  /** Responds with the values in a state, which must not change during this call. Never blocks. */
  static void start(ClientRead request, KvState state) {
    DiskRead read = new DiskRead(request, state);
    if (read.lookup.needsDisk()) {
      read.resume();
    } else {
      read.proceed();
    }
  }

  private void resume() {
    READERS.execute(this::proceed);
  }

  /** Sends one page, and then yields the thread to other reads. */
  private void proceed() {
    boolean continues = false;
    try {
      continues = stream.deferUntilReady(this::resume) || (stream.isOpen() && sendPage());
    } catch (RuntimeException e) {
      stream.failUnexpectedly(e);
    } finally {
      if (!continues) {
        stream.endTurn(this);
        lookup.close();
      }
    }
  }

  /** Sends the next page, or waits for the turn to send it. Returns true if it will continue. */
  private boolean sendPage() {
    int count = request.read().getKeysCount();
    for (; next < count && pageBytes < Limits.READ_PAGE_BYTES; next++) {
      Value value = request.denied().contains(next) ? null : lookup.take(next);
      pageValues.add(value);
      pageBytes += value == null ? 0 : value.length();
    }
    if (pageBytes >= Limits.READ_PAGE_BYTES && stream.deferUntilTurn(this, this::resume)) {
      return true;
    }
    int position = next - pageValues.size();
    ReadReply.Builder page =
        ReadReply.newBuilder().setId(request.read().getId()).setFirst(position).setVersion(version);
    for (Value value : pageValues) {
      page.addResults(request.denied().contains(position++) ? ClientRead.DENIED : result(value));
    }
    pageValues.clear();
    pageBytes = 0;
    ServerMessage message = ServerMessage.newBuilder().setRead(page).build();
    if (next == count) {
      stream.respond(message);
      return false;
    }
    stream.sendPart(message);
    resume();
    return true;
  }

  private ReadResult result(@Nullable Value value) {
    long expiryMillis = value == null ? Long.MAX_VALUE : state.expiryMillis(value);
    return ClientRead.result(value, ScanPages.ttlMillis(expiryMillis, clusterMillis));
  }
}
