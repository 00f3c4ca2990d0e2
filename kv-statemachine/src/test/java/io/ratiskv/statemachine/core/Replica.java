package io.ratiskv.statemachine.core;

import io.ratiskv.statemachine.core.decode.ReplayRules;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Frozen;
import io.ratiskv.statemachine.core.map.Value;
import io.ratiskv.statemachine.core.snapshot.Sections;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** A state to which a test applies the entries of a log, starting at index 1. */
public final class Replica {
  public static final long TERM = 3;

  private final KvState state;
  private long index;

  private Replica(KvState state, long index) {
    this.state = state;
    this.index = index;
  }

  public static Replica empty() {
    return new Replica(KvState.empty(), 0);
  }

  /** Creates an empty replica at the feature level that supports leases and TTLs. */
  public static Replica withExpiry() {
    return new Replica(KvState.empty(0, ReplayRules.EXPIRY), 0);
  }

  public static Replica of(KvState state, long index) {
    return new Replica(state, index);
  }

  public static Replica restored(byte[] snapshot) throws IOException {
    SnapshotReader.Loaded loaded = Sections.load("test.snapshot", snapshot);
    return new Replica(loaded.state(), loaded.index());
  }

  /** Applies the next entry, with these commands. */
  public List<Reply> apply(io.ratiskv.protocol.v1.Command... commands) {
    return apply(Entries.entry(commands));
  }

  /** Applies the next entry and returns the replies in the order of their commands. */
  public List<Reply> apply(byte[] entry) {
    index++;
    List<Reply> replies = new ArrayList<>();
    state.apply(
        TERM,
        index,
        entry,
        new EntryListener() {
          @Override
          public void started(KvState started) {}

          @Override
          public void replied(KvState replying, int position, Reply reply) {
            if (position != replies.size()) {
              throw new AssertionError("a reply to " + position + " after " + replies.size());
            }
            replies.add(reply);
          }
        });
    return replies;
  }

  /** Applies the next entry, with one command, and returns its reply. */
  public Reply applyOne(io.ratiskv.protocol.v1.Command command) {
    return apply(command).get(0);
  }

  /** Applies an empty entry that advances the cluster time. */
  public Replica tick(long millis) {
    apply(Entries.at(millis));
    return this;
  }

  /** Opens a session and returns its id. */
  public long openSession(String principal, String nonce) {
    if (applyOne(Entries.open(principal, nonce)) instanceof Reply.Opened opened) {
      return opened.session();
    }
    throw new AssertionError("not opened");
  }

  /** Applies empty entries up to and including index {@code last}. */
  Replica skipTo(long last) {
    while (index < last) {
      apply(Entries.barrier());
    }
    return this;
  }

  public byte[] snapshot() {
    SnapshotView view = state.view(TERM, index);
    return write(view);
  }

  public static byte[] write(SnapshotView view) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try {
      SnapshotWriter.write(view, out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return out.toByteArray();
  }

  /** Returns the value of {@code key} as text; "absent" if there is none. */
  public String value(String key) {
    Value found = state.get(Bytes.utf8(key));
    return found == null ? "absent" : found.toByteString().toStringUtf8();
  }

  /** Returns the length of the value of {@code key}; -1 if there is none. */
  public int length(String key) {
    Value found = state.get(Bytes.utf8(key));
    return found == null ? -1 : found.length();
  }

  /**
   * Returns all keys with their values and versions, in order, in the format of the {@link Model}.
   */
  public List<String> entries() {
    List<String> entries = new ArrayList<>();
    Frozen.forEach(
        state.view(TERM, index).values(),
        (key, value) ->
            entries.add(
                Model.entry(
                    new String(key.array(), StandardCharsets.UTF_8),
                    value.toByteString().toStringUtf8(),
                    value.version())));
    return entries;
  }

  public KvState state() {
    return state;
  }

  public long index() {
    return index;
  }

  long digest() {
    return state.digest().digest();
  }
}
