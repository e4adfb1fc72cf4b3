# The collector that ../../otel/check builds, with the parts of the official image that collector.yaml uses.
FROM hexcab-offline/debian:13
COPY collector /otelcol-contrib
USER 10001
ENTRYPOINT ["/otelcol-contrib"]
