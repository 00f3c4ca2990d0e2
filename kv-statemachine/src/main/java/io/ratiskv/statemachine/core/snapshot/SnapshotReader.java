package io.ratiskv.statemachine.core.snapshot;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.Limits;
import io.ratiskv.statemachine.core.ClusterTime;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.Lease;
import io.ratiskv.statemachine.core.PastWrites;
import io.ratiskv.statemachine.core.Session;
import io.ratiskv.statemachine.core.Session.StoredReply;
import io.ratiskv.statemachine.core.SessionTable;
import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.SnapshotView;
import io.ratiskv.statemachine.core.Store;
import io.ratiskv.statemachine.core.decode.EntryDecoder;
import io.ratiskv.statemachine.core.decode.MalformedException;
import io.ratiskv.statemachine.core.decode.ReplayRules;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Expiry;
import io.ratiskv.statemachine.core.map.FrozenValues;
import io.ratiskv.statemachine.core.map.RadixTree;
import io.ratiskv.statemachine.core.map.Value;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads a snapshot in the {@link SnapshotFormat} and checks it completely: checksums, order,
 * counts, and that nothing is missing or follows the end.
 *
 * <p>Besides the state itself, it allocates no more than one section at a time. All methods throw a
 * {@link CorruptSnapshotException} if the input is corrupt.
 */
public final class SnapshotReader {
  private static final int BUFFER_BYTES = 1 << 16;

  private final SectionReader in;
  private final SnapshotSummary summary;
  private final SessionTable sessions;

  /** The store being loaded; null if the snapshot is only verified. */
  private @Nullable Store store;

  /** Receives the entries instead of a store; null if nothing does. */
  private SnapshotWriter.@Nullable Visitor visitor;

  /** The values of {@link #entries}, if there is a visitor. */
  private final List<Value> values = new ArrayList<>();

  private final List<Lease> openLeases = new ArrayList<>();

  /** The number of keys read so far for each lease, by lease id. */
  private final Map<Long, Integer> leases = new HashMap<>();

  /** The keys of the last section of entries. */
  private final List<Bytes> entries = new ArrayList<>();

  private int featureLevel = ReplayRules.BASIC;
  private ClusterTime time = ClusterTime.START;
  private long leasesExpected;
  private long expiringExpected;
  private long expiring;
  private long keys;
  private long bytes;

  // The last item read of each kind, to verify ascending order.
  private long lastSession;
  private long lastLease;
  private Bytes lastKey = Bytes.EMPTY;
  private int nextPosition;

  /**
   * The state from a snapshot.
   *
   * @param term the term of the last entry applied
   * @param index the index of the last entry applied
   */
  public record Loaded(long term, long index, KvState state) {}

  /** Reads the header and the retired servers. */
  private SnapshotReader(String name, InputStream from) throws IOException {
    in = new SectionReader(name, from);
    ByteBuffer header = SnapshotHeader.read(in);
    List<String> retired = new ArrayList<>();
    if (in.next() == SnapshotFormat.RETIRED) {
      in.each(() -> retired(in, retired));
      in.next();
    }
    summary = SnapshotHeader.summary(header, retired);
    sessions = new SessionTable(summary.lastSession());
  }

  /** Reads a file into memory. */
  public static Loaded read(Path file) throws IOException {
    return open(file, SnapshotReader::read);
  }

  private interface Reading<T> {
    T from(String name, InputStream in) throws IOException;
  }

  private static <T> T open(Path file, Reading<T> reading) throws IOException {
    try (InputStream in = new BufferedInputStream(Files.newInputStream(file), BUFFER_BYTES)) {
      return reading.from(file.toString(), in);
    }
  }

  /**
   * Reads to the end of {@code in}, and doesn't close it.
   *
   * @param name the file name, for error messages
   */
  public static Loaded read(String name, InputStream in) throws IOException {
    SnapshotReader reader = new SnapshotReader(name, in);
    SnapshotSummary summary = reader.summary;
    Store store = new Store(summary.version());
    reader.rest(store);
    KvState state = new KvState(summary, reader.featureLevel, store, reader.sessions);
    return new Loaded(summary.term(), summary.index(), state);
  }

  /**
   * Verifies a file as thoroughly as {@link #read}, but holds only its sessions and leases in
   * memory.
   */
  public static SnapshotSummary check(Path file) throws IOException {
    return open(file, SnapshotReader::check);
  }

  /** Verifies a stream like {@link #check(Path)}, and doesn't close it. */
  public static SnapshotSummary check(String name, InputStream in) throws IOException {
    SnapshotReader reader = new SnapshotReader(name, in);
    reader.rest(null);
    return reader.summary;
  }

  /**
   * Verifies a snapshot, and passes its entries to a visitor in key order. The visitor may receive
   * entries of a snapshot that then turns out to be corrupt.
   *
   * @return the snapshot without its entries
   */
  public static SnapshotView visit(String name, InputStream in, SnapshotWriter.Visitor visitor)
      throws IOException {
    SnapshotReader reader = new SnapshotReader(name, in);
    reader.visitor = visitor;
    reader.rest(null);
    return reader.view(new RadixTree().freeze());
  }

  /** Reads a snapshot whose entries were left out, because {@code values} holds them. */
  public static SnapshotView readFrame(InputStream in, FrozenValues values) throws IOException {
    SnapshotReader reader = new SnapshotReader("in the database", in);
    reader.beforeEntries();
    reader.in.end();
    return reader.view(values);
  }

  private SnapshotView view(FrozenValues of) {
    List<Session> open = List.copyOf(sessions.all().values());
    return new SnapshotView(summary, featureLevel, time, expiringExpected, openLeases, open, of);
  }

  /** Returns the cluster's epoch when the snapshot was taken. Reads only the header. */
  public static long epoch(Path file) throws IOException {
    return header(file).epoch();
  }

  /**
   * Estimates the heap usage of the keys and values like {@link KvState#dataBytes}, but without
   * expiries. Reads only the header.
   */
  public static long dataBytes(Path file) throws IOException {
    SnapshotSummary header = header(file);
    return header.bytes() + KvState.KEY_OVERHEAD_BYTES * header.keys();
  }

  /** Reads only the header. The result lacks the retired servers. */
  public static SnapshotSummary header(Path file) throws IOException {
    return open(
        file,
        (name, in) ->
            SnapshotHeader.summary(SnapshotHeader.read(new SectionReader(name, in)), List.of()));
  }

  private void beforeEntries() throws IOException {
    if (in.type() == SnapshotFormat.TIME) {
      in.each(this::time);
      while (in.next() == SnapshotFormat.LEASES) {
        in.each(this::lease);
      }
    }
    while (in.type() == SnapshotFormat.SESSIONS) {
      in.each(this::session);
      in.next();
    }
  }

  private void rest(@Nullable Store into) throws IOException {
    store = into;
    beforeEntries();
    while (in.type() == SnapshotFormat.ENTRIES) {
      entries.clear();
      values.clear();
      in.each(this::entry);
      if (in.next() == SnapshotFormat.EXPIRIES) {
        nextPosition = 0;
        in.each(this::expiry);
        in.next();
      }
      for (int i = 0; visitor != null && i < values.size(); i++) {
        visitor.entry(entries.get(i), values.get(i));
      }
    }
    in.end();
    expect("sessions", summary.sessions(), sessions.all().size());
    expect("keys", summary.keys(), keys);
    expect("bytes of keys and values", summary.bytes(), bytes);
    expect("leases", leasesExpected, leases.size());
    expect("keys that expire", expiringExpected, expiring);
  }

  private void expect(String what, long expected, long found) throws CorruptSnapshotException {
    if (expected != found) {
      throw in.corrupt(expected + " " + what + ", as the snapshot says", Long.toString(found));
    }
  }

  private static void retired(SectionReader in, List<String> before) throws IOException {
    String server = new String(in.items().readByteArray(), StandardCharsets.ISO_8859_1);
    String last = before.isEmpty() ? "" : before.getLast();
    boolean isNext = before.size() < Limits.MAX_RETIRED_SERVERS && last.compareTo(server) < 0;
    try {
      EntryDecoder.checkServerId(server);
    } catch (MalformedException e) {
      isNext = false;
    }
    if (!isNext) {
      throw in.corrupt(
          "up to "
              + Limits.MAX_RETIRED_SERVERS
              + " server ids of visible ASCII characters in ascending order",
          "one of " + server.length() + " characters after '" + last + "'");
    }
    before.add(server);
  }

  private void time() throws IOException {
    featureLevel = (int) in.number("feature level", ReplayRules.EXPIRY, FeatureLevel.NEWEST);
    time =
        new ClusterTime(
            in.number("time", 0, ClusterTime.MAX_MILLIS),
            in.number("term", 0, summary.term()),
            in.items().readSInt64());
    leasesExpected = in.number("number of leases", 0, Limits.MAX_LEASES);
    expiringExpected = in.number("number of keys that expire", 0, summary.keys());
    if (time.ahead() < ClusterTime.UNKNOWN || !in.items().isAtEnd()) {
      throw in.corrupt("one time", time + " and perhaps more");
    }
    if (store != null) {
      store.expiries().advance(time);
    }
  }

  private void lease() throws IOException {
    long id = in.items().readFixed64();
    if (Long.compareUnsigned(id, lastLease) <= 0) {
      throw in.corrupt(
          "a lease above " + Long.toUnsignedString(lastLease),
          "lease " + Long.toUnsignedString(id));
    }
    lastLease = id;
    String principal = new String(in.items().readByteArray(), StandardCharsets.UTF_8);
    Lease lease = new Lease(id, principal, deadline());
    leases.put(id, 0);
    openLeases.add(lease);
    if (store != null) {
      store.expiries().put(lease);
    }
  }

  private long deadline() throws IOException {
    return in.number("deadline", 0, time.millis() + Limits.MAX_EXPIRY_MILLIS);
  }

  private void session() throws IOException {
    lastSession = in.number("session", lastSession + 1, summary.lastSession());
    long next = in.number("next sequence number", 1, Long.MAX_VALUE);
    long touchedAt = in.number("log index", 0, summary.index());
    CodedInputStream items = in.items();
    String principal = new String(items.readByteArray(), StandardCharsets.UTF_8);
    Bytes nonce = Bytes.wrap(items.readByteArray());
    long maxReplies = Math.min(Limits.SESSION_FENCE_WINDOW, next - 1);
    List<StoredReply> replies = new ArrayList<>();
    for (long left = in.number("number of replies", 0, maxReplies); left > 0; left--) {
      replies.add(new StoredReply(items.readFixed64(), items.readBytes()));
    }
    PastWrites past =
        featureLevel < ReplayRules.PAST_WRITES ? null : PastWrites.read(in::number, next);
    sessions.add(
        new Session(lastSession, principal, nonce, next, List.copyOf(replies), touchedAt, past));
  }

  private void entry() throws IOException {
    Bytes key = Bytes.wrap(in.items().readByteArray());
    if (lastKey.compareTo(key) >= 0) {
      throw in.corrupt("keys in ascending order", "a key that is not above the previous one");
    }
    lastKey = key;
    entries.add(key);
    long version = in.number("version", 0, summary.version());
    Bytes value = Bytes.wrap(in.items().readByteArray());
    if (key.length() > Limits.MAX_KEY_BYTES || value.length() > Limits.MAX_VALUE_BYTES) {
      throw in.corrupt(
          "keys and values within their limits",
          "a key of " + key.length() + " bytes with a value of " + value.length());
    }
    keys++;
    bytes += key.length() + value.length();
    if (store != null) {
      store.replace(key, Value.of(value, version));
    } else if (visitor != null) {
      values.add(Value.of(value, version));
    }
  }

  /** Reads the TTL or lease of a key in the preceding section. */
  private void expiry() throws IOException {
    int position = (int) in.number("position of a key", nextPosition, entries.size() - 1);
    nextPosition = position + 1;
    long deadline = deadline();
    long lease = in.items().readFixed64();
    if ((deadline == 0) == (lease == 0)) {
      throw in.corrupt("a deadline or a lease", lease == 0 ? "neither" : "both");
    }
    if (lease != 0) {
      Integer ofLease = leases.computeIfPresent(lease, (id, count) -> count + 1);
      if (ofLease == null || ofLease > Limits.MAX_LEASE_KEYS) {
        throw in.corrupt(
            "an open lease with up to " + Limits.MAX_LEASE_KEYS + " keys",
            "another key of lease " + Long.toUnsignedString(lease));
      }
    }
    expiring++;
    Bytes key = entries.get(position);
    if (store != null) {
      store.expire(key, new Expiry(deadline, lease, key));
    } else if (visitor != null) {
      values.set(position, values.get(position).withExpiry(new Expiry(deadline, lease, key)));
    }
  }
}
