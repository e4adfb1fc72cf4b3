# Traces and metrics: OpenTelemetry collector, Jaeger, Prometheus, Grafana.
# docker compose -f compose.yaml -f compose.observability.yaml up --wait
#
# Services do not wait for the collector: while it is unavailable, they drop and count what they cannot send.

x-logging: &logging
  driver: json-file
  options: { max-size: 10m, max-file: "3" }

x-container: &container
  restart: unless-stopped
  logging: *logging
  security_opt: ["no-new-privileges:true"]
  read_only: true
  cap_drop: [ALL]

# The collector has no pipeline for logs; `docker compose logs` shows them.
x-telemetry: &telemetry
  environment:
    HEXCAB_TELEMETRY__OTLP_ENDPOINT: http://collector:4317
    HEXCAB_TELEMETRY__OTLP_LOGS: "false"

# The console shows the trace of a trip.
x-gateway: &gateway
  environment:
    HEXCAB_TELEMETRY__OTLP_ENDPOINT: http://collector:4317
    HEXCAB_TELEMETRY__OTLP_LOGS: "false"
    HEXCAB_TRACES__JAEGER: http://jaeger:16686

services:
  sandbox: *telemetry
  location: *telemetry
  trip: *telemetry
  pricing: *telemetry
  payment: *telemetry
  dispatch: *telemetry
  identity: *telemetry
  notification: *telemetry
  gateway: *gateway
  location-2: *telemetry
  trip-2: *telemetry
  pricing-2: *telemetry
  payment-2: *telemetry
  dispatch-2: *telemetry
  identity-2: *telemetry
  notification-2: *telemetry
  gateway-2: *gateway

  # Without a health check, because its image has no program that could make the request. Prometheus alerts when it is unavailable.
  collector:
    <<: *container
    image: ${COLLECTOR_IMAGE}
    command: [--config=/etc/hexcab/collector.yaml]
    volumes: [./otel/collector.yaml:/etc/hexcab/collector.yaml:ro]
    mem_limit: 256m

  jaeger:
    <<: *container
    image: ${JAEGER_IMAGE}
    command: [--config=/etc/hexcab/jaeger.yaml]
    volumes: [./otel/jaeger.yaml:/etc/hexcab/jaeger.yaml:ro]
    tmpfs: [/tmp]
    ports: ["${PUBLISH_ADDRESS}:${JAEGER_PORT}:16686"]
    mem_limit: 512m
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:13133/status"]
      interval: 5s
      timeout: 3s
      retries: 12

  prometheus:
    <<: *container
    image: ${PROMETHEUS_IMAGE}
    command: [--config.file=/etc/prometheus/prometheus.yml, --storage.tsdb.path=/prometheus, --storage.tsdb.retention.time=7d]
    volumes:
      - ./prometheus:/etc/prometheus:ro
      - prometheus:/prometheus
    mem_limit: 512m
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:9090/-/ready"]
      interval: 5s
      timeout: 3s
      retries: 12

  grafana:
    <<: *container
    image: ${GRAFANA_IMAGE}
    environment:
      GF_SECURITY_ADMIN_PASSWORD: ${GRAFANA_PASSWORD}
      GF_SECURITY_DISABLE_INITIAL_ADMIN_CREATION: ${GRAFANA_HAS_NO_LOGIN:-true}
      GF_AUTH_DISABLE_LOGIN: ${GRAFANA_HAS_NO_LOGIN:-true}
      GF_AUTH_DISABLE_LOGIN_FORM: ${GRAFANA_HAS_NO_LOGIN:-true}
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"
      # By default, Grafana downloads plugins at its start. The boards need none.
      GF_PLUGINS_PREINSTALL_DISABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/boards/the-city.json
    volumes:
      # Grafana logs errors if the image's other folders in `provisioning` are hidden.
      - ./grafana/provisioning/dashboards:/etc/grafana/provisioning/dashboards:ro
      - ./grafana/provisioning/datasources:/etc/grafana/provisioning/datasources:ro
      - ./grafana/boards:/etc/grafana/boards:ro
      - grafana:/var/lib/grafana
    tmpfs: [/tmp]
    ports: ["${PUBLISH_ADDRESS}:${GRAFANA_PORT}:3000"]
    # Grafana's documented minimum.
    mem_limit: 512m
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:3000/api/health"]
      interval: 5s
      timeout: 3s
      retries: 24

volumes:
  prometheus:
  grafana:
