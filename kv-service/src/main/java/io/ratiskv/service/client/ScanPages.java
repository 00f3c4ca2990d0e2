package io.ratiskv.service.client;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.Entry;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.FrozenValues;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.KeyWalk;
import io.ratiskv.statemachine.core.map.RangeCheck;
import io.ratiskv.statemachine.core.map.Value;
import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Splits a range into scan replies. They show the entries as of this object's creation, and each is
 * built on demand. Not thread-safe.
 */
final class ScanPages implements AutoCloseable {
  /** The approximate encoding overhead of an entry in a reply, excluding its key and value. */
  private static final int ENTRY_BYTES = 16;

  /** Passing this many deleted keys takes about a millisecond. */
  static final int DELETED_KEYS_PER_TURN = 1024;

  private final ScanRequest request;
  private final FrozenValues view;
  private final KeyWalk walk;
  private final RangeCheck check;
  private final long version;
  private final KvState state;
  private final long initialBytes;
  private final long initiallyReplacedBytes;

  /** Returns the remaining TTL of a value in milliseconds, or 0; null if TTLs are not reported. */
  private final @Nullable ToLongFunction<Value> ttlMillis;

  /** Whether this object has opened its view, and has not closed it yet. */
  private boolean isCounted;

  private long count;

  /** The reply that is being built, and the size of its entries so far. */
  private ScanReply.Builder page;

  private int bytes;

  /** Captures a view of the state, which must not change meanwhile. Any thread may then read it. */
  ScanPages(ScanRequest request, KvState state) {
    this(request, List.of(), state, state.freeze(), state.version(), null);
    startCounting();
  }

  /**
   * Creates pages that first check the request's decoded conditions, and report each key's TTL as
   * of {@code clusterMillis}.
   */
  ScanPages(ScanRequest request, List<Condition> conditions, KvState state, long clusterMillis) {
    this(
        request,
        conditions,
        state,
        state.freeze(),
        state.version(),
        value -> ttlMillis(state.expiryMillis(value), clusterMillis));
    startCounting();
  }

  private ScanPages(
      ScanRequest request,
      List<Condition> conditions,
      KvState state,
      FrozenValues view,
      long version,
      @Nullable ToLongFunction<Value> ttlMillis) {
    this.ttlMillis = ttlMillis;
    KeyRange range = new KeyRange(Bytes.copyOf(request.getFrom()), Bytes.copyOf(request.getEnd()));
    this.request = request;
    this.view = view;
    this.walk = view.walk(range, request.getDescending());
    this.check = new RangeCheck(conditions, checked -> view.walk(checked, false));
    this.version = version;
    this.page = ScanReply.newBuilder().setVersion(version);
    if (request.hasConditions()) {
      page.setEpoch(state.clusterEpoch());
    }
    this.state = state;
    this.initialBytes = state.heapBytes();
    this.initiallyReplacedBytes = state.replacedBytes();
  }

  private void startCounting() {
    state.retainedValues().opened(version);
    isCounted = true;
  }

  /**
   * Starts another scan of the same view, without TTLs. This object must be open, and only it knows
   * the view's {@link #retainedBytes}.
   */
  ScanPages scan(ScanRequest other) {
    return new ScanPages(other, List.of(), state, view, version, null);
  }

  /** Returns any key's value in the view, or null. It is readable while this object is open. */
  @Nullable Value get(Bytes key) {
    return view.get(key);
  }

  /**
   * Returns an upper bound for the heap, in bytes, that this view and all later views retain beyond
   * the current data.
   *
   * @param views how many views are open; none retains more than the whole store
   */
  @SuppressWarnings("ReferenceEquality") // installing a snapshot replaces the object
  long retainedBytes(KvState current, int views) {
    // Each of the three bounds overestimates a different load: hot keys, large data, or appends.
    long replaced = state.replacedBytes() - initiallyReplacedBytes;
    long seen = state.retainedValues().bytesFrom(version);
    return Math.min(seen, Math.min(replaced, views * initialBytes))
        + (current == state ? 0 : state.heapBytes());
  }

  /** Returns whether the disk engine has freed the view, so that no further reply can be built. */
  boolean isRevoked() {
    return walk.isRevoked();
  }

  /** Returns the number of keys that were visited so far. */
  long count() {
    return count;
  }

  boolean isOnDisk() {
    return state.isOnDisk();
  }

  /** Returns the remaining TTL: 0 without an expiry, and 1 ms if expired but not yet deleted. */
  static long ttlMillis(long expiryMillis, long nowMillis) {
    return expiryMillis == Long.MAX_VALUE ? 0 : Math.max(1, expiryMillis - nowMillis);
  }

  /**
   * Builds the next reply, visiting a bounded number of keys. A count-only scan returns empty
   * replies until it is done, which show the client that it is making progress.
   *
   * @return null after {@link #DELETED_KEYS_PER_TURN} deleted or checked keys, so that the thread
   *     can serve other calls. The next call continues the reply
   */
  @Nullable ScanReply tryNext() {
    check.advance(DELETED_KEYS_PER_TURN);
    if (!check.isDone()) {
      return null;
    }
    if (check.hasFailed()) {
      close();
      return page.setConditionFailed(true).setDone(true).build();
    }
    int maySkip = DELETED_KEYS_PER_TURN;
    while (bytes < Limits.READ_PAGE_BYTES) {
      boolean isAtLimit = count > 0 && count == request.getLimit();
      maySkip -= isAtLimit ? 0 : walk.skipDeleted(maySkip);
      if (maySkip == 0) {
        walk.pause();
        return null;
      }
      if (isAtLimit || !walk.next()) {
        close();
        return page.setCount(count).setDone(true).build();
      }
      count++;
      bytes += ENTRY_BYTES + walk.key().length();
      if (!request.getCountOnly()) {
        Value value = walk.value();
        Entry.Builder entry =
            Entry.newBuilder().setKey(walk.key().toByteString()).setVersion(value.version());
        if (request.getValueSizes()) {
          entry.setValueSize(value.length());
        } else if (!request.getKeysOnly()) {
          entry.setValue(value.toByteString());
          bytes += value.length();
        }
        if (ttlMillis != null) {
          entry.setExpiresAfterMillis(ttlMillis.applyAsLong(value));
        }
        page.addEntries(entry);
      }
    }
    // The client may be slow to take the next page.
    walk.pause();
    ScanReply full = page.build();
    page = ScanReply.newBuilder();
    bytes = 0;
    return full;
  }

  /** Releases the view. Idempotent, and implied by the last page. */
  @Override
  public void close() {
    if (isCounted) {
      isCounted = false;
      state.retainedValues().closed(version);
    }
    check.close();
    walk.close();
  }
}
