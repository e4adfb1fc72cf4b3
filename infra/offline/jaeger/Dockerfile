# Jaeger, built from its Go module.
FROM hexcab-offline/debian:13
COPY jaeger /cmd/jaeger/jaeger-linux
USER 10001
ENTRYPOINT ["/cmd/jaeger/jaeger-linux"]
