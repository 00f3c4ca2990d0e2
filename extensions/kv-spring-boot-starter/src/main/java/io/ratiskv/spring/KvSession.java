package io.ratiskv.spring;

import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.session.MapSession;
import org.springframework.session.Session;

/** A web session as one request sees it, with that request's changes. Thread-safe. */
final class KvSession implements Session {
  /**
   * The session as stored in the cluster.
   *
   * @param version 0 if it has not been written yet
   * @param indexKey null if no user is logged in
   * @param value empty if it has not been written yet
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Stored(String id, long version, @Nullable String indexKey, byte[] value) {}

  private final MapSession session;
  private final SessionAttributes attributes;

  /** Orders the saves of the blocking repository. */
  final Object saving = new Object();

  private Stored stored;

  /** The ids of writes since the last confirmed one. A write that failed may have been applied. */
  private final Set<String> unconfirmedIds = new LinkedHashSet<>();

  /** Counts changes, because a reactive request can make more while a write is in flight. */
  private long revision;

  private long writtenRevision;
  private boolean isUsed;
  private boolean isTimeoutChanged;
  private @Nullable Throwable outage;
  private long outageNanos;

  KvSession(MapSession session, Stored stored, JavaObjects objects) {
    this.session = session;
    this.attributes = new SessionAttributes(session, objects);
    this.stored = stored;
    this.revision = stored.version() == 0 ? 1 : 0;
  }

  synchronized Stored stored() {
    return stored;
  }

  /** Returns the ids under which the session may be stored, the likeliest first. */
  synchronized List<String> storedIds() {
    return Stream.concat(Stream.of(stored.id()), unconfirmedIds.stream()).distinct().toList();
  }

  synchronized void beginWrite() {
    unconfirmedIds.add(session.getId());
  }

  synchronized long revision() {
    return revision;
  }

  /** Returns a copy of the session, with the same attribute objects. */
  synchronized MapSession snapshot() {
    return new MapSession(session);
  }

  synchronized Set<String> unchangedAttributes() {
    return attributes.unchanged();
  }

  /** Counts it as a change if the request has modified an attribute's object. */
  synchronized void detectModifications() {
    if (attributes.detectModifications()) {
      revision++;
    }
  }

  synchronized boolean needsWrite() {
    return revision != writtenRevision;
  }

  /** Returns whether the request has accessed the session since it was last saved. */
  synchronized boolean needsRenewal() {
    return isUsed;
  }

  synchronized void renewed() {
    isUsed = false;
  }

  synchronized void written(Stored now, long ofRevision) {
    stored = now;
    unconfirmedIds.clear();
    writtenRevision = ofRevision;
    isUsed = false;
    if (!needsWrite()) {
      isTimeoutChanged = false;
      attributes.written();
    }
  }

  synchronized void recordOutage(Throwable failure) {
    outage = failure;
    outageNanos = System.nanoTime();
  }

  /** Returns the last outage failure if it is at most {@code age} old, otherwise null. */
  synchronized @Nullable Throwable outageWithin(Duration age) {
    return System.nanoTime() - outageNanos <= age.toNanos() ? outage : null;
  }

  /** Reapplies this request's changes on top of the session that a concurrent request wrote. */
  synchronized void merge(KvSession theirs) {
    attributes.merge(
        theirs.attributes, StoredAttributes.identical(stored.value(), theirs.stored.value()));
    stored = theirs.stored;
    if (!isTimeoutChanged) {
      session.setMaxInactiveInterval(theirs.getMaxInactiveInterval());
    }
  }

  @Override
  public synchronized String getId() {
    return session.getId();
  }

  @Override
  public synchronized String changeSessionId() {
    revision++;
    session.setId(UUID.randomUUID().toString());
    return session.getId();
  }

  @Override
  @SuppressWarnings({"TypeParameterUnusedInFormals", "unchecked"}) // inherited from the interface
  public synchronized <T> @Nullable T getAttribute(String name) {
    return (T) attributes.get(name);
  }

  @Override
  public synchronized Set<String> getAttributeNames() {
    return session.getAttributeNames();
  }

  @Override
  public synchronized void setAttribute(String name, @Nullable Object value) {
    if (attributes.set(name, value)) {
      revision++;
    }
  }

  @Override
  public synchronized void removeAttribute(String name) {
    setAttribute(name, null);
  }

  @Override
  public synchronized Instant getCreationTime() {
    return session.getCreationTime();
  }

  @Override
  public synchronized void setLastAccessedTime(Instant time) {
    isUsed = true;
    session.setLastAccessedTime(time);
  }

  @Override
  public synchronized Instant getLastAccessedTime() {
    return session.getLastAccessedTime();
  }

  @Override
  public synchronized void setMaxInactiveInterval(Duration interval) {
    revision++;
    isTimeoutChanged = true;
    session.setMaxInactiveInterval(interval);
  }

  @Override
  public synchronized Duration getMaxInactiveInterval() {
    return session.getMaxInactiveInterval();
  }

  @Override
  public synchronized boolean isExpired() {
    return session.isExpired();
  }
}
