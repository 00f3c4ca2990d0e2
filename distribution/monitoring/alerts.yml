# Alert rules for Prometheus. What each means and what to do: docs/monitoring.md.
groups:
  - name: ratis-kv
    rules:
      - alert: RatisKvNoLeader
        expr: sum by (job) (ratiskv_role{role="leader"}) < 1
        for: 15s
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }}: no leader; reads and writes fail"
      - alert: RatisKvServerDown
        expr: up{job=~"ratis-kv.*"} == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} is not responding"
      - alert: RatisKvMemberMissing
        # A pod that leaves service discovery has no "up" series. The delay covers its replacement.
        expr: >-
          max by (job) (ratiskv_members and on (job, instance) ratiskv_role{role="leader"} == 1)
          - count by (job) (up) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }}: Prometheus has no target for {{ $value }} of the members"
      - alert: RatisKvClusterMissing
        # Remembers each cluster for a day. After that, it fires only if Prometheus sees no cluster at all.
        expr: >-
          (count by (job) (count_over_time(ratiskv_ready[1d])) unless on (job) ratiskv_ready)
          or absent_over_time(ratiskv_ready[1d])
        for: 2m
        labels: {severity: page}
        annotations:
          summary: '{{ or $labels.job "Ratis KV" }}: no server reports metrics'
      - alert: RatisKvNotReady
        # A joining or rejoining server has 30 minutes to catch up, as long as it makes progress.
        expr: >-
          ratiskv_ready == 0
          unless (
            (ratiskv_member == 0 unless (ratiskv_member offset 30m == 0 and max_over_time(ratiskv_member[30m]) == 0))
            and ((ratiskv_step_done_bytes > 0) != ratiskv_step_done_bytes offset 1m
              or ratiskv_applied_index > ratiskv_applied_index offset 1m))
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} is not ready: no leader, stalled, far behind, or joining"
      - alert: RatisKvStalled
        # A joining server applies nothing until it has loaded its snapshot. RatisKvNotReady covers it.
        expr: ratiskv_apply_delay_seconds > 5 unless ratiskv_member == 0
        for: 15s
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: commits or replication have been stalled for {{ $value }} s"
      - alert: RatisKvLag
        expr: ratiskv_lag_entries > 1000
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} log entries behind"
      - alert: RatisKvElections
        # A rejoining server reports term 0 until it hears from the leader.
        expr: ratiskv_term - min_over_time((ratiskv_term > 0)[15m:15s]) > 5
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: frequent leader elections"
      - alert: RatisKvOverloaded
        expr: sum by (job) (rate(ratiskv_requests_total{outcome="overloaded"}[5m])) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }} is overloaded and rejects requests"
          description: "Run kv top to find the busiest clients and keys; see docs/troubleshooting.md#it-is-slow"
      - alert: RatisKvSlowDisk
        expr: histogram_quantile(0.99, sum by (le, job, instance) (rate(ratis_log_worker_sync_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: the 99th percentile of fsync latency is {{ $value }} s"
      - alert: RatisKvDiskFull
        # The memory engine needs space for further snapshots; the rocksdb engine for one that it receives.
        expr: >-
          (ratiskv_disk_free_bytes < 3 * (ratiskv_log_bytes + ratiskv_snapshot_bytes)
          unless on (job, instance) ratiskv_engine{engine="rocksdb"} == 1)
          or ratiskv_disk_free_bytes < ratiskv_log_bytes + ratiskv_snapshot_bytes
          or ratiskv_disk_free_bytes < 2e9
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} bytes left for its log and snapshots"
      - alert: RatisKvDiskLow
        expr: ratiskv_disk_low == 1
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: the disk is nearly full; the server may reject writes or exit"
      - alert: RatisKvWriteStalls
        expr: rate(ratiskv_write_stall_seconds_total{cause="seal"}[5m]) > 0.1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: writes wait for the database for {{ $value | humanizePercentage }} of the time"
          description: "Run kv top to find the busiest clients and keys; see docs/troubleshooting.md#it-is-slow"
      - alert: RatisKvHeap
        expr: ratiskv_data_bytes > 0.8 * ratiskv_data_bytes_limit
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: the store holds {{ $value }} bytes, over 80 % of max-data"
          description: "Run kv du to find the largest prefixes; see docs/troubleshooting.md#the-store-is-full"
      - alert: RatisKvHeapNearlyFull
        # The usage includes garbage, so it counts only if collections have not lowered it.
        expr: >-
          min_over_time(jvm_memory_used_bytes{job=~"ratis-kv.*", area="heap"}[10m]) > 0.85 * jvm_memory_max_bytes{area="heap"}
          and on (job, instance) increase(jvm_gc_collection_seconds_count[10m]) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: the heap stays over 85 % full despite garbage collections"
          description: "Raise -Xmx; see docs/troubleshooting.md#out-of-memory"
      - alert: RatisKvStoreFull
        expr: ratiskv_store_full == 1 and on (job, instance) ratiskv_role{role="leader"} == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }}: the store is full; writes beyond max-data are rejected"
          description: "Run kv du to find the largest prefixes; see docs/troubleshooting.md#the-store-is-full"
      - alert: RatisKvBackupOld
        # For daily backups. The range covers a server that sent the last one and is now down or replaced.
        expr: time() - max by (job) (max_over_time(ratiskv_backup_last_timestamp_seconds[25h])) > 25 * 3600
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }}: no backup in the last 26 hours"
      - alert: RatisKvContinuousBackupBehind
        # Silent in a cluster without a continuous backup. The range covers servers that report 0 again.
        expr: time() - (max by (job) (max_over_time(ratiskv_continuous_backup_timestamp_seconds[25h])) > 0) > 300
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }}: the continuous backup is over five minutes behind"
      - alert: RatisKvContinuousBackupGap
        expr: time() - (max by (job) (max_over_time(ratiskv_continuous_backup_gap_timestamp_seconds[25h])) > 0) < 24 * 3600
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }}: the continuous backup has a gap, and cannot restore the points in it"
      - alert: RatisKvContinuousBackupUnusable
        # Raise the delay if a full backup takes longer.
        expr: >-
          max by (job) (ratiskv_continuous_backup_timestamp_seconds) == 0
          and time() - (max by (job) (ratiskv_continuous_backup_request_timestamp_seconds) > 0) < 24 * 3600
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }}: the continuous backup has no usable full backup"
      - alert: RatisKvSnapshotsFail
        expr: increase(ratiskv_snapshots_total{outcome="failed"}[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} could not write a snapshot; its log grows"
      - alert: RatisKvSessions
        expr: ratiskv_sessions > 0.8 * ratiskv_sessions_limit
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} sessions; over 80 % of the limit"
          description: "Run kv clients to see who is connected; see docs/troubleshooting.md#finding-the-culprit"
      - alert: RatisKvLeases
        expr: ratiskv_leases > 0.8 * ratiskv_leases_limit
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} leases; over 80 % of the limit"
          description: "Run kv clients and kv leases to find the holders; see docs/troubleshooting.md#the-lock-is-stuck"
      - alert: RatisKvAccessRulesDiffer
        expr: max by (job) (ratiskv_access_rules_digest) != min by (job) (ratiskv_access_rules_digest)
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }}: the servers have different access rules"
          description: "Run kv status to find the outdated server; see docs/security.md#the-same-rules-on-all-servers"
      - alert: RatisKvAccessRulesReload
        expr: ratiskv_access_rules_reload_failed == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: the new access rules are invalid, and the previous ones still apply"
      - alert: RatisKvCertificateReload
        expr: ratiskv_certificate_reload_failed == 1
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: the new certificate files for {{ $labels.port }} are unusable"
      - alert: RatisKvCertificate
        expr: ratiskv_certificate_expires_timestamp_seconds - time() < 7 * 86400
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: the certificate for {{ $labels.port }} expires in {{ $value }} s"
