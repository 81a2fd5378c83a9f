# Alert rules for Prometheus. They expect the nodes in a job called "wavetank". runtime-node/docs/monitoring.md says what to do about each.
groups:
  - name: wavetank
    rules:
      - alert: WavetankUnavailable
        expr: absent(wavetank_ready{job="wavetank"} == 1)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'No node takes requests, or none can be scraped.'

      - alert: WavetankPartitionWithoutLeader
        # A node reports only the partitions of which it has a replica. The second part compares those that have a leader with all, group 0 included.
        expr: >-
          min by (job) (wavetank_partitions_without_leader) > 0
          or max by (job) (wavetank_partitions) + 1 - count by (job) (max by (job, group) (wavetank_raft_leader_node) > 0) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'No node knows a leader for at least {{ $value }} partitions.'

      - alert: WavetankNodeDown
        expr: up{job="wavetank"} == 0
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot be scraped.'

      - alert: WavetankNodeNotReady
        expr: wavetank_ready == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} runs, but takes no requests.'

      - alert: WavetankNodeRestarting
        expr: changes(process_start_time_seconds{job="wavetank"}[30m]) > 3
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} started {{ $value }} times in 30 minutes.'

      - alert: WavetankFrequentElections
        expr: >-
          max by (job) (max by (job, group) (wavetank_raft_term) - max by (job, group) (wavetank_raft_term
          offset 15m)) > 10
          or max by (job) (wavetank_replicated_term) - max by (job) (wavetank_replicated_term offset 15m) > 10
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'A partition or a service had {{ $value }} elections in 15 minutes.'

      - alert: WavetankNodeAvoided
        # A node that keeps failing is `silent` during each outage. Without the range, that would begin the ten minutes again.
        expr: >-
          max by (job, instance) (max_over_time(wavetank_node_avoided{reason!="silent"}[2m])) == 1
          or max by (job, instance) (max_over_time(wavetank_detours[2m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} avoids a node or a link that is slow or keeps failing.'

      - alert: WavetankReplicaBehind
        expr: >-
          count by (job, instance) (wavetank_raft_commit_index - wavetank_raft_applied_lag < on (job, group)
          group_left max by (job, group) (wavetank_raft_commit_index offset 2m))
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is more than 2 minutes behind in {{ $value }} partitions.'

      - alert: WavetankOverloaded
        expr: sum by (job, instance) (rate(wavetank_requests_refused_total[5m])) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is overloaded, and refuses {{ $value | humanize }} requests a second.'

      - alert: WavetankRequestsFailing
        expr: >-
          sum by (job) (rate(wavetank_requests_total{code=~"mustRetry|errored|error|stopped|5.."}[5m])) / sum by
          (job) (rate(wavetank_requests_total[5m])) > 0.05
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value | humanizePercentage }} of the requests fail or must be retried.'

      - alert: WavetankRequestsSlow
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, le)
          (rate(wavetank_request_duration_seconds_bucket{kind=~"Get|Set|Delete"}[5m]))) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '1 % of the reads and writes on {{ $labels.instance }} take longer than {{ $value | humanizeDuration }}.'

      - alert: WavetankConnectionsNearLimit
        expr: wavetank_client_connections / wavetank_client_connections_max > 0.9
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has {{ $value | humanizePercentage }} of the connections that it may have.'

      - alert: WavetankDiskFilling
        expr: wavetank_disk_free_bytes / wavetank_disk_size_bytes < 0.15
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: 'The disk of {{ $labels.instance }} has {{ $value | humanizePercentage }} free.'

      - alert: WavetankDiskFullSoon
        # The forecast of a node that has just started says little.
        expr: wavetank_disk_full_in_seconds < 3 * 86400 and time() - process_start_time_seconds > 1800
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: 'The disk of {{ $labels.instance }} will be full in {{ $value | humanizeDuration }}.'

      - alert: WavetankDiskStalled
        expr: wavetank_disk_stalled == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'The disk of {{ $labels.instance }} does not answer. Stop no other node.'

      - alert: WavetankDataDamaged
        expr: wavetank_damaged_files + wavetank_damaged_records + wavetank_damaged_partitions > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has damaged data that it has not repaired. Stop no other node.'

      - alert: WavetankDataRepaired
        expr: increase(wavetank_damage_repairs_total[1d]) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has repaired damaged data. Its disk may be failing.'

      - alert: WavetankDiskFull
        expr: wavetank_disk_low == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} refuses writes, because its disk is nearly full.'

      - alert: WavetankHeapFilling
        expr: wavetank_heap_live_bytes / wavetank_heap_limit_bytes > 0.5
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'The heap of {{ $labels.instance }} is {{ $value | humanizePercentage }} full. Run `wavetank retention set` and `wavetank compact`, or enlarge it.'

      - alert: WavetankHeapFull
        expr: wavetank_heap_full == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'Writes are refused, because the heap of {{ $labels.instance }} is full. Run `wavetank retention set` and `wavetank compact`, or enlarge it.'

      - alert: WavetankClockWrong
        expr: abs(wavetank_clock_ahead_seconds) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The clock of {{ $labels.instance }} is wrong by {{ $value | humanizeDuration }}.'

      - alert: WavetankCodeLacking
        expr: wavetank_code_lacking > 0
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} lacks the code of a stored type, version or effect.'

      - alert: WavetankEffectsCrashing
        expr: increase(wavetank_effect_process_restarts_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: 'A process that runs the effects of {{ $labels.instance }} has crashed.'

      - alert: WavetankMessagesStuck
        # With the sum, the ten minutes go on when another node takes over the partition.
        expr: sum by (job) (wavetank_entity_stuck_messages) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} messages of entities keep failing.'

      - alert: WavetankBackupMissing
        expr: time() - max by (job) (wavetank_backup_last_success_timestamp_seconds) > 26 * 3600
        for: 2h
        labels: { severity: critical }
        annotations:
          summary: 'There is no backup of the last 26 hours.'

      - alert: WavetankBackupFailing
        expr: sum by (job, outcome) (increase(wavetank_backup_failures_total[2h])) > 0
        labels: { severity: warning }
        annotations:
          summary: 'Backups failed with {{ $labels.outcome }}.'

      - alert: WavetankCertificateExpiring
        expr: wavetank_certificate_expiry_timestamp_seconds - time() < clamp_max(wavetank_certificate_lifetime_seconds / 4, 14 * 86400)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The certificate ({{ $labels.use }}) of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}.'

      - alert: WavetankSecurityFileInvalid
        expr: wavetank_security_file_invalid == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} refuses a changed file ({{ $labels.file }}) and keeps the old content.'

      - alert: WavetankInsecure
        expr: wavetank_insecure == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The {{ $labels.port }} port of {{ $labels.instance }} is open to the network without {{ $labels.lacks }}.'

      - alert: WavetankAccessRefused
        expr: sum by (job, reason) (rate(wavetank_access_refused_total[5m])) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value | humanize }} requests a second are refused as {{ $labels.reason }}.'

      - alert: WavetankIssuerFailing
        expr: increase(wavetank_jwt_key_fetch_failures_total[2m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot fetch the keys of JWTs from their issuer.'

      - alert: WavetankAuditLogFailing
        expr: increase(wavetank_audit_write_failures_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot write its audit log.'

      - alert: WavetankUpgradePending
        expr: max by (job) (wavetank_upgrade_pending) == 1
        for: 24h
        labels: { severity: warning }
        annotations:
          summary: 'An upgrade has not been finalized for a day.'
