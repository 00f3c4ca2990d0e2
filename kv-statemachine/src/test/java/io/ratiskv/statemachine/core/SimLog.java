package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.DigestCheck;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.statemachine.core.SimCoverage.Event;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The log of the cluster, as Raft keeps it: a leader appends, and uncommitted entries may be lost.
 * The model applies the committed entries, so the expected state at each index is known.
 */
final class SimLog {
  private final SimRun run;
  private final SimModel model = new SimModel();
  private final SimEffects effects;
  private final List<SimEntry> entries = new ArrayList<>();
  private final Map<Long, byte[]> snapshots = new TreeMap<>();
  private long commit;

  SimLog(SimRun run) {
    this.run = run;
    this.effects = new SimEffects(run, this, model);
  }

  /** Appends an entry with these requests. */
  void append(SimLeader origin, KvState.DigestAt digest, List<SimMessage> requests) {
    LogEntry.Builder entry = LogEntry.newBuilder().setFeatureLevel(FeatureLevel.NEWEST);
    origin.stamp(entry);
    for (SimMessage request : requests) {
      entry.addCommands(request.command());
    }
    if (digest.index() > 0) {
      entry.setCheck(DigestCheck.newBuilder().setIndex(digest.index()).setDigest(digest.digest()));
    }
    add(
        new SimEntry(
            last() + 1,
            origin.term(),
            entry.build().toByteArray(),
            requests,
            origin,
            entry.getTerm(),
            entry.getTimeMillis(),
            run.millis()));
  }

  /** Appends an internal Raft entry. */
  void appendInternal(long term) {
    add(new SimEntry(last() + 1, term, null, List.of(), null, 0, 0, run.millis()));
  }

  private void add(SimEntry entry) {
    entries.add(entry);
    run.say(() -> "log " + entry.index + ": " + words(entry));
  }

  private static String words(SimEntry entry) {
    if (entry.bytes == null) {
      return "Raft's own";
    }
    StringBuilder words = new StringBuilder();
    for (Command command : entry.commands) {
      words.append("\n        ").append(SimMessage.words(command));
    }
    return words.toString();
  }

  /** Commits up to {@code index}. */
  void commit(long index) {
    while (commit < index) {
      commit++;
      SimEntry entry = entry(commit);
      model.advance(entry).forEach(cause -> checkExpiry(entry, cause));
      List<SimResponse> responses = model.apply(commit, entry.commands);
      entry.committed(
          new SimEntry.Effect(responses, model.sessions(), model.values().size(), model.bytes()));
      effects.count(entry, responses);
    }
    run.say(() -> "committed up to " + commit);
  }

  /**
   * Checks that a key did not expire early: its TTL, or that of its lease, must have elapsed in
   * simulated time since the client created the operation.
   */
  private void checkExpiry(SimEntry entry, Operation cause) {
    run.count(cause.getLease() == 0 ? Event.KEY_EXPIRED : Event.LEASE_EXPIRED);
    long elapsed = entry.madeMillis - SimHistory.madeMillis(cause);
    run.require(
        elapsed >= cause.getMillis(),
        () -> "expired early, after " + elapsed + " ms, by entry " + entry.index + ": " + cause);
  }

  /** Discards the entries above {@code index}, which must be the commit index or higher. */
  List<SimEntry> truncate(long index) {
    List<SimEntry> tail = entries.subList((int) index, entries.size());
    List<SimEntry> lost = List.copyOf(tail);
    tail.clear();
    if (!lost.isEmpty()) {
      run.say(() -> "lost all entries above " + index);
    }
    return lost;
  }

  SimEntry entry(long index) {
    return entries.get((int) (index - 1));
  }

  long last() {
    return entries.size();
  }

  long commit() {
    return commit;
  }

  SimModel model() {
    return model;
  }

  /** Compares the effects of an entry on a replica with the model and with the other replicas. */
  void check(SimEntry entry, List<SimResponse> responses, KvState state) {
    SimEntry.Effect effect = entry.effect();
    run.require(
        responses.equals(effect.responses()),
        () -> "entry " + entry.index + ": replied " + responses + ", model " + effect.responses());
    run.require(
        state.sessions() == effect.sessions()
            && state.keys() == effect.keys()
            && state.bytes() == effect.bytes(),
        () ->
            String.format(
                "entry %d: %d sessions, %d keys, %d bytes; model %s",
                entry.index, state.sessions(), state.keys(), state.bytes(), effect));
    KvState.DigestAt digest = state.digest();
    run.require(
        digest.index() == entry.index && entry.hasDigest(digest.digest()),
        () -> "entry " + entry.index + ": another digest than before");
  }

  /** Checks that all replicas take equal snapshots at an index. */
  void checkSnapshot(long index, byte[] bytes) {
    byte @Nullable [] before = snapshots.putIfAbsent(index, bytes);
    if (before != null) {
      run.count(Event.SNAPSHOT_SEEN_TWICE);
      run.require(Arrays.equals(before, bytes), () -> "snapshots of " + index + " differ");
    }
  }

  /** Returns all snapshots by log index. */
  Map<Long, byte[]> snapshots() {
    return snapshots;
  }
}
