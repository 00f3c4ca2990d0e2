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
import org.jspecify.annotations.Nullable;
import org.springframework.session.MapSession;
import org.springframework.session.PrincipalNameIndexResolver;
import org.springframework.session.Session;

/**
 * The keys, values and transactions of web sessions, for the blocking and the reactive repository.
 * It makes no calls.
 *
 * <p>Each session is in a key that expires when the session is idle. Concurrent requests keep each
 * other's changes, and none of them revives a deleted session or an earlier timeout. The session of
 * a logged-in user also has an empty index key with the same TTL: {@code by-user/}, the digest of
 * the user's name, a slash and the session id.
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
    return new KvSession(session, new Stored(session.getId(), 0, null));
  }

  String key(String id) {
    return prefix + id;
  }

  /** An id comes from a cookie, so it can be any text. */
  boolean isPossibleId(String id) {
    return !id.startsWith(INDEX) && StoreKeys.isValid(key(id));
  }

  /** Returns null if the value cannot be read. */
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
    return new KvSession(session, new Stored(session.getId(), found.version(), indexKey(session)));
  }

  /**
   * Returns whether the key's TTL follows the session's timeout. If not, a reader must delete the
   * expired session: release 0.2.0 may have renewed it with an outdated, longer timeout.
   */
  static boolean expiresOnTime(Session session, GetResult found) {
    Duration longest = session.getMaxInactiveInterval().plus(CLOCK_TOLERANCE);
    return found.expiresAfter().filter(left -> left.compareTo(longest) <= 0).isPresent();
  }

  /** It does nothing if another request has written the session, and thereby renewed it. */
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
   * renewal shows that none is missing. If the store is full, the next request tries again.
   */
  @Nullable Transaction indexRepair(KvSession session, TransactionResult renewal) {
    String indexKey = session.stored().indexKey();
    return indexKey != null && renewal.applied() && renewal.number(1) == 0
        ? new Transaction().put(indexKey, "", expiry(session))
        : null;
  }

  /** One attempt to write a session as it is now. */
  final class Write {
    private final KvSession session;
    private final String id;
    private final long revision;
    private final @Nullable String indexKey;

    private Write(KvSession session) {
      this.session = session;
      this.id = session.getId();
      this.revision = session.revision();
      this.indexKey = indexKey(session);
    }

    /** A change of the id is one transaction, by which {@link SessionEvents} recognizes it. */
    Transaction transaction() {
      MapSession value = new MapSession(session);
      for (String name : value.getAttributeNames()) {
        value.setAttribute(name, objects.wrap(value.getAttribute(name)));
      }
      Stored before = session.stored();
      Transaction transaction =
          new Transaction().when(key(before.id()), If.version(before.version()));
      if (!before.id().equals(id)) {
        transaction.delete(key(before.id()));
      }
      transaction.put(key(id), objects.write(value), expiry(session));
      if (before.indexKey() != null && !before.indexKey().equals(indexKey)) {
        transaction.delete(before.indexKey());
      }
      if (indexKey != null) {
        transaction.put(indexKey, "", expiry(session));
      }
      return transaction;
    }

    /** Returns false if another request has changed or deleted the session. */
    boolean complete(TransactionResult result) {
      if (result.applied()) {
        session.written(new Stored(id, result.version(), indexKey), revision);
      }
      return result.applied();
    }
  }

  Write write(KvSession session) {
    return new Write(session);
  }

  Transaction deletion(String id, GetResult found) {
    Transaction deletion = new Transaction().delete(key(id));
    KvSession session = read(found);
    String indexKey = session == null ? null : session.stored().indexKey();
    return indexKey == null ? deletion : deletion.delete(indexKey);
  }

  private static Expiry expiry(Session session) {
    Duration limit = session.getMaxInactiveInterval();
    return limit.isNegative() ? Expiry.never() : Expiry.after(limit.plus(MIN_TTL));
  }

  /** Returns null if no user is logged in. */
  private @Nullable String indexKey(Session session) {
    Object user = session.getAttribute(PRINCIPAL_NAME_INDEX_NAME);
    if (user == null && session.getAttribute(SECURITY_CONTEXT) != null) {
      user = new PrincipalNameIndexResolver<>().resolveIndexValueFor(session);
    }
    return user == null ? null : indexPrefix(user.toString()) + session.getId();
  }

  /** Returns what precedes the session id in each index key of the user. */
  String indexPrefix(String user) {
    return prefix + INDEX + StoreKeys.digest(user) + "/";
  }

  /** An index key may be outdated, because release 0.2.0 does not maintain it. */
  boolean belongsTo(String user, KvSession session) {
    return (indexPrefix(user) + session.getId()).equals(session.stored().indexKey());
  }

  /** Returns whether a further call would probably wait for its whole timeout, too. */
  static boolean isOutage(Throwable failure) {
    return failure instanceof UnavailableException || failure instanceof DeadlineExceededException;
  }
}
