# Cases for "promtool test rules"; the script "run" checks that each alert has one that fires and one that stays quiet.
# generate.py adds a failing program of another job to each case.
# The clock starts at 0. "1+0x30" stands for 31 samples of 1.
# A quiet case asserts that its alert has not fired at any time.
rule_files: [../alerts.yml]
evaluation_interval: 1m
tests:
  - name: RatisKvNoLeader fires when no server leads
    interval: 1m
    input_series:
      - {series: 'ratiskv_role{job="ratis-kv", instance="a", role="leader"}', values: 0+0x30}
      - {series: 'ratiskv_role{job="ratis-kv", instance="b", role="leader"}', values: 0+0x30}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvNoLeader", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvNoLeader stays quiet during a failover
    interval: 1m
    input_series:
      - {series: 'ratiskv_role{job="ratis-kv", instance="a", role="leader"}', values: 1 0+0x30}
      - {series: 'ratiskv_role{job="ratis-kv", instance="b", role="leader"}', values: 0 0 1+0x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvNoLeader", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvServerDown fires when scrapes keep failing
    interval: 1m
    input_series:
      - {series: 'up{job="ratis-kv", instance="a"}', values: 0+0x30}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvServerDown", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvServerDown stays quiet during a restart, and for other jobs
    interval: 1m
    input_series:
      - {series: 'up{job="ratis-kv", instance="a"}', values: 1 0 1+0x30}
      - {series: 'up{job="other", instance="a"}', values: 0+0x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvServerDown", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvMemberMissing fires when a pod leaves service discovery
    interval: 1m
    input_series:
      - {series: 'ratiskv_role{job="ratis-kv", instance="a", role="leader"}', values: 1+0x30}
      - {series: 'ratiskv_members{job="ratis-kv", instance="a"}', values: 3+0x30}
      - {series: 'up{job="ratis-kv", instance="a"}', values: 1+0x30}
      - {series: 'up{job="ratis-kv", instance="b"}', values: 1+0x30}
      - {series: 'up{job="ratis-kv", instance="c"}', values: 1+0x5 stale}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvMemberMissing", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvMemberMissing fires when a pod was never discovered
    interval: 1m
    input_series:
      - {series: 'ratiskv_role{job="ratis-kv", instance="a", role="leader"}', values: 1+0x30}
      - {series: 'ratiskv_members{job="ratis-kv", instance="a"}', values: 3+0x30}
      - {series: 'up{job="ratis-kv", instance="a"}', values: 1+0x30}
      - {series: 'up{job="ratis-kv", instance="b"}', values: 1+0x30}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvMemberMissing", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvMemberMissing stays quiet during a rolling restart that changes the addresses
    interval: 1m
    input_series:
      - {series: 'ratiskv_role{job="ratis-kv", instance="a", role="leader"}', values: 1+0x9 stale}
      - {series: 'ratiskv_members{job="ratis-kv", instance="a"}', values: 3+0x9 stale}
      - {series: 'ratiskv_role{job="ratis-kv", instance="b2", role="leader"}', values: _x10 1+0x30}
      - {series: 'ratiskv_members{job="ratis-kv", instance="b2"}', values: _x10 3+0x30}
      - {series: 'up{job="ratis-kv", instance="c"}', values: 1 1 stale}
      - {series: 'up{job="ratis-kv", instance="c2"}', values: _x4 1+0x30}
      - {series: 'up{job="ratis-kv", instance="b"}', values: 1+0x5 stale}
      - {series: 'up{job="ratis-kv", instance="b2"}', values: _x8 1+0x30}
      - {series: 'up{job="ratis-kv", instance="a"}', values: 1+0x9 stale}
      - {series: 'up{job="ratis-kv", instance="a2"}', values: _x12 1+0x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvMemberMissing", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvMemberMissing stays quiet during a long rejoin
    interval: 1m
    input_series:
      - {series: 'ratiskv_role{job="ratis-kv", instance="a", role="leader"}', values: 1+0x30}
      - {series: 'ratiskv_members{job="ratis-kv", instance="a"}', values: 3+0x14 4 3+0x30}
      - {series: 'up{job="ratis-kv", instance="a"}', values: 1+0x30}
      - {series: 'up{job="ratis-kv", instance="b"}', values: 1+0x30}
      - {series: 'up{job="ratis-kv", instance="c"}', values: 1 stale 0+0x9 1+0x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvMemberMissing", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvMemberMissing stays quiet after a removal that a follower has not seen
    interval: 1m
    input_series:
      - {series: 'ratiskv_role{job="ratis-kv", instance="a", role="leader"}', values: 1+0x30}
      - {series: 'ratiskv_members{job="ratis-kv", instance="a"}', values: 3+0x5 2+0x30}
      - {series: 'ratiskv_members{job="ratis-kv", instance="b"}', values: 3+0x30}
      - {series: 'up{job="ratis-kv", instance="a"}', values: 1+0x30}
      - {series: 'up{job="ratis-kv", instance="b"}', values: 1+0x30}
      - {series: 'up{job="ratis-kv", instance="c"}', values: 1+0x5 stale}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvMemberMissing", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvClusterMissing fires when all pods of one of two clusters are gone
    interval: 1m
    input_series:
      - {series: 'ratiskv_ready{job="ratis-kv", instance="a"}', values: 1+0x5 stale}
      - {series: 'ratiskv_ready{job="ratis-kv", instance="b"}', values: 1+0x5 stale}
      - {series: 'ratiskv_ready{job="ratis-kv-2", instance="a"}', values: 1+0x30}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvClusterMissing", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvClusterMissing fires when no server was ever seen
    interval: 1m
    input_series: []
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvClusterMissing", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvClusterMissing stays quiet during a rolling restart, whatever the name of the job
    interval: 1m
    input_series:
      - {series: 'ratiskv_ready{job="pods", instance="a"}', values: 1 stale _x3 0 1+0x30}
      - {series: 'ratiskv_ready{job="pods", instance="b"}', values: 1+0x8 stale _x3 0 1+0x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvClusterMissing", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvNotReady fires when a server does not become ready
    interval: 1m
    input_series:
      - {series: 'ratiskv_ready{job="ratis-kv", instance="a"}', values: 0+0x30}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvNotReady", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvNotReady stays quiet during a restart
    interval: 1m
    input_series:
      - {series: 'ratiskv_ready{job="ratis-kv", instance="a"}', values: 1 0 0 1+0x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvNotReady", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvNotReady stays quiet during a rejoin of 20 minutes
    interval: 1m
    input_series:
      - {series: 'ratiskv_ready{job="ratis-kv", instance="a"}', values: 1 0+0x20 1+0x40}
      - {series: 'ratiskv_member{job="ratis-kv", instance="a"}', values: 1 0+0x20 1+0x40}
      - {series: 'ratiskv_step_done_bytes{job="ratis-kv", instance="a"}', values: 0 0+100x7 50+100x5 0+0x40}
      - {series: 'ratiskv_applied_index{job="ratis-kv", instance="a"}', values: 900 0+0x13 500+100x40}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvNotReady", alertstate="firing"}[1h])
        eval_time: 1h
        exp_samples: []

  - name: RatisKvNotReady stays quiet during a second rejoin half an hour after the first
    interval: 1m
    input_series:
      - {series: 'ratiskv_ready{job="ratis-kv", instance="a"}', values: 0+0x10 1+0x14 0+0x10 1+0x30}
      - {series: 'ratiskv_member{job="ratis-kv", instance="a"}', values: 0+0x10 1+0x14 0+0x10 1+0x30}
      - {series: 'ratiskv_step_done_bytes{job="ratis-kv", instance="a"}', values: 0+100x10 0+0x14 0+100x10 0+0x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvNotReady", alertstate="firing"}[1h])
        eval_time: 1h
        exp_samples: []

  - name: RatisKvNotReady fires soon when no leader reaches a joining server
    interval: 1m
    input_series:
      - {series: 'ratiskv_ready{job="ratis-kv", instance="a"}', values: 0+0x10}
      - {series: 'ratiskv_member{job="ratis-kv", instance="a"}', values: 0+0x10}
      - {series: 'ratiskv_step_done_bytes{job="ratis-kv", instance="a"}', values: 0+0x10}
      - {series: 'ratiskv_applied_index{job="ratis-kv", instance="a"}', values: 0+0x10}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvNotReady", alertstate="firing"})
        eval_time: 2m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvNotReady fires soon when the transfer to a joining server stalls
    interval: 1m
    input_series:
      - {series: 'ratiskv_ready{job="ratis-kv", instance="a"}', values: 0+0x10}
      - {series: 'ratiskv_member{job="ratis-kv", instance="a"}', values: 0+0x10}
      - {series: 'ratiskv_has_leader{job="ratis-kv", instance="a"}', values: 1+0x10}
      - {series: 'ratiskv_step_done_bytes{job="ratis-kv", instance="a"}', values: 0+100x4 400 0+0x10}
      - {series: 'ratiskv_applied_index{job="ratis-kv", instance="a"}', values: 0+0x10}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvNotReady", alertstate="firing"})
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvNotReady fires when a rejoin does not end
    interval: 1m
    input_series:
      - {series: 'ratiskv_ready{job="ratis-kv", instance="a"}', values: 1 0+0x40}
      - {series: 'ratiskv_member{job="ratis-kv", instance="a"}', values: 1 0+0x40}
      - {series: 'ratiskv_step_done_bytes{job="ratis-kv", instance="a"}', values: 0 0+100x40}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvNotReady", alertstate="firing"})
        eval_time: 35m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvStalled fires when an entry keeps waiting
    interval: 1m
    input_series:
      - {series: 'ratiskv_apply_delay_seconds{job="ratis-kv", instance="a"}', values: 6+0x30}
      - {series: 'ratiskv_member{job="ratis-kv", instance="a"}', values: 1+0x30}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvStalled", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvStalled stays quiet while a rejoining server receives its snapshot
    interval: 1m
    input_series:
      - {series: 'ratiskv_apply_delay_seconds{job="ratis-kv", instance="a"}', values: 0+60x10 0+0x20}
      - {series: 'ratiskv_member{job="ratis-kv", instance="a"}', values: 0+0x10 1+0x20}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvStalled", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvStalled stays quiet after a single pause
    interval: 1m
    input_series:
      - {series: 'ratiskv_apply_delay_seconds{job="ratis-kv", instance="a"}', values: 0 6 1+0x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvStalled", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvLag fires when a server stays behind
    interval: 1m
    input_series:
      - {series: 'ratiskv_lag_entries{job="ratis-kv", instance="a"}', values: 1001+0x30}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvLag", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvLag stays quiet while a server catches up
    interval: 1m
    input_series:
      - {series: 'ratiskv_lag_entries{job="ratis-kv", instance="a"}', values: 0 9000 2000 900+0x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvLag", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvElections fires after six elections
    interval: 1m
    input_series:
      - {series: 'ratiskv_term{job="ratis-kv", instance="a"}', values: 7+0x10 8+1x5 13+0x30}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvElections", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvElections stays quiet during a rejoin
    interval: 1m
    input_series:
      - {series: 'ratiskv_term{job="ratis-kv", instance="a"}', values: 7 7 0 0 7+0x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvElections", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvElections stays quiet during a rolling restart of five servers
    interval: 1m
    input_series:
      - {series: 'ratiskv_term{job="ratis-kv", instance="a"}', values: 7+1x5 12+0x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvElections", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvOverloaded fires when rejections continue
    interval: 1m
    input_series:
      - {series: 'ratiskv_requests_total{job="ratis-kv", instance="a", outcome="overloaded"}', values: 0+10x30}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvOverloaded", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvOverloaded stays quiet after one burst
    interval: 1m
    input_series:
      - {series: 'ratiskv_requests_total{job="ratis-kv", instance="a", outcome="overloaded"}', values: 0+0x5 10+0x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvOverloaded", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvSlowDisk fires when 5 % of the syncs are slow, even if another cluster has a pod of that name
    interval: 1m
    input_series:
      - {series: 'ratis_log_worker_sync_seconds_bucket{job="ratis-kv-2", instance="a", le="0.1"}', values: 0+9000x30}
      - {series: 'ratis_log_worker_sync_seconds_bucket{job="ratis-kv-2", instance="a", le="1"}', values: 0+9000x30}
      - {series: 'ratis_log_worker_sync_seconds_bucket{job="ratis-kv-2", instance="a", le="+Inf"}', values: 0+9000x30}
      - {series: 'ratis_log_worker_sync_seconds_bucket{job="ratis-kv", instance="a", le="0.1"}', values: 0+950x30}
      - {series: 'ratis_log_worker_sync_seconds_bucket{job="ratis-kv", instance="a", le="1"}', values: 0+1000x30}
      - {series: 'ratis_log_worker_sync_seconds_bucket{job="ratis-kv", instance="a", le="+Inf"}', values: 0+1000x30}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvSlowDisk", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvSlowDisk stays quiet when 0.5 % of the syncs are slow
    interval: 1m
    input_series:
      - {series: 'ratis_log_worker_sync_seconds_bucket{job="ratis-kv", instance="a", le="0.1"}', values: 0+995x30}
      - {series: 'ratis_log_worker_sync_seconds_bucket{job="ratis-kv", instance="a", le="1"}', values: 0+1000x30}
      - {series: 'ratis_log_worker_sync_seconds_bucket{job="ratis-kv", instance="a", le="+Inf"}', values: 0+1000x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvSlowDisk", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvDiskFull fires when the memory engine lacks space for three snapshots
    interval: 1m
    input_series:
      - {series: 'ratiskv_disk_free_bytes{job="ratis-kv", instance="a"}', values: 2e10+0x30}
      - {series: 'ratiskv_log_bytes{job="ratis-kv", instance="a"}', values: 1e9+0x30}
      - {series: 'ratiskv_snapshot_bytes{job="ratis-kv", instance="a"}', values: 9e9+0x30}
      - {series: 'ratiskv_engine{job="ratis-kv", instance="a", engine="rocksdb"}', values: 0+0x30}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvDiskFull", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvDiskFull stays quiet when RocksDB has space for one snapshot
    interval: 1m
    input_series:
      - {series: 'ratiskv_disk_free_bytes{job="ratis-kv", instance="a"}', values: 2e10+0x30}
      - {series: 'ratiskv_log_bytes{job="ratis-kv", instance="a"}', values: 1e9+0x30}
      - {series: 'ratiskv_snapshot_bytes{job="ratis-kv", instance="a"}', values: 9e9+0x30}
      - {series: 'ratiskv_engine{job="ratis-kv", instance="a", engine="rocksdb"}', values: 1+0x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvDiskFull", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvDiskFull fires when RocksDB lacks that space
    interval: 1m
    input_series:
      - {series: 'ratiskv_disk_free_bytes{job="ratis-kv", instance="a"}', values: 9e9+0x30}
      - {series: 'ratiskv_log_bytes{job="ratis-kv", instance="a"}', values: 1e9+0x30}
      - {series: 'ratiskv_snapshot_bytes{job="ratis-kv", instance="a"}', values: 9e9+0x30}
      - {series: 'ratiskv_engine{job="ratis-kv", instance="a", engine="rocksdb"}', values: 1+0x30}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvDiskFull", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvDiskFull fires below 2 GB
    interval: 1m
    input_series:
      - {series: 'ratiskv_disk_free_bytes{job="ratis-kv", instance="a"}', values: 1e9+0x30}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvDiskFull", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvDiskLow fires when the server reports a low disk
    interval: 1m
    input_series:
      - {series: 'ratiskv_disk_low{job="ratis-kv", instance="a"}', values: 1+0x30}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvDiskLow", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvDiskLow stays quiet when the disk has space
    interval: 1m
    input_series:
      - {series: 'ratiskv_disk_low{job="ratis-kv", instance="a"}', values: 0+0x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvDiskLow", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvWriteStalls fires when writes wait for 20 % of the time
    interval: 1m
    input_series:
      - {series: 'ratiskv_write_stall_seconds_total{job="ratis-kv", instance="a", cause="seal"}', values: 0+12x30}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvWriteStalls", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvWriteStalls stays quiet when writes wait for 5 % of the time
    interval: 1m
    input_series:
      - {series: 'ratiskv_write_stall_seconds_total{job="ratis-kv", instance="a", cause="seal"}', values: 0+3x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvWriteStalls", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvHeap fires above 80 % of the limit
    interval: 1m
    input_series:
      - {series: 'ratiskv_data_bytes{job="ratis-kv", instance="a"}', values: 81+0x30}
      - {series: 'ratiskv_data_bytes_limit{job="ratis-kv", instance="a"}', values: 100+0x30}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvHeap", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvHeap stays quiet at 80 % of the limit
    interval: 1m
    input_series:
      - {series: 'ratiskv_data_bytes{job="ratis-kv", instance="a"}', values: 80+0x30}
      - {series: 'ratiskv_data_bytes_limit{job="ratis-kv", instance="a"}', values: 100+0x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvHeap", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvSessions fires above 80 % of the limit
    interval: 1m
    input_series:
      - {series: 'ratiskv_sessions{job="ratis-kv", instance="a"}', values: 81+0x30}
      - {series: 'ratiskv_sessions_limit{job="ratis-kv", instance="a"}', values: 100+0x30}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvSessions", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvSessions stays quiet at 80 % of the limit
    interval: 1m
    input_series:
      - {series: 'ratiskv_sessions{job="ratis-kv", instance="a"}', values: 80+0x30}
      - {series: 'ratiskv_sessions_limit{job="ratis-kv", instance="a"}', values: 100+0x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvSessions", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvLeases fires above 80 % of the limit
    interval: 1m
    input_series:
      - {series: 'ratiskv_leases{job="ratis-kv", instance="a"}', values: 81+0x30}
      - {series: 'ratiskv_leases_limit{job="ratis-kv", instance="a"}', values: 100+0x30}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvLeases", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvLeases stays quiet at 80 % of the limit
    interval: 1m
    input_series:
      - {series: 'ratiskv_leases{job="ratis-kv", instance="a"}', values: 80+0x30}
      - {series: 'ratiskv_leases_limit{job="ratis-kv", instance="a"}', values: 100+0x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvLeases", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvHeapNearlyFull fires when collections leave over 85 % in use
    interval: 1m
    input_series:
      - {series: 'jvm_memory_used_bytes{job="ratis-kv", instance="a", area="heap"}', values: 86+0x30}
      - {series: 'jvm_memory_max_bytes{job="ratis-kv", instance="a", area="heap"}', values: 100+0x30}
      - {series: 'jvm_gc_collection_seconds_count{job="ratis-kv", instance="a", gc="young"}', values: 0+1x30}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvHeapNearlyFull", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvHeapNearlyFull stays quiet when collections free the heap
    interval: 1m
    input_series:
      - {series: 'jvm_memory_used_bytes{job="ratis-kv", instance="a", area="heap"}', values: 40 95+0x7 40 95+0x7 40 95+0x7}
      - {series: 'jvm_memory_max_bytes{job="ratis-kv", instance="a", area="heap"}', values: 100+0x30}
      - {series: 'jvm_gc_collection_seconds_count{job="ratis-kv", instance="a", gc="young"}', values: 0+1x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvHeapNearlyFull", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvHeapNearlyFull stays quiet when an idle server has not collected its garbage
    interval: 1m
    input_series:
      - {series: 'jvm_memory_used_bytes{job="ratis-kv", instance="a", area="heap"}', values: 95+0x30}
      - {series: 'jvm_memory_max_bytes{job="ratis-kv", instance="a", area="heap"}', values: 100+0x30}
      - {series: 'jvm_gc_collection_seconds_count{job="ratis-kv", instance="a", gc="young"}', values: 7+0x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvHeapNearlyFull", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvHeapNearlyFull stays quiet for the JVMs of other jobs
    interval: 1m
    input_series:
      - {series: 'jvm_memory_used_bytes{job="shop", instance="a", area="heap"}', values: 95+0x30}
      - {series: 'jvm_memory_max_bytes{job="shop", instance="a", area="heap"}', values: 100+0x30}
      - {series: 'jvm_gc_collection_seconds_count{job="shop", instance="a", gc="young"}', values: 0+1x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvHeapNearlyFull", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvStoreFull fires when the leader is full
    interval: 1m
    input_series:
      - {series: 'ratiskv_role{job="ratis-kv", instance="a", role="leader"}', values: 1+0x30}
      - {series: 'ratiskv_store_full{job="ratis-kv", instance="a"}', values: 1+0x30}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvStoreFull", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvStoreFull stays quiet when only a follower is full
    interval: 1m
    input_series:
      - {series: 'ratiskv_role{job="ratis-kv", instance="a", role="leader"}', values: 0+0x30}
      - {series: 'ratiskv_store_full{job="ratis-kv", instance="a"}', values: 1+0x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvStoreFull", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvBackupOld fires 26 hours after the last backup
    interval: 1m
    input_series:
      - {series: 'ratiskv_backup_last_timestamp_seconds{job="ratis-kv", instance="a"}', values: -90000+0x70}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvBackupOld", alertstate="firing"})
        eval_time: 62m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvBackupOld stays quiet when the server that sent the last backup is gone
    interval: 1m
    input_series:
      - {series: 'ratiskv_backup_last_timestamp_seconds{job="ratis-kv", instance="a"}', values: -99000+0x70}
      - {series: 'ratiskv_backup_last_timestamp_seconds{job="ratis-kv", instance="b"}', values: -82800 stale}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvBackupOld", alertstate="firing"}[62m])
        eval_time: 62m
        exp_samples: []

  - name: RatisKvContinuousBackupBehind fires when the backup stops, even after the servers restart
    interval: 1m
    input_series:
      - {series: 'ratiskv_continuous_backup_timestamp_seconds{job="ratis-kv", instance="a"}', values: 0+60x5 0+0x30}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvContinuousBackupBehind", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvContinuousBackupBehind stays quiet while the backup keeps up
    interval: 1m
    input_series:
      - {series: 'ratiskv_continuous_backup_timestamp_seconds{job="ratis-kv", instance="a"}', values: 0+60x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvContinuousBackupBehind", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvContinuousBackupBehind stays quiet without a backup
    interval: 1m
    input_series:
      - {series: 'ratiskv_continuous_backup_timestamp_seconds{job="ratis-kv", instance="a"}', values: 0+0x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvContinuousBackupBehind", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvContinuousBackupGap fires after a gap, even after the servers restart
    interval: 1m
    input_series:
      - {series: 'ratiskv_continuous_backup_gap_timestamp_seconds{job="ratis-kv", instance="a"}', values: 0 60 60 0+0x30}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvContinuousBackupGap", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvContinuousBackupGap stays quiet without a gap
    interval: 1m
    input_series:
      - {series: 'ratiskv_continuous_backup_gap_timestamp_seconds{job="ratis-kv", instance="a"}', values: 0+0x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvContinuousBackupGap", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvContinuousBackupGap stays quiet when the gap is over a day old
    interval: 1h
    input_series:
      - {series: 'ratiskv_continuous_backup_gap_timestamp_seconds{job="ratis-kv", instance="a"}', values: _x25 60}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvContinuousBackupGap", alertstate="firing"}[25h1m])
        eval_time: 25h1m
        exp_samples: []

  - name: RatisKvContinuousBackupUnusable fires when the first full backup never succeeds
    interval: 1m
    input_series:
      - {series: 'ratiskv_continuous_backup_timestamp_seconds{job="ratis-kv", instance="a"}', values: 0+0x30}
      - {series: 'ratiskv_continuous_backup_request_timestamp_seconds{job="ratis-kv", instance="a"}', values: 0+60x30}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvContinuousBackupUnusable", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvContinuousBackupUnusable stays quiet when the first full backup takes ten minutes
    interval: 1m
    input_series:
      - {series: 'ratiskv_continuous_backup_timestamp_seconds{job="ratis-kv", instance="a"}', values: 0+0x9 600+60x30}
      - {series: 'ratiskv_continuous_backup_request_timestamp_seconds{job="ratis-kv", instance="a"}', values: 0+60x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvContinuousBackupUnusable", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvContinuousBackupUnusable stays quiet without a backup
    interval: 1m
    input_series:
      - {series: 'ratiskv_continuous_backup_timestamp_seconds{job="ratis-kv", instance="a"}', values: 0+0x30}
      - {series: 'ratiskv_continuous_backup_request_timestamp_seconds{job="ratis-kv", instance="a"}', values: 0+0x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvContinuousBackupUnusable", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvSnapshotsFail fires after one failure
    interval: 1m
    input_series:
      - {series: 'ratiskv_snapshots_total{job="ratis-kv", instance="a", outcome="failed"}', values: 0 0 1+0x30}
      - {series: 'ratiskv_snapshots_total{job="ratis-kv", instance="a", outcome="taken"}', values: 0+1x30}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvSnapshotsFail", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvSnapshotsFail stays quiet while snapshots succeed
    interval: 1m
    input_series:
      - {series: 'ratiskv_snapshots_total{job="ratis-kv", instance="a", outcome="failed"}', values: 0+0x30}
      - {series: 'ratiskv_snapshots_total{job="ratis-kv", instance="a", outcome="taken"}', values: 0+1x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvSnapshotsFail", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvAccessRulesDiffer fires when one server misses changes
    interval: 1m
    input_series:
      - {series: 'ratiskv_access_rules_digest{job="ratis-kv", instance="a"}', values: 281474976710650+1x5}
      - {series: 'ratiskv_access_rules_digest{job="ratis-kv", instance="b"}', values: 281474976710650+0x5}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvAccessRulesDiffer", alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvAccessRulesDiffer stays quiet while a change spreads, and beside another cluster
    interval: 1m
    input_series:
      - {series: 'ratiskv_access_rules_digest{job="ratis-kv", instance="a"}', values: 1 2+0x30}
      - {series: 'ratiskv_access_rules_digest{job="ratis-kv", instance="b"}', values: 1 1 2+0x30}
      - {series: 'ratiskv_access_rules_digest{job="ratis-kv-other", instance="c"}', values: 3+0x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvAccessRulesDiffer", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvAccessRulesReload fires when the file stays invalid
    interval: 1m
    input_series:
      - {series: 'ratiskv_access_rules_reload_failed{job="ratis-kv", instance="a"}', values: 1+0x30}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvAccessRulesReload", alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvAccessRulesReload stays quiet while the file is being written
    interval: 1m
    input_series:
      - {series: 'ratiskv_access_rules_reload_failed{job="ratis-kv", instance="a"}', values: 0 1 0+0x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvAccessRulesReload", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvCertificateReload fires when the files stay unusable
    interval: 1m
    input_series:
      - {series: 'ratiskv_certificate_reload_failed{job="ratis-kv", instance="a"}', values: 1+0x30}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvCertificateReload", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvCertificateReload stays quiet while the files are replaced one by one
    interval: 1m
    input_series:
      - {series: 'ratiskv_certificate_reload_failed{job="ratis-kv", instance="a"}', values: 0 1 1 0+0x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvCertificateReload", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: RatisKvCertificate fires six days before the expiry
    interval: 1m
    input_series:
      - {series: 'ratiskv_certificate_expires_timestamp_seconds{job="ratis-kv", instance="a"}', values: 518400+0x30}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RatisKvCertificate", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  - name: RatisKvCertificate stays quiet eight days before the expiry
    interval: 1m
    input_series:
      - {series: 'ratiskv_certificate_expires_timestamp_seconds{job="ratis-kv", instance="a"}', values: 691200+0x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="RatisKvCertificate", alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []
