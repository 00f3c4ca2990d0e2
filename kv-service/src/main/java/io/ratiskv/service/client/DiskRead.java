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
import java.util.concurrent.Executor;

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
        lookup.close();
      }
    }
  }

  /** Sends the next page. If more follow, schedules the next one and returns true. */
  private boolean sendPage() {
    int count = request.read().getKeysCount();
    ReadReply.Builder page =
        ReadReply.newBuilder().setId(request.read().getId()).setFirst(next).setVersion(version);
    for (int bytes = 0; next < count && bytes < Limits.READ_PAGE_BYTES; next++) {
      ReadResult result = request.denied().contains(next) ? ClientRead.DENIED : result(next);
      page.addResults(result);
      bytes += result.getValue().size();
    }
    ServerMessage message = ServerMessage.newBuilder().setRead(page).build();
    if (next == count) {
      stream.respond(message);
      return false;
    }
    stream.sendPart(message);
    resume();
    return true;
  }

  private ReadResult result(int position) {
    Value value = lookup.take(position);
    long expiryMillis = value == null ? Long.MAX_VALUE : state.expiryMillis(value);
    return ClientRead.result(value, ScanPages.ttlMillis(expiryMillis, clusterMillis));
  }
}
