# Run with: promtool test rules FILE. In each case the node is healthy for ten minutes, and then has a fault.
rule_files: [../../../alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="murmur"}', values: 1x9 0x200}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="MurmurNodeDown"}', exp_samples: []}
      - eval_time: 45m
        expr: count(ALERTS{alertname="MurmurNodeDown", alertstate="firing"})
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'up{job="murmur"}', values: 1x9 0x200}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="MurmurMetricsAbsent"}', exp_samples: []}
      - eval_time: 45m
        expr: count(ALERTS{alertname="MurmurMetricsAbsent", alertstate="firing"})
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'murmur_members_unreachable', values: 0x9 1x200}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="MurmurMemberUnreachable"}', exp_samples: []}
      - eval_time: 45m
        expr: count(ALERTS{alertname="MurmurMemberUnreachable", alertstate="firing"})
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'murmur_problem{cause="cut-off"}', values: 0x9 1x200}
      - {series: 'murmur_members_unreachable', values: 0x9 2x200}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="MurmurNodeCutOff"}', exp_samples: []}
      - eval_time: 45m
        expr: count by (alertname) (ALERTS{alertname=~"MurmurNodeCutOff|MurmurMemberUnreachable", alertstate="firing"})
        exp_samples: [{labels: '{alertname="MurmurNodeCutOff"}', value: 1}]
  - interval: 1h
    input_series:
      - {series: 'kube_cronjob_created{cronjob="murmur-backup"}', values: 0x60}
      - {series: 'kube_cronjob_status_last_successful_time{cronjob="murmur-backup"}', values: 72000x60}
      - {series: 'kube_cronjob_created{cronjob="new-murmur-backup"}', values: 0x60}
      - {series: 'kube_cronjob_created{cronjob="other-backup"}', values: 0x60}
    promql_expr_test:
      - {eval_time: 25h, expr: 'ALERTS{alertname="MurmurBackupOld"}', exp_samples: []}
      - eval_time: 30h
        expr: count by (cronjob) (ALERTS{alertname="MurmurBackupOld", alertstate="firing"})
        exp_samples: [{labels: '{cronjob="new-murmur-backup"}', value: 1}]
      - eval_time: 50h
        expr: count(ALERTS{alertname="MurmurBackupOld", alertstate="firing"})
        exp_samples: [{labels: '{}', value: 2}]
  - interval: 1m
    input_series:
      - {series: 'murmur_ready', values: 1x9 0x200}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="MurmurNodeNotReady"}', exp_samples: []}
      - eval_time: 45m
        expr: count(ALERTS{alertname="MurmurNodeNotReady", alertstate="firing"})
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'murmur_partitions_unavailable', values: 0x9 3x200}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="MurmurPartitionsUnavailable"}', exp_samples: []}
      - eval_time: 45m
        expr: count(ALERTS{alertname="MurmurPartitionsUnavailable", alertstate="firing"})
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'murmur_ring_quorum', values: 1x9 0x200}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="MurmurRingQuorumLost"}', exp_samples: []}
      - eval_time: 45m
        expr: count(ALERTS{alertname="MurmurRingQuorumLost", alertstate="firing"})
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'murmur_cluster_mismatches_total', values: 0x9 100+100x200}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="MurmurOtherCluster"}', exp_samples: []}
      - eval_time: 45m
        expr: count(ALERTS{alertname="MurmurOtherCluster", alertstate="firing"})
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'murmur_request_failures_total{reason="timeout"}', values: 0+5x9 95+50x200}
      - {series: 'murmur_request_failures_total{reason="forbidden"}', values: 0+500x200}
      - {series: 'murmur_request_duration_seconds_count{operation="get"}', values: 0+1000x200}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="MurmurRequestsFailing"}', exp_samples: []}
      - eval_time: 45m
        expr: count(ALERTS{alertname="MurmurRequestsFailing", alertstate="firing"})
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'murmur_log_sync_duration_seconds_bucket{le="0.05"}', values: 0+100x9 990+90x200}
      - {series: 'murmur_log_sync_duration_seconds_bucket{le="1"}', values: 0+100x200}
      - {series: 'murmur_log_sync_duration_seconds_bucket{le="+Inf"}', values: 0+100x200}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="MurmurSlowFsync"}', exp_samples: []}
      - eval_time: 45m
        expr: count(ALERTS{alertname="MurmurSlowFsync", alertstate="firing"})
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'murmur_disk_free_bytes', values: 21x9 19x200}
      - {series: 'murmur_disk_size_bytes', values: 100x200}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="MurmurDiskFilling"}', exp_samples: []}
      - eval_time: 45m
        expr: count(ALERTS{alertname="MurmurDiskFilling", alertstate="firing"})
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'murmur_sstable_faults_total', values: 0x9 1x200}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="MurmurDataDamaged"}', exp_samples: []}
      - eval_time: 45m
        expr: count(ALERTS{alertname="MurmurDataDamaged", alertstate="firing"})
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'murmur_anti_entropy_oldest_repair_age_seconds', values: 3600x9 22000x200}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="MurmurRepairOverdue"}', exp_samples: []}
      - eval_time: 45m
        expr: count(ALERTS{alertname="MurmurRepairOverdue", alertstate="firing"})
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'murmur_ring_moving_partitions', values: 0x9 5x200}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="MurmurRingChangeSlow"}', exp_samples: []}
      - eval_time: 140m
        expr: count(ALERTS{alertname="MurmurRingChangeSlow", alertstate="firing"})
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'process_open_fds{job="murmur"}', values: 10x9 60x200}
      - {series: 'process_max_fds{job="murmur"}', values: 100x200}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="MurmurFileDescriptorsLow"}', exp_samples: []}
      - eval_time: 45m
        expr: count(ALERTS{alertname="MurmurFileDescriptorsLow", alertstate="firing"})
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'murmur_upgrade_pending', values: 0x9 1x1500}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="MurmurUpgradeNotFinalized"}', exp_samples: []}
      - eval_time: 25h
        expr: count(ALERTS{alertname="MurmurUpgradeNotFinalized", alertstate="firing"})
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'murmur_cleanup_pending_partitions', values: 0x9 1x1500}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="MurmurCleanupStalled"}', exp_samples: []}
      - eval_time: 140m
        expr: count(ALERTS{alertname="MurmurCleanupStalled", alertstate="firing"})
        exp_samples: [{labels: '{}', value: 1}]
  # The test's clock starts at 0. The intermediate CA expires after 14 days and 10 minutes. Node b has security off.
  - interval: 1m
    input_series:
      - {series: 'murmur_certificate_expiry_timestamp_seconds{instance="a", subject="CN=a"}', values: 8640000x50}
      - {series: 'murmur_certificate_expiry_timestamp_seconds{instance="a", subject="CN=intermediate"}', values: 1210200x50}
      - {series: 'murmur_certificate_expiry_timestamp_seconds{instance="b"}', values: Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="MurmurCertificateExpiring"}', exp_samples: []}
      - eval_time: 45m
        expr: count by (subject) (ALERTS{alertname="MurmurCertificateExpiring", alertstate="firing"})
        exp_samples: [{labels: '{subject="CN=intermediate"}', value: 1}]
  # Node b takes over the stream after a gap, which must not restart the alert. An old list is no fault.
  - interval: 1m
    input_series:
      - {series: 'murmur_queue_oldest_age_seconds{instance="a", cache="jobs", kind="stream"}', values: 0x9 60+60x7 0x30}
      - {series: 'murmur_queue_oldest_age_seconds{instance="b", cache="jobs", kind="stream"}', values: 0x18 600+60x29}
      - {series: 'murmur_queue_oldest_age_seconds{instance="a", cache="jobs", kind="list"}', values: 9000x48}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="MurmurQueueBehind"}', exp_samples: []}
      - eval_time: 21m
        expr: count by (cache, kind) (ALERTS{alertname="MurmurQueueBehind", alertstate="firing"})
        exp_samples: [{labels: '{cache="jobs", kind="stream"}', value: 1}]
