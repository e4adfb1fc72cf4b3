# For `./dev compose-test` only: ports on loopback that its scenarios use beside those of compose.ports.yaml, and settings for its
# fast clock.

services:
  prometheus: { ports: ["127.0.0.1:${TEST_PROMETHEUS_PORT}:9090"] }
  postgres: { ports: ["127.0.0.1:${TEST_POSTGRES_PORT}:5432"] }
  # At ten times the speed, a position would reach the other replica after up to 16 s, and searches ignore it after 15 s.
  location: &location { environment: { HEXCAB_STORE__FLUSH_MS: "250", HEXCAB_STORE__REFRESH_MS: "250" } }
  location-2: *location
