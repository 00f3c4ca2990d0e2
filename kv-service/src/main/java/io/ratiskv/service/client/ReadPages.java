package io.ratiskv.service.client;

import static java.util.Objects.requireNonNull;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.ReadReply;
import io.ratiskv.protocol.v1.ReadResult;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.service.commit.Refusals;
import io.ratiskv.service.diagnostics.LoadSample;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.database.StorageException;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Lookup;
import io.ratiskv.statemachine.core.map.Value;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The response to a read, in pages of bounded size that all show the same state. A page is built
 * only when the client can take it: by the calling thread if all values are on the heap, otherwise
 * by a reader thread, outside all locks. Used by one thread at a time.
 */
final class ReadPages {
  private static final Logger LOG = LoggerFactory.getLogger(ReadPages.class);
  private static final ReadResult DENIED = ReadResult.newBuilder().setDenied(true).build();

  /** Enough concurrent reads to keep an SSD busy. */
  private static final int THREADS = 16;

  /**
   * Shared by the servers of a process; idle threads end. The queue has at most one task for each
   * pending read, and each stream limits those.
   */
  private static final Executor READERS = DaemonThreads.pool("kv-reads", THREADS);

  private final ClientRead request;
  private final ClientStream stream;
  private final long version;
  private final long clusterMillis;
  private final Lookup lookup;

  /** The values from {@link #sent} up to {@link #taken}. Long ones may still be on disk. */
  private final @Nullable Value[] values;

  /** The remaining TTL of each value that was taken, or 0 if it never expires. */
  private final long[] ttlMillis;

  /** Null once all values are taken, so that a slow client cannot retain a replaced state. */
  private @Nullable KvState state;

  private int taken;
  private int sent;

  private ReadPages(ClientRead request, KvState state) {
    this.request = request;
    this.stream = request.stream();
    this.state = state;
    this.version = state.version();
    this.clusterMillis = request.clusterMillis().getAsLong();
    this.values = new Value[request.read().getKeysCount()];
    this.ttlMillis = new long[values.length];
    List<Bytes> keys = new ArrayList<>(values.length);
    request.read().getKeysList().forEach(key -> keys.add(Bytes.copyOf(key)));
    this.lookup = state.lookUp(keys);
  }

  /** Responds with the values in a state, which must not change during this call. Never blocks. */
  static void start(ClientRead request, KvState state) {
    ReadPages pages = new ReadPages(request, state);
    if (!pages.lookup.needsDisk()) {
      pages.takeUpTo(pages.values.length);
    }
    pages.resume();
  }

  private void resume() {
    if (lookup.needsDisk()) {
      READERS.execute(this::proceed);
    } else {
      proceed();
    }
  }

  private void proceed() {
    boolean continues = false;
    try {
      continues = sendPages();
    } catch (RuntimeException e) {
      fail(e);
    } finally {
      if (!continues) {
        stream.endTurn(this);
        lookup.close();
      }
    }
  }

  /** Sends pages until the read must wait. Returns true if it will be resumed. */
  private boolean sendPages() {
    while (!stream.deferUntilReady(this::resume)) {
      if (!stream.isOpen()) {
        return false;
      }
      int end = sent;
      int bytes = 0;
      for (; end < values.length && bytes < Limits.READ_PAGE_BYTES; end++) {
        takeUpTo(end + 1);
        Value value = values[end];
        bytes += value == null || isKnown(end, value) ? 0 : value.length();
      }
      if (bytes >= Limits.READ_PAGE_BYTES && stream.deferUntilTurn(this, this::resume)) {
        return true;
      }
      if (end == values.length) {
        stream.respond(pageUpTo(end));
        return false;
      }
      stream.sendPart(pageUpTo(end));
      if (lookup.needsDisk()) {
        // Yields the reader thread to other reads.
        resume();
        return true;
      }
    }
    return true;
  }

  private void takeUpTo(int end) {
    for (; taken < end; taken++) {
      Value value = request.denied().contains(taken) ? null : lookup.take(taken);
      values[taken] = value;
      if (value != null) {
        long expiryMillis = requireNonNull(state).expiryMillis(value);
        ttlMillis[taken] = ScanPages.ttlMillis(expiryMillis, clusterMillis);
      }
    }
    if (taken == values.length) {
      state = null;
    }
  }

  private ServerMessage pageUpTo(int end) {
    ReadReply.Builder page =
        ReadReply.newBuilder().setId(request.read().getId()).setFirst(sent).setVersion(version);
    for (; sent < end; sent++) {
      page.addResults(request.denied().contains(sent) ? DENIED : result(sent));
      values[sent] = null;
    }
    LoadSample sample = request.sender().sample();
    if (sample != null) {
      List<ByteString> keys = request.read().getKeysList().subList(page.getFirst(), end);
      sample.read(request.sender(), keys, page.getResultsList());
    }
    return ServerMessage.newBuilder().setRead(page).build();
  }

  private boolean isKnown(int position, Value value) {
    return position < request.read().getKnownVersionsCount()
        && request.read().getKnownVersions(position) == value.version();
  }

  private ReadResult result(int position) {
    Value value = values[position];
    if (value == null) {
      return ReadResult.getDefaultInstance();
    }
    ReadResult.Builder result =
        ReadResult.newBuilder()
            .setFound(true)
            .setValue(isKnown(position, value) ? ByteString.EMPTY : value.toByteString())
            .setVersion(value.version());
    if (request.isStale()) {
      stream.metrics.scanned(1);
    } else {
      ByteString key = request.read().getKeys(position);
      boolean isContended = request.contendedKeys().read(stream, key, value.version());
      result
          .setExpiresAfterMillis(ttlMillis[position])
          .setHasTtl(value.expires() && !value.isLeased())
          .setContended(request.read().getMayOvertake() && isContended);
    }
    return result.build();
  }

  /**
   * Lets the client retry if the data is unavailable, for example because it was revoked. The
   * engine itself reports a fault of the disk. Any other failure closes the stream.
   */
  private void fail(RuntimeException cause) {
    if (cause instanceof StorageException storage && !storage.isCorruption()) {
      LOG.debug("Rejecting a read: {}", cause.getMessage());
      Refusal.Builder refusal =
          Refusals.of(Code.UNAVAILABLE, "the server could not read its data")
              .setRead(request.read().getId());
      stream.respond(ServerMessage.newBuilder().setRefusal(refusal).build());
    } else {
      stream.failUnexpectedly(cause);
    }
  }
}
