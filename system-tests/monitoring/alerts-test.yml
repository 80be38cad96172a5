# For `promtool test rules`: the alerts whose expressions are more than a comparison.
rule_files: [../../deploy/src/dist/monitoring/alerts.yml]
evaluation_interval: 1m
tests:
  - name: produce errors fire even if no batch has ever succeeded, but not if they are rare
    interval: 1m
    input_series:
      - {series: 'balsa_produce_duration_seconds_count{job="failing"}', values: 0x20}
      - {series: 'balsa_produce_errors_total{job="failing"}', values: 0+60x20}
      - {series: 'balsa_produce_errors_total{job="busy"}', values: 0+60x20}
      - {series: 'balsa_produce_duration_seconds_count{job="busy"}', values: 0+6000x20}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{alertname="BalsaProduceErrors",job="failing"}', value: 1}]

  - name: lag fires if it grows, also across a change of coordinator, but not while a group catches up
    interval: 1m
    input_series:
      - {series: 'balsa_group_lag_records{job="j",instance="a",group="stuck",topic="t"}', values: 20000+100x10 stale}
      - {series: 'balsa_group_lag_records{job="j",instance="b",group="stuck",topic="t"}', values: _x11 21100+100x10}
      - {series: 'balsa_group_lag_records{job="j",instance="a",group="catching-up",topic="t"}', values: 90000-100x21}
    promql_expr_test:
      - expr: count by (alertname, group) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{alertname="BalsaConsumerLagGrowing",group="stuck"}', value: 1}]

  - name: an old backlog fires, unless all of it waits for a retry
    interval: 1m
    input_series:
      - {series: 'balsa_queue_oldest_age_seconds{job="j",group="stuck",topic="t"}', values: 1000+60x20}
      - {series: 'balsa_queue_backlog_records{job="j",group="stuck",topic="t"}', values: 5x20}
      - {series: 'balsa_queue_pending_records{job="j",group="stuck",topic="t",state="delayed"}', values: 0x20}
      - {series: 'balsa_queue_oldest_age_seconds{job="j",group="retrying",topic="t"}', values: 1000+60x20}
      - {series: 'balsa_queue_backlog_records{job="j",group="retrying",topic="t"}', values: 5x20}
      - {series: 'balsa_queue_pending_records{job="j",group="retrying",topic="t",state="delayed"}', values: 5x20}
    promql_expr_test:
      - expr: count by (alertname, group) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{alertname="BalsaQueueBacklogOld",group="stuck"}', value: 1}]

  - name: elections fire if they go on, but not after one failover
    interval: 1m
    input_series:
      - {series: 'balsa_raft_elections_total{job="flapping",result="won"}', values: 0+1x40}
      - {series: 'balsa_raft_elections_total{job="failover",result="won"}', values: 0x20 5000x20}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples: [{labels: '{alertname="BalsaFrequentElections",job="flapping"}', value: 1}]

  - name: a backup is overdue by the view of the active controller, also across a failover
    interval: 1m
    input_series:
      - {series: 'balsa_backup_overdue{job="late",instance="a"}', values: 1x10}
      - {series: 'balsa_backup_overdue{job="late",instance="b"}', values: 1x10}
      - {series: 'balsa_controller_active{job="late",instance="a"}', values: 1x7 0x2}
      - {series: 'balsa_controller_active{job="late",instance="b"}', values: 0x7 1x2}
      - {series: 'balsa_backup_overdue{job="cut-off",instance="a"}', values: 1x10}
      - {series: 'balsa_backup_overdue{job="cut-off",instance="b"}', values: 0x10}
      - {series: 'balsa_controller_active{job="cut-off",instance="a"}', values: 0x10}
      - {series: 'balsa_controller_active{job="cut-off",instance="b"}', values: 1x10}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{alertname="BalsaBackupOverdue",job="late"}', value: 1}]

  - name: a backup with short locks fires
    interval: 1m
    input_series:
      - {series: 'balsa_backup_unprotected{job="short",instance="a"}', values: 1x10}
      - {series: 'balsa_controller_active{job="short",instance="a"}', values: 1x10}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{alertname="BalsaBackupUnprotected",job="short"}', value: 1}]

  - name: a corrupt backup fires once per cluster, but not by the view of a node that is cut off
    interval: 1m
    input_series:
      - {series: 'balsa_backups_corrupt{job="corrupt",instance="a"}', values: 2x10}
      - {series: 'balsa_backups_corrupt{job="corrupt",instance="b"}', values: 2x10}
      - {series: 'balsa_controller_active{job="corrupt",instance="a"}', values: 1x7 0x2}
      - {series: 'balsa_controller_active{job="corrupt",instance="b"}', values: 0x7 1x2}
      - {series: 'balsa_backups_corrupt{job="repaired",instance="a"}', values: 1x10}
      - {series: 'balsa_backups_corrupt{job="repaired",instance="b"}', values: 1x2 0x7}
      - {series: 'balsa_controller_active{job="repaired",instance="a"}', values: 0x10}
      - {series: 'balsa_controller_active{job="repaired",instance="b"}', values: 1x10}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{alertname="BalsaBackupCorrupt",job="corrupt"}', value: 1}]

  - name: each state of a mirror fires once per cluster, and one broker that misses the reports does not
    interval: 1m
    input_series:
      - {series: 'balsa_mirror_partitions{job="stopped",instance="a",state="stopped"}', values: 2x20}
      - {series: 'balsa_mirror_partitions{job="stopped",instance="restarted",state="stopped"}', values: 0x20}
      - {series: 'balsa_mirror_partitions{job="dead",instance="a",state="not_running"}', values: 2x20}
      - {series: 'balsa_mirror_partitions{job="dead",instance="b",state="not_running"}', values: 2x20}
      - {series: 'balsa_mirror_partitions{job="cut-off",instance="a",state="not_running"}', values: 2x20}
      - {series: 'balsa_mirror_partitions{job="cut-off",instance="b",state="not_running"}', values: 0x20}
      - {series: 'balsa_mirror_partitions{job="waiting",instance="a",state="waiting"}', values: 1x20}
      - {series: 'balsa_mirror_partitions{job="brief",instance="a",state="waiting"}', values: 0x17 1x2}
      - {series: 'balsa_mirror_partitions{job="written",instance="a",state="source_written"}', values: 1x20}
      - {series: 'balsa_mirror_diverged_topics{job="diverged",instance="a"}', values: 1x20}
      - {series: 'balsa_mirror_incomplete_topics{job="incomplete",instance="a"}', values: 1x20}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="BalsaMirrorStopped",job="stopped"}', value: 1}
          - {labels: '{alertname="BalsaMirrorNotRunning",job="dead"}', value: 1}
          - {labels: '{alertname="BalsaMirrorWaiting",job="waiting"}', value: 1}
          - {labels: '{alertname="BalsaMirrorSourceWritten",job="written"}', value: 1}
          - {labels: '{alertname="BalsaMirrorDiverged",job="diverged"}', value: 1}
          - {labels: '{alertname="BalsaMirrorIncomplete",job="incomplete"}', value: 1}

  - name: a mirror's lag fires if it grows, but not during the first copy
    interval: 1m
    input_series:
      - {series: 'balsa_mirror_lag_offsets{job="j",instance="a",topic="slow"}', values: 20000+100x20}
      - {series: 'balsa_mirror_lag_offsets{job="j",instance="b",topic="slow"}', values: 20000+100x20}
      - {series: 'balsa_mirror_lag_offsets{job="j",instance="a",topic="new"}', values: 90000-100x20}
    promql_expr_test:
      - expr: count by (alertname, topic) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{alertname="BalsaMirrorLagGrowing",topic="slow"}', value: 1}]
