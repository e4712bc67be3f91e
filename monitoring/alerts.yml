# Alert rules for Prometheus; docs/reference/metrics.md explains the metrics. Each cluster has to be a job
# of its own, with "kvorum" in its name.
groups:
  - name: kvorum
    rules:
      - alert: KvorumNodeDown
        expr: up{job=~".*kvorum.*"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"

      - alert: KvorumNoLeader
        expr: max by (job) (kvorum_role{role="leader"}) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No node of {{ $labels.job }} that answers is the leader"

      - alert: KvorumNodeNotReady
        expr: kvorum_ready == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot serve clients; its /ready says why"

      - alert: KvorumFormatNotRaised
        expr: min by (job) (kvorum_newest_version) > max by (job) (kvorum_cluster_version)
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The format of {{ $labels.job }} could be raised: send MEMBER UPGRADE"

      - alert: KvorumNodeBusy
        expr: kvorum_busy_seconds > 30
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is stuck in one command; try SCRIPT KILL"

      - alert: KvorumAlarm
        expr: >-
          kvorum_alarm{alarm=~"cannot_elect|no_write_quorum|keyspace_differs|disk_full|out_of_memory"}
          == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has the alarm {{ $labels.alarm }}"

      - alert: KvorumLastingAlarm
        expr: >-
          kvorum_alarm{alarm=~"removed|doubtful|wrong_clock|disk_low|snapshot_failed|backup_failed"}
          == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has the alarm {{ $labels.alarm }}"

      - alert: KvorumWitnessMajority
        expr: max by (job) (kvorum_alarm{alarm="witness_majority"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Most voters of {{ $labels.job }} are witnesses; restart one as a data node"

      - alert: KvorumSyncHung
        expr: kvorum_alarm{alarm="sync_hung"} == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "A write or sync of the log hangs at {{ $labels.instance }}"

      - alert: KvorumArchiveLags
        expr: kvorum_alarm{alarm="archive_lags"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The archive of {{ $labels.instance }} is behind; see INFO archive"

      # Every node with the option has the first metric, and only a leader with it the second.
      - alert: KvorumLeaderDoesNotArchive
        expr: >-
          (count by (job) (kvorum_archive_objects_total)
          unless count by (job) (kvorum_archive_lag_seconds))
          and on (job) kvorum_role{role="leader"} == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The leader of {{ $labels.job }} lacks the option archive, which other nodes have"

      - alert: KvorumSourceLost
        expr: kvorum_alarm{alarm="source_lost"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot follow its source; see source_trouble in INFO"

      # A short wait: a reader that has stopped is forgotten after a minute, and its alarm ends.
      - alert: KvorumReaderLags
        expr: kvorum_alarm{alarm=~"replica_lags|consumer_lags"} == 1
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has the alarm {{ $labels.alarm }}"

      - alert: KvorumMemoryNearCgroupLimit
        expr: kvorum_alarm{alarm="memory_low"} == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is near its cgroup's memory limit, and may be killed"

      - alert: KvorumBadCertificate
        expr: kvorum_alarm{alarm="bad_certificate"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The TLS files of {{ $labels.instance }} will fail at the next restart or link"

      # A long wait: files differ while a change is rolled out.
      - alert: KvorumSettingsDiffer
        expr: kvorum_alarm{alarm="settings_differ"} == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The files of {{ $labels.instance }} differ from the users or options in force"

      - alert: KvorumIndexGivenUp
        expr: kvorum_alarm{alarm="index_given_up"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A search index does not fit into the memory of {{ $labels.instance }}"

      # Every node has the same keys, so there is one alert for the cluster.
      - alert: KvorumFieldsNotIndexed
        expr: max by (job) (kvorum_search_failed_keys) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "In {{ $labels.job }}, a field of {{ $value }} keys failed to index; FT.INFO has the reason"

      - alert: KvorumIndexBuildSlow
        expr: kvorum_search_indexes{state="building"} > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has been building search indexes for 30 minutes"

      - alert: KvorumShardsDiffer
        expr: kvorum_alarm{alarm="shards_differ"} == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Another shard has other users, functions or options than {{ $labels.instance }}"

      # Not by the counter of lines: a line at the start comes before the first scrape.
      - alert: KvorumAlarmLogged
        expr: kvorum_alarm{alarm="alarm_logged"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The log of {{ $labels.instance }} has a line that begins with ALARM"

      - alert: KvorumErrorLogged
        expr: increase(kvorum_log_lines_total{level="error"}[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The log of {{ $labels.instance }} has errors"

      - alert: KvorumMemberLost
        expr: min by (job, member) (kvorum_member_connected) == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Some nodes of {{ $labels.job }} cannot reach node {{ $labels.member }}"

      - alert: KvorumFrequentElections
        expr: max by (job) (increase(kvorum_leader_changes_total[15m])) > 6
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has had more than six new leaders in 15 minutes"

      - alert: KvorumFollowerBehind
        expr: kvorum_staleness_seconds > 10
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is {{ $value | humanizeDuration }} behind the leader"

      - alert: KvorumSlowCommits
        expr: histogram_quantile(0.99, rate(kvorum_commit_duration_seconds_bucket[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Writes at {{ $labels.instance }} take {{ $value | humanizeDuration }} (p99)"

      - alert: KvorumSlowDisk
        expr: histogram_quantile(0.99, rate(kvorum_wal_fsync_duration_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Syncs at {{ $labels.instance }} take {{ $value | humanizeDuration }} (p99)"

      # The log grows and is cut all the time, so its own space counts as free.
      - alert: KvorumDiskFillsUp
        expr: >-
          predict_linear((kvorum_disk_free_bytes + kvorum_wal_size_bytes)[1h:1m], 4 * 3600) < 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within four hours"

      # A cache lives at its limit, and evicts. A witness has no keys in memory.
      - alert: KvorumMemoryNearLimit
        expr: >-
          kvorum_memory_data_bytes / (kvorum_memory_max_bytes > 0) > 0.9
          and kvorum_eviction_enabled == 0 unless kvorum_witness == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of maxmemory"

      - alert: KvorumClientsNearLimit
        expr: kvorum_connected_clients / kvorum_max_clients > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of maxclients"

      - alert: KvorumCertificateExpires
        expr: kvorum_tls_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: >-
            The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires in
            {{ $value | humanizeDuration }}

      - alert: KvorumAccessDenied
        expr: rate(kvorum_access_denied_total[5m]) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps denying access ({{ $labels.reason }})"

      # A region without a link of its own is fine while its records come through others.
      - alert: KvorumRegionUnreachable
        expr: max by (job, other) (kvorum_region_reachable) == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has no link that leads to the region {{ $labels.other }}"

      - alert: KvorumRegionBehind
        expr: max by (job, other) (kvorum_region_lag_seconds and kvorum_region_reachable == 1) > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            The region {{ $labels.other }} is {{ $value | humanizeDuration }} behind
            {{ $labels.job }}

      - alert: KvorumRegionBacklogFillsUp
        expr: >-
          min by (job) (kvorum_region_backlog_room_seconds) < 4 * 3600
          or min by (job) (kvorum_region_backlog_room_bytes) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            The backlog of {{ $labels.job }} will be full within four hours; bring the absent region
            back, or remove it

      - alert: KvorumRegionsDiffer
        expr: max by (job) (kvorum_region_differing_keys_total) > 0
        labels: {severity: critical}
        annotations:
          summary: "Keys of {{ $labels.job }} differ from another region's; its log names them"

      - alert: KvorumRegionClock
        expr: max by (job, other) (abs(kvorum_region_clock_offset_seconds)) > 5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            The clocks of {{ $labels.job }} and the region {{ $labels.other }} are
            {{ $value | humanizeDuration }} apart

      - alert: KvorumRegionAlarm
        expr: max by (job) (kvorum_region_alarms) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has an alarm about regions; its leader's status page says which"

      # The other shards notice this even if none of that shard's nodes can be scraped.
      - alert: KvorumShardUnreachable
        expr: avg by (other) (kvorum_shard_link_up) < 0.5
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The shard {{ $labels.other }} has no majority, or cannot be reached; see SHARD LIST"

      - alert: KvorumSlotsStuck
        expr: max by (job) (kvorum_shard_slots_in_transit) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} slots are stuck between {{ $labels.job }} and another shard"

      - alert: KvorumMoveStuck
        expr: >-
          max by (job) (kvorum_shard_move_failures) >= 5
          or max by (job) (kvorum_shard_failed_moves) > 0
          or max by (job) (changes(kvorum_shard_move_copied_bytes[5m])) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} cannot move its slots; SHARD LIST says why"
