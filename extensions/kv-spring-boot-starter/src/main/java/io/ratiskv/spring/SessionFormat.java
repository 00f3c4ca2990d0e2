package io.ratiskv.spring;

import static org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

import io.ratiskv.client.DeadlineExceededException;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.If;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.TransactionResult;
import io.ratiskv.client.UnavailableException;
import io.ratiskv.spring.KvSession.Stored;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.session.MapSession;
import org.springframework.session.PrincipalNameIndexResolver;
import org.springframework.session.Session;

/**
 * Defines the keys, values and transactions of web sessions, for the blocking and the reactive
 * repository. It does not call the cluster.
 *
 * <p>Each session is stored in a key that expires when the session is idle. Concurrent requests
 * preserve each other's changes, and none of them revives a deleted session or an earlier timeout.
 * The session of a logged-in user also has an empty index key with the same TTL: {@code by-user/},
 * the digest of the user's name, a slash and the session id.
 */
record SessionFormat(String prefix, Duration timeout, JavaObjects objects) {
  private static final String INDEX = "by-user/";
  private static final String SECURITY_CONTEXT = "SPRING_SECURITY_CONTEXT";

  /** By how much a TTL may exceed its session's timeout because of the cluster's clock. */
  private static final Duration CLOCK_TOLERANCE = Duration.ofSeconds(5);

  /** Added to each timeout, because a TTL cannot be zero. */
  private static final Duration MIN_TTL = Duration.ofMillis(1);

  KvSession create() {
    MapSession session = new MapSession();
    session.setMaxInactiveInterval(timeout);
    return new KvSession(session, new Stored(session.getId(), 0, null, new byte[0]), objects);
  }

  String key(String id) {
    return prefix + id;
  }

  /** Returns whether the text can be a session id. It comes from a cookie, so it is untrusted. */
  boolean isPossibleId(String id) {
    return !id.startsWith(INDEX) && StoreKeys.isValid(key(id));
  }

  /** Deserializes a session; returns null if it or one of its attributes cannot be read. */
  @Nullable MapSession decode(byte[] value) {
    if (!(objects.read(value) instanceof MapSession session)) {
      return null;
    }
    for (String name : session.getAttributeNames()) {
      Object attribute = objects.unwrap(session.getAttribute(name));
      if (attribute == null) {
        return null;
      }
      session.setAttribute(name, attribute);
    }
    return session;
  }

  /** Returns the session even if it has expired; null if it is missing or cannot be read. */
  @Nullable KvSession read(GetResult found) {
    MapSession session = found.found() ? decode(found.value()) : null;
    if (session == null) {
      return null;
    }
    // A read-only request only renews the TTL, so the remaining TTL gives the time of the last
    // access.
    Duration limit = session.getMaxInactiveInterval();
    if (limit.isNegative()) {
      session.setLastAccessedTime(Instant.now());
    } else if (expiresOnTime(session, found)) {
      Duration left = found.expiresAfter().orElseThrow().minus(MIN_TTL);
      session.setLastAccessedTime(Instant.now().minus(limit).plus(left));
    }
    Stored stored = new Stored(session.getId(), found.version(), indexKey(session), found.value());
    return new KvSession(session, stored, objects);
  }

  /**
   * Returns whether the key's TTL follows the session's timeout. If not, a reader must delete the
   * expired session: release 0.2.0 may have renewed it with an outdated, longer timeout.
   */
  static boolean expiresOnTime(Session session, GetResult found) {
    Duration longest = session.getMaxInactiveInterval().plus(CLOCK_TOLERANCE);
    return found.expiresAfter().filter(left -> left.compareTo(longest) <= 0).isPresent();
  }

  /**
   * Returns the transaction that renews the session's TTL. It does nothing if another request has
   * written the session, since that write renewed it.
   */
  Transaction renewal(KvSession session) {
    Stored stored = session.stored();
    String key = key(stored.id());
    Transaction renewal =
        new Transaction().when(key, If.version(stored.version())).expire(key, expiry(session));
    if (stored.indexKey() != null) {
      renewal.expire(stored.indexKey(), expiry(session));
    }
    return renewal;
  }

  /**
   * Returns the transaction that adds the index key to a session of release 0.2.0; null if the
   * renewal shows that none is missing. If the store is full, the next request retries.
   */
  @Nullable Transaction indexRepair(KvSession session, TransactionResult renewal) {
    String indexKey = session.stored().indexKey();
    return indexKey != null && renewal.applied() && renewal.number(1) == 0
        ? new Transaction().put(indexKey, "", expiry(session))
        : null;
  }

  /** One attempt to write the current state of a session. */
  final class Write {
    private final KvSession session;
    private final String id;
    private final long revision;
    private final @Nullable String indexKey;
    private final byte[] value;
    private final Transaction transaction;

    private Write(KvSession session) {
      this.session = session;
      this.id = session.getId();
      this.revision = session.revision();
      MapSession state = session.snapshot();
      this.indexKey = indexKey(state);
      this.value = encode(state);
      this.transaction = build();
    }

    Transaction transaction() {
      return transaction;
    }

    private byte[] encode(MapSession state) {
      for (String name : state.getAttributeNames()) {
        state.setAttribute(name, objects.wrap(state.getRequiredAttribute(name)));
      }
      Set<String> unchanged = session.unchangedAttributes();
      byte[] stored = session.stored().value();
      return objects.writeAmended(state, own -> StoredAttributes.keep(unchanged, stored, own));
    }

    /**
     * Builds the write. An id change is a single transaction, which is how {@link SessionEvents}
     * recognizes it.
     */
    private Transaction build() {
      Stored before = session.stored();
      Transaction write = new Transaction().when(key(before.id()), If.version(before.version()));
      if (!before.id().equals(id)) {
        write.delete(key(before.id()));
      }
      write.put(key(id), value, expiry(session));
      if (before.indexKey() != null && !before.indexKey().equals(indexKey)) {
        write.delete(before.indexKey());
      }
      if (indexKey != null) {
        write.put(indexKey, "", expiry(session));
      }
      return write;
    }

    /** Records the result; returns false if another request changed or deleted the session. */
    boolean complete(TransactionResult result) {
      if (result.applied()) {
        session.written(new Stored(id, result.version(), indexKey, value), revision);
      }
      return result.applied();
    }
  }

  /** Captures the session's state atomically, since another thread may change it or its id. */
  Write write(KvSession session) {
    synchronized (session) {
      session.beginWrite();
      return new Write(session);
    }
  }

  Transaction deletion(String id, GetResult found) {
    Transaction deletion = new Transaction().delete(key(id));
    MapSession session = found.found() ? decode(found.value()) : null;
    String indexKey = session == null ? null : indexKey(session);
    return indexKey == null ? deletion : deletion.delete(indexKey);
  }

  private static Expiry expiry(Session session) {
    Duration limit = session.getMaxInactiveInterval();
    return limit.isNegative() ? Expiry.never() : Expiry.after(limit.plus(MIN_TTL));
  }

  /** Returns the session's key in the user index; null if no user is logged in. */
  private @Nullable String indexKey(Session session) {
    Object user = session.getAttribute(PRINCIPAL_NAME_INDEX_NAME);
    if (user == null && session.getAttribute(SECURITY_CONTEXT) != null) {
      user = new PrincipalNameIndexResolver<>().resolveIndexValueFor(session);
    }
    return user == null ? null : indexPrefix(user.toString()) + session.getId();
  }

  /** Returns the prefix of a user's index keys. The session id follows it. */
  String indexPrefix(String user) {
    return prefix + INDEX + StoreKeys.digest(user) + "/";
  }

  /**
   * Returns whether the session belongs to the user. An index key alone may be stale, because
   * release 0.2.0 does not maintain the index.
   */
  boolean belongsTo(String user, KvSession session) {
    return (indexPrefix(user) + session.getId()).equals(session.stored().indexKey());
  }

  /** Returns whether the failure indicates an outage, so that another call would also time out. */
  static boolean isOutage(Throwable failure) {
    return failure instanceof UnavailableException || failure instanceof DeadlineExceededException;
  }
}
