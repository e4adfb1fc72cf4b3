# Each alert has a page of the same name in docs/runbooks, and a test in alerts.test.yml.
groups:
  - name: events
    rules:
      - alert: outbox-stuck
        expr: max by (db_namespace) (hexcab_outbox_age_seconds) > 30
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.db_namespace }}: events wait for {{ $value | humanizeDuration }} to be published"
          runbook: docs/runbooks/outbox-stuck.md
      - alert: outbox-held
        expr: max by (db_namespace) (hexcab_outbox_held) > 0
        for: 30m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.db_namespace }}: a partition of the outbox cannot be dropped"
          runbook: docs/runbooks/outbox-held.md
      # A thousand events are a second of work in a large city, and an hour in a small one. So it counts how long they wait.
      - alert: consumer-behind
        expr: >
          max by (messaging_consumer_group_name, messaging_destination_name)
          (hexcab_consumer_lag > 20 unless hexcab_consumer_lag < 30 * deriv(hexcab_consumer_offset[2m]))
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.messaging_consumer_group_name }} is {{ $value }} events of {{ $labels.messaging_destination_name }} behind"
          runbook: docs/runbooks/consumer-behind.md
      - alert: consumer-paused
        expr: max by (messaging_consumer_group_name, messaging_destination_name) (hexcab_consumer_paused) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.messaging_consumer_group_name }} is paused, because a dependency is unavailable"
          runbook: docs/runbooks/consumer-paused.md
      - alert: dead-letters
        expr: max by (messaging_destination_name, messaging_consumer_group_name) (hexcab_dlq_depth) > 0
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.messaging_consumer_group_name }} has {{ $value }} dead letters of {{ $labels.messaging_destination_name }}"
          runbook: docs/runbooks/dead-letters.md

  - name: money
    rules:
      - alert: books-differ
        expr: sum by (kind) (hexcab_reconciler_mismatches{kind!~"CHARGEBACK_UNANSWERED|REFUND_RETURNED"}) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "processor, payments and ledger differ: {{ $value }} of {{ $labels.kind }}"
          runbook: docs/runbooks/books-differ.md
      - alert: refund-returned
        expr: sum(hexcab_reconciler_mismatches{kind="REFUND_RETURNED"}) > 0
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $value }} riders wait for a refund that their bank has returned"
          runbook: docs/runbooks/refund-returned.md
      - alert: chargeback-unanswered
        expr: max(hexcab_disputes_first_deadline_seconds) > 0
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "a chargeback is lost unless somebody answers it until {{ $value | humanizeTimestamp }}"
          runbook: docs/runbooks/chargeback-unanswered.md
      - alert: books-not-compared
        expr: (sum(increase(hexcab_reconciler_runs_total{outcome="done"}[40m])) or vector(0)) == 0
        for: 20m
        labels: { severity: ticket }
        annotations:
          summary: "no comparison of processor, payments and ledger has succeeded for an hour"
          runbook: docs/runbooks/books-not-compared.md
      - alert: processor-key-refused
        expr: sum(increase(hexcab_processor_failures_total{error_type="blocked"}[5m])) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "the payment processor rejects payment's secret key, or one of its services is down"
          runbook: docs/runbooks/processor-key-refused.md

  - name: stores
    rules:
      - alert: contention
        expr: sum by (service_name, db_operation_name) (rate(hexcab_pg_contended_total[5m])) > 0.1
        for: 2m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.service_name }}: {{ $labels.db_operation_name }} fails {{ $value | humanize }} times a second because of conflicts"
          runbook: docs/runbooks/contention.md

      - alert: positions-not-kept
        expr: max by (service_name) (hexcab_location_store_away_seconds) > 60
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "the store of positions has been unavailable for {{ $value | humanizeDuration }}"
          runbook: docs/runbooks/positions-not-kept.md

  - name: rides
    rules:
      - alert: riders-wait
        expr: histogram_quantile(0.95, sum by (le, hexcab_city) (rate(hexcab_trip_match_duration_seconds_bucket[15m]))) > 120
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.hexcab_city }}: 5 % of riders wait more than {{ $value | humanizeDuration }} until a driver accepts"
          runbook: docs/runbooks/riders-wait.md
      - alert: times-are-off
        expr: >
          sum by (hexcab_city, hexcab_arrival_place) (increase(hexcab_trip_arrivals_total{hexcab_arrival_punctuality!="on_time"}[6h]))
          / (sum by (hexcab_city, hexcab_arrival_place) (increase(hexcab_trip_arrivals_total[6h])) >= 30) > 0.2
        for: 30m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.hexcab_city }}: {{ $value | humanizePercentage }} of the cars reach the {{ $labels.hexcab_arrival_place }} much earlier or later than announced"
          runbook: docs/runbooks/times-are-off.md
      - alert: no-offers
        expr: >
          sum(increase(hexcab_relay_published_total{hexcab_event_type="hexcab.trip.v1.TripRequested"}[5m])) > 5
          unless sum(increase(hexcab_relay_published_total{hexcab_event_type="hexcab.trip.v1.OfferMade"}[5m])) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $value | humanize }} riders have requested a car within five minutes, and no driver got an offer"
          runbook: docs/runbooks/no-offers.md
      - alert: rules-refused
        expr: max by (service_name, hexcab_city) (hexcab_rules_refused) > 0
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.service_name }} rejects the changed city.toml of {{ $labels.hexcab_city }}, and keeps the rules before it"
          runbook: docs/runbooks/rules-refused.md

  - name: messages
    rules:
      - alert: sender-refused
        expr: sum by (service_name) (increase(hexcab_sender_account_refusals_total[5m])) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.service_name }} cannot send SMS or e-mails, because the provider rejects the account"
          runbook: docs/runbooks/sender-refused.md
      - alert: pushes-refused
        expr: >
          sum by (hexcab_push_provider) (rate(hexcab_notification_pushes_total{hexcab_push_result=~"other_app|refused"}[15m]))
          / sum by (hexcab_push_provider) (rate(hexcab_notification_pushes_total[15m])) > 0.5
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.hexcab_push_provider }} rejects {{ $value | humanizePercentage }} of the push notifications"
          runbook: docs/runbooks/pushes-refused.md
      - alert: webhook-fails
        expr: sum(rate(hexcab_notification_deliveries_total{hexcab_delivery_result=~"retried|failed"}[1h])) > 0
        for: 3h
        labels: { severity: ticket }
        annotations:
          summary: "a webhook has not accepted some of its events for hours"
          runbook: docs/runbooks/webhook-fails.md

  - name: calls
    rules:
      # The metrics of a process disappear with it, so no other alert notices that it is gone. Without the collector, all are missing.
      - alert: service-gone
        expr: >
          (absent_over_time(process_cpu_time_seconds_total{service_name="dispatch"}[3m])
          or absent_over_time(process_cpu_time_seconds_total{service_name="gateway"}[3m])
          or absent_over_time(process_cpu_time_seconds_total{service_name="identity"}[3m])
          or absent_over_time(process_cpu_time_seconds_total{service_name="location"}[3m])
          or absent_over_time(process_cpu_time_seconds_total{service_name="notification"}[3m])
          or absent_over_time(process_cpu_time_seconds_total{service_name="payment"}[3m])
          or absent_over_time(process_cpu_time_seconds_total{service_name="pricing"}[3m])
          or absent_over_time(process_cpu_time_seconds_total{service_name="trip"}[3m]))
          and on () min_over_time(up{job="hexcab"}[4m]) == 1
        labels: { severity: page }
        annotations:
          summary: "no process of the service {{ $labels.service_name }} has reported for three minutes"
          runbook: docs/runbooks/service-gone.md
      - alert: calls-fail
        expr: >
          sum by (service_name) (rate(rpc_server_call_duration_seconds_count{rpc_status_code=~"INTERNAL|UNAVAILABLE|UNKNOWN|DATA_LOSS|DEADLINE_EXCEEDED|RESOURCE_EXHAUSTED"}[5m]))
          / sum by (service_name) (rate(rpc_server_call_duration_seconds_count[5m])) > 0.05
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.service_name }} fails {{ $value | humanizePercentage }} of its calls"
          runbook: docs/runbooks/calls-fail.md
      - alert: requests-fail
        expr: >
          sum(rate(http_server_request_duration_seconds_count{http_response_status_code=~"5.."}[5m]))
          / sum(rate(http_server_request_duration_seconds_count[5m])) > 0.02
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "the gateway fails {{ $value | humanizePercentage }} of HTTP requests"
          runbook: docs/runbooks/requests-fail.md
      - alert: overloaded
        expr: sum by (service_name) (rate(hexcab_load_refused_total[1m])) > 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.service_name }} has too much work, and rejects {{ $value | humanize }} calls per second"
          runbook: docs/runbooks/overloaded.md
      - alert: telemetry-dropped
        expr: >
          sum by (service_name) (increase(otel_sdk_processor_span_processed_total{error_type!=""}[10m])) > 0
          or sum by (service_name) (increase(otel_sdk_exporter_span_exported_total{error_type!=""}[10m])) > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.service_name }} dropped {{ $value | humanize }} spans in ten minutes"
          runbook: docs/runbooks/telemetry-dropped.md
      - alert: unseen
        expr: up{job="hexcab"} == 0 or absent(up{job="hexcab"})
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "Prometheus cannot reach the collector, so there are no new metrics and traces"
          runbook: docs/runbooks/unseen.md

  - name: installation
    rules:
      - alert: backup-too-old
        expr: min(hexcab_backup_age_seconds) > 26 * 3600
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "the newest backup is {{ $value | humanizeDuration }} old"
          runbook: docs/runbooks/backup-too-old.md
      - alert: backup-damaged
        expr: max(hexcab_backup_damaged) > 0
        labels: { severity: ticket }
        annotations:
          summary: "{{ $value }} of the kept backups cannot be restored"
          runbook: docs/runbooks/backup-damaged.md
      - alert: disk-full
        expr: min(hexcab_disk_free_ratio) < 0.1
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "only {{ $value | humanizePercentage }} of the disk are free"
          runbook: docs/runbooks/disk-full.md
      - alert: certificate-expires
        expr: min by (hexcab_certificate) (hexcab_certificate_left_seconds) < 14 * 86400
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "the certificate {{ $labels.hexcab_certificate }} ends in {{ $value | humanizeDuration }}"
          runbook: docs/runbooks/certificate-expires.md
