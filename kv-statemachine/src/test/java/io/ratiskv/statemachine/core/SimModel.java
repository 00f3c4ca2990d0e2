package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.Fingerprint;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.ExpireSession;
import io.ratiskv.protocol.v1.Fence;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operations;
import io.ratiskv.statemachine.core.SimResponse.Kind;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.jspecify.annotations.Nullable;

/**
 * A simple model of the replicated state, which applies the committed log of one run. It shares no
 * code with the code under test. It never forgets anything, has no snapshots, and is only fast
 * enough for few sessions.
 */
final class SimModel {
  private static final int WINDOW = 8;

  /** A consumed sequence number with its batch and result. The payload is null if it was fenced. */
  private record Slot(@Nullable ByteString payload, ByteString result) {}

  private static final class Session {
    final long id;
    final String principal;
    final ByteString nonce;
    final TreeMap<Long, Slot> kept = new TreeMap<>();

    /** The outcome of every sequence number, retained even after its reply was dropped. */
    final TreeMap<Long, SimResponse> past = new TreeMap<>();

    long next = 1;
    long lastIndex;

    Session(long id, String principal, ByteString nonce) {
      this.id = id;
      this.principal = principal;
      this.nonce = nonce;
    }

    long firstKept() {
      return kept.isEmpty() ? next : kept.firstKey();
    }
  }

  private final TreeMap<Long, Session> sessions = new TreeMap<>();
  private final ModelStore store = new ModelStore();
  private final Set<Long> expired = new HashSet<>();
  private long opened;
  private long ttlMillis = 600_000;
  private long index;

  /** The index of the entry that executed a batch, by the version of its first operation. */
  private final Map<Long, Long> executedAt = new HashMap<>();

  /** Applies the entry at {@code atIndex}, and returns the replies to its commands. */
  List<SimResponse> apply(long atIndex, List<Command> commands) {
    index = atIndex;
    List<SimResponse> responses = new ArrayList<>(commands.size());
    for (Command command : commands) {
      responses.add(replyTo(command));
    }
    return responses;
  }

  /** Advances the cluster time for an entry; see {@link ModelStore#advance}. */
  List<Operation> advance(SimEntry entry) {
    return store.advance(entry.term, entry.readingTerm, entry.reading);
  }

  private SimResponse replyTo(Command command) {
    String principal = command.getPrincipal();
    return switch (command.getKindCase()) {
      case OPEN -> open(principal, command.getOpen().getNonce());
      case BATCH -> batch(principal, command.getBatch(), command.getDeniedList());
      case CLOSE -> close(principal, command.getClose().getSession());
      case FENCE -> fence(principal, command.getFence());
      case EXPIRE -> expire(command.getExpire());
      case SET_PARAMETERS -> setTtl(command.getSetParameters().getSessionTtlMillis());
      case KIND_NOT_SET -> throw new AssertionError("the simulation makes no such command");
    };
  }

  private SimResponse open(String principal, ByteString nonce) {
    for (Session session : sessions.values()) {
      if (session.principal.equals(principal) && session.nonce.equals(nonce)) {
        session.lastIndex = index;
        return SimResponse.of(Kind.OPENED, session.id, 0);
      }
    }
    opened++;
    Session session = new Session(opened, principal, nonce);
    session.lastIndex = index;
    sessions.put(opened, session);
    return SimResponse.of(Kind.OPENED, opened, 0);
  }

  private SimResponse close(String principal, long id) {
    Session session = sessions.get(id);
    if (session != null && !session.principal.equals(principal)) {
      return SimResponse.refused(Code.DENIED, 0, 0);
    }
    sessions.remove(id);
    return SimResponse.of(Kind.CLOSED, id, 0);
  }

  private SimResponse batch(String principal, Batch batch, List<Integer> denied) {
    Session session = sessions.get(batch.getSession());
    SimResponse gone = refusedBySession(session, principal);
    if (gone != null) {
      return gone;
    }
    session.lastIndex = index;
    session.kept.headMap(batch.getFirstUnanswered()).clear();
    long sequence = batch.getSequence();
    Slot slot = session.kept.get(sequence);
    if (slot != null && slot.payload == null) {
      return SimResponse.refused(Code.FENCED, sequence, session.next);
    }
    if (slot != null && !slot.payload.equals(batch.getOperations())) {
      return SimResponse.refused(Code.SEQUENCE_REUSED, sequence, session.next);
    }
    if (slot != null) {
      return SimResponse.applied(Kind.DUPLICATE, session.id, sequence, slot.result);
    }
    SimResponse outside = refusedByNumber(session, sequence, WINDOW);
    if (outside != null) {
      return outside;
    }
    BatchResult executed = execute(batch.getOperations(), denied, principal);
    ByteString result = executed.toByteString();
    session.kept.put(sequence, new Slot(batch.getOperations(), result));
    ByteString shortened = ModelStore.shortened(executed).toByteString();
    session.past.put(
        sequence, SimResponse.applied(Kind.DUPLICATE, session.id, sequence, shortened));
    session.next++;
    return SimResponse.applied(Kind.APPLIED, session.id, sequence, result);
  }

  private SimResponse fence(String principal, Fence fence) {
    Session session = sessions.get(fence.getSession());
    SimResponse gone = refusedBySession(session, principal);
    if (gone != null) {
      return gone;
    }
    session.lastIndex = index;
    session.kept.headMap(fence.getFirstUnanswered()).clear();
    long sequence = fence.getSequence();
    Slot slot = session.kept.get(sequence);
    if (slot != null && slot.payload != null) {
      ByteBuffer payload = slot.payload.asReadOnlyByteBuffer();
      if (fence.getFingerprint() != 0 && fence.getFingerprint() != Fingerprint.of(payload)) {
        return SimResponse.refused(Code.SEQUENCE_REUSED, sequence, session.next);
      }
      return SimResponse.applied(Kind.DUPLICATE, session.id, sequence, slot.result);
    }
    SimResponse past = session.past.get(sequence);
    if (slot == null && past != null && fence.getFingerprint() == 0) {
      return past;
    }
    if (slot == null) {
      SimResponse outside = refusedByNumber(session, sequence, 2 * WINDOW);
      if (outside != null) {
        return outside;
      }
      session.kept.put(sequence, new Slot(null, ByteString.EMPTY));
      session.past.put(sequence, SimResponse.of(Kind.FENCED, session.id, sequence));
      session.next++;
    }
    return SimResponse.of(Kind.FENCED, session.id, sequence);
  }

  private static @Nullable SimResponse refusedBySession(
      @Nullable Session session, String principal) {
    if (session == null) {
      return SimResponse.refused(Code.SESSION_EXPIRED, 0, 0);
    }
    return session.principal.equals(principal) ? null : SimResponse.refused(Code.DENIED, 0, 0);
  }

  private static @Nullable SimResponse refusedByNumber(Session session, long sequence, int window) {
    if (sequence < session.next) {
      return SimResponse.refused(Code.STALE, sequence, session.firstKept());
    }
    if (sequence > session.next) {
      return SimResponse.refused(Code.OUT_OF_ORDER, sequence, session.next);
    }
    return session.kept.size() < window
        ? null
        : SimResponse.refused(Code.WINDOW_EXCEEDED, session.kept.size() + 1, window);
  }

  private SimResponse expire(ExpireSession expire) {
    Session session = sessions.get(expire.getSession());
    if (session == null || session.lastIndex > expire.getLastIndex()) {
      return SimResponse.of(Kind.NOT_EXPIRED, expire.getSession(), 0);
    }
    sessions.remove(session.id);
    expired.add(session.id);
    return SimResponse.of(Kind.EXPIRED, session.id, 0);
  }

  private SimResponse setTtl(long millis) {
    ttlMillis = millis == 0 ? ttlMillis : millis;
    return SimResponse.of(Kind.CONFIGURED, ttlMillis, 0);
  }

  private BatchResult execute(ByteString encoded, List<Integer> denied, String principal) {
    BatchResult result = store.execute(parse(encoded).getOperationList(), denied, principal);
    executedAt.put(result.getVersion(), index);
    return result;
  }

  private static Operations parse(ByteString encoded) {
    try {
      return Operations.parseFrom(encoded);
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError("the simulation's own operations can't be read", e);
    }
  }

  /**
   * Returns the index of the entry that executed the batch whose first operation has this version.
   */
  long executedAt(long ofVersion) {
    return executedAt.getOrDefault(ofVersion, 0L);
  }

  /** Returns all keys with their values. */
  Map<ByteString, ModelStore.Versioned> values() {
    return store.values();
  }

  /** Returns the total size of the keys and values, in bytes. */
  long bytes() {
    long bytes = 0;
    for (Map.Entry<ByteString, ModelStore.Versioned> entry : store.values().entrySet()) {
      bytes += entry.getKey().size() + entry.getValue().value().size();
    }
    return bytes;
  }

  int sessions() {
    return sessions.size();
  }

  boolean isOpen(long session) {
    return sessions.containsKey(session);
  }

  /** Returns whether the session expired, as opposed to being closed by its client. */
  boolean hasExpired(long session) {
    return expired.contains(session);
  }

  /** Returns how many replies are kept for a session; 0 if there is no such session. */
  int kept(long session) {
    Session known = sessions.get(session);
    return known == null ? 0 : known.kept.size();
  }
}
