# Prometheus alert rules for Balsa. They expect one scrape job per cluster, with "balsa" in its name.
groups:
  - name: balsa
    rules:
      - alert: BalsaNodeDown
        expr: up{job=~".*balsa.*"} == 0
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: 'Prometheus cannot scrape {{ $labels.instance }}.'
          description: 'Start the node, or read its log if it does not start. Stop no other node until it is back.'

      - alert: BalsaBrokersDown
        expr: max by (job) (balsa_brokers{state="down"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} nodes of {{ $labels.job }} send no heartbeats to the controller.'
          description: 'Run `balsa cluster health`, which names the nodes and any broken links.'

      - alert: BalsaNodeNotReady
        expr: balsa_ready == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is running but cannot serve clients.'
          description: 'Request /readyz from the node, which returns the cause.'

      - alert: BalsaNodeStalled
        expr: balsa_stall_seconds > 5
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'The {{ $labels.component }} of {{ $labels.instance }} does not respond.'
          description: 'Request /readyz for details. Check the disk, or take a thread dump and restart the node.'

      - alert: BalsaNoActiveController
        expr: sum by (job) (balsa_controller_active) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }} has no active controller, so its metadata cannot change.'
          description: 'Start a majority of the controllers. Existing partitions keep working.'

      - alert: BalsaControllerOutOfSync
        expr: max by (job) (balsa_controller_voters_out_of_sync) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} controllers of {{ $labels.job }} are unreachable or lagging.'
          description: 'Run `balsa cluster health`. Losing another controller may cost the quorum.'

      - alert: BalsaPartitionsLeaderless
        expr: max by (job) (balsa_partitions_leaderless) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: '{{ $value }} partitions of {{ $labels.job }} have no leader that every node can reach.'
          description: 'Run `balsa cluster health`, then start or reconnect the nodes that it names.'

      - alert: BalsaPartitionsUnderReplicated
        expr: sum by (job) (balsa_partitions_under_replicated) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} partitions of {{ $labels.job }} have a replica that is unreachable or lagging.'
          description: 'Run `balsa cluster health`. Losing another replica may cost the quorum.'

      - alert: BalsaReplicasHalted
        expr: balsa_replicas{role="halted"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $value }} replicas on {{ $labels.instance }} have halted.'
          description: 'The node could not recover them. Run `balsa cluster health`, and follow its warning REPLICA_HALTED.'

      - alert: BalsaFrequentElections
        expr: sum by (job) (increase(balsa_raft_elections_total{result="won"}[5m])) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: 'The leaders of {{ $labels.job }} have kept changing for half an hour.'
          description: 'Unless nodes are being restarted, look for long fsyncs, GC pauses and packet loss, or raise election.timeout.ms.'

      - alert: BalsaDiskAlmostFull
        expr: balsa_disk_available_bytes / balsa_disk_size_bytes < 0.15
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.directory }} on {{ $labels.instance }} has {{ $value | humanizePercentage }} free space.'
          description: 'Shorten the retention, move partitions away or enlarge the disk.'

      - alert: BalsaDiskFull
        expr: balsa_disk_state{state="read_only"} == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.directory }} on {{ $labels.instance }} is full and accepts no records.'
          description: 'Delete records or topics, or enlarge the disk. Writes resume automatically.'

      - alert: BalsaDiskFilling
        expr: balsa_disk_full_in_seconds < 12 * 3600
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'A data directory of {{ $labels.instance }} will be full in {{ $value | humanizeDuration }}.'
          description: 'Shorten the retention, delete topics or enlarge the disk.'

      - alert: BalsaLimitNear
        expr: balsa_limit_level == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} uses over 80 % of its limit {{ $labels.limit }}.'
          description: 'Run `balsa cluster limits`, which names the remedy.'

      - alert: BalsaLimitReached
        expr: balsa_limit_level == 2
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} has reached its limit {{ $labels.limit }} and rejects new clients.'
          description: 'Run `balsa cluster limits`, which names the remedy.'

      - alert: BalsaCertificateExpiring
        expr: balsa_certificate_remaining_seconds < 7 * 86400
        labels: {severity: warning}
        annotations:
          summary: 'A certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}.'
          description: 'Replace the files. The node reloads them without a restart.'

      - alert: BalsaDeploymentBroken
        expr: max by (job, kind) (balsa_deployment_problems{kind=~"ADDRESS_UNUSABLE|CERTIFICATE_INVALID|CERTIFICATE_FILES_UNUSABLE"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'New connections or the next restart in {{ $labels.job }} will fail: {{ $labels.kind }}.'
          description: 'Run `balsa cluster health`, which names the broker and the option or file.'

      - alert: BalsaDeploymentAtRisk
        expr: max by (job, kind) (balsa_deployment_problems{kind!~"ADDRESS_UNUSABLE|CERTIFICATE_INVALID|CERTIFICATE_FILES_UNUSABLE"}) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: 'The racks, addresses or certificates of {{ $labels.job }} need attention: {{ $labels.kind }}.'
          description: 'Run `balsa cluster health`, which names the remedy.'

      - alert: BalsaOverloaded
        expr: balsa_overloaded == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is overloaded, so its clients wait longer.'
          description: 'Run `balsa cluster health`, which names the cause and says whether the whole cluster is overloaded.'

      - alert: BalsaBrokerSlow
        expr: balsa_slow == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is slow and leaves its leaderships to other brokers.'
          description: 'Run `balsa cluster health`, which names the cause.'

      - alert: BalsaSlowFsync
        expr: histogram_quantile(0.99, rate(balsa_log_fsync_duration_seconds_bucket[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The 99th percentile of fsyncs in {{ $labels.directory }} on {{ $labels.instance }} is {{ $value | humanizeDuration }}.'
          description: 'Check the disk and what else is using it.'

      - alert: BalsaCorruptLog
        expr: balsa_log_corrupt_ranges > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} cannot repair {{ $value }} corrupt ranges from its peers.'
          description: 'Run `balsa cluster disks`, and start the other replicas.'

      - alert: BalsaCompactionFailing
        expr: balsa_log_cleaner_failed_replicas > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot compact {{ $value }} replicas, which keep growing.'
          description: 'Run `balsa cluster health` for the cause.'

      - alert: BalsaObjectStoreUnavailable
        expr: balsa_object_store_unavailable == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot use the object store, so uploads, remote reads and backups fail.'
          description: 'Run `balsa cluster health` for the cause. See docs/guides/tiered-storage.md#when-the-store-fails.'

      - alert: BalsaUploadsLagging
        expr: balsa_tiered_upload_lag_seconds > 600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'A segment on {{ $labels.instance }} has awaited its upload for {{ $value | humanizeDuration }}.'
          description: 'Run `balsa cluster health`. The local disks fill until uploads catch up. See docs/guides/tiered-storage.md#when-the-store-fails.'

      - alert: BalsaCorruptObjects
        expr: balsa_tiered_corrupt_replicas > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} knows of {{ $value }} partitions whose tiered records are missing or corrupt.'
          description: 'Run `balsa cluster health`, which names the object. See docs/guides/tiered-storage.md#when-the-store-fails.'

      - alert: BalsaBackupFailed
        expr: max by (job) (balsa_backup_failed) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'A backup or restore of {{ $labels.job }} has failed.'
          description: 'Run `balsa cluster health` for the cause. See docs/guides/backup.md#monitor-backups.'

      - alert: BalsaBackupCorrupt
        expr: max by (job) (balsa_backups_corrupt and on (job, instance) balsa_controller_active == 1) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} backups of {{ $labels.job }} have lost objects and cannot be restored in full.'
          description: 'Run `balsa cluster health`, which names them. See docs/guides/backup.md#restore-a-corrupt-backup.'

      - alert: BalsaBackupUnprotected
        expr: max by (job) (balsa_backup_unprotected and on (job, instance) balsa_controller_active == 1) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The newest backup of {{ $labels.job }} is not known to be locked for the default retention of its bucket.'
          description: 'Run `balsa cluster health` for the cause. See docs/guides/backup.md#protect-backups-from-deletion.'

      - alert: BalsaBackupOverdue
        expr: max by (job) (balsa_backup_overdue and on (job, instance) balsa_controller_active == 1) == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }} has completed no backup for two intervals of its schedule.'
          description: 'Run `balsa backup status` for the cause. See docs/guides/backup.md#monitor-backups.'

      - alert: BalsaClockSkew
        expr: abs(balsa_clock_skew_seconds) > 10
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The clock of {{ $labels.instance }} differs from the majority by {{ $value | humanizeDuration }}.'
          description: 'Synchronize it with NTP. Data is safe while a majority of the clocks is right.'

      - alert: BalsaClockJumped
        expr: abs(balsa_clock_jump_seconds) > 600
        labels: {severity: critical}
        annotations:
          summary: 'The time of {{ $labels.instance }} and a majority of the nodes has jumped by {{ $value | humanizeDuration }}.'
          description: 'If the clocks are wrong, correct them within clock.jump.grace.ms, or data expires by the new time.'

      - alert: BalsaRetentionPaused
        expr: balsa_retention_paused > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} neither deletes nor compacts records, so its partitions keep growing.'
          description: 'Restore its connections to the active controller and to a majority of the nodes.'

      - alert: BalsaProduceErrors
        expr: |
          sum by (job) (rate(balsa_produce_errors_total[5m]))
          > 0.05 * sum by (job) (rate(balsa_produce_duration_seconds_count[5m]))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }} rejects {{ $value | humanize }} batches per second, more than 1 for every 20 that it accepts.'
          description: 'Find the reason in balsa_produce_errors_total and look it up in the error reference.'

      - alert: BalsaConsumerLagGrowing
        expr: |
          max by (job, group, topic) (balsa_group_lag_records) > 10000
          and deriv((max by (job, group, topic) (balsa_group_lag_records))[15m:1m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Group {{ $labels.group }} is {{ $value | humanize }} records behind on {{ $labels.topic }} and not catching up.'
          description: 'Run `balsa group lag`. Restart or add consumers, or delete the group if it is abandoned.'

      - alert: BalsaQueueBacklogOld
        # Records that only wait for their own retry, or for that of their key, are not late.
        expr: |
          max by (job, group, topic) (balsa_queue_oldest_age_seconds) > 900
          and sum by (job, group, topic) (balsa_queue_backlog_records)
            > sum by (job, group, topic) (balsa_queue_pending_records{state=~"delayed|blocked"})
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Group {{ $labels.group }} has left a record of {{ $labels.topic }} unfinished for {{ $value | humanizeDuration }}.'
          description: 'Run `balsa queue describe`. Restart or add workers, or delete the queue if it is abandoned.'

      - alert: BalsaQueueStalled
        expr: sum by (job) (balsa_queue_stalled_partitions) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} partitions of queues in {{ $labels.job }} cannot deliver or dead-letter records.'
          description: '`balsa cluster health` names the queue, the cause and a remedy.'

      - alert: BalsaQueueLosesRecords
        expr: sum by (job, group, topic, outcome) (increase(balsa_queue_records_total{outcome=~"dropped|expired"}[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: 'Records of {{ $labels.topic }} were {{ $labels.outcome }} before group {{ $labels.group }} accepted them.'
          description: 'If dropped, give the group a dead-letter topic; if it has one, the records were aborted, and share.isolation.level=read_committed skips them. If expired, lengthen the retention, and run `balsa queue describe`.'

      - alert: BalsaMirrorStopped
        expr: max by (job) (balsa_mirror_partitions{state="stopped"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'The mirror of {{ $value }} partitions in {{ $labels.job }} has stopped and needs an operator.'
          description: '`balsa mirror status` names the cause and a remedy.'

      - alert: BalsaMirrorDiverged
        expr: max by (job) (balsa_mirror_diverged_topics) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $value }} mirror topics in {{ $labels.job }} have other records than their source.'
          description: '`balsa mirror status` names the first difference and a remedy.'

      - alert: BalsaMirrorNotRunning
        # The minimum, since a node that is cut off receives no reports.
        expr: min by (job) (balsa_mirror_partitions{state="not_running"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'No mirror copies {{ $value }} partitions of {{ $labels.job }}.'
          description: 'Start `balsa mirror run`, or read its log, before the source deletes records that are not copied yet.'

      - alert: BalsaMirrorWaiting
        expr: max by (job) (balsa_mirror_partitions{state="waiting"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The mirror of {{ $value }} partitions in {{ $labels.job }} has been waiting for ten minutes.'
          description: '`balsa mirror status` names the cause, such as an unreachable source or an open transaction.'

      - alert: BalsaMirrorIncomplete
        expr: max by (job) (balsa_mirror_incomplete_topics) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The options or group offsets of {{ $value }} mirror topics in {{ $labels.job }} are not being copied.'
          description: '`balsa mirror status` names what is missing, and why.'

      - alert: BalsaMirrorLagGrowing
        expr: |
          max by (job, topic) (balsa_mirror_lag_offsets) > 10000
          and deriv((max by (job, topic) (balsa_mirror_lag_offsets))[15m:1m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The mirror of {{ $labels.topic }} is {{ $value | humanize }} offsets behind and not catching up.'
          description: 'Raise its --rate-limit, give it more CPU, or divide the topics between several mirrors.'

      - alert: BalsaMirrorSourceWritten
        expr: max by (job) (balsa_mirror_partitions{state="source_written"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'The former source of {{ $value }} promoted partitions in {{ $labels.job }} has records that were not copied.'
          description: 'Move the remaining producers. `balsa mirror status` names the offsets of the records that are only at the source.'

      - alert: BalsaTransactionOpenTooLong
        expr: balsa_transaction_oldest_open_seconds > 300
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'A transaction coordinated by {{ $labels.instance }} has held back read_committed consumers for {{ $value | humanizeDuration }}.'
          description: 'Find it with `balsa transaction list`, then repair its producer or abort it.'

      - alert: BalsaTransactionsTimingOut
        expr: sum by (job) (increase(balsa_transactions_ended_total{outcome="timed_out"}[10m])) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: 'Transactions in {{ $labels.job }} have kept timing out for half an hour.'
          description: 'The coordinators log the transactional ids. Check those producers and their transaction.timeout.ms.'

      - alert: BalsaGarbageCollectionOverload
        expr: sum by (job, instance) (rate(jvm_gc_collection_seconds_sum{job=~".*balsa.*"}[5m])) > 0.2
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} spends {{ $value | humanizePercentage }} of its time collecting garbage.'
          description: 'Give the broker a larger heap.'

      - alert: BalsaFileDescriptorsLow
        expr: process_open_fds{job=~".*balsa.*"} / process_max_fds > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors.'
          description: 'Raise the limit (ulimit -n, LimitNOFILE) or lower max.connections.'
