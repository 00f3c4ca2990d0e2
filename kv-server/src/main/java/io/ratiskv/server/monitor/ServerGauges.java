package io.ratiskv.server.monitor;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot.InfoDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricMetadata;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.ratis.server.RaftHealth;
import io.ratiskv.ratis.server.RaftStatus;
import io.ratiskv.service.client.OpenSessions;
import io.ratiskv.service.client.Scans;
import io.ratiskv.service.client.Watches;
import io.ratiskv.service.commit.Committer;
import io.ratiskv.service.commit.FleetLimits;
import io.ratiskv.service.commit.ServiceLimits;
import io.ratiskv.service.security.AccessRules;
import io.ratiskv.service.security.Credentials;
import io.ratiskv.service.security.Security;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.OperationCounts;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.EngineStatus;
import io.ratiskv.statemachine.snapshot.SnapshotCounts;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Collects the metrics that are computed on demand, when Prometheus scrapes the server.
 *
 * @param security the server's certificates; null for plaintext
 */
public record ServerGauges(
    StatusReport server,
    ServiceLimits limits,
    FleetLimits fleet,
    OpenSessions sessions,
    Scans scans,
    Watches watches,
    @Nullable Security security)
    implements MultiCollector {
  private static final List<ServerStatus.Role> ROLES =
      List.of(
          ServerStatus.Role.LEADER,
          ServerStatus.Role.FOLLOWER,
          ServerStatus.Role.CANDIDATE,
          ServerStatus.Role.LISTENER);

  @Override
  public MetricSnapshots collect() {
    Values out = new Values();
    out.addInfo(
        "ratiskv_server",
        "The cluster's name and the server's id.",
        Labels.of("cluster", server.identity().cluster(), "server", server.identity().server()));
    out.addInfo("ratiskv_build", "The server's release.", Labels.of("release", ServerRelease.NAME));
    out.add(
        "ratiskv_backup_last_timestamp_seconds",
        "When this server last sent a complete backup, since the epoch; 0: never.",
        server.lastBackup().millis() / 1e3);
    raft(out, server.raft().status());
    state(out, server.raft().state());
    requests(out, server.committer().load());
    streams(out);
    files(out, server.disk().sizes(), server.raft().snapshotCounts());
    engine(out, server.disk().sizes());
    return new MetricSnapshots(out.all);
  }

  private void raft(Values out, RaftStatus raft) {
    RaftHealth.Progress progress = server.health().progress();
    Map<Labels, Number> roles = new LinkedHashMap<>();
    for (ServerStatus.Role role : ROLES) {
      roles.put(Labels.of("role", label(role)), role == raft.role() ? 1 : 0);
    }
    out.add("ratiskv_role", "1 for the server's role in Raft, 0 for the others.", roles);
    out.add("ratiskv_has_leader", "1 if the server knows a leader.", raft.leader() == null ? 0 : 1);
    out.add(
        "ratiskv_ready", "1 if /readyz returns 200.", server.readiness(raft, "").isReady() ? 1 : 0);
    out.add(
        "ratiskv_apply_delay_seconds",
        "How long a log entry that this server knows of has been waiting to be applied here.",
        progress.delay().toMillis() / 1e3);
    out.add(
        "ratiskv_quorum_round_trip_seconds",
        "The network round-trip time from the leader to a quorum; 0 on other servers.",
        server.raft().roundTripNanos() / 1e9);
    out.add(
        "ratiskv_member",
        "1 if the server is a voting member; 0 while it is being added.",
        raft.votes() ? 1 : 0);
    out.add(
        "ratiskv_members",
        "The number of voting members, as this server knows them.",
        server.raft().size());
    out.add("ratiskv_term", "Raft's term.", raft.term());
    out.add(
        "ratiskv_commit_index",
        "The last log index that the server knows to be committed.",
        raft.committed());
    out.add("ratiskv_applied_index", "The last applied log index.", raft.applied());
    out.add(
        "ratiskv_lag_entries",
        "Log entries that the leader has committed and this server has not applied.",
        raft.lag());
    out.add(
        "ratiskv_snapshot_index",
        "The log index of the newest snapshot; -1: none.",
        raft.snapshot());
    LongSteps.Report step = server.raft().longStep();
    out.add(
        "ratiskv_step_done_bytes",
        "The progress of the current long step, such as receiving a snapshot; 0: none.",
        step == null ? 0 : step.doneBytes());
  }

  private void state(Values out, KvState state) {
    Map<Labels, Number> operations = new LinkedHashMap<>();
    for (OperationCounts.Kind kind : OperationCounts.Kind.values()) {
      operations.put(
          Labels.of("kind", label(kind), "outcome", "applied"), state.operations().executed(kind));
      operations.put(
          Labels.of("kind", label(kind), "outcome", "refused"), state.operations().refused(kind));
    }
    out.add(
        "ratiskv_operations_total",
        "Write operations that this server applied or rejected; every server applies all.",
        operations);
    out.add("ratiskv_keys", "Keys in the store.", state.keys());
    out.add("ratiskv_store_bytes", "Bytes of all keys and values.", state.bytes());
    out.addLimited(
        "ratiskv_data_bytes",
        "Size of the data in bytes, including the overhead per key.",
        state.dataBytes(),
        server.committer().dataLimit().configuredBytes());
    out.add(
        "ratiskv_store_full",
        "1 if the data is at 99 % of max-data, or the last rejected write would still not fit.",
        server.isStoreFull() ? 1 : 0);
    out.add("ratiskv_feature_level", "The cluster's feature level.", state.featureLevel());
    out.addLimited("ratiskv_leases", "Open leases.", state.leases(), Limits.MAX_LEASES);
    out.add("ratiskv_expiring_keys", "Keys with a TTL or a lease.", state.expiringKeys());
    out.add("ratiskv_expired_keys_total", "Expired keys.", state.expiredKeys());
    out.add(
        "ratiskv_duplicates_total",
        "Retried batches that were deduplicated by the session table.",
        state.duplicates());
    int maxSessions = fleet.sessions();
    out.addLimited("ratiskv_sessions", "Open sessions.", state.sessions(), maxSessions);
    out.add("ratiskv_sessions_expired_total", "Expired sessions.", state.expired());
    out.add(
        "ratiskv_history_bytes",
        "Memory of the latest changes, which are kept for watches.",
        state.history().bytes());
  }

  private void requests(Values out, Committer.Load load) {
    out.addLimited(
        "ratiskv_pending_requests",
        "Requests that await a response.",
        load.requests(),
        limits.pendingRequests());
    out.addLimited(
        "ratiskv_pending_bytes",
        "Bytes of the pending requests.",
        load.bytes(),
        limits.pendingBytes());
    out.add(
        "ratiskv_waiting_requests",
        "Pending requests that are not in a log entry yet.",
        load.waiting());
    out.addLimited(
        "ratiskv_entries_in_flight",
        "Log entries that are submitted and not applied.",
        load.entries(),
        limits.entriesInFlight());
  }

  private void streams(Values out) {
    out.add("ratiskv_streams", "Connected client streams with a session.", sessions.count());
    out.addLimited(
        "ratiskv_scans", "Scans that are not completely sent yet.", scans.open(), limits.scans());
    out.add("ratiskv_scan_entries_total", "Entries sent by scans.", scans.entries());
    out.add(
        "ratiskv_scan_timeouts_total",
        "Scans that were aborted because their client stopped reading.",
        scans.timeouts());
    out.addLimited(
        "ratiskv_read_views",
        "Open read views of KvClient.read.",
        scans.openViews(),
        limits.scans());
    out.add(
        "ratiskv_read_views_waiting",
        "Calls of KvClient.read that wait for a read view, because the limit is reached.",
        scans.waitingViews());
    int maxWatches = fleet.scale(limits.watches());
    out.addLimited("ratiskv_watches", "Open watches.", watches.open(), maxWatches);
    out.add("ratiskv_watch_changes_total", "Changes sent to watches.", watches.changes());
    out.add(
        "ratiskv_watch_restarts_total",
        "Watches that were resynchronized because the change history was too short.",
        watches.restarts());
    out.add(
        "ratiskv_certificate_expires_timestamp_seconds",
        "When the certificate chain of a port expires, since the epoch; +Inf: plain text.",
        Map.of(
            Labels.of("port", "clients"), expiry(security == null ? null : security.clients()),
            Labels.of("port", "servers"), expiry(security == null ? null : security.peers())));
    out.add(
        "ratiskv_certificate_reload_failed",
        "1 if the certificate files of a port have changed, and are unusable.",
        Map.of(
            Labels.of("port", "clients"), failed(security == null ? null : security.clients()),
            Labels.of("port", "servers"), failed(security == null ? null : security.peers())));
    out.add(
        "ratiskv_access_rules_digest",
        "A hash of the access rules in effect, which must be equal on all servers.",
        (security == null ? AccessRules.OPEN : security.rules()).digest());
    out.add(
        "ratiskv_access_rules_reload_failed",
        "1 if the rules file is invalid, so that an earlier version is still in effect.",
        security != null && security.hasRulesReloadFailed() ? 1 : 0);
  }

  private static int failed(@Nullable Credentials shown) {
    return shown != null && shown.hasReloadFailed() ? 1 : 0;
  }

  private static double expiry(@Nullable Credentials shown) {
    return shown == null ? Double.POSITIVE_INFINITY : shown.validUntil().toEpochMilli() / 1e3;
  }

  private static void files(Values out, DiskUsage.Sizes disk, SnapshotCounts snapshots) {
    out.add(
        "ratiskv_log_bytes",
        "Size of the Raft log on disk, preallocated space included.",
        disk.log());
    out.add(
        "ratiskv_disk_free_bytes",
        "Free space on the disk that holds the server's data.",
        disk.free());
    out.add(
        "ratiskv_snapshot_bytes",
        "Size of the newest snapshot, which is the database with the rocksdb engine.",
        disk.engine().diskBytes());
    out.add(
        "ratiskv_snapshots_total",
        "Snapshots that this server took or failed to take.",
        Map.of(
            Labels.of("outcome", "taken"), snapshots.taken(),
            Labels.of("outcome", "failed"), snapshots.failed()));
    out.add(
        "ratiskv_snapshots_seconds_total",
        "Time spent on taking snapshots.",
        snapshots.nanos() / 1e9);
    out.add(
        "ratiskv_snapshot_last_timestamp_seconds",
        "When this server last took a snapshot, since the epoch; 0: not since its start.",
        snapshots.lastMillis() / 1e3);
  }

  private static void engine(Values out, DiskUsage.Sizes disk) {
    EngineStatus engine = disk.engine();
    Map<Labels, Number> engines = new LinkedHashMap<>();
    for (StorageConfig.Engine each : StorageConfig.Engine.values()) {
      engines.put(Labels.of("engine", label(each)), each == engine.engine() ? 1 : 0);
    }
    out.add("ratiskv_engine", "1 for the server's storage engine, 0 for the other.", engines);
    out.add(
        "ratiskv_disk_low",
        "1 if the disk is nearly full. With the rocksdb engine, the leader then rejects growth.",
        disk.isLow() ? 1 : 0);
    out.add(
        "ratiskv_disk_cache_reads_total",
        "Data blocks that the rocksdb engine found in its cache, or read from a file.",
        Map.of(
            Labels.of("outcome", "hit"), engine.database().cacheHits(),
            Labels.of("outcome", "miss"), engine.database().cacheMisses()));
    out.add(
        "ratiskv_write_stall_seconds_total",
        "Time that apply waited for a seal, and that seals waited for the database's compactions.",
        Map.of(
            Labels.of("cause", "seal"), engine.sealWaitNanos() / 1e9,
            Labels.of("cause", "compaction"), engine.database().stallMicros() / 1e6));
  }

  private static String label(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }

  private static final class Values {
    private static final String TOTAL = "_total";

    final List<MetricSnapshot> all = new ArrayList<>();

    void add(String name, String help, Number value) {
      add(name, help, Map.of(Labels.EMPTY, value));
    }

    /** Adds a metric with the suffix "_info", whose content is its labels. */
    void addInfo(String name, String help, Labels labels) {
      all.add(
          new InfoSnapshot(
              new MetricMetadata(name, help), List.of(new InfoDataPointSnapshot(labels))));
    }

    /** Adds a gauge, and a second gauge for its limit. */
    void addLimited(String name, String help, Number value, Number limit) {
      add(name, help, value);
      add(name + "_limit", "The limit of " + name + ".", limit);
    }

    /** Adds a counter if the name ends with "_total", otherwise a gauge. */
    void add(String name, String help, Map<Labels, ? extends Number> values) {
      if (name.endsWith(TOTAL)) {
        List<CounterDataPointSnapshot> points = new ArrayList<>();
        values.forEach((labels, value) ->
            points.add(new CounterDataPointSnapshot(value.doubleValue(), labels, null, 0)));
        // The library appends the suffix.
        String stem = name.substring(0, name.length() - TOTAL.length());
        all.add(new CounterSnapshot(new MetricMetadata(stem, help), points));
      } else {
        List<GaugeDataPointSnapshot> points = new ArrayList<>();
        values.forEach((labels, value) ->
            points.add(new GaugeDataPointSnapshot(value.doubleValue(), labels, null)));
        all.add(new GaugeSnapshot(new MetricMetadata(name, help), points));
      }
    }
  }
}
