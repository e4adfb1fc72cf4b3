# The parts of the collector's image (COLLECTOR_IMAGE in ../.env) that collector.yaml uses, in the same version. `check` builds
# a collector of them, which refuses what the image would refuse.
dist:
  name: collector
  module: hexcab/collector
  description: The parts of the OpenTelemetry collector that hexcab uses
  version: 0.168.0

extensions:
  - gomod: github.com/open-telemetry/opentelemetry-collector-contrib/extension/healthcheckextension v0.168.0

receivers:
  - gomod: go.opentelemetry.io/collector/receiver/otlpreceiver v0.168.0

processors:
  - gomod: go.opentelemetry.io/collector/processor/batchprocessor v0.168.0
  - gomod: go.opentelemetry.io/collector/processor/memorylimiterprocessor v0.168.0

connectors:
  - gomod: github.com/open-telemetry/opentelemetry-collector-contrib/connector/spanmetricsconnector v0.168.0

exporters:
  - gomod: go.opentelemetry.io/collector/exporter/otlpexporter v0.168.0
  - gomod: github.com/open-telemetry/opentelemetry-collector-contrib/exporter/prometheusexporter v0.168.0

providers:
  - gomod: go.opentelemetry.io/collector/confmap/provider/envprovider v1.74.0
  - gomod: go.opentelemetry.io/collector/confmap/provider/fileprovider v1.74.0
