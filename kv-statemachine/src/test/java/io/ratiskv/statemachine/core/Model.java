package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.TextFormat;
import org.jspecify.annotations.Nullable;

/**
 * A minimal reference implementation of the replicated state. It shares no code with the
 * implementation under test, and its replies are strings.
 */
public final class Model {
  private static final int WINDOW = 8;

  /** A batch and its stored reply, for retries. The writes are null if the batch was fenced. */
  private record Done(@Nullable List<Operation> writes, String result) {}

  private static final class Session {
    final String principal;
    final String nonce;
    long next = 1;
    long lastIndex;
    final TreeMap<Long, Done> unanswered = new TreeMap<>();

    /** The reply that a fence gets, by sequence number. */
    final TreeMap<Long, String> past = new TreeMap<>();

    Session(String principal, String nonce) {
      this.principal = principal;
      this.nonce = nonce;
    }
  }

  private final TreeMap<Long, Session> sessions = new TreeMap<>();
  private long opened;
  private final ModelStore store = new ModelStore();

  String open(long index, String principal, String nonce) {
    for (Map.Entry<Long, Session> known : sessions.entrySet()) {
      if (known.getValue().principal.equals(principal) && known.getValue().nonce.equals(nonce)) {
        known.getValue().lastIndex = index;
        return "opened " + known.getKey();
      }
    }
    opened++;
    Session session = new Session(principal, nonce);
    session.lastIndex = index;
    sessions.put(opened, session);
    return "opened " + opened;
  }

  String close(String principal, long id) {
    Session session = sessions.get(id);
    if (session != null && !session.principal.equals(principal)) {
      return "refused DENIED 0 0";
    }
    sessions.remove(id);
    return "closed " + id;
  }

  String batch(
      long index,
      String principal,
      long id,
      long sequence,
      long first,
      List<Operation> writes,
      Set<Integer> denied) {
    Session session = sessions.get(id);
    if (session == null) {
      return "refused SESSION_EXPIRED 0 0";
    }
    if (!session.principal.equals(principal)) {
      return "refused DENIED 0 0";
    }
    session.lastIndex = index;
    session.unanswered.headMap(first).clear();
    Done before = session.unanswered.get(sequence);
    if (before != null && before.writes == null) {
      return "refused FENCED " + sequence + " " + session.next;
    }
    if (before != null) {
      return before.writes.equals(writes)
          ? "applied " + id + " " + sequence + " again: " + before.result
          : "refused SEQUENCE_REUSED " + sequence + " " + session.next;
    }
    if (sequence < session.next) {
      long kept = session.unanswered.isEmpty() ? session.next : session.unanswered.firstKey();
      return "refused STALE " + sequence + " " + kept;
    }
    if (sequence > session.next) {
      return "refused OUT_OF_ORDER " + sequence + " " + session.next;
    }
    if (session.unanswered.size() >= WINDOW) {
      return "refused WINDOW_EXCEEDED " + (session.unanswered.size() + 1) + " " + WINDOW;
    }
    BatchResult executed = store.execute(writes, denied, principal);
    String result = words(executed);
    session.unanswered.put(sequence, new Done(writes, result));
    String remembered = words(ModelStore.shortened(executed));
    session.past.put(sequence, "applied " + id + " " + sequence + " again: " + remembered);
    session.next++;
    return "applied " + id + " " + sequence + " now: " + result;
  }

  String fence(long index, String principal, long id, long sequence, long first) {
    Session session = sessions.get(id);
    if (session == null) {
      return "refused SESSION_EXPIRED 0 0";
    }
    if (!session.principal.equals(principal)) {
      return "refused DENIED 0 0";
    }
    session.lastIndex = index;
    session.unanswered.headMap(first).clear();
    Done before = session.unanswered.get(sequence);
    if (before == null && sequence == session.next && session.unanswered.size() < 2 * WINDOW) {
      before = new Done(null, "");
      session.unanswered.put(sequence, before);
      session.past.put(sequence, "fenced " + id + " " + sequence);
      session.next++;
    }
    if (before != null) {
      return before.writes == null
          ? "fenced " + id + " " + sequence
          : "applied " + id + " " + sequence + " again: " + before.result;
    }
    String past = session.past.get(sequence);
    if (past != null) {
      return past;
    }
    return sequence > session.next
        ? "refused OUT_OF_ORDER " + sequence + " " + session.next
        : "refused WINDOW_EXCEEDED " + (2 * WINDOW + 1) + " " + 2 * WINDOW;
  }

  String expire(long id, long lastIndex) {
    Session session = sessions.get(id);
    boolean ends = session != null && session.lastIndex <= lastIndex;
    if (ends) {
      sessions.remove(id);
    }
    return "expired " + id + " " + ends;
  }

  /** Returns the index of the last entry that used a session; 0 if there is no such session. */
  long lastIndex(long id) {
    Session session = sessions.get(id);
    return session == null ? 0 : session.lastIndex;
  }

  /** Formats a result as text. */
  static String words(BatchResult result) {
    return TextFormat.printer().shortDebugString(result);
  }

  ModelStore store() {
    return store;
  }

  /** Returns the value of a key, with its version. */
  ModelStore.Versioned get(String key) {
    return store.get(ByteString.copyFromUtf8(key));
  }

  /** Returns the next sequence number of a session; 1 if there is no such session. */
  long next(long id) {
    Session session = sessions.get(id);
    return session == null ? 1 : session.next;
  }

  int sessions() {
    return sessions.size();
  }

  /** Returns the keys with their values and versions, in order. */
  List<String> entries() {
    List<String> entries = new ArrayList<>();
    store
        .values()
        .forEach((key, found) ->
            entries.add(entry(key.toStringUtf8(), found.value().toStringUtf8(), found.version())));
    return entries;
  }

  static String entry(String key, String value, long version) {
    return key + " = " + brief(value) + " of " + version;
  }

  /** Abbreviates a long string to its length, hash and first characters. */
  private static String brief(String text) {
    return text.length() <= 1_000
        ? text
        : text.length() + " characters, hash " + text.hashCode() + ", " + text.substring(0, 10);
  }
}
