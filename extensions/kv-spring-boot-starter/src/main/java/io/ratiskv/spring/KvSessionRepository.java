package io.ratiskv.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.client.Entry;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.If;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.LimitExceededException;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.TransactionResult;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.MapSession;
import org.springframework.session.PrincipalNameIndexResolver;
import org.springframework.session.Session;

/**
 * Stores each web session in a key that expires when the session is idle. Concurrent requests keep
 * each other's changes, and none of them revives a deleted session or an earlier timeout.
 *
 * <p>The session of a logged-in user also has an empty index key with the same TTL: {@code
 * by-user/}, the digest of the user's name, a slash and the session id.
 */
record KvSessionRepository(KvClient kv, String prefix, Duration timeout, JavaObjects objects)
    implements FindByIndexNameSessionRepository<KvSessionRepository.KvSession> {
  private static final String INDEX = "by-user/";
  private static final String SECURITY_CONTEXT = "SPRING_SECURITY_CONTEXT";

  /** By how much a TTL may exceed its session's timeout because of the cluster's clock. */
  private static final Duration CLOCK_TOLERANCE = Duration.ofSeconds(5);

  @Override
  public KvSession createSession() {
    MapSession session = new MapSession();
    session.setMaxInactiveInterval(timeout);
    return new KvSession(session, 0);
  }

  @Override
  public @Nullable KvSession findById(String id) {
    KvSession session = read(id);
    if (session != null && session.isExpired()) {
      var unused = kv.delete(prefix + id, If.version(session.version));
      return null;
    }
    return session;
  }

  private @Nullable KvSession read(String id) {
    if (!isPossibleId(id)) {
      return null;
    }
    GetResult found = kv.get(prefix + id);
    if (!found.found() || !(objects.read(found.value()) instanceof MapSession session)) {
      return null;
    }
    for (String name : session.getAttributeNames()) {
      Object value = objects.unwrap(session.getAttribute(name));
      if (value == null) {
        return null;
      }
      session.setAttribute(name, value);
    }
    // A read-only request only renews the TTL, so the remaining TTL gives the time of the last
    // access. Release 0.2.0 may have renewed it with an outdated, longer timeout.
    Duration limit = session.getMaxInactiveInterval();
    Duration left = found.expiresAfter().orElse(null);
    if (limit.isNegative()) {
      session.setLastAccessedTime(Instant.now());
    } else if (left != null && left.compareTo(limit.plus(CLOCK_TOLERANCE)) <= 0) {
      session.setLastAccessedTime(Instant.now().minus(limit).plus(left));
    }
    KvSession result = new KvSession(session, found.version());
    result.storedIndexKey = indexKey(result);
    return result;
  }

  /** An id comes from a cookie, so it can be any text. */
  private boolean isPossibleId(String id) {
    return !id.startsWith(INDEX) && StoreKeys.isValid(prefix + id);
  }

  @Override
  public void save(KvSession session) {
    if (!session.isChanged && session.isUsed) {
      renew(session);
    }
    session.isUsed = false;
    while (session.isChanged && !write(session)) {
      KvSession theirs = read(session.storedId);
      if (theirs == null) {
        return;
      }
      session.merge(theirs);
    }
  }

  /** Does nothing if another request has written the session, and thereby renewed it. */
  private void renew(KvSession session) {
    String key = prefix + session.getId();
    Transaction renewal =
        new Transaction().when(key, If.version(session.version)).expire(key, expiry(session));
    String indexKey = session.storedIndexKey;
    if (indexKey != null) {
      renewal.expire(indexKey, expiry(session));
    }
    TransactionResult result = kv.commit(renewal);
    if (indexKey != null && result.applied() && result.number(1) == 0) {
      try {
        var unused = kv.put(indexKey, "", expiry(session));
      } catch (LimitExceededException e) {
        // Release 0.2.0 wrote the session without an index key, and the store is full. The next
        // request tries again.
      }
    }
  }

  /** Returns false if another request has changed or deleted the session. */
  private boolean write(KvSession session) {
    MapSession stored = new MapSession(session.session);
    for (String name : stored.getAttributeNames()) {
      stored.setAttribute(name, objects.wrap(stored.getAttribute(name)));
    }
    Transaction transaction =
        new Transaction().when(prefix + session.storedId, If.version(session.version));
    if (!session.storedId.equals(session.getId())) {
      transaction.delete(prefix + session.storedId);
    }
    byte[] key = (prefix + session.getId()).getBytes(UTF_8);
    transaction.put(key, objects.write(stored), expiry(session));
    String indexKey = indexKey(session);
    if (session.storedIndexKey != null && !session.storedIndexKey.equals(indexKey)) {
      transaction.delete(session.storedIndexKey);
    }
    if (indexKey != null) {
      transaction.put(indexKey, "", expiry(session));
    }
    TransactionResult result = kv.commit(transaction);
    if (result.applied()) {
      session.written(result.version(), indexKey);
    }
    return result.applied();
  }

  private static Expiry expiry(Session session) {
    Duration limit = session.getMaxInactiveInterval();
    return limit.isNegative() ? Expiry.never() : Expiry.after(limit.plusMillis(1));
  }

  @Override
  public void deleteById(String id) {
    if (!isPossibleId(id)) {
      return;
    }
    Transaction deletion = new Transaction().delete(prefix + id);
    KvSession session = read(id);
    if (session != null && session.storedIndexKey != null) {
      deletion.delete(session.storedIndexKey);
    }
    var unused = kv.commit(deletion);
  }

  @Override
  public Map<String, KvSession> findByIndexNameAndIndexValue(String indexName, String user) {
    if (!PRINCIPAL_NAME_INDEX_NAME.equals(indexName)) {
      return Map.of();
    }
    String keys = indexPrefix(user);
    List<String> ids;
    try (Stream<Entry> index = kv.scan(KeyRange.prefix(keys))) {
      ids = index.map(entry -> entry.keyAsString().substring(keys.length())).toList();
    }
    Map<String, KvSession> sessions = new HashMap<>();
    for (String id : ids) {
      KvSession session = findById(id);
      if (session != null && (keys + id).equals(session.storedIndexKey)) {
        sessions.put(id, session);
      }
    }
    return sessions;
  }

  /** Returns null if no user is logged in. */
  private @Nullable String indexKey(Session session) {
    Object user = session.getAttribute(PRINCIPAL_NAME_INDEX_NAME);
    if (user == null && session.getAttribute(SECURITY_CONTEXT) != null) {
      user = new PrincipalNameIndexResolver<>().resolveIndexValueFor(session);
    }
    return user == null ? null : indexPrefix(user.toString()) + session.getId();
  }

  private String indexPrefix(String user) {
    return prefix + INDEX + StoreKeys.digest(user) + "/";
  }

  /** A session as one request sees it, and what the request has changed. */
  static final class KvSession implements Session {
    private final MapSession session;

    /** Null for those that were removed. */
    private final Map<String, @Nullable Object> changes = new HashMap<>();

    /** How the cluster knows it; the version is 0 if it doesn't yet. */
    private String storedId;

    private long version;
    private @Nullable String storedIndexKey;

    /** Whether it has to be written, or at least has to live on. */
    private boolean isChanged;

    private boolean isUsed;
    private boolean isTimeoutChanged;

    private KvSession(MapSession session, long version) {
      this.session = session;
      this.storedId = session.getId();
      this.version = version;
      this.isChanged = version == 0;
    }

    private void written(long newVersion, @Nullable String indexKey) {
      storedId = getId();
      version = newVersion;
      storedIndexKey = indexKey;
      isChanged = false;
      isTimeoutChanged = false;
      changes.clear();
    }

    /** Applies this request's changes to what a concurrent request has written. */
    private void merge(KvSession theirs) {
      version = theirs.version;
      storedIndexKey = theirs.storedIndexKey;
      if (!isTimeoutChanged) {
        session.setMaxInactiveInterval(theirs.getMaxInactiveInterval());
      }
      session.getAttributeNames().forEach(session::removeAttribute);
      theirs
          .getAttributeNames()
          .forEach(name -> session.setAttribute(name, theirs.getAttribute(name)));
      changes.forEach(session::setAttribute);
    }

    @Override
    public String getId() {
      return session.getId();
    }

    @Override
    public String changeSessionId() {
      isChanged = true;
      session.setId(UUID.randomUUID().toString());
      return session.getId();
    }

    @Override
    @SuppressWarnings("TypeParameterUnusedInFormals") // as in the interface
    public <T> @Nullable T getAttribute(String name) {
      return session.getAttribute(name);
    }

    @Override
    public Set<String> getAttributeNames() {
      return session.getAttributeNames();
    }

    @Override
    public void setAttribute(String name, @Nullable Object value) {
      isChanged = true;
      changes.put(name, value);
      session.setAttribute(name, value);
    }

    @Override
    public void removeAttribute(String name) {
      setAttribute(name, null);
    }

    @Override
    public Instant getCreationTime() {
      return session.getCreationTime();
    }

    @Override
    public void setLastAccessedTime(Instant time) {
      isUsed = true;
      session.setLastAccessedTime(time);
    }

    @Override
    public Instant getLastAccessedTime() {
      return session.getLastAccessedTime();
    }

    @Override
    public void setMaxInactiveInterval(Duration interval) {
      isChanged = true;
      isTimeoutChanged = true;
      session.setMaxInactiveInterval(interval);
    }

    @Override
    public Duration getMaxInactiveInterval() {
      return session.getMaxInactiveInterval();
    }

    @Override
    public boolean isExpired() {
      return session.isExpired();
    }
  }
}
