package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.Fingerprint;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.protocol.v1.SetParameters;
import io.ratiskv.statemachine.core.decode.EntryDecoder;
import io.ratiskv.statemachine.core.decode.MalformedException;
import io.ratiskv.statemachine.core.decode.ReplayRules;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.FrozenValues;
import io.ratiskv.statemachine.core.map.Lookup;
import io.ratiskv.statemachine.core.map.Value;
import io.ratiskv.statemachine.core.watch.ChangeHistory;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.function.BiConsumer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state: keys and values, sessions, parameters and the digest.
 *
 * <h2>Determinism</h2>
 *
 * The effect of {@link #apply} depends only on the state, and on the entry's term, index and bytes.
 *
 * <h2>Threads</h2>
 *
 * One thread applies entries, calls {@link #prefetch}, {@link #get}, {@link #lookUp} and {@link
 * #freeze}, and takes snapshots. Any thread may call the other methods. While an entry is being
 * applied, their results may already include some of its commands.
 */
public final class KvState {
  /** The average heap overhead of a key in the store, in bytes. */
  public static final long KEY_OVERHEAD_BYTES = 100;

  /** The heap size of an expiring key's index entry, excluding its copy of the key. */
  private static final long EXPIRY_OVERHEAD_BYTES = 110;

  private final long clusterEpoch;
  private final Store store;
  private final SessionTable sessions;
  private final Digest digest;
  private final OperationCounts operations = new OperationCounts();
  private final BatchExecutor executor;
  private Decoder decoder = EntryDecoder::decode;

  /** Written only by the applying thread, as are the next three fields. */
  private volatile int featureLevel;

  private volatile long expiredKeys;
  private volatile Parameters parameters;

  /** The version of the last operation. */
  private volatile long version;

  /**
   * The digest after an entry.
   *
   * @param index the entry's log index; 0 before the first entry
   */
  public record DigestAt(long index, long digest) {}

  /** Decodes an entry like {@link EntryDecoder#decode}. */
  interface Decoder {
    EntryDecoder.Decoded decode(byte[] entry, int clusterLevel) throws MalformedException;
  }

  /** Creates the state that a snapshot describes, with its contents. */
  public KvState(SnapshotSummary snapshot, int featureLevel, Store store, SessionTable sessions) {
    this.clusterEpoch = snapshot.epoch();
    this.parameters = snapshot.parameters();
    this.version = snapshot.version();
    this.digest = new Digest(snapshot.digest());
    this.featureLevel = featureLevel;
    this.store = store;
    this.executor = new BatchExecutor(store, operations);
    this.sessions = sessions;
    rememberPastWrites();
  }

  /** Returns the state before the first entry, at the first feature level. */
  public static KvState empty() {
    return empty(0, ReplayRules.BASIC);
  }

  /**
   * Returns the state of a new cluster before its first entry, with this epoch and feature level.
   */
  public static KvState empty(long epoch, int featureLevel) {
    DigestAt none = new DigestAt(0, 0);
    SnapshotSummary nothing =
        new SnapshotSummary(epoch, Parameters.DEFAULT, 0, 0, none, 0, 0, 0, 0, 0);
    return new KvState(nothing, featureLevel, new Store(0), new SessionTable(0));
  }

  /** Replaces the decoder, so that a test can compare the two forms of a batch. */
  void decodeWith(Decoder replacement) {
    decoder = replacement;
  }

  /**
   * Applies a log entry. A malformed entry gets a refusal as its reply, not an exception.
   *
   * @param term the entry's term
   * @param index the entry's index, which must exceed that of the previous entry
   * @throws IllegalStateException if this replica has diverged from the others, or would. The
   *     process must then stop
   */
  public void apply(long term, long index, byte[] entry, EntryListener listener) {
    if (index <= digest().index()) {
      throw new IllegalArgumentException(
          "log entry " + index + " is out of order: entry " + digest().index() + " is applied");
    }
    digest.begin(index, entry);
    listener.started(this);
    try {
      EntryDecoder.Decoded decoded = decoder.decode(entry, featureLevel);
      LogEntry read = decoded.entry();
      if (read.hasCheck()) {
        digest.check(read.getCheck());
      }
      begin(term, read);
      listener.expired(this);
      executor.beginEntry(featureLevel, read.getMaxDataBytes(), read.getMaxWork());
      if (featureLevel >= ReplayRules.SESSION_LIMITS) {
        sessions.setLimits(read.getMaxSessions(), read.getMaxSessionsPerPrincipal());
        executor.setLeaseLimit(read.getMaxSessionsPerPrincipal());
      }
      int prefetched = 0;
      for (int i = 0; i < decoded.requests().size(); i++) {
        if (i == prefetched) {
          prefetched = Prefetch.next(store.values(), decoded.requests(), i);
        }
        reply(i, execute(index, decoded.requests().get(i)), listener);
      }
    } catch (MalformedException e) {
      reply(0, new Reply.Refused(e.code(), e.actual(), e.limit()), listener);
    }
    digest.end(index);
  }

  /**
   * Reads the keys that some entries name, so that applying them waits less for the disk. This
   * never affects a result, so the entries need not be committed, or even valid.
   */
  public void prefetch(Collection<ByteString> entries) {
    List<EntryDecoder.Request> requests = new ArrayList<>();
    for (ByteString entry : entries) {
      try {
        requests.addAll(EntryDecoder.decode(entry.toByteArray(), featureLevel).requests());
      } catch (MalformedException | IllegalStateException e) {
        // If the entry is committed, apply reports its fault.
        break;
      }
    }
    var _ = Prefetch.next(store.values(), requests, 0);
  }

  /**
   * Advances the feature level and the cluster time, and deletes expired keys and leases. The first
   * feature level has no cluster time.
   */
  @SuppressWarnings("NonAtomicVolatileUpdate") // Only one thread writes.
  private void begin(long term, LogEntry entry) {
    if (entry.getFeatureLevel() > featureLevel) {
      featureLevel = entry.getFeatureLevel();
      rememberPastWrites();
    }
    if (featureLevel < ReplayRules.EXPIRY) {
      return;
    }
    Expiries expiries = store.expiries();
    expiries.advance(expiries.time().after(term, entry.getTerm(), entry.getTimeMillis()));
    int keys = store.deleteExpired(version + 1, featureLevel >= ReplayRules.LEASES_FIRST);
    if (keys > 0) {
      version = version + 1;
      history().publish(version);
      expiredKeys = expiredKeys + keys;
      digest.expired(keys);
    }
  }

  private void rememberPastWrites() {
    if (featureLevel >= ReplayRules.PAST_WRITES) {
      sessions.remember();
    }
  }

  private void reply(int position, Reply reply, EntryListener listener) {
    digest.reply(reply);
    listener.replied(this, position, reply);
  }

  private Reply execute(long index, EntryDecoder.Request request) {
    Command command = request.command();
    String principal = command.getPrincipal();
    return switch (command.getKindCase()) {
      case OPEN -> sessions.open(index, principal, Bytes.copyOf(command.getOpen().getNonce()));
      case BATCH -> batch(index, request);
      case CLOSE -> sessions.close(principal, command.getClose().getSession());
      case FENCE -> sessions.fence(index, principal, command.getFence());
      case EXPIRE -> sessions.expire(command.getExpire());
      case SET_PARAMETERS -> setParameters(command.getSetParameters());
      case KIND_NOT_SET ->
          throw new IllegalStateException("bug: an invalid command passed validation");
    };
  }

  private Reply setParameters(SetParameters command) {
    Parameters changed = parameters.with(command);
    int retired = changed.retiredServers().size();
    if (retired > Limits.MAX_RETIRED_SERVERS) {
      return new Reply.Refused(Code.TOO_MANY_SERVERS, retired, Limits.MAX_RETIRED_SERVERS);
    }
    parameters = changed;
    return new Reply.Configured(parameters);
  }

  @SuppressWarnings("NonAtomicVolatileUpdate") // Only one thread writes.
  private Reply batch(long index, EntryDecoder.Request request) {
    Batch batch = request.command().getBatch();
    String principal = request.command().getPrincipal();
    long fingerprint = Fingerprint.of(batch.getOperations().asReadOnlyByteBuffer());
    Reply reply = sessions.admit(index, principal, batch, fingerprint);
    if (reply == null) {
      reply = executor.postpone(request);
    }
    if (reply != null) {
      return reply;
    }
    BatchResult result = executor.execute(request, version + 1);
    version = version + request.size();
    history().publish(version);
    ByteString stored = sessions.executed(batch.getSession(), fingerprint, result);
    return new Reply.Applied(batch.getSession(), batch.getSequence(), false, stored);
  }

  /** Returns the cluster's epoch, which is random for each new cluster and renewed by a restore. */
  public long clusterEpoch() {
    return clusterEpoch;
  }

  /** Returns whether the cluster was created from a backup or by a fork, not bootstrapped empty. */
  public boolean isRestored() {
    return version >= SnapshotSummary.EPOCH_VERSIONS;
  }

  /** Returns the highest feature level of all entries so far. */
  public int featureLevel() {
    return featureLevel;
  }

  /** Returns the cluster time in milliseconds, as of the last entry. */
  public long timeMillis() {
    return store.expiries().time().millis();
  }

  /** Returns the cluster time that a next entry with this term and clock reading would set. */
  public long timeMillis(long term, long reading) {
    return store.expiries().time().after(term, term, reading).millis();
  }

  /**
   * Returns the cluster time at which a lease or a key expires next; {@link Long#MAX_VALUE} if none
   * does.
   */
  public long nextExpiryMillis() {
    return store.expiries().nextMillis();
  }

  /**
   * Returns the cluster time at which a value is deleted: {@link Long#MAX_VALUE} if it never
   * expires, 0 if it comes from a {@link #freeze} and its lease has ended since.
   */
  public long expiryMillis(Value value) {
    return store.expiries().deadlineMillis(value.expiry());
  }

  /** Returns the cluster time at which a lease expires; 0 if it is not open. */
  public long leaseDeadlineMillis(long id) {
    Lease lease = store.expiries().lease(id);
    return lease == null ? 0 : lease.deadlineMillis();
  }

  public LeaseIndex leaseIndex() {
    return new LeaseIndex(store.expiries());
  }

  /** Returns the number of open leases. */
  public int leases() {
    return store.expiries().leases().size();
  }

  /** Returns the number of keys that have a TTL or a lease. */
  public long expiringKeys() {
    return store.expiries().keys();
  }

  /** Returns how many keys have expired since this object was created. */
  public long expiredKeys() {
    return expiredKeys;
  }

  /** Returns the version of the last operation. */
  public long version() {
    return version;
  }

  /** Returns the latest changes, up to {@link #version}. */
  public ChangeHistory history() {
    return store.history();
  }

  /**
   * Sets the listener for each TTL or lease that a key gets or loses, which {@link #history} omits.
   * It receives the key and its new value on the applying thread, and must not throw.
   */
  public void onExpirySet(BiConsumer<Bytes, Value> listener) {
    store.onExpirySet(listener);
  }

  /** Returns a key's value; null if there is none. With a disk engine, prefer {@link #lookUp}. */
  public @Nullable Value get(Bytes key) {
    return store.get(key);
  }

  /** Returns whether a disk engine holds the data, so that applying an entry may block on it. */
  public boolean isOnDisk() {
    return store.values().isOnDisk();
  }

  /** Captures the current values of some keys without blocking. The caller must close it. */
  public Lookup lookUp(List<Bytes> keys) {
    return store.values().lookUp(keys);
  }

  /**
   * Returns a point-in-time view. Any thread may use it while entries continue to be applied. As
   * long as it is referenced, it retains the values that have since been replaced.
   */
  public FrozenValues freeze() {
    return store.freeze();
  }

  /**
   * Returns the last sequence number that a session has executed; -1 if there is no such session.
   */
  public long lastSequence(long session) {
    Session known = sessions.all().get(session);
    return known == null ? -1 : known.next() - 1;
  }

  public Parameters parameters() {
    return parameters;
  }

  /** Returns whether a session exists and belongs to another principal. */
  public boolean isOwnedByOtherPrincipal(long session, String principal) {
    Session known = sessions.all().get(session);
    return known != null && !known.principal().equals(principal);
  }

  /** Returns the open sessions, as a view that follows later entries. */
  public Collection<Session> openSessions() {
    return Collections.unmodifiableCollection(sessions.all().values());
  }

  /** Returns how many sessions expired since this object was created. */
  public long expired() {
    return sessions.expired();
  }

  /** Returns the digest after the last entry applied. */
  public DigestAt digest() {
    return digest.latest();
  }

  /** Returns the counts of the operations executed since this object was created. */
  public OperationCounts operations() {
    return operations;
  }

  public long keys() {
    return store.keys();
  }

  /** Returns the total size of the keys and values, in bytes. */
  public long bytes() {
    return store.bytes();
  }

  /** Returns the estimated heap usage of the keys, values and expiries, in bytes. */
  public long dataBytes() {
    return store.dataBytes();
  }

  /**
   * Returns the part of {@link #dataBytes} that is on the heap: all of it, without a disk engine.
   */
  public long heapBytes() {
    return store.values().heapBytes(dataBytes());
  }

  /** Returns what a TTL or a lease adds to {@link #dataBytes} for a key of this length. */
  public static long expiryBytes(int keyLength) {
    return EXPIRY_OVERHEAD_BYTES + keyLength;
  }

  /**
   * Returns the total size of the entries that were overwritten, deleted or moved to disk since
   * this object was created, in bytes. Its growth since a {@link #freeze} bounds what that view
   * retains.
   */
  public long replacedBytes() {
    return store.replacedBytes();
  }

  /** Returns the count of what open views retain. A view is counted only if it registers there. */
  public RetainedValues retainedValues() {
    return store.retained();
  }

  public int sessions() {
    return sessions.all().size();
  }

  /**
   * Returns how many batches got a stored reply instead of being executed again, since this object
   * was created.
   */
  public long duplicates() {
    return sessions.duplicates();
  }

  /**
   * Returns a point-in-time view of the state, which another thread can write to a file while
   * entries continue to be applied. Only the lists of sessions and leases are copied.
   *
   * @param term the term of the last applied entry
   * @param index the index of the last applied entry, including Raft's internal entries
   */
  public SnapshotView view(long term, long index) {
    List<Session> open = List.copyOf(sessions.all().values());
    Expiries expiries = store.expiries();
    return new SnapshotView(
        new SnapshotSummary(
            clusterEpoch,
            parameters,
            term,
            index,
            digest(),
            version,
            sessions.lastId(),
            open.size(),
            store.keys(),
            store.bytes()),
        featureLevel,
        expiries.time(),
        expiries.keys(),
        List.copyOf(expiries.leases().values()),
        open,
        store.freeze());
  }
}
