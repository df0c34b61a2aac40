# promtool test rules alerts_test.yml
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  # One of three voters is down, and after five minutes the others lose their leader. Learners do
  # not count.
  - interval: 15s
    input_series:
      - {series: 'ticketd_is_voter{job="t",instance="a"}', values: '1x80'}
      - {series: 'ticketd_is_voter{job="t",instance="b"}', values: '1x80'}
      - {series: 'ticketd_is_voter{job="t",instance="learner"}', values: '0x80'}
      - {series: 'ticketd_members{job="t",instance="a",suffrage="voter"}', values: '3x80'}
      - {series: 'ticketd_ready{job="t",instance="a"}', values: '1x20 0x60'}
      - {series: 'ticketd_ready{job="t",instance="b"}', values: '1x20 0x60'}
      - {series: 'ticketd_peer_last_heard_seconds{job="t",instance="a",peer="3"}', values: '0+15x80'}
      - {series: 'ticketd_peer_lag_entries{job="t",instance="a",peer="2"}', values: '0x4 20000x76'}
    alert_rule_test:
      - eval_time: 4m
        alertname: TicketdNoLeader
        exp_alerts: []
      - eval_time: 7m
        alertname: TicketdNoLeader
        exp_alerts: [{exp_labels: {job: t, severity: critical}, exp_annotations: {summary: "No node is ready, so the cluster issues no numbers: `ticketd status` or /readyz says why"}}]
      - eval_time: 7m
        alertname: TicketdOneFailureFromStopping
        exp_alerts: [{exp_labels: {job: t, severity: warning}, exp_annotations: {summary: "One more failed node stops the cluster"}}]
      - eval_time: 7m
        alertname: TicketdMemberBehind
        exp_alerts:
          - {exp_labels: {job: t, instance: a, peer: "2", severity: warning}, exp_annotations: {summary: "Node 2 is unreachable or lags far behind"}}
          - {exp_labels: {job: t, instance: a, peer: "3", severity: warning}, exp_annotations: {summary: "Node 3 is unreachable or lags far behind"}}
  # The cluster has a leader, but it is fenced. In the job "u", one node is enough.
  - interval: 1m
    input_series:
      - {series: 'ticketd_has_leader{job="t",instance="a"}', values: '1x10'}
      - {series: 'ticketd_ready{job="t",instance="a"}', values: '0x10'}
      - {series: 'ticketd_ready{job="u",instance="a"}', values: '0x10'}
      - {series: 'ticketd_ready{job="u",instance="b"}', values: '1x10'}
    alert_rule_test:
      - eval_time: 2m
        alertname: TicketdNoLeader
        exp_alerts: [{exp_labels: {job: t, severity: critical}, exp_annotations: {summary: "No node is ready, so the cluster issues no numbers: `ticketd status` or /readyz says why"}}]
  # All nodes are down, or removed from the list of targets.
  - interval: 1m
    input_series:
      - {series: 'ticketd_ready{job="t",instance="a"}', values: '1x10 stale'}
      - {series: 'ticketd_ready{job="t",instance="b"}', values: '1x10 stale'}
    alert_rule_test:
      - {eval_time: 10m, alertname: TicketdNoLeader, exp_alerts: []}
      - eval_time: 12m
        alertname: TicketdNoLeader
        exp_alerts: [{exp_labels: {job: t, severity: critical}, exp_annotations: {summary: "No node is ready, so the cluster issues no numbers: `ticketd status` or /readyz says why"}}]
      - eval_time: 1d
        alertname: TicketdNoLeader
        exp_alerts: [{exp_labels: {job: t, severity: critical}, exp_annotations: {summary: "No node is ready, so the cluster issues no numbers: `ticketd status` or /readyz says why"}}]
  # No scrape of "tickets-eu" has ever worked. The job "t" is known by its metrics, and "shop" is not
  # ticketd.
  - interval: 1m
    input_series:
      - {series: 'up{job="tickets-eu",instance="a"}', values: '0x10'}
      - {series: 'up{job="tickets-us",instance="a"}', values: '1x10'}
      - {series: 'up{job="t",instance="a"}', values: '1x10'}
      - {series: 'up{job="t",instance="b"}', values: '0x10'}
      - {series: 'ticketd_ready{job="t",instance="a"}', values: '1x10'}
      - {series: 'up{job="shop",instance="a"}', values: '0x10'}
    alert_rule_test:
      - {eval_time: 4m, alertname: TicketdScrapeFails, exp_alerts: []}
      - eval_time: 6m
        alertname: TicketdScrapeFails
        exp_alerts:
          - {exp_labels: {job: tickets-eu, instance: a, severity: warning}, exp_annotations: {summary: "Prometheus cannot read a, so other alerts may stay silent: its page of targets says why"}}
          - {exp_labels: {job: t, instance: b, severity: warning}, exp_annotations: {summary: "Prometheus cannot read b, so other alerts may stay silent: its page of targets says why"}}
  # A healthy cluster.
  - interval: 15s
    input_series:
      - {series: 'ticketd_is_voter{job="t",instance="a"}', values: '1x80'}
      - {series: 'ticketd_is_voter{job="t",instance="b"}', values: '1x80'}
      - {series: 'ticketd_is_voter{job="t",instance="c"}', values: '1x80'}
      - {series: 'ticketd_members{job="t",instance="a",suffrage="voter"}', values: '3x80'}
      - {series: 'ticketd_database_free_bytes{job="t",instance="a"}', values: '900x80'}
      - {series: 'ticketd_database_size_bytes{job="t",instance="a"}', values: '1000x80'}
      - {series: 'ticketd_leader_changes_total{job="t",instance="a"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 10m, alertname: TicketdOneFailureFromStopping, exp_alerts: []}
      - {eval_time: 15m, alertname: TicketdSpaceLow, exp_alerts: []}
      - {eval_time: 15m, alertname: TicketdLeaderChangesOften, exp_alerts: []}
  # Slow requests and flushes, unknown outcomes, and too little space and room for idempotency keys.
  - interval: 15s
    input_series:
      - {series: 'ticketd_request_duration_seconds_bucket{job="t",instance="a",operation="take",le="0.25"}', values: '0+90x120'}
      - {series: 'ticketd_request_duration_seconds_bucket{job="t",instance="a",operation="take",le="0.5"}', values: '0+100x120'}
      - {series: 'ticketd_request_duration_seconds_bucket{job="t",instance="a",operation="take",le="+Inf"}', values: '0+100x120'}
      - {series: 'ticketd_journal_flush_duration_seconds_bucket{job="t",instance="a",le="0.1"}', values: '0+90x120'}
      - {series: 'ticketd_journal_flush_duration_seconds_bucket{job="t",instance="a",le="0.25"}', values: '0+100x120'}
      - {series: 'ticketd_journal_flush_duration_seconds_bucket{job="t",instance="a",le="+Inf"}', values: '0+100x120'}
      - {series: 'ticketd_requests_total{job="t",instance="a",outcome="unknown"}', values: '0+15x120'}
      - {series: 'ticketd_database_free_bytes{job="t",instance="a"}', values: '99x120'}
      - {series: 'ticketd_database_size_bytes{job="t",instance="a"}', values: '1000x120'}
      - {series: 'ticketd_space_low{job="t",instance="a"}', values: '0x40 1x80'}
      - {series: 'ticketd_idempotency_keys{job="t",instance="a"}', values: '95x120'}
      - {series: 'ticketd_idempotency_keys_limit{job="t",instance="a"}', values: '100x120'}
      - {series: 'ticketd_idempotency_keys{job="t",instance="without"}', values: '0x120'}
      - {series: 'ticketd_idempotency_keys_limit{job="t",instance="without"}', values: '0x120'}
      - {series: 'ticketd_leader_changes_total{job="t",instance="a"}', values: '0+1x120'}
    alert_rule_test:
      - eval_time: 25m
        alertname: TicketdSlow
        exp_alerts: [{exp_labels: {job: t, severity: warning}, exp_annotations: {summary: "1 % of the requests for numbers take longer than 250 ms"}}]
      - eval_time: 25m
        alertname: TicketdDiskSlow
        exp_alerts: [{exp_labels: {job: t, instance: a, severity: warning}, exp_annotations: {summary: "Disk flushes are slow"}}]
      - eval_time: 25m
        alertname: TicketdUnknownOutcomes
        exp_alerts: [{exp_labels: {job: t, severity: warning}, exp_annotations: {summary: "Clients do not learn the outcome of their requests"}}]
      - eval_time: 25m
        alertname: TicketdSpaceLow
        exp_alerts: [{exp_labels: {job: t, instance: a, severity: warning}, exp_annotations: {summary: "Little space is left, and below 10 % requests are refused: raise --db-size or free disk space"}}]
      - {eval_time: 9m, alertname: TicketdRefusesForSpace, exp_alerts: []}
      - eval_time: 11m
        alertname: TicketdRefusesForSpace
        exp_alerts: [{exp_labels: {job: t, severity: critical}, exp_annotations: {summary: "Requests are refused because a voter is low on space"}}]
      - eval_time: 25m
        alertname: TicketdIdempotencyKeysFull
        exp_alerts: [{exp_labels: {job: t, instance: a, severity: warning}, exp_annotations: {summary: "Requests with a new Idempotency-Key will be refused soon: raise --idempotency-keys"}}]
      - eval_time: 25m
        alertname: TicketdLeaderChangesOften
        exp_alerts: [{exp_labels: {job: t, instance: a, severity: warning}, exp_annotations: {summary: "Leaders change often: check disks and network"}}]
  # A certificate expires after seven days and an hour. From the second hour on, its renewal is
  # rejected.
  - interval: 5m
    input_series:
      - {series: 'ticketd_certificate_expiry_timestamp_seconds{job="t",instance="a",use="clients"}', values: '608400x20'}
      - {series: 'ticketd_reloads_total{job="t",instance="a",what="client certificate",result="refused"}', values: '0x12 0+30x8'}
    alert_rule_test:
      - {eval_time: 55m, alertname: TicketdCertificateEnds, exp_alerts: []}
      - eval_time: 90m
        alertname: TicketdCertificateEnds
        exp_alerts: [{exp_labels: {job: t, instance: a, use: clients, severity: warning}, exp_annotations: {summary: "The certificate for clients expires within a week and was not renewed"}}]
      - {eval_time: 55m, alertname: TicketdReloadFailed, exp_alerts: []}
      - eval_time: 90m
        alertname: TicketdReloadFailed
        exp_alerts: [{exp_labels: {job: t, instance: a, what: client certificate, result: refused, severity: warning}, exp_annotations: {summary: "A changed file was rejected, see the log: client certificate"}}]
  # One backup in the first hour and none later. The node that reported it is restarted.
  - interval: 1h
    input_series:
      - {series: 'ticketd_last_backup_timestamp_seconds{job="t",instance="a"}', values: '3600x10 0x50'}
      - {series: 'ticketd_last_backup_timestamp_seconds{job="t",instance="b"}', values: '0x60'}
    alert_rule_test:
      - {eval_time: 48h, alertname: TicketdNoBackup, exp_alerts: []}
      - eval_time: 52h
        alertname: TicketdNoBackup
        exp_alerts: [{exp_labels: {job: t, severity: warning}, exp_annotations: {summary: "No backup for two days"}}]
  # One node has a different access file, and later the same as the others.
  - interval: 1m
    input_series:
      - {series: 'ticketd_access_info{job="t",instance="a",fingerprint="5d3f2a10"}', values: '1x60'}
      - {series: 'ticketd_access_info{job="t",instance="b",fingerprint="5d3f2a10"}', values: '_x30 1x30'}
      - {series: 'ticketd_access_info{job="t",instance="b",fingerprint="none"}', values: '1x29 stale'}
    alert_rule_test:
      - {eval_time: 14m, alertname: TicketdAccessFilesDiffer, exp_alerts: []}
      - eval_time: 16m
        alertname: TicketdAccessFilesDiffer
        exp_alerts: [{exp_labels: {job: t, severity: warning}, exp_annotations: {summary: "The nodes have different access files"}}]
      - {eval_time: 40m, alertname: TicketdAccessFilesDiffer, exp_alerts: []}
  # Two series are paused by a restore, and are resumed one after the other.
  - interval: 1m
    input_series:
      - {series: 'ticketd_series_paused{job="t",instance="a"}', values: '2x10 1x10 0x10'}
      - {series: 'ticketd_series_paused{job="t",instance="b"}', values: '2x10 1x10 0x10'}
    alert_rule_test:
      - {eval_time: 4m, alertname: TicketdSeriesPaused, exp_alerts: []}
      - eval_time: 15m
        alertname: TicketdSeriesPaused
        exp_alerts: [{exp_labels: {job: t, severity: critical}, exp_annotations: {summary: "Series are paused by an operator or since a recovery: `ticketd status` says how to resume them"}}]
      - {eval_time: 25m, alertname: TicketdSeriesPaused, exp_alerts: []}
  # A series was behind its application. One node is enough, because a restart may forget that.
  - interval: 1m
    input_series:
      - {series: 'ticketd_series_behind{job="t",instance="a"}', values: '0x4 1x59 0x10'}
      - {series: 'ticketd_series_behind{job="t",instance="b"}', values: '0x4 0x70'}
    alert_rule_test:
      - {eval_time: 4m, alertname: TicketdRegisterBehind, exp_alerts: []}
      - eval_time: 5m
        alertname: TicketdRegisterBehind
        exp_alerts: [{exp_labels: {job: t, severity: critical}, exp_annotations: {summary: "An application has a number that its series has not reached, so numbers could repeat: `ticketd status` names the series"}}]
      - {eval_time: 70m, alertname: TicketdRegisterBehind, exp_alerts: []}
  # A sequence was behind its application. One node is enough, because a restart may forget that.
  - interval: 1m
    input_series:
      - {series: 'ticketd_sequences_behind{job="t",instance="a"}', values: '0x4 1x59 0x10'}
      - {series: 'ticketd_sequences_behind{job="t",instance="b"}', values: '0x4 0x70'}
    alert_rule_test:
      - {eval_time: 4m, alertname: TicketdSequenceBehind, exp_alerts: []}
      - eval_time: 5m
        alertname: TicketdSequenceBehind
        exp_alerts: [{exp_labels: {job: t, severity: critical}, exp_annotations: {summary: "An application has a number that its sequence has not reached, so numbers could repeat: `ticketd status` names the sequence"}}]
      - {eval_time: 70m, alertname: TicketdSequenceBehind, exp_alerts: []}
  # A series is nearly full, until its max is raised. Both nodes report it, but only one alert fires.
  - interval: 1m
    input_series:
      - {series: 'ticketd_series_nearly_full{job="t",instance="a"}', values: '1x20 0x10'}
      - {series: 'ticketd_series_nearly_full{job="t",instance="b"}', values: '1x20 0x10'}
    alert_rule_test:
      - {eval_time: 4m, alertname: TicketdSeriesNearlyFull, exp_alerts: []}
      - eval_time: 15m
        alertname: TicketdSeriesNearlyFull
        exp_alerts: [{exp_labels: {job: t, severity: warning}, exp_annotations: {summary: "A period has used nine tenths of its numbers: run `ticketd series list --nearly-full`, and raise the max"}}]
      - {eval_time: 25m, alertname: TicketdSeriesNearlyFull, exp_alerts: []}
  # Series grow by 288 bytes a day. Node a has room for 89 days, and node b for 91. Node c belongs to
  # a cluster that is short of space, but has no series. Node d uses half as much again as the
  # estimate, and has room for 89 such days. Node e holds much else, and has room for 2 x 91 days.
  - interval: 5m
    input_series:
      - {series: 'ticketd_series_bytes{job="t",instance="a"}', values: '0+1x320'}
      - {series: 'ticketd_database_size_bytes{job="t",instance="a"}', values: '100000x320'}
      - {series: 'ticketd_database_used_bytes{job="t",instance="a"}', values: '0+1x320'}
      - {series: 'ticketd_database_free_bytes{job="t",instance="a"}', values: '35632x320'}
      - {series: 'ticketd_series_bytes{job="t",instance="b"}', values: '0+1x320'}
      - {series: 'ticketd_database_size_bytes{job="t",instance="b"}', values: '100000x320'}
      - {series: 'ticketd_database_used_bytes{job="t",instance="b"}', values: '0+1x320'}
      - {series: 'ticketd_database_free_bytes{job="t",instance="b"}', values: '36208x320'}
      - {series: 'ticketd_series_bytes{job="t",instance="d"}', values: '0+1x320'}
      - {series: 'ticketd_database_size_bytes{job="t",instance="d"}', values: '100000x320'}
      - {series: 'ticketd_database_used_bytes{job="t",instance="d"}', values: '0+1.5x320'}
      - {series: 'ticketd_database_free_bytes{job="t",instance="d"}', values: '48448x320'}
      - {series: 'ticketd_series_bytes{job="t",instance="e"}', values: '0+1x320'}
      - {series: 'ticketd_database_size_bytes{job="t",instance="e"}', values: '100000x320'}
      - {series: 'ticketd_database_used_bytes{job="t",instance="e"}', values: '30000x320'}
      - {series: 'ticketd_database_free_bytes{job="t",instance="e"}', values: '62416x320'}
      - {series: 'ticketd_series_bytes{job="u",instance="c"}', values: '0x320'}
      - {series: 'ticketd_database_size_bytes{job="u",instance="c"}', values: '100000x320'}
      - {series: 'ticketd_database_used_bytes{job="u",instance="c"}', values: '95000x320'}
      - {series: 'ticketd_database_free_bytes{job="u",instance="c"}', values: '5000x320'}
    alert_rule_test:
      - {eval_time: 24h, alertname: TicketdSeriesFillDatabase, exp_alerts: []}
      - eval_time: 26h
        alertname: TicketdSeriesFillDatabase
        exp_alerts:
          - {exp_labels: {job: t, instance: a, severity: warning}, exp_annotations: {summary: "Series will fill the database within 90 days: raise --db-size, and check that the disk has room"}}
          - {exp_labels: {job: t, instance: d, severity: warning}, exp_annotations: {summary: "Series will fill the database within 90 days: raise --db-size, and check that the disk has room"}}
  # A cluster serves only series, and slowly.
  - interval: 1m
    input_series:
      - {series: 'ticketd_request_duration_seconds_bucket{job="t",operation="series_take",le="0.25"}', values: '0x20'}
      - {series: 'ticketd_request_duration_seconds_bucket{job="t",operation="series_take",le="1"}', values: '0+60x20'}
      - {series: 'ticketd_request_duration_seconds_bucket{job="t",operation="series_take",le="+Inf"}', values: '0+60x20'}
    alert_rule_test:
      - eval_time: 15m
        alertname: TicketdSlow
        exp_alerts: [{exp_labels: {job: t, severity: warning}, exp_annotations: {summary: "1 % of the requests for numbers take longer than 250 ms"}}]
  # All three voters run, but from the tenth minute on node 3 stores nothing. Node 2 is just busy.
  - interval: 1m
    input_series:
      - {series: 'ticketd_members{job="t",instance="a",suffrage="voter"}', values: '3x30'}
      - {series: 'ticketd_failed_voters{job="t",instance="a"}', values: '0x9 1x20'}
      - {series: 'ticketd_peer_lag_entries{job="t",instance="a",peer="2"}', values: '2x30'}
      - {series: 'ticketd_peer_lag_entries{job="t",instance="a",peer="3"}', values: '0x9 2x20'}
      - {series: 'ticketd_peer_round_trip_seconds_count{job="t",instance="a",peer="2"}', values: '0+1x30'}
      - {series: 'ticketd_peer_round_trip_seconds_count{job="t",instance="a",peer="3"}', values: '7x30'}
    alert_rule_test:
      - {eval_time: 9m, alertname: TicketdOneFailureFromStopping, exp_alerts: []}
      - eval_time: 16m
        alertname: TicketdOneFailureFromStopping
        exp_alerts: [{exp_labels: {job: t, severity: warning}, exp_annotations: {summary: "One more failed node stops the cluster"}}]
      - eval_time: 16m
        alertname: TicketdMemberBehind
        exp_alerts: [{exp_labels: {job: t, instance: a, peer: "3", severity: warning}, exp_annotations: {summary: "Node 3 is unreachable or lags far behind"}}]
  # Node a becomes the leader. Node 2 soon confirms an entry, but node 3 never does, so its lag stays
  # unknown. The follower b knows no lag at all.
  - interval: 1m
    input_series:
      - {series: 'ticketd_is_leader{job="t",instance="a"}', values: '0x9 1x20'}
      - {series: 'ticketd_is_leader{job="t",instance="b"}', values: '0x30'}
      - {series: 'ticketd_peer_last_heard_seconds{job="t",instance="a",peer="2"}', values: '0x30'}
      - {series: 'ticketd_peer_last_heard_seconds{job="t",instance="a",peer="3"}', values: '0x30'}
      - {series: 'ticketd_peer_last_heard_seconds{job="t",instance="b",peer="3"}', values: '0x30'}
      - {series: 'ticketd_peer_lag_entries{job="t",instance="a",peer="2"}', values: '_x12 0x18'}
    alert_rule_test:
      - {eval_time: 14m, alertname: TicketdMemberBehind, exp_alerts: []}
      - eval_time: 16m
        alertname: TicketdMemberBehind
        exp_alerts: [{exp_labels: {job: t, instance: a, peer: "3", severity: warning}, exp_annotations: {summary: "Node 3 is unreachable or lags far behind"}}]
  # Node a restarts for its third repair. Node b restarts too, and was repaired long ago.
  - interval: 5m
    input_series:
      - {series: 'ticketd_repairs_total{job="t",instance="a"}', values: '2x12 stale _ 3x320'}
      - {series: 'ticketd_repairs_total{job="t",instance="b"}', values: '1x12 stale _ 1x320'}
    alert_rule_test:
      - eval_time: 2h
        alertname: TicketdRepaired
        exp_alerts: [{exp_labels: {job: t, instance: a, severity: warning}, exp_annotations: {summary: "The node repaired itself because its disk returned damaged data: check or replace the disk"}}]
      - {eval_time: 26h, alertname: TicketdRepaired, exp_alerts: []}
  - interval: 5m
    input_series:
      - {series: 'ticketd_clock_error_seconds{job="t",instance="a"}', values: '0x3 3600x9'}
    alert_rule_test:
      - {eval_time: 15m, alertname: TicketdClockWrong, exp_alerts: []}
      - eval_time: 45m
        alertname: TicketdClockWrong
        exp_alerts: [{exp_labels: {job: t, instance: a, severity: warning}, exp_annotations: {summary: "The machine's clock differs from the other voters' clocks: set it, and turn on NTP"}}]
  # Timestamps are a minute ahead, and then ten. The time catches up. Only one alert fires.
  - interval: 1m
    input_series:
      - {series: 'ticketd_timestamps_ahead_seconds{job="t",instance="a"}', values: '60x4 600-60x10 0x5'}
      - {series: 'ticketd_timestamps_ahead_seconds{job="t",instance="b"}', values: '60x4 600-60x10 0x5'}
    alert_rule_test:
      - {eval_time: 4m, alertname: TicketdTimestampsAhead, exp_alerts: []}
      - eval_time: 7m
        alertname: TicketdTimestampsAhead
        exp_alerts: [{exp_labels: {job: t, severity: warning}, exp_annotations: {summary: "Timestamps are more than a minute ahead of the clock, and could repeat if all data is lost: check the clocks"}}]
      - {eval_time: 15m, alertname: TicketdTimestampsAhead, exp_alerts: []}
  # The cluster meets a copy after 20 minutes, and is kept after 40. The copy stops after an hour.
  - interval: 5m
    input_series:
      - {series: 'ticketd_copy_running{job="t",instance="a"}', values: '0x3 1x7 0x3'}
      - {series: 'ticketd_fenced{job="t",instance="a"}', values: '0x3 1x3 0x7'}
      - {series: 'ticketd_fenced{job="t",instance="b"}', values: '0x3 1x3 0x7'}
      - {series: 'ticketd_fence_info{job="other",instance="a",message="not ours"}', values: '1x15'}
      - {series: 'ticketd_fence_info{job="t",instance="a",message="fenced: run `ticketd keep`"}', values: '_x4 1x3 stale'}
      - {series: 'ticketd_fence_info{job="t",instance="b",message="fenced: run `ticketd keep`"}', values: '_x4 1x3 stale'}
    alert_rule_test:
      - {eval_time: 15m, alertname: TicketdFenced, exp_alerts: []}
      - {eval_time: 15m, alertname: TicketdCopyRunning, exp_alerts: []}
      - eval_time: 20m
        alertname: TicketdFenced
        exp_alerts: [{exp_labels: {job: t, severity: critical}, exp_annotations: {summary: "fenced: run `ticketd keep`"}}]
      - {eval_time: 25m, alertname: TicketdCopyRunning, exp_alerts: []}
      - {eval_time: 45m, alertname: TicketdFenced, exp_alerts: []}
      - eval_time: 45m
        alertname: TicketdCopyRunning
        exp_alerts: [{exp_labels: {job: t, severity: warning}, exp_annotations: {summary: "A fenced copy of the cluster still runs: `ticketd status` says where, and how to remove it"}}]
      - {eval_time: 65m, alertname: TicketdCopyRunning, exp_alerts: []}
  # Nodes should verify every hour. Node a last did so after one hour, and restarts after four.
  # Node b has turned verification off.
  - interval: 5m
    input_series:
      - {series: 'ticketd_last_verification_timestamp_seconds{job="t",instance="a"}', values: '0x11 3600x60'}
      - {series: 'ticketd_verification_interval_seconds{job="t",instance="a"}', values: '3600x72'}
      - {series: 'process_start_time_seconds{job="t",instance="a"}', values: '0x47 14400x24'}
      - {series: 'ticketd_last_verification_timestamp_seconds{job="t",instance="b"}', values: '0x72'}
      - {series: 'ticketd_verification_interval_seconds{job="t",instance="b"}', values: '0x72'}
      - {series: 'process_start_time_seconds{job="t",instance="b"}', values: '0x72'}
    alert_rule_test:
      - {eval_time: 3h, alertname: TicketdVerificationOverdue, exp_alerts: []}
      - eval_time: 200m
        alertname: TicketdVerificationOverdue
        exp_alerts: [{exp_labels: {job: t, instance: a, severity: warning}, exp_annotations: {summary: "The node has not verified its data for twice its --verify-interval: check its log and its disk"}}]
      - {eval_time: 5h, alertname: TicketdVerificationOverdue, exp_alerts: []}
