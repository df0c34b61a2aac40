# Alert rules for Prometheus. Each cluster needs its own `job`, whose name begins with "tickets".
groups:
  - name: ticketd
    rules:
      - alert: TicketdNoLeader
        # Also fires if there is a leader that must not serve, as in a fenced cluster.
        # The second part fires when all nodes are down: then the job had series in the last week,
        # but has none now.
        expr: max by (job) (ticketd_ready) == 0 or (group by (job) (last_over_time(ticketd_ready[7d])) unless group by (job) (ticketd_ready))
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "No node is ready, so the cluster issues no numbers: `ticketd status` or /readyz says why"}
      - alert: TicketdScrapeFails
        # A job that has never been scraped has no metric of ticketd, so only its name identifies it.
        expr: up{job=~"tickets.*"} == 0 or (up == 0 and on (job) last_over_time(ticketd_ready[7d]))
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Prometheus cannot read {{ $labels.instance }}, so other alerts may stay silent: its page of targets says why"}
      - alert: TicketdOneFailureFromStopping
        expr: (sum by (job) (ticketd_is_voter) <= floor(max by (job) (ticketd_members{suffrage="voter"}) / 2) + 1 or max by (job) (ticketd_failed_voters) >= floor((max by (job) (ticketd_members{suffrage="voter"}) - 1) / 2)) and max by (job) (ticketd_members{suffrage="voter"}) > 2
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "One more failed node stops the cluster"}
      - alert: TicketdMemberBehind
        # The last part finds a member that has confirmed no entry to the leader, and so has no lag.
        expr: ticketd_peer_last_heard_seconds > 10 or ticketd_peer_lag_entries > 10000 or (ticketd_peer_lag_entries > 0 and rate(ticketd_peer_round_trip_seconds_count[5m]) == 0) or ((ticketd_peer_last_heard_seconds and on (job, instance) ticketd_is_leader == 1) unless ticketd_peer_lag_entries)
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Node {{ $labels.peer }} is unreachable or lags far behind"}
      - alert: TicketdLeaderChangesOften
        expr: increase(ticketd_leader_changes_total[15m]) > 3
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Leaders change often: check disks and network"}
      - alert: TicketdSpaceLow
        expr: ticketd_database_free_bytes / ticketd_database_size_bytes < 0.2
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Little space is left, and below 10 % requests are refused: raise --db-size or free disk space"}
      - alert: TicketdRefusesForSpace
        expr: max by (job) (ticketd_space_low) == 1
        labels: {severity: critical}
        annotations: {summary: "Requests are refused because a voter is low on space"}
      - alert: TicketdSeriesPaused
        expr: max by (job) (ticketd_series_paused) > 0
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "Series are paused by an operator or since a recovery: `ticketd status` says how to resume them"}
      - alert: TicketdRegisterBehind
        expr: max by (job) (ticketd_series_behind) > 0
        labels: {severity: critical}
        annotations: {summary: "An application has a number that its series has not reached, so numbers could repeat: `ticketd status` names the series"}
      - alert: TicketdSequenceBehind
        expr: max by (job) (ticketd_sequences_behind) > 0
        labels: {severity: critical}
        annotations: {summary: "An application has a number that its sequence has not reached, so numbers could repeat: `ticketd status` names the sequence"}
      - alert: TicketdSeriesNearlyFull
        expr: max by (job) (ticketd_series_nearly_full) > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A period has used nine tenths of its numbers: run `ticketd series list --nearly-full`, and raise the max"}
      - alert: TicketdSeriesFillDatabase
        # The growth of a whole day, so that a short burst does not dominate it. Requests are
        # refused once less than a tenth of the database is free. The registers may take up to twice
        # their estimated size, so it is compared with what the node uses.
        expr: (ticketd_series_bytes - ticketd_series_bytes offset 1d > 0) * 90 * clamp_max(clamp_min(ticketd_database_used_bytes / ticketd_series_bytes, 1), 2) > ticketd_database_free_bytes - ticketd_database_size_bytes / 10
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "Series will fill the database within 90 days: raise --db-size, and check that the disk has room"}
      - alert: TicketdSlow
        expr: histogram_quantile(0.99, sum by (job, le) (rate(ticketd_request_duration_seconds_bucket{operation=~"take|series_take|timestamp"}[5m]))) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "1 % of the requests for numbers take longer than 250 ms"}
      - alert: TicketdDiskSlow
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(ticketd_journal_flush_duration_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Disk flushes are slow"}
      - alert: TicketdClockWrong
        expr: ticketd_clock_error_seconds > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The machine's clock differs from the other voters' clocks: set it, and turn on NTP"}
      - alert: TicketdTimestampsAhead
        expr: max by (job) (ticketd_timestamps_ahead_seconds) > 60
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "Timestamps are more than a minute ahead of the clock, and could repeat if all data is lost: check the clocks"}
      - alert: TicketdFenced
        # Also fires if only the series have stopped, while the nodes are ready.
        expr: max by (job) (ticketd_fenced) > 0
        labels: {severity: critical}
        # The message is no label of the alert, because it may name another address at each scrape.
        annotations: {summary: '{{ with printf "ticketd_fence_info{job=%q}" $labels.job | query }}{{ first . | label "message" }}{{ end }}'}
      - alert: TicketdCopyRunning
        expr: max by (job) (ticketd_copy_running) > 0 unless max by (job) (ticketd_fenced) > 0
        labels: {severity: warning}
        annotations: {summary: "A fenced copy of the cluster still runs: `ticketd status` says where, and how to remove it"}
      - alert: TicketdRepaired
        expr: increase(ticketd_repairs_total[1d]) > 0
        labels: {severity: warning}
        annotations: {summary: "The node repaired itself because its disk returned damaged data: check or replace the disk"}
      - alert: TicketdVerificationOverdue
        expr: time() - ticketd_last_verification_timestamp_seconds > 2 * (ticketd_verification_interval_seconds > 0) and time() - process_start_time_seconds > 2 * ticketd_verification_interval_seconds
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The node has not verified its data for twice its --verify-interval: check its log and its disk"}
      - alert: TicketdUnknownOutcomes
        expr: sum by (job) (rate(ticketd_requests_total{outcome="unknown"}[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Clients do not learn the outcome of their requests"}
      - alert: TicketdCertificateEnds
        expr: ticketd_certificate_expiry_timestamp_seconds - time() < 7 * 86400
        labels: {severity: warning}
        annotations: {summary: "The certificate for {{ $labels.use }} expires within a week and was not renewed"}
      - alert: TicketdReloadFailed
        expr: increase(ticketd_reloads_total{result="refused"}[15m]) > 0
        labels: {severity: warning}
        annotations: {summary: "A changed file was rejected, see the log: {{ $labels.what }}"}
      - alert: TicketdNoBackup
        expr: max by (job) (max_over_time(ticketd_last_backup_timestamp_seconds[2d])) < time() - 2 * 86400
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "No backup for two days"}
      - alert: TicketdIdempotencyKeysFull
        expr: ticketd_idempotency_keys / (ticketd_idempotency_keys_limit > 0) > 0.9
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Requests with a new Idempotency-Key will be refused soon: raise --idempotency-keys"}
      - alert: TicketdAccessFilesDiffer
        expr: count by (job) (count by (job, fingerprint) (ticketd_access_info)) > 1
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "The nodes have different access files"}
