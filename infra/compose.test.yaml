# For `./dev compose-test` only: ports on loopback that its scenarios use beside those of compose.ports.yaml.

services:
  prometheus: { ports: ["127.0.0.1:${TEST_PROMETHEUS_PORT}:9090"] }
  postgres: { ports: ["127.0.0.1:${TEST_POSTGRES_PORT}:5432"] }
