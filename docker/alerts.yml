# Prometheus alert rules for Murmur. docs/guides/alerts.md says what to do about each alert.
groups:
  - name: murmur
    rules:
      - alert: MurmurNodeDown
        expr: up{job="murmur"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot reach {{ $labels.instance }}"
          runbook: docs/guides/alerts.md#murmurnodedown
      - alert: MurmurMetricsAbsent
        expr: absent(up{job="murmur"} == 1)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus reaches no Murmur node"
          runbook: docs/guides/alerts.md#murmurmetricsabsent
      - alert: MurmurNodeCutOff
        expr: murmur_problem{cause="cut-off"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reaches at most half of the members, and may be cut off itself"
          runbook: docs/guides/alerts.md#murmurnodecutoff
      - alert: MurmurMemberUnreachable
        expr: murmur_members_unreachable > 0 unless ignoring (cause) murmur_problem{cause="cut-off"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reach all members"
          runbook: docs/guides/alerts.md#murmurmemberunreachable
      - alert: MurmurNodeNotReady
        expr: murmur_ready == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not ready"
          runbook: docs/guides/alerts.md#murmurnodenotready
      - alert: MurmurPartitionsUnavailable
        expr: murmur_partitions_unavailable > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reaches too few replicas of some keys"
          runbook: docs/guides/alerts.md#murmurpartitionsunavailable
      - alert: MurmurRingQuorumLost
        expr: murmur_ring_quorum == 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reaches no majority of the voters"
          runbook: docs/guides/alerts.md#murmurringquorumlost
      - alert: MurmurOtherCluster
        expr: increase(murmur_cluster_mismatches_total[3m]) > 0
        for: 4m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is in contact with another cluster"
          runbook: docs/guides/alerts.md#murmurothercluster
      - alert: MurmurRequestsFailing
        expr: >-
          sum without (reason) (rate(murmur_request_failures_total{reason!~"bad-request|forbidden|stale-ring"}[5m]))
          > 0.01 * sum without (operation) (rate(murmur_request_duration_seconds_count[5m]))
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "More than 1% of the requests to {{ $labels.instance }} fail"
          runbook: docs/guides/alerts.md#murmurrequestsfailing
      - alert: MurmurSlowFsync
        expr: histogram_quantile(0.99, rate(murmur_log_sync_duration_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than 1% of the fsyncs on {{ $labels.instance }} take over 100 ms"
          runbook: docs/guides/alerts.md#murmurslowfsync
      - alert: MurmurDiskFilling
        expr: murmur_disk_free_bytes / murmur_disk_size_bytes < 0.2
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is more than 80% full"
          runbook: docs/guides/alerts.md#murmurdiskfilling
      - alert: MurmurDataDamaged
        expr: increase(murmur_sstable_faults_total[1h]) > 0 or murmur_store_damaged_slots > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} found a damaged file"
          runbook: docs/guides/alerts.md#murmurdatadamaged
      - alert: MurmurRepairOverdue
        expr: murmur_anti_entropy_oldest_repair_age_seconds > 6 * 3600
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has partitions that were not repaired for six hours"
          runbook: docs/guides/alerts.md#murmurrepairoverdue
      - alert: MurmurRingChangeSlow
        expr: murmur_ring_moving_partitions > 0
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has seen partitions moving for two hours"
          runbook: docs/guides/alerts.md#murmurringchangeslow
      - alert: MurmurFileDescriptorsLow
        expr: process_open_fds{job="murmur"} / process_max_fds > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses more than half of its file descriptors"
          runbook: docs/guides/alerts.md#murmurfiledescriptorslow
      - alert: MurmurCertificateExpiring
        expr: murmur_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The certificate {{ $labels.subject }} on {{ $labels.instance }} has less than 14 days left"
          runbook: docs/guides/alerts.md#murmurcertificateexpiring
      - alert: MurmurUpgradeNotFinalized
        expr: murmur_upgrade_pending > 0
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has waited for a day for an upgrade to be finalized"
          runbook: docs/guides/alerts.md#murmurupgradenotfinalized
      - alert: MurmurCleanupStalled
        expr: murmur_cleanup_pending_partitions > 0
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has kept data that it no longer owns for two hours"
          runbook: docs/guides/alerts.md#murmurcleanupstalled
      - alert: MurmurQueueBehind
        # The range bridges the time that another node needs to find the queue after a failure or restart.
        expr: max by (job, namespace, cache, kind) (max_over_time(murmur_queue_oldest_age_seconds{kind!="list"}[3m])) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A {{ $labels.kind }} in the cache {{ $labels.cache }} is more than five minutes behind"
          runbook: docs/guides/alerts.md#murmurqueuebehind
      - alert: MurmurBackupOld
        # These metrics come from kube-state-metrics.
        expr: >-
          time() - max by (namespace, cronjob) (
            kube_cronjob_status_last_successful_time{cronjob=~".*murmur.*-backup"}
            or kube_cronjob_created{cronjob=~".*murmur.*-backup"}
          ) > 26 * 3600
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cronjob }} has made no backup for 26 hours"
          runbook: docs/guides/alerts.md#murmurbackupold
