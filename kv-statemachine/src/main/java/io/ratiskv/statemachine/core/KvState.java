package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.Fingerprint;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.protocol.v1.SetParameters;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state: keys and values, sessions, parameters and the digest.
 *
 * <h2>Determinism</h2>
 *
 * What {@link #apply} does depends only on the state, and on the entry's term, index and bytes.
 *
 * <h2>Threads</h2>
 *
 * One thread applies entries, calls {@link #get} and {@link #walk}, and takes snapshots. Any thread
 * may call the other methods. While an entry is being applied, they may already include some of its
 * commands.
 */
public final class KvState {
  /** What the store adds to each key, on average. */
  public static final long KEY_OVERHEAD_BYTES = 100;

  /** The index entry of an expiring key, without its copy of the key. */
  private static final long EXPIRY_OVERHEAD_BYTES = 110;

  private final long clusterEpoch;
  private final Store store;
  private final SessionTable sessions;
  private final Digest digest;
  private final OperationCounts operations = new OperationCounts();
  private final BatchExecutor executor;

  /** Written only by the applying thread, as are the next three. */
  private volatile int featureLevel;

  private volatile long expiredKeys;
  private volatile Parameters parameters;

  /** Of the last operation. */
  private volatile long version;

  /**
   * The digest after an entry.
   *
   * @param index of the entry; 0 before the first
   */
  public record DigestAt(long index, long digest) {}

  /** Creates the state that a snapshot describes, with its contents. */
  KvState(SnapshotSummary snapshot, int featureLevel, Store store, SessionTable sessions) {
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

  /** The state before the first entry, at the first feature level. */
  public static KvState empty() {
    return empty(0, FeatureLevel.BASIC);
  }

  /** The state before the first entry of a cluster that begins in an epoch, at a feature level. */
  public static KvState empty(long epoch, int featureLevel) {
    DigestAt none = new DigestAt(0, 0);
    SnapshotSummary nothing =
        new SnapshotSummary(epoch, Parameters.DEFAULT, 0, 0, none, 0, 0, 0, 0, 0);
    return new KvState(nothing, featureLevel, new Store(0), new SessionTable(0));
  }

  /**
   * Applies a log entry. Any bytes get a reply.
   *
   * @param term of the entry
   * @param index of the entry, above that of the last one
   * @throws IllegalStateException if this replica would differ from the others, or does so already.
   *     The process must stop then
   */
  public void apply(long term, long index, byte[] entry, EntryListener listener) {
    if (index <= digest().index()) {
      throw new IllegalArgumentException(
          "log entry " + index + " is out of order: entry " + digest().index() + " is applied");
    }
    digest.begin(index, entry);
    listener.started(this);
    try {
      EntryDecoder.Decoded decoded = EntryDecoder.decode(entry, featureLevel);
      LogEntry read = decoded.entry();
      if (read.hasCheck()) {
        digest.check(read.getCheck());
      }
      begin(term, read);
      executor.beginEntry(featureLevel, read.getMaxDataBytes());
      for (int i = 0; i < decoded.requests().size(); i++) {
        reply(i, execute(index, decoded.requests().get(i)), listener);
      }
    } catch (MalformedException e) {
      reply(0, new Reply.Refused(e.code(), e.actual(), e.limit()), listener);
    }
    digest.end(index);
  }

  /**
   * Sets the feature level and the time, and deletes what has expired. At the first feature level
   * there is no time, because older servers don't know it.
   */
  @SuppressWarnings("NonAtomicVolatileUpdate") // one thread writes
  private void begin(long term, LogEntry entry) {
    if (entry.getFeatureLevel() > featureLevel) {
      featureLevel = entry.getFeatureLevel();
      rememberPastWrites();
    }
    if (featureLevel < FeatureLevel.EXPIRY) {
      return;
    }
    Expiries expiries = store.expiries();
    expiries.advance(expiries.time().after(term, entry.getTerm(), entry.getTimeMillis()));
    int keys = store.deleteExpired(version + 1, featureLevel >= FeatureLevel.LEASES_FIRST);
    if (keys > 0) {
      version = version + 1;
      history().publish(version);
      expiredKeys = expiredKeys + keys;
      digest.expired(keys);
    }
  }

  private void rememberPastWrites() {
    if (featureLevel >= FeatureLevel.PAST_WRITES) {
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

  @SuppressWarnings("NonAtomicVolatileUpdate") // one thread writes
  private Reply batch(long index, EntryDecoder.Request request) {
    Batch batch = request.command().getBatch();
    String principal = request.command().getPrincipal();
    long fingerprint = Fingerprint.of(batch.getOperations().asReadOnlyByteBuffer());
    Reply answer = sessions.admit(index, principal, batch, fingerprint);
    if (answer == null) {
      answer = executor.postpone(request);
    }
    if (answer != null) {
      return answer;
    }
    BatchResult result = executor.execute(request, version + 1);
    version = version + request.operations().size();
    history().publish(version);
    ByteString stored = sessions.executed(batch.getSession(), fingerprint, result);
    return new Reply.Applied(batch.getSession(), batch.getSequence(), false, stored);
  }

  /** Random for each new cluster. A restore from a backup begins a new epoch. */
  public long clusterEpoch() {
    return clusterEpoch;
  }

  /** Returns whether the cluster was created from a backup or by a fork, not bootstrapped empty. */
  public boolean isRestored() {
    return version >= SnapshotSummary.EPOCH_VERSIONS;
  }

  /** The highest feature level of all entries so far. */
  public int featureLevel() {
    return featureLevel;
  }

  /** The cluster's time in milliseconds, as the last entry told it. */
  public long timeMillis() {
    return store.expiries().time().millis();
  }

  /** The time that the next entry would tell if the leader of a term had this reading. */
  public long timeMillis(long term, long reading) {
    return store.expiries().time().after(term, term, reading).millis();
  }

  /**
   * The cluster's time at which a lease or a key expires next; {@link Long#MAX_VALUE} if none does.
   */
  public long nextExpiryMillis() {
    return store.expiries().nextMillis();
  }

  /**
   * Returns the cluster time at which a value is deleted: {@link Long#MAX_VALUE} if it never
   * expires, 0 if it comes from a {@link #walk} and its lease has ended since.
   */
  public long expiryMillis(Value value) {
    return store.expiries().deadlineMillis(value.expiry());
  }

  /** How many leases are open. */
  public int leases() {
    return store.expiries().leases().size();
  }

  /** How many keys expire, by themselves or with a lease. */
  public long expiringKeys() {
    return store.expiries().keys();
  }

  /** How many keys have expired since this object was created. */
  public long expiredKeys() {
    return expiredKeys;
  }

  /** The version of the last operation. */
  public long version() {
    return version;
  }

  /** The latest changes, up to {@link #version}. */
  public ChangeHistory history() {
    return store.history();
  }

  public @Nullable Value get(Bytes key) {
    return store.get(key);
  }

  /**
   * Begins a walk over the present entries of a range. Any thread may walk, while entries go on
   * being applied. As long as the walk is referenced, it keeps the values that were replaced since
   * in memory.
   */
  public RadixWalk walk(KeyRange range, boolean descending) {
    return new RadixWalk(store.freeze(), range, descending);
  }

  /** The last sequence number that a session has executed; -1 if there is no such session. */
  public long lastSequence(long session) {
    Session known = sessions.all().get(session);
    return known == null ? -1 : known.next() - 1;
  }

  public Parameters parameters() {
    return parameters;
  }

  /** Whether a session exists and belongs to another principal. */
  public boolean isAnothers(long session, String principal) {
    Session known = sessions.all().get(session);
    return known != null && !known.principal().equals(principal);
  }

  /** The index of the last log entry that used a session, by session id. */
  public Map<Long, Long> sessionLastIndices() {
    Map<Long, Long> indices = new HashMap<>();
    sessions.all().forEach((id, session) -> indices.put(id, session.lastIndex()));
    return indices;
  }

  /** How many sessions expired since this object was created. */
  public long expired() {
    return sessions.expired();
  }

  /** The digest after the last entry applied. */
  public DigestAt digest() {
    return digest.latest();
  }

  /** The operations executed since this object was created. */
  public OperationCounts operations() {
    return operations;
  }

  public long keys() {
    return store.keys();
  }

  /** Bytes of keys and values. */
  public long bytes() {
    return store.bytes();
  }

  /** Returns the estimated heap usage of the keys, values and expiries, in bytes. */
  public long dataBytes() {
    return store.dataBytes();
  }

  /** Returns what a TTL or a lease adds to {@link #dataBytes} for a key of this length. */
  public static long expiryBytes(int keyLength) {
    return EXPIRY_OVERHEAD_BYTES + keyLength;
  }

  /**
   * Returns the total size of the entries that were overwritten or deleted since this object was
   * created, in bytes. Its growth since a {@link #walk} started bounds what that walk retains.
   */
  public long replacedBytes() {
    return store.replacedBytes();
  }

  public int sessions() {
    return sessions.all().size();
  }

  /**
   * How many batches got a stored reply instead of being executed again, since this object was
   * created.
   */
  public long duplicates() {
    return sessions.duplicates();
  }

  /**
   * Takes a view of the present state, which another thread can write to a file while entries go on
   * being applied. The cost is that of a list of the sessions and leases.
   *
   * @param term of the last entry applied
   * @param index of the last entry applied, including Raft's own entries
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
