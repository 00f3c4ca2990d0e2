package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.statemachine.core.SimCoverage.Event;
import io.ratiskv.statemachine.core.disk.DiskReplica;
import io.ratiskv.statemachine.core.disk.DiskState;
import io.ratiskv.statemachine.core.snapshot.Sections;
import io.ratiskv.statemachine.core.snapshot.SnapshotExport;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One server's state. It applies the log at its own pace, crashes, and restarts from a snapshot.
 */
final class SimReplica implements EntryListener {
  /** Where the current state came from. */
  private enum Origin {
    NOTHING,
    OWN_SNAPSHOT,
    INSTALLED
  }

  private final SimRun run;
  private final int id;
  private final SimLog log;

  private KvState state;

  /** The disk engine, which the server with id 1 uses; null for the others. */
  private @Nullable DiskState engine;

  /** The disk engine's seal that belongs to {@link #view}. */
  private DiskState.@Nullable Seal seal;

  private long applied;

  /** The simulated time when the last entry was applied. */
  private long appliedMillis;

  private Origin origin = Origin.NOTHING;

  /** The version of the snapshot from which the current state was loaded. */
  private long restoredVersion;

  private int incarnation;
  private boolean up = true;

  /** The newest snapshot on disk. */
  private byte @Nullable [] disk;

  private long diskIndex;

  /** A snapshot that was started but is not written yet. */
  private @Nullable SnapshotView view;

  /** The clock from this server's last term as leader; null if there is none. */
  private @Nullable SimClock clock;

  private final List<Reply> replies = new ArrayList<>();

  SimReplica(SimRun run, int id, SimLog log) {
    this.run = run;
    this.id = id;
    this.log = log;
    this.state = inEngine(KvState.empty());
  }

  /** Returns a loaded state as this server's engine holds it. */
  private KvState inEngine(KvState loaded) {
    if (id != 1) {
      return loaded;
    }
    try {
      engine =
          DiskReplica.imported(Replica.write(loaded.view(Long.MAX_VALUE, Long.MAX_VALUE))).disk();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return engine.loaded().state();
  }

  /** Returns this server's estimate of the cluster time. */
  long clusterMillis() {
    return state.timeMillis() + run.millis() - appliedMillis;
  }

  /** Applies the next committed entry. */
  void applyNext() {
    SimEntry entry = log.entry(applied + 1);
    applied++;
    if (entry.bytes == null) {
      return;
    }
    replies.clear();
    appliedMillis = run.millis();
    state.apply(entry.term, entry.index, entry.bytes, this);
    List<SimResponse> responses = replies.stream().map(SimResponse::of).toList();
    log.check(entry, responses, state);
    boolean own = entry.origin != null && entry.origin.replica() == this;
    responses.forEach(response -> count(response, own));
    if (own) {
      entry.origin.applied(entry, replies);
    }
  }

  @Override
  public void started(KvState started) {
    run.require(replies.isEmpty(), () -> "an entry that starts twice");
  }

  @Override
  public void replied(KvState replying, int position, Reply reply) {
    run.require(position == replies.size(), () -> "reply " + position + " out of order");
    replies.add(reply);
  }

  /** Counts the replies that needed sessions restored from a snapshot. */
  private void count(SimResponse response, boolean own) {
    if (origin == Origin.NOTHING) {
      return;
    }
    if (response.code() == Code.FENCED) {
      run.count(Event.FENCED_AFTER_RESTORE);
    }
    if (response.kind() != SimResponse.Kind.DUPLICATE) {
      return;
    }
    long version = SimEffects.version(response);
    if (version == 0 || version > restoredVersion) {
      return;
    }
    if (origin == Origin.OWN_SNAPSHOT) {
      run.count(Event.DUPLICATE_AFTER_RESTART_FROM_SNAPSHOT);
    } else {
      run.count(Event.DUPLICATE_AFTER_INSTALL);
      if (own) {
        run.count(Event.DUPLICATE_AFTER_INSTALL_ON_LEADER);
      }
    }
  }

  void crash() {
    run.say(() -> this + " crashes");
    run.count(Event.CRASH);
    if (applied < log.commit()) {
      run.count(Event.CRASH_WITH_ENTRIES_TO_APPLY);
    }
    if (view != null) {
      run.count(Event.CRASH_DURING_SNAPSHOT);
    }
    up = false;
    view = null;
  }

  void restart() {
    incarnation++;
    appliedMillis = run.millis();
    clock = null;
    up = true;
    if (disk == null) {
      run.count(Event.RESTART_FROM_NOTHING);
      state = inEngine(KvState.empty());
      applied = 0;
      origin = Origin.NOTHING;
    } else {
      run.count(Event.RESTART_FROM_SNAPSHOT);
      restore(disk, Origin.OWN_SNAPSHOT);
    }
    run.say(() -> this + " starts again");
  }

  /** Installs the snapshot of another server, if it is ahead. */
  void install(SimReplica from) {
    if (from.disk != null && from.diskIndex > applied) {
      run.count(Event.SNAPSHOT_INSTALLED);
      closeView();
      disk = from.disk;
      restore(disk, Origin.INSTALLED);
      diskIndex = applied;
      run.say(() -> this + " has the snapshot of " + from);
    }
  }

  private void restore(byte[] snapshot, Origin by) {
    SnapshotReader.Loaded loaded = load(snapshot);
    run.require(
        loaded.term() == log.entry(loaded.index()).term, () -> "a snapshot of another term");
    state = inEngine(loaded.state());
    appliedMillis = run.millis();
    applied = loaded.index();
    restoredVersion = state.version();
    origin = by;
  }

  static SnapshotReader.Loaded load(byte[] snapshot) {
    try {
      return Sections.load("simulated", snapshot);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Simulates the loss of this server's disk. */
  void wipe() {
    run.say(() -> this + " loses its snapshots");
    disk = null;
    diskIndex = 0;
  }

  void beginSnapshot() {
    if (view != null || applied == 0) {
      return;
    }
    run.say(() -> this + " begins a snapshot");
    if (log.entry(applied).bytes == null) {
      run.count(Event.SNAPSHOT_ON_RAFTS_OWN_ENTRY);
    }
    view = state.view(log.entry(applied).term, applied);
    seal = engine == null ? null : engine.seal(view.term(), applied);
    for (Session session : view.sessions()) {
      run.require(
          session.replies().size() <= Limits.SESSION_FENCE_WINDOW,
          () -> session.replies().size() + " replies are kept for session " + session.id());
    }
  }

  /** Writes the snapshot that was started, even if entries may have been applied since. */
  void writeSnapshot() {
    SnapshotView begun = view;
    if (begun == null) {
      return;
    }
    if (begun.index() < applied) {
      run.count(Event.SNAPSHOT_WRITTEN_LATE);
    }
    byte[] bytes = engine == null ? Replica.write(begun) : finishSeal();
    log.checkSnapshot(begun.index(), bytes);
    disk = bytes;
    diskIndex = begun.index();
    closeView();
    run.say(() -> this + " has written its snapshot of " + diskIndex);
  }

  private byte[] finishSeal() {
    try {
      seal.write();
      seal.finish();
      try (SnapshotExport export = engine.export()) {
        return export.readAllBytes();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void closeView() {
    view = null;
  }

  @Nullable SimClock clock() {
    return clock;
  }

  /** Keeps the clock of a leadership that has ended, as a source of stale readings. */
  void keep(@Nullable SimClock ofLeadership) {
    clock = ofLeadership;
  }

  KvState.DigestAt digest() {
    return state.digest();
  }

  KvState state() {
    return state;
  }

  long applied() {
    return applied;
  }

  /** Returns how often the server was restarted. */
  int incarnation() {
    return incarnation;
  }

  boolean isUp() {
    return up;
  }

  int id() {
    return id;
  }

  @Override
  public String toString() {
    return "server " + id + " at " + applied;
  }
}
