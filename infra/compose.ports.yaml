# For a trial: publishes the services' own ports, Kafka and the sign-in endpoint on loopback. Every user of this machine can then
# read all events and sign in as anybody. `source trial.sh` sets their addresses in a shell.

# Clients read their sign-in codes at the sign-in endpoint. All of them have one address.
x-codes: &codes
  HEXCAB_SENDER__KIND: log_and_webhook
  HEXCAB_SENDER__URL: http://sign-in:7000/v1/codes
  HEXCAB_CODES__PER_ADDRESS_PER_HOUR: "10000"

services:
  location: { ports: ["127.0.0.1:${LOCATION_PORT}:7000"] }
  trip: { ports: ["127.0.0.1:${TRIP_PORT}:7000"] }
  pricing: { ports: ["127.0.0.1:${PRICING_PORT}:7000"] }
  payment: { ports: ["127.0.0.1:${PAYMENT_PORT}:7000"] }
  dispatch: { ports: ["127.0.0.1:${DISPATCH_PORT}:7000"] }
  identity: { ports: ["127.0.0.1:${IDENTITY_PORT}:7000"], environment: *codes }
  notification: { ports: ["127.0.0.1:${NOTIFICATION_PORT}:7000"] }
  identity-2: { environment: *codes }

  # A client continues at the address that the broker advertises, so the host needs a listener of its own.
  kafka:
    ports: ["127.0.0.1:${KAFKA_PORT}:9094"]
    environment:
      KAFKA_LISTENERS: CLIENTS://:9092,CONTROLLER://:9093,HOST://:9094
      KAFKA_ADVERTISED_LISTENERS: CLIENTS://kafka:9092,HOST://127.0.0.1:${KAFKA_PORT}
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CLIENTS:PLAINTEXT,CONTROLLER:PLAINTEXT,HOST:PLAINTEXT

  # Also runs the commands of trial.sh, which then need no second image.
  sign-in:
    ports: ["127.0.0.1:${SIGN_IN_PORT}:7000"]
    environment:
      PGPASSWORD: ${POSTGRES_PASSWORD}
      PGSSLMODE: disable
      HEXCAB_CITY_DIR: /city
      HEXCAB_KAFKA__SECURITY_PROTOCOL: plaintext
    volumes: ["./tools:/city:ro", "${CITIES}/${CITY}:/rules:ro"]
    mem_limit: 512m
