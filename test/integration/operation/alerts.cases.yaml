# Cases for `promtool test rules`. Most ask for all alerts that fire, so that an unwanted one fails too.
rule_files: [../../../scripts/deploy/alerts.yaml]
evaluation_interval: 1m
tests:
  - name: a healthy cluster with a short election fires nothing
    interval: 1m
    input_series:
      - { series: 'up{job="mokka",instance="a"}', values: 1x20 }
      - { series: 'mokka_has_leader{job="mokka",instance="a"}', values: 1x8 0 1x10 }
      - { series: 'mokka_problem{job="mokka",instance="a"}', values: 0x8 1 0x10 }
      - { series: 'mokka_store_fill_ratio{job="mokka",instance="a"}', values: 0.1x20 }
      - { series: 'mokka_peer_connected{job="mokka",instance="a",peer="1"}', values: 1x8 0 1x10 }
      - { series: 'mokka_peer_connected{job="mokka",instance="a",peer="2"}', values: 1x20 }
      - { series: 'mokka_adds_total{job="mokka",instance="a",result="STORE_FULL"}', values: 0x20 }
    promql_expr_test:
      - {
          expr: &ever 'max by (alertname, severity) (max_over_time(ALERTS{alertstate="firing"}[1d]))',
          eval_time: 20m,
          exp_samples: [],
        }

  - name: all nodes down wake a person
    interval: 1m
    input_series:
      - { series: 'up{job="mokka",instance="a"}', values: 1 0x5 }
      - { series: 'up{job="mokka",instance="b"}', values: 1 0x5 }
      - { series: 'up{job="mokka",instance="c"}', values: 1 0x5 }
      - { series: 'mokka_has_leader{job="mokka",instance="a"}', values: 1 stale }
    promql_expr_test:
      - expr: *ever
        eval_time: 3m
        exp_samples:
          - &clusterDown { labels: '{alertname="MokkaClusterDown",severity="page"}', value: 1 }
          - &nodeDown { labels: '{alertname="MokkaNodeDown",severity="ticket"}', value: 1 }

  - name: a job whose targets have all gone wakes a person
    interval: 1m
    input_series:
      - { series: 'up{job="mokka",instance="a"}', values: 1 stale }
      - { series: 'up{job="other",instance="z"}', values: 1x5 }
    promql_expr_test:
      - { expr: *ever, eval_time: 3m, exp_samples: [*clusterDown] }

  - name: two of three nodes down wake a person
    interval: 1m
    input_series:
      - { series: 'up{job="mokka",instance="a"}', values: 1x5 }
      - { series: 'up{job="mokka",instance="b"}', values: 1 0x5 }
      - { series: 'up{job="mokka",instance="c"}', values: 1 0x5 }
      - { series: 'mokka_has_leader{job="mokka",instance="a"}', values: 1 0x5 }
    promql_expr_test:
      - expr: *ever
        eval_time: 3m
        exp_samples: [*nodeDown, { labels: '{alertname="MokkaNoLeader",severity="page"}', value: 1 }]

  - name: a dead voter that is no target any more is named
    interval: 1m
    input_series:
      - { series: 'up{job="mokka",instance="a"}', values: 1x10 }
      - { series: 'up{job="mokka",instance="b"}', values: 1x10 }
      - { series: 'up{job="mokka",instance="c"}', values: 1 stale }
      - { series: 'mokka_peer_connected{job="mokka",instance="a",peer="1"}', values: 1x10 }
      - { series: 'mokka_peer_connected{job="mokka",instance="a",peer="2"}', values: 1 0x10 }
      - { series: 'mokka_peer_connected{job="mokka",instance="b",peer="0"}', values: 1x10 }
      - { series: 'mokka_peer_connected{job="mokka",instance="b",peer="2"}', values: 1 0x10 }
    alert_rule_test:
      - alertname: MokkaMemberUnreachable
        eval_time: 7m
        exp_alerts:
          - exp_labels: { job: mokka, peer: '2', severity: ticket }
            exp_annotations:
              summary: No node reaches member 2. Start it, or replace it by mokka-cluster replace_member.

  - name: one full store of three wakes nobody; two do, and so do all, also without adds
    interval: 1m
    input_series:
      - { series: 'up{job="mokka",instance="a"}', values: 1x20 }
      - { series: 'mokka_peer_connected{job="mokka",instance="a",peer="1"}', values: 1x20 }
      - { series: 'mokka_peer_connected{job="mokka",instance="a",peer="2"}', values: 1x20 }
      - { series: 'mokka_store_fill_ratio{job="mokka",instance="a"}', values: 1x20 }
      - { series: 'mokka_store_fill_ratio{job="mokka",instance="b"}', values: 0.9x5 1x15 }
      - { series: 'mokka_store_fill_ratio{job="mokka",instance="c"}', values: 0.9x10 1x10 }
    promql_expr_test:
      - { expr: *ever, eval_time: 5m, exp_samples: [] }
      - expr: &now max by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - &storesFull { labels: '{alertname="MokkaStoresFull",severity="page"}', value: 1 }
      - { expr: *now, eval_time: 20m, exp_samples: [*storesFull] }

  - name: one full store wakes a person while another member is gone
    interval: 1m
    input_series:
      - { series: 'up{job="mokka",instance="a"}', values: 1x5 }
      - { series: 'mokka_peer_connected{job="mokka",instance="a",peer="1"}', values: 1x5 }
      - { series: 'mokka_peer_connected{job="mokka",instance="a",peer="2"}', values: 0x5 }
      - { series: 'mokka_store_fill_ratio{job="mokka",instance="a"}', values: 1x5 }
      - { series: 'mokka_store_fill_ratio{job="mokka",instance="b"}', values: 0.5x5 }
    promql_expr_test:
      - { expr: *ever, eval_time: 3m, exp_samples: [*storesFull] }

  - name: the full store of a single member wakes a person
    interval: 1m
    input_series:
      - { series: 'up{job="mokka",instance="a"}', values: 1x10 }
      - { series: 'mokka_term{job="mokka",instance="a"}', values: 1x10 }
      - { series: 'mokka_store_fill_ratio{job="mokka",instance="a"}', values: 0.9x5 1x5 }
    promql_expr_test:
      - { expr: *ever, eval_time: 5m, exp_samples: [] }
      - { expr: *ever, eval_time: 8m, exp_samples: [*storesFull] }

  - name: the first add that fails with STORE_FULL wakes a person, and the alert ends by itself
    interval: 1m
    input_series:
      - { series: 'up{job="mokka",instance="a"}', values: 1x15 }
      - { series: 'mokka_adds_total{job="mokka",instance="a",result="STORE_FULL"}', values: 0 0 1x13 }
    promql_expr_test:
      - { expr: *now, eval_time: 4m, exp_samples: [*storesFull] }
      - { expr: *now, eval_time: 15m, exp_samples: [] }

  - name: a new node that writes its reserve, or fetches a large log, wakes nobody
    interval: 1m
    input_series:
      - { series: 'up{job="mokka",instance="a"}', values: 1x420 }
      - { series: 'mokka_disk_free_bytes{job="mokka",instance="a"}', values: 2067108864 2000000000x420 }
      - series: 'mokka_disk_free_bytes{job="mokka",instance="b"}'
        values: 50000000000-1000000000x30 20000000000x390
    promql_expr_test:
      - { expr: *ever, eval_time: 7h, exp_samples: [] }

  - name: a disk that will be full in ten hours wakes a person
    interval: 1m
    input_series:
      - { series: 'up{job="mokka",instance="a"}', values: 1x140 }
      - { series: 'mokka_disk_free_bytes{job="mokka",instance="a"}', values: 60000000000-100000000x140 }
    promql_expr_test:
      - expr: *ever
        eval_time: 140m
        exp_samples: [{ labels: '{alertname="MokkaDiskFillsUp",severity="page"}', value: 1 }]

  - name: pairs near their number or their bytes are named
    interval: 1m
    input_series:
      - { series: 'up{job="mokka",instance="a"}', values: 1x40 }
      - { series: 'mokka_pairs{job="mokka",instance="a"}', values: 838000x9 839000x9 1000x19 }
      - { series: 'mokka_pair_bytes{job="mokka",instance="a"}', values: 214000000x29 215000000x9 }
    promql_expr_test:
      - {
          expr: &now 'max by (alertname, severity) (ALERTS{alertstate="firing"})',
          eval_time: 9m,
          exp_samples: [],
        }
      - {
          expr: *now,
          eval_time: 19m,
          exp_samples:
            [&nearLimit { labels: '{alertname="MokkaPairsNearLimit",severity="ticket"}', value: 1 }],
        }
      - { expr: *now, eval_time: 29m, exp_samples: [] }
      - { expr: *now, eval_time: 39m, exp_samples: [*nearLimit] }

  - name: a store that fills up names pairs only if they are much of it
    interval: 1m
    input_series:
      - { series: 'up{job="mokka",instance="a"}', values: 1x20 }
      - { series: 'mokka_store_fill_ratio{job="mokka",instance="a"}', values: 0.9x20 }
      - { series: 'mokka_store_bytes{job="mokka",instance="a"}', values: 90000000x20 }
      - { series: 'mokka_pair_bytes{job="mokka",instance="a"}', values: 1000000x9 60000000x10 }
    promql_expr_test:
      - { expr: *ever, eval_time: 9m, exp_samples: [] }
      - expr: *ever
        eval_time: 20m
        exp_samples: [{ labels: '{alertname="MokkaPairsFillStore",severity="ticket"}', value: 1 }]

  - name: little space, a problem, lag, a slow disk and a wrong clock each have their alert
    interval: 1m
    input_series:
      - { series: 'up{job="mokka",instance="a"}', values: 1x20 }
      - { series: 'mokka_disk_free_bytes{job="mokka",instance="a"}', values: 900000000x20 }
      - { series: 'mokka_problem{job="mokka",instance="a"}', values: 1x20 }
      - { series: 'mokka_peer_behind_entries{job="mokka",instance="a",peer="1"}', values: 20000x20 }
      - { series: 'mokka_peer_clock_offset_seconds{job="mokka",instance="a",peer="1"}', values: -3x20 }
      - series: 'mokka_journal_sync_duration_seconds_bucket{job="mokka",instance="a",le="0.128"}'
        values: 0+90x20
      - series: 'mokka_journal_sync_duration_seconds_bucket{job="mokka",instance="a",le="0.256"}'
        values: 0+100x20
      - series: 'mokka_journal_sync_duration_seconds_bucket{job="mokka",instance="a",le="+Inf"}'
        values: 0+100x20
    promql_expr_test:
      - expr: *ever
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="MokkaDiskFull",severity="page"}', value: 1 }
          - { labels: '{alertname="MokkaProblem",severity="ticket"}', value: 1 }
          - { labels: '{alertname="MokkaMemberBehind",severity="ticket"}', value: 1 }
          - { labels: '{alertname="MokkaSlowDisk",severity="ticket"}', value: 1 }
          - { labels: '{alertname="MokkaClocksDiffer",severity="ticket"}', value: 1 }

  - name: MokkaConsumerStuck names the consumer once, though each node lacks some samples
    interval: 1m
    input_series:
      - {
          series: 'mokka_consumer_oldest_age_seconds{job="mokka",instance="a",consumer="mailer"}',
          values: 1200 1200 stale 1200x5,
        }
      - {
          series: 'mokka_consumer_oldest_age_seconds{job="mokka",instance="b",consumer="mailer"}',
          values: _ 1200x5,
        }
      - {
          series: 'mokka_consumer_oldest_age_seconds{job="mokka",instance="c",consumer="mailer"}',
          values: 1200 stale,
        }
      - {
          series: 'mokka_consumer_oldest_age_seconds{job="mokka",instance="a",consumer="search"}',
          values: 0x5,
        }
    alert_rule_test:
      - { alertname: MokkaConsumerStuck, eval_time: 4m, exp_alerts: [] }
      - alertname: MokkaConsumerStuck
        eval_time: 5m
        exp_alerts:
          - exp_labels: { job: mokka, consumer: mailer, severity: ticket }
            exp_annotations:
              summary: The consumer mailer has an event that has waited for 20m 0s. mokka-cluster consumers says why.

  - name: MokkaConsumerFailing names the consumer once, though each node lacks some samples
    interval: 1m
    input_series:
      - {
          series: 'mokka_consumer_failing_keys{job="mokka",instance="a",consumer="mailer"}',
          values: 2 2 stale 2x10,
        }
      - { series: 'mokka_consumer_failing_keys{job="mokka",instance="b",consumer="mailer"}', values: _ 2x10 }
      - { series: 'mokka_consumer_failing_keys{job="mokka",instance="c",consumer="mailer"}', values: 2 stale }
      - { series: 'mokka_consumer_failing_keys{job="mokka",instance="a",consumer="search"}', values: 0x10 }
    alert_rule_test:
      - { alertname: MokkaConsumerFailing, eval_time: 9m, exp_alerts: [] }
      - alertname: MokkaConsumerFailing
        eval_time: 10m
        exp_alerts:
          - exp_labels: { job: mokka, consumer: mailer, severity: ticket }
            exp_annotations:
              summary: The consumer mailer has failing keys. mokka-cluster consumers NAME lists the errors. Mend the handler, or skip the events.

  - name: MokkaConsumerStuck leaves out a consumer that an operator has paused
    interval: 1m
    input_series:
      - {
          series: 'mokka_consumer_oldest_age_seconds{job="mokka",instance="a",consumer="mailer"}',
          values: 1200x5,
        }
      - { series: 'mokka_consumer_paused{job="mokka",instance="a",consumer="mailer"}', values: 0x5 }
      - {
          series: 'mokka_consumer_oldest_age_seconds{job="mokka",instance="a",consumer="search"}',
          values: 1200x5,
        }
      - { series: 'mokka_consumer_paused{job="mokka",instance="a",consumer="search"}', values: 0x5 }
      - { series: 'mokka_consumer_paused{job="mokka",instance="b",consumer="search"}', values: 1x5 }
    alert_rule_test:
      - { alertname: MokkaConsumerStuck, eval_time: 4m, exp_alerts: [] }
      - alertname: MokkaConsumerStuck
        eval_time: 5m
        exp_alerts:
          - exp_labels: { job: mokka, consumer: mailer, severity: ticket }
            exp_annotations:
              summary: The consumer mailer has an event that has waited for 20m 0s. mokka-cluster consumers says why.

  - name: MokkaConsumerDeadEvents names the consumer once, though each node lacks some samples
    interval: 1m
    input_series:
      - {
          series: 'mokka_consumer_dead_events{job="mokka",instance="a",consumer="mailer"}',
          values: 2 2 stale 2x5,
        }
      - { series: 'mokka_consumer_dead_events{job="mokka",instance="b",consumer="mailer"}', values: _ 2x5 }
      - { series: 'mokka_consumer_dead_events{job="mokka",instance="a",consumer="search"}', values: 0x5 }
    alert_rule_test:
      - { alertname: MokkaConsumerDeadEvents, eval_time: 4m, exp_alerts: [] }
      - alertname: MokkaConsumerDeadEvents
        eval_time: 5m
        exp_alerts:
          - exp_labels: { job: mokka, consumer: mailer, severity: ticket }
            exp_annotations:
              summary: The consumer mailer has dead events. mokka-cluster consumers NAME lists the errors. Retry the events, or skip them.

  - name: MokkaConsumerLongPause names only a consumer whose pause lasts over another hour
    interval: 1m
    input_series:
      - {
          series: 'mokka_consumer_all_keys_pause_end_timestamp_seconds{job="mokka",instance="a",consumer="mailer"}',
          values: 7500 7500 stale 7500x5,
        }
      - {
          series: 'mokka_consumer_all_keys_pause_end_timestamp_seconds{job="mokka",instance="b",consumer="mailer"}',
          values: _ 7500x5,
        }
      - {
          series: 'mokka_consumer_all_keys_pause_end_timestamp_seconds{job="mokka",instance="a",consumer="search"}',
          values: 3900x5,
        }
    alert_rule_test:
      - { alertname: MokkaConsumerLongPause, eval_time: 4m, exp_alerts: [] }
      - alertname: MokkaConsumerLongPause
        eval_time: 5m
        exp_alerts:
          - exp_labels: { job: mokka, consumer: mailer, severity: ticket }
            exp_annotations:
              summary: The consumer mailer pauses all keys for another 2h 0m 0s, after a RetryLater. mokka-cluster consumers retry NAME ends all its pauses.

  - name: MokkaConsumerAtLimit names the consumer once, though each node lacks some samples
    interval: 1m
    input_series:
      - {
          series: 'mokka_consumer_at_limit{job="mokka",instance="a",consumer="mailer"}',
          values: 1 1 stale 1x5,
        }
      - { series: 'mokka_consumer_at_limit{job="mokka",instance="b",consumer="mailer"}', values: _ 1x5 }
      - { series: 'mokka_consumer_at_limit{job="mokka",instance="a",consumer="search"}', values: 0x5 }
    alert_rule_test:
      - { alertname: MokkaConsumerAtLimit, eval_time: 4m, exp_alerts: [] }
      - alertname: MokkaConsumerAtLimit
        eval_time: 5m
        exp_alerts:
          - exp_labels: { job: mokka, consumer: mailer, severity: ticket }
            exp_annotations:
              summary: The consumer mailer takes no new events, because too many wait or are dead. Let some succeed, or skip them.

  - name: MokkaConsumerPassedByTrim names the consumer once, though each node lacks some samples
    interval: 1m
    input_series:
      - {
          series: 'mokka_consumer_passed_by_trim{job="mokka",instance="a",consumer="mailer"}',
          values: 1 1 stale 1x5,
        }
      - { series: 'mokka_consumer_passed_by_trim{job="mokka",instance="b",consumer="mailer"}', values: _ 1x5 }
      - {
          series: 'mokka_consumer_passed_by_trim{job="mokka",instance="c",consumer="mailer"}',
          values: 1 stale,
        }
      - { series: 'mokka_consumer_passed_by_trim{job="mokka",instance="a",consumer="search"}', values: 0x5 }
    alert_rule_test:
      - { alertname: MokkaConsumerPassedByTrim, eval_time: 4m, exp_alerts: [] }
      - alertname: MokkaConsumerPassedByTrim
        eval_time: 5m
        exp_alerts:
          - exp_labels: { job: mokka, consumer: mailer, severity: page }
            exp_annotations:
              summary: The consumer mailer needs logs that a trim has removed. Accept the loss by mokka-cluster consumers skip NAME --trimmed, or reset it.

  - name: MokkaConsumerHoldsRetention names the consumer once, though each node lacks some samples
    interval: 1m
    input_series:
      - {
          series: 'mokka_consumer_holds_retention{job="mokka",instance="a",consumer="mailer"}',
          values: 1 1 stale 1x60,
        }
      - {
          series: 'mokka_consumer_holds_retention{job="mokka",instance="b",consumer="mailer"}',
          values: _ 1x60,
        }
      - {
          series: 'mokka_consumer_holds_retention{job="mokka",instance="c",consumer="mailer"}',
          values: 1 stale,
        }
      - { series: 'mokka_consumer_holds_retention{job="mokka",instance="a",consumer="search"}', values: 0x60 }
    alert_rule_test:
      - { alertname: MokkaConsumerHoldsRetention, eval_time: 59m, exp_alerts: [] }
      - alertname: MokkaConsumerHoldsRetention
        eval_time: 60m
        exp_alerts:
          - exp_labels: { job: mokka, consumer: mailer, severity: ticket }
            exp_annotations:
              summary: The consumer mailer keeps logs that retention would remove. Let it catch up, or run mokka-cluster consumers remove NAME.

  - name: MokkaConsumerRecordsUnusable names the consumer once, though each node lacks some samples
    interval: 1m
    input_series:
      - {
          series: 'mokka_consumer_records_unusable{job="mokka",instance="a",consumer="mailer"}',
          values: 1 1 stale 1x5,
        }
      - {
          series: 'mokka_consumer_records_unusable{job="mokka",instance="b",consumer="mailer"}',
          values: _ 1x5,
        }
      - {
          series: 'mokka_consumer_records_unusable{job="mokka",instance="c",consumer="mailer"}',
          values: 1 stale,
        }
      - { series: 'mokka_consumer_records_unusable{job="mokka",instance="a",consumer="search"}', values: 0x5 }
    alert_rule_test:
      - { alertname: MokkaConsumerRecordsUnusable, eval_time: 4m, exp_alerts: [] }
      - alertname: MokkaConsumerRecordsUnusable
        eval_time: 5m
        exp_alerts:
          - exp_labels: { job: mokka, consumer: mailer, severity: ticket }
            exp_annotations:
              summary: The consumer mailer has records that cannot be used, so trims may not wait for it. mokka-cluster consumers says what to do.

  - name: a busy consumer with short troubles fires nothing
    interval: 1m
    input_series:
      - { series: 'up{job="mokka",instance="a"}', values: 1x70 }
      - {
          series: 'mokka_consumer_oldest_age_seconds{job="mokka",instance="a",consumer="mailer"}',
          values: 30x70,
        }
      - {
          series: 'mokka_consumer_failing_keys{job="mokka",instance="a",consumer="mailer"}',
          values: 0 1 1 1 0 1 0x64,
        }
      - {
          series: 'mokka_consumer_passed_by_trim{job="mokka",instance="a",consumer="mailer"}',
          values: 0 1 1 1 0 1 0x64,
        }
      - {
          series: 'mokka_consumer_holds_retention{job="mokka",instance="a",consumer="mailer"}',
          values: 0 1 1 1 0 1 0x64,
        }
      - {
          series: 'mokka_consumer_records_unusable{job="mokka",instance="a",consumer="mailer"}',
          values: 0 1 1 1 0 1 0x64,
        }
    promql_expr_test:
      - { expr: *ever, eval_time: 70m, exp_samples: [] }
