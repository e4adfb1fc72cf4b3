# Tests when each alert fires: promtool test rules alerts.test.yml
rule_files: [alerts.yml]
evaluation_interval: 15s
tests:
  - name: a late outbox fires after a minute, and one with a short delay does not
    interval: 15s
    input_series:
      - { series: 'hexcab_outbox_age_seconds{db_namespace="trip"}', values: "40x20" }
      - { series: 'hexcab_outbox_age_seconds{db_namespace="payment"}', values: "5x20" }
    alert_rule_test:
      - { eval_time: 45s, alertname: outbox-stuck, exp_alerts: [] }
      - eval_time: 2m
        alertname: outbox-stuck
        exp_alerts:
          - exp_labels: { severity: page, db_namespace: trip }
            exp_annotations: { summary: "trip: events wait for 40s to be published", runbook: docs/runbooks/outbox-stuck.md }

  - name: a partition that cannot be dropped fires after half an hour
    interval: 1m
    input_series: [{ series: 'hexcab_outbox_held{db_namespace="trip"}', values: "1x40" }]
    alert_rule_test:
      - { eval_time: 29m, alertname: outbox-held, exp_alerts: [] }
      - eval_time: 31m
        alertname: outbox-held
        exp_alerts:
          - exp_labels: { severity: ticket, db_namespace: trip }
            exp_annotations: { summary: "trip: a partition of the outbox cannot be dropped", runbook: docs/runbooks/outbox-held.md }

  - name: a consumer that lags or is paused fires with its group
    interval: 15s
    input_series:
      - { series: 'hexcab_consumer_lag{messaging_consumer_group_name="payment",messaging_destination_name="hexcab.trip.v1"}', values: "2000x20" }
      - { series: 'hexcab_consumer_paused{messaging_consumer_group_name="payment",messaging_destination_name="hexcab.trip.v1"}', values: "1x4 0x20" }
    alert_rule_test:
      - { eval_time: 90s, alertname: consumer-behind, exp_alerts: [] }
      - eval_time: 3m
        alertname: consumer-behind
        exp_alerts:
          - exp_labels: { severity: page, messaging_consumer_group_name: payment, messaging_destination_name: hexcab.trip.v1 }
            exp_annotations: { summary: "payment is 2000 events of hexcab.trip.v1 behind", runbook: docs/runbooks/consumer-behind.md }
      - eval_time: 1m
        alertname: consumer-paused
        exp_alerts:
          - exp_labels: { severity: page, messaging_consumer_group_name: payment, messaging_destination_name: hexcab.trip.v1 }
            exp_annotations: { summary: "payment is paused, because a dependency is unavailable", runbook: docs/runbooks/consumer-paused.md }
      - { eval_time: 2m, alertname: consumer-paused, exp_alerts: [] }

  - name: a consumer is behind if its events wait for half a minute, however many they are
    interval: 15s
    input_series:
      - { series: 'hexcab_consumer_lag{messaging_consumer_group_name="fast",messaging_destination_name="hexcab.trip.v1"}', values: "5000x20" }
      - { series: 'hexcab_consumer_offset{messaging_consumer_group_name="fast",messaging_destination_name="hexcab.trip.v1"}', values: "0+30000x20" }
      - { series: 'hexcab_consumer_lag{messaging_consumer_group_name="slow",messaging_destination_name="hexcab.trip.v1"}', values: "90x20" }
      - { series: 'hexcab_consumer_offset{messaging_consumer_group_name="slow",messaging_destination_name="hexcab.trip.v1"}', values: "0+15x20" }
    alert_rule_test:
      - eval_time: 4m
        alertname: consumer-behind
        exp_alerts:
          - exp_labels: { severity: page, messaging_consumer_group_name: slow, messaging_destination_name: hexcab.trip.v1 }
            exp_annotations: { summary: "slow is 90 events of hexcab.trip.v1 behind", runbook: docs/runbooks/consumer-behind.md }

  - name: a dead letter fires until it is replayed or dropped
    interval: 1m
    input_series:
      - { series: 'hexcab_dlq_depth{service_name="trip",messaging_destination_name="hexcab.trip.v1",messaging_consumer_group_name="trip"}', values: "0x5 1x10 0x10" }
      - { series: 'hexcab_dlq_depth{service_name="payment",messaging_destination_name="hexcab.trip.v1",messaging_consumer_group_name="payment"}', values: "0x30" }
    alert_rule_test:
      - { eval_time: 4m, alertname: dead-letters, exp_alerts: [] }
      - eval_time: 12m
        alertname: dead-letters
        exp_alerts:
          - exp_labels: { severity: ticket, messaging_destination_name: hexcab.trip.v1, messaging_consumer_group_name: trip }
            exp_annotations: { summary: "trip has 1 dead letters of hexcab.trip.v1", runbook: docs/runbooks/dead-letters.md }
      - { eval_time: 20m, alertname: dead-letters, exp_alerts: [] }

  - name: returned refunds and chargebacks open tickets
    interval: 1m
    input_series:
      - { series: 'hexcab_reconciler_mismatches{kind="REFUND_RETURNED"}', values: "0x5 1x20" }
      - { series: 'hexcab_reconciler_mismatches{kind="CHARGEBACK_UNANSWERED"}', values: "0x5 1x20" }
      - { series: 'hexcab_disputes_first_deadline_seconds', values: "0x5 1798632000x20" }
    alert_rule_test:
      - { eval_time: 5m, alertname: chargeback-unanswered, exp_alerts: [] }
      - { eval_time: 10m, alertname: books-differ, exp_alerts: [] }
      - eval_time: 10m
        alertname: refund-returned
        exp_alerts:
          - exp_labels: { severity: ticket }
            exp_annotations: { summary: "1 riders wait for a refund that their bank has returned", runbook: docs/runbooks/refund-returned.md }
      - eval_time: 10m
        alertname: chargeback-unanswered
        exp_alerts:
          - exp_labels: { severity: ticket }
            exp_annotations: { summary: "a chargeback is lost unless somebody answers it until 2026-12-30 12:00:00 +0000 UTC", runbook: docs/runbooks/chargeback-unanswered.md }

  - name: differences page, and missing comparisons open a ticket
    interval: 1m
    input_series:
      - { series: 'hexcab_reconciler_mismatches{kind="amount"}', values: "0x5 2x40" }
      - { series: 'hexcab_reconciler_runs_total{outcome="done"}', values: "0+1x10 10x90" }
    alert_rule_test:
      - { eval_time: 5m, alertname: books-differ, exp_alerts: [] }
      - eval_time: 8m
        alertname: books-differ
        exp_alerts:
          - exp_labels: { severity: page, kind: amount }
            exp_annotations: { summary: "processor, payments and ledger differ: 2 of amount", runbook: docs/runbooks/books-differ.md }
      - { eval_time: 50m, alertname: books-not-compared, exp_alerts: [] }
      - eval_time: 75m
        alertname: books-not-compared
        exp_alerts:
          - exp_labels: { severity: ticket }
            exp_annotations: { summary: "no comparison of processor, payments and ledger has succeeded for an hour", runbook: docs/runbooks/books-not-compared.md }

  - name: a refused key pages, and declined cards do not
    interval: 1m
    input_series:
      - { series: 'hexcab_processor_failures_total{error_type="declined"}', values: "0+5x30" }
      - { series: 'hexcab_processor_failures_total{error_type="blocked"}', values: "0x10 1+2x5 11x20" }
    alert_rule_test:
      - { eval_time: 9m, alertname: processor-key-refused, exp_alerts: [] }
      - eval_time: 13m
        alertname: processor-key-refused
        exp_alerts:
          - exp_labels: { severity: page }
            exp_annotations: { summary: "the payment processor rejects payment's secret key, or one of its services is down", runbook: docs/runbooks/processor-key-refused.md }
      - { eval_time: 25m, alertname: processor-key-refused, exp_alerts: [] }

  - name: a refused account for messages pages
    interval: 1m
    input_series: [{ series: 'hexcab_sender_account_refusals_total{service_name="identity"}', values: "0x10 0+2x5 10x20" }]
    alert_rule_test:
      - { eval_time: 9m, alertname: sender-refused, exp_alerts: [] }
      - eval_time: 14m
        alertname: sender-refused
        exp_alerts:
          - exp_labels: { severity: page, service_name: identity }
            exp_annotations: { summary: "identity cannot send SMS or e-mails, because the provider rejects the account", runbook: docs/runbooks/sender-refused.md }
      - { eval_time: 25m, alertname: sender-refused, exp_alerts: [] }

  - name: a push service that refuses most notifications pages, and one with a single phone of another app does not
    interval: 1m
    input_series:
      - { series: 'hexcab_notification_pushes_total{hexcab_push_provider="FCM",hexcab_push_result="other_app"}', values: "0+9x40" }
      - { series: 'hexcab_notification_pushes_total{hexcab_push_provider="FCM",hexcab_push_result="silenced"}', values: "0+3x40" }
      - { series: 'hexcab_notification_pushes_total{hexcab_push_provider="APNS",hexcab_push_result="other_app"}', values: "0+1x40" }
      - { series: 'hexcab_notification_pushes_total{hexcab_push_provider="APNS",hexcab_push_result="sent"}', values: "0+9x40" }
    alert_rule_test:
      - { eval_time: 4m, alertname: pushes-refused, exp_alerts: [] }
      - eval_time: 20m
        alertname: pushes-refused
        exp_alerts:
          - exp_labels: { severity: page, hexcab_push_provider: FCM }
            exp_annotations: { summary: "FCM rejects 75% of the push notifications", runbook: docs/runbooks/pushes-refused.md }

  - name: a webhook that fails for hours is a ticket, and one that fails for some minutes is not
    interval: 10m
    input_series:
      - { series: 'hexcab_notification_deliveries_total{hexcab_delivery_result="retried"}', values: "0 5x30 5+5x30" }
    alert_rule_test:
      - { eval_time: 4h, alertname: webhook-fails, exp_alerts: [] }
      - eval_time: 10h
        alertname: webhook-fails
        exp_alerts:
          - exp_labels: { severity: ticket }
            exp_annotations: { summary: "a webhook has not accepted some of its events for hours", runbook: docs/runbooks/webhook-fails.md }

  - name: a service whose last process has ended pages, and a lost collector does not
    interval: 15s
    input_series:
      - { series: 'process_cpu_time_seconds_total{service_name="dispatch"}', values: "0+1x20 _x100" }
      - { series: 'process_cpu_time_seconds_total{service_name="gateway"}', values: "0+1x120" }
      - { series: 'process_cpu_time_seconds_total{service_name="identity"}', values: "0+1x120" }
      - { series: 'process_cpu_time_seconds_total{service_name="location"}', values: "0+1x120" }
      - { series: 'process_cpu_time_seconds_total{service_name="notification"}', values: "0+1x120" }
      - { series: 'process_cpu_time_seconds_total{service_name="payment"}', values: "0+1x120" }
      - { series: 'process_cpu_time_seconds_total{service_name="pricing"}', values: "0+1x120" }
      - { series: 'process_cpu_time_seconds_total{service_name="trip"}', values: "0+1x120" }
      - { series: 'up{job="hexcab"}', values: "1x80 0x40" }
    alert_rule_test:
      - { eval_time: 7m, alertname: service-gone, exp_alerts: [] }
      - eval_time: 9m
        alertname: service-gone
        exp_alerts:
          - exp_labels: { severity: page, service_name: dispatch }
            exp_annotations: { summary: "no process of the service dispatch has reported for three minutes", runbook: docs/runbooks/service-gone.md }
      - { eval_time: 21m, alertname: service-gone, exp_alerts: [] }

  - name: requests without any offer page, and a single request does not
    interval: 1m
    input_series:
      - { series: 'hexcab_relay_published_total{hexcab_event_type="hexcab.trip.v1.TripRequested"}', values: "0+10x10 100+0.2x20 105+10x20" }
      - { series: 'hexcab_relay_published_total{hexcab_event_type="hexcab.trip.v1.OfferMade"}', values: "0+10x10 100x60" }
    alert_rule_test:
      - { eval_time: 9m, alertname: no-offers, exp_alerts: [] }
      - { eval_time: 25m, alertname: no-offers, exp_alerts: [] }
      - eval_time: 40m
        alertname: no-offers
        exp_alerts:
          - exp_labels: { severity: page }
            exp_annotations: { summary: "50 riders have requested a car within five minutes, and no driver got an offer", runbook: docs/runbooks/no-offers.md }

  - name: failing transactions fire with their operation
    interval: 1m
    input_series: [{ series: 'hexcab_pg_contended_total{service_name="trip",db_operation_name="trip.execute"}', values: "0+30x20" }]
    alert_rule_test:
      - { eval_time: 1m, alertname: contention, exp_alerts: [] }
      - eval_time: 10m
        alertname: contention
        exp_alerts:
          - exp_labels: { severity: ticket, service_name: trip, db_operation_name: trip.execute }
            exp_annotations: { summary: "trip: trip.execute fails 500m times a second because of conflicts", runbook: docs/runbooks/contention.md }

  - name: 10 % of failed calls page, 1 % does not
    interval: 1m
    input_series:
      - { series: 'rpc_server_call_duration_seconds_count{service_name="trip",rpc_status_code="UNAVAILABLE"}', values: "0+10x20" }
      - { series: 'rpc_server_call_duration_seconds_count{service_name="trip",rpc_status_code="OK"}', values: "0+90x20" }
      - { series: 'rpc_server_call_duration_seconds_count{service_name="pricing",rpc_status_code="INTERNAL"}', values: "0+1x20" }
      - { series: 'rpc_server_call_duration_seconds_count{service_name="pricing",rpc_status_code="OK"}', values: "0+49x20" }
      - { series: 'rpc_server_call_duration_seconds_count{service_name="pricing",rpc_status_code="FAILED_PRECONDITION"}', values: "0+50x20" }
    alert_rule_test:
      - eval_time: 10m
        alertname: calls-fail
        exp_alerts:
          - exp_labels: { severity: page, service_name: trip }
            exp_annotations: { summary: "trip fails 10% of its calls", runbook: docs/runbooks/calls-fail.md }

  - name: HTTP errors of the gateway page, and refusals do not
    interval: 1m
    input_series:
      - { series: 'http_server_request_duration_seconds_count{http_route="/v1/trips",http_response_status_code="503"}', values: "0x10 0+5x20" }
      - { series: 'http_server_request_duration_seconds_count{http_route="/v1/trips",http_response_status_code="409"}', values: "0+50x30" }
      - { series: 'http_server_request_duration_seconds_count{http_route="/v1/trips",http_response_status_code="201"}', values: "0+45x30" }
    alert_rule_test:
      - { eval_time: 9m, alertname: requests-fail, exp_alerts: [] }
      - eval_time: 25m
        alertname: requests-fail
        exp_alerts:
          - exp_labels: { severity: page }
            exp_annotations: { summary: "the gateway fails 5% of HTTP requests", runbook: docs/runbooks/requests-fail.md }

  - name: long waits of riders fire with their city
    interval: 1m
    input_series:
      - { series: 'hexcab_trip_match_duration_seconds_bucket{hexcab_city="sf",le="30"}', values: "0+5x60" }
      - { series: 'hexcab_trip_match_duration_seconds_bucket{hexcab_city="sf",le="300"}', values: "0+10x60" }
      - { series: 'hexcab_trip_match_duration_seconds_bucket{hexcab_city="sf",le="+Inf"}', values: "0+10x60" }
      - { series: 'hexcab_trip_match_duration_seconds_bucket{hexcab_city="la",le="30"}', values: "0+10x60" }
      - { series: 'hexcab_trip_match_duration_seconds_bucket{hexcab_city="la",le="+Inf"}', values: "0+10x60" }
    alert_rule_test:
      - { eval_time: 9m, alertname: riders-wait, exp_alerts: [] }
      - eval_time: 30m
        alertname: riders-wait
        exp_alerts:
          - exp_labels: { severity: ticket, hexcab_city: sf }
            exp_annotations: { summary: "sf: 5 % of riders wait more than 4m 33s until a driver accepts", runbook: docs/runbooks/riders-wait.md }

  - name: an outage of the store of positions fires after some minutes
    interval: 15s
    input_series:
      - { series: 'hexcab_location_store_away_seconds{service_name="location",service_instance_id="a"}', values: "0x4 0+15x20 0x20" }
      - { series: 'hexcab_location_store_away_seconds{service_name="location",service_instance_id="b"}', values: "0x50" }
    alert_rule_test:
      - { eval_time: 2m, alertname: positions-not-kept, exp_alerts: [] }
      - eval_time: 4m
        alertname: positions-not-kept
        exp_alerts:
          - exp_labels: { severity: ticket, service_name: location }
            exp_annotations: { summary: "the store of positions has been unavailable for 2m 45s", runbook: docs/runbooks/positions-not-kept.md }
      - { eval_time: 8m, alertname: positions-not-kept, exp_alerts: [] }

  - name: dropped spans fire, whether the queue was full or the export failed
    interval: 1m
    input_series:
      - { series: 'otel_sdk_exporter_span_exported_total{service_name="trip",error_type="export_failed"}', values: "0x5 0+100x20" }
      - { series: 'otel_sdk_exporter_span_exported_total{service_name="trip"}', values: "0+1000x30" }
      - { series: 'otel_sdk_processor_span_processed_total{service_name="gateway",error_type="queue_full"}', values: "0x5 0+10x20" }
    alert_rule_test:
      - { eval_time: 5m, alertname: telemetry-dropped, exp_alerts: [] }
      - eval_time: 20m
        alertname: telemetry-dropped
        exp_alerts:
          - exp_labels: { severity: ticket, service_name: gateway }
            exp_annotations: { summary: "gateway dropped 100 spans in ten minutes", runbook: docs/runbooks/telemetry-dropped.md }
          - exp_labels: { severity: ticket, service_name: trip }
            exp_annotations: { summary: "trip dropped 1k spans in ten minutes", runbook: docs/runbooks/telemetry-dropped.md }

  - name: an unavailable collector fires
    interval: 15s
    input_series: [{ series: 'up{job="hexcab"}', values: "1x4 0x20" }]
    alert_rule_test:
      - { eval_time: 1m, alertname: unseen, exp_alerts: [] }
      - eval_time: 3m
        alertname: unseen
        exp_alerts:
          - exp_labels: { severity: ticket, job: hexcab }
            exp_annotations: { summary: "Prometheus cannot reach the collector, so there are no new metrics and traces", runbook: docs/runbooks/unseen.md }

  - name: a backup that is older than a day fires, until there is a new one
    interval: 1m
    input_series:
      - { series: 'hexcab_backup_age_seconds{service_name="payment"}', values: "90000x5 97200x20 60x10" }
    alert_rule_test:
      - { eval_time: 14m, alertname: backup-too-old, exp_alerts: [] }
      - eval_time: 20m
        alertname: backup-too-old
        exp_alerts:
          - exp_labels: { severity: ticket }
            exp_annotations: { summary: "the newest backup is 1d 3h 0m 0s old", runbook: docs/runbooks/backup-too-old.md }
      - { eval_time: 30m, alertname: backup-too-old, exp_alerts: [] }

  - name: a damaged backup fires, until a later backup finds none
    interval: 1m
    input_series:
      - { series: 'hexcab_backup_damaged{service_name="payment"}', values: "0x5 2x10 0x10" }
    alert_rule_test:
      - { eval_time: 4m, alertname: backup-damaged, exp_alerts: [] }
      - eval_time: 10m
        alertname: backup-damaged
        exp_alerts:
          - exp_labels: { severity: ticket }
            exp_annotations: { summary: "2 of the kept backups cannot be restored", runbook: docs/runbooks/backup-damaged.md }
      - { eval_time: 20m, alertname: backup-damaged, exp_alerts: [] }

  - name: a disk with little space fires
    interval: 1m
    input_series:
      - { series: 'hexcab_disk_free_ratio{service_name="gateway"}', values: "0.2x5 0.05x20" }
    alert_rule_test:
      - { eval_time: 5m, alertname: disk-full, exp_alerts: [] }
      - eval_time: 15m
        alertname: disk-full
        exp_alerts:
          - exp_labels: { severity: page }
            exp_annotations: { summary: "only 5% of the disk are free", runbook: docs/runbooks/disk-full.md }

  - name: a certificate fires two weeks before its end
    interval: 1m
    input_series:
      - { series: 'hexcab_certificate_left_seconds{hexcab_certificate="https://rides.example"}', values: "864000x20" }
      - { series: 'hexcab_certificate_left_seconds{hexcab_certificate="/keys/kafka.pem"}', values: "8640000x20" }
    alert_rule_test:
      - eval_time: 10m
        alertname: certificate-expires
        exp_alerts:
          - exp_labels: { severity: ticket, hexcab_certificate: "https://rides.example" }
            exp_annotations:
              summary: "the certificate https://rides.example ends in 10d 0h 0m 0s"
              runbook: docs/runbooks/certificate-expires.md

  - name: a refused file with rules fires until it is corrected
    interval: 15s
    input_series: [{ series: 'hexcab_rules_refused{service_name="pricing",hexcab_city="berlin"}', values: "0x4 1x10 0x10" }]
    alert_rule_test:
      - { eval_time: 1m, alertname: rules-refused, exp_alerts: [] }
      - eval_time: 3m
        alertname: rules-refused
        exp_alerts:
          - exp_labels: { severity: ticket, service_name: pricing, hexcab_city: berlin }
            exp_annotations:
              summary: "pricing rejects the changed city.toml of berlin, and keeps the rules before it"
              runbook: docs/runbooks/rules-refused.md
      - { eval_time: 5m, alertname: rules-refused, exp_alerts: [] }

  - name: a service that refuses calls for lack of time fires until it has time again
    interval: 15s
    input_series:
      - { series: 'hexcab_load_refused_total{service_name="gateway",hexcab_priority="information"}', values: "0+150x20 3000x20" }
      - { series: 'hexcab_load_refused_total{service_name="trip",hexcab_priority="order"}', values: "0+3x40" }
    alert_rule_test:
      - { eval_time: 1m, alertname: overloaded, exp_alerts: [] }
      - eval_time: 4m
        alertname: overloaded
        exp_alerts:
          - exp_labels: { severity: page, service_name: gateway }
            exp_annotations:
              summary: "gateway has too much work, and rejects 10 calls per second"
              runbook: docs/runbooks/overloaded.md
      - { eval_time: 9m, alertname: overloaded, exp_alerts: [] }

  - name: late cars fire only in a city with enough rides
    interval: 1m
    input_series:
      - { series: 'hexcab_trip_arrivals_total{hexcab_city="sf",hexcab_arrival_place="pickup",hexcab_arrival_punctuality="on_time"}', values: "0+3x90" }
      - { series: 'hexcab_trip_arrivals_total{hexcab_city="sf",hexcab_arrival_place="pickup",hexcab_arrival_punctuality="late"}', values: "0+1x90" }
      - { series: 'hexcab_trip_arrivals_total{hexcab_city="sf",hexcab_arrival_place="destination",hexcab_arrival_punctuality="on_time"}', values: "0+9x90" }
      - { series: 'hexcab_trip_arrivals_total{hexcab_city="sf",hexcab_arrival_place="destination",hexcab_arrival_punctuality="early"}', values: "0+1x90" }
      - { series: 'hexcab_trip_arrivals_total{hexcab_city="krems",hexcab_arrival_place="pickup",hexcab_arrival_punctuality="late"}', values: "0x10 5x80" }
    alert_rule_test:
      - { eval_time: 20m, alertname: times-are-off, exp_alerts: [] }
      - eval_time: 60m
        alertname: times-are-off
        exp_alerts:
          - exp_labels: { severity: ticket, hexcab_city: sf, hexcab_arrival_place: pickup }
            exp_annotations:
              summary: "sf: 25% of the cars reach the pickup much earlier or later than announced"
              runbook: docs/runbooks/times-are-off.md
