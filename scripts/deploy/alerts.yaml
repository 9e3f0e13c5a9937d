# Alerts for Prometheus: name this file under rule_files.
# The rules that use `up` expect the job's name to be mokka. Adjust the limits for space, lag and slow disks.
groups:
  - name: mokka
    rules:
      # A node that is down has no metrics, so no other rule sees this. absent: the job has no targets.
      - alert: MokkaClusterDown
        expr: max by (job) (up{job="mokka"}) == 0 or absent(up{job="mokka"})
        for: 1m
        labels: { severity: page }
        annotations:
          summary: No node answers Prometheus. Start the nodes, or check the targets and the token.

      - alert: MokkaNoLeader
        expr: max by (job) (mokka_has_leader) == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: No node knows a leader, and nothing can be added. mokka-cluster info at any node says why.

      # Either a store is full, and the nodes with room are no majority of the members, or adds were refused.
      # A member counts even if it is no target: its peers report it. A single member has no peers.
      - alert: MokkaStoresFull
        expr: |
          (
            2 * sum by (job) (mokka_store_fill_ratio < bool 1)
              <= (1 + max by (job) (count by (job, instance) (mokka_peer_connected)) or count by (job) (mokka_term))
            and max by (job) (mokka_store_fill_ratio) >= 1
          )
          or sum by (job) (increase(mokka_adds_total{result="STORE_FULL"}[5m])) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: Adds fail, because too few nodes have room, or the pairs are at a limit. mokka-cluster info says whether to trim the log, delete pairs, or make room.

      - alert: MokkaDiskFull
        expr: mokka_disk_free_bytes < 1e9
        for: 5m
        labels: { severity: page }
        annotations:
          summary: The disk of {{ $labels.instance }} has less than 1 GB left. Trim the log, or make room.

      # A new node writes its reserve and fetches the log. That is no trend. So the node must have been there two
      # hours ago, and the last hour must show the same as the last six.
      - alert: MokkaDiskFillsUp
        expr: |
          predict_linear(mokka_disk_free_bytes[6h], 24 * 3600) < 0
          and predict_linear(mokka_disk_free_bytes[1h], 24 * 3600) < 0
          and mokka_disk_free_bytes offset 2h
        for: 15m
        labels: { severity: page }
        annotations:
          summary: The disk of {{ $labels.instance }} will be full within a day. Trim the log, or make room.

      - alert: MokkaNodeDown
        expr: up{job="mokka"} == 0
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: The node {{ $labels.instance }} does not answer. A cluster of three works without one, not without two.

      # The other nodes report this, so it also finds a dead member that is no target any more.
      - alert: MokkaMemberUnreachable
        expr: max by (job, peer) (mokka_peer_connected) == 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: No node reaches member {{ $labels.peer }}. Start it, or replace it by mokka-cluster replace_member.

      - alert: MokkaProblem
        expr: mokka_problem == 1
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: The node {{ $labels.instance }} has a problem. mokka-cluster info says what to do.

      # 80 % of the limits: 1048576 pairs, and 256 MiB of keys and values.
      - alert: MokkaPairsNearLimit
        expr: max by (job) (mokka_pairs) >= 0.8 * 1048576 or max by (job) (mokka_pair_bytes) >= 0.8 * 268435456
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: The pairs use 80 % or more of a limit, beyond which puts fail. Delete pairs. A trim does not help.

      - alert: MokkaPairsFillStore
        expr: mokka_store_fill_ratio >= 0.8 and mokka_pair_bytes >= mokka_store_bytes / 4
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: The store of {{ $labels.instance }} fills up with pairs, which no trim frees. Delete pairs and then trim, or make room.

      - alert: MokkaMemberBehind
        expr: max by (job, peer) (mokka_peer_behind_entries) > 10000
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: Node {{ $labels.peer }} is {{ $value }} entries behind and does not catch up.

      - alert: MokkaSlowDisk
        expr: histogram_quantile(0.99, rate(mokka_journal_sync_duration_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: One write in a hundred at {{ $labels.instance }} takes {{ $value | humanizeDuration }}, and adds wait for it.

      - alert: MokkaClocksDiffer
        expr: abs(mokka_peer_clock_offset_seconds) > 1
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: The clock of node {{ $labels.peer }} is {{ $value }} s off. Set it by NTP.

      # All nodes report each consumer, so these rules take the maximum. A node that is cut off repeats its
      # last report for two minutes, so keep each `for` longer than that.
      - alert: MokkaConsumerStuck
        expr: >-
          max by (job, consumer) (mokka_consumer_oldest_age_seconds) > 300
          unless max by (job, consumer) (mokka_consumer_paused) == 1
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: The consumer {{ $labels.consumer }} has an event that has waited for {{ $value | humanizeDuration }}. mokka-cluster consumers says why.

      - alert: MokkaConsumerFailing
        expr: max by (job, consumer) (mokka_consumer_failing_keys) > 0
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: The consumer {{ $labels.consumer }} has failing keys. mokka-cluster consumers NAME lists the errors. Mend the handler, or skip the events.

      - alert: MokkaConsumerDeadEvents
        expr: max by (job, consumer) (mokka_consumer_dead_events) > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: The consumer {{ $labels.consumer }} has dead events. mokka-cluster consumers NAME lists the errors. Retry the events, or skip them.

      - alert: MokkaConsumerLongPause
        expr: max by (job, consumer) (mokka_consumer_all_keys_pause_end_timestamp_seconds) - time() > 3600
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: The consumer {{ $labels.consumer }} pauses all keys for another {{ $value | humanizeDuration }}, after a RetryLater. mokka-cluster consumers retry NAME ends all its pauses.

      - alert: MokkaConsumerAtLimit
        expr: max by (job, consumer) (mokka_consumer_at_limit) == 1
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: The consumer {{ $labels.consumer }} takes no new events, because too many wait or are dead. Let some succeed, or skip them.

      # A running consumer that has already read past the trim shows this until its next save.
      - alert: MokkaConsumerPassedByTrim
        expr: max by (job, consumer) (mokka_consumer_passed_by_trim) == 1
        for: 5m
        labels: { severity: page }
        annotations:
          summary: The consumer {{ $labels.consumer }} needs logs that a trim has removed. Accept the loss by mokka-cluster consumers skip NAME --trimmed, or reset it.

      - alert: MokkaConsumerHoldsRetention
        expr: max by (job, consumer) (mokka_consumer_holds_retention) == 1
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: The consumer {{ $labels.consumer }} keeps logs that retention would remove. Let it catch up, or run mokka-cluster consumers remove NAME.

      - alert: MokkaConsumerRecordsUnusable
        expr: max by (job, consumer) (mokka_consumer_records_unusable) == 1
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: The consumer {{ $labels.consumer }} has records that cannot be used, so trims may not wait for it. mokka-cluster consumers says what to do.
