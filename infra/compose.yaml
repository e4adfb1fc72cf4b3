# The core of a cluster: stores, the jobs that create their topics and tables, and every service. Only the ports
# of the gateway, of the sandbox processor and for Stripe's webhooks are published. From this folder: docker compose up --wait;
# docs/operate/compose.md says more. A real fleet adds compose.fleet.yaml.
#
# Containers start after the stores they use are healthy and after their jobs (…-migrate, keys, topics) have ended. Services
# start in any order: each works without the others and connects when they are there.

x-logging: &logging
  driver: json-file
  options: { max-size: 10m, max-file: "3" }

# No container may gain privileges.
x-container: &container
  restart: unless-stopped
  logging: *logging
  security_opt: ["no-new-privileges:true"]

x-build: &build
  context: ..
  dockerfile: infra/Dockerfile
  args: &arguments
    RUST_IMAGE: ${RUST_IMAGE}
    NODE_IMAGE: ${NODE_IMAGE}
    BASE_IMAGE: ${BASE_IMAGE}
    PROFILE: ${BUILD_PROFILE:-dev}
    BINARY: hexcab

# Containers of hexcab: not root, a read-only file system, no capabilities. By default Compose pulls a missing image before it tries
# to build it, and would run whatever the owner of the same name in a public registry has published.
x-ours: &ours
  <<: *container
  # One image has all programs. The variable IMAGE_BINARY selects a service instead of the command line.
  image: ${HEXCAB_IMAGE}/cli:${HEXCAB_VERSION}
  pull_policy: ${HEXCAB_PULL:-never}
  user: "65532:65532"
  read_only: true
  cap_drop: [ALL]
  volumes: [keys:/keys:ro]
  mem_limit: 128m

x-service: &service
  <<: *ours
  stop_grace_period: 30s
  healthcheck: &healthcheck
    test: [CMD, /service, --healthcheck]
    interval: ${HEALTH_INTERVAL:-5s}
    timeout: 5s
    retries: 6
    start_period: 60s

x-job: &job
  <<: *ours
  restart: on-failure:5

x-log: &log
  HEXCAB_TELEMETRY__LOG: ${LOG}
  HEXCAB_TELEMETRY__LOG_FORMAT: json

# Connections to the stores stay on this machine, so they need no TLS.
x-plaintext: &plaintext
  HEXCAB_KAFKA__SECURITY_PROTOCOL: plaintext

x-kafka: &kafka
  <<: *plaintext
  HEXCAB_KAFKA__BROKERS: kafka:9092
  # A broker answers a fetch when there are events, or after this time.
  HEXCAB_KAFKA__FETCH_WAIT_MS: "500"

x-peer: &peer
  HEXCAB_SERVER__LISTEN: 0.0.0.0:7000
  HEXCAB_SERVER__CALLER_HASHES_FILE: /keys/caller-hashes
  HEXCAB_CLOCK: ${CITY_CLOCK}

x-city: &city
  # Each container keeps the last city.toml that it has accepted in a volume of its own.
  STATE_DIRECTORY: /state
  HEXCAB_CITIES: '["/cities/${CITY}"]'

# The password is not part of the URLs, because some characters would have to be escaped there.
x-postgres: &postgres
  PGPASSWORD: ${POSTGRES_PASSWORD}

# Settings of providers. A variable without a value is taken from the shell or from .env, and is left out if neither has it.
x-codes: &codes
  HEXCAB_SENDER__KIND:
  HEXCAB_SENDER__URL:
  HEXCAB_SENDER__METHOD:
  HEXCAB_SENDER__HEADERS_FILE:
  HEXCAB_SENDER__BODY:
  HEXCAB_SENDER__FORMAT:
  HEXCAB_SENDER__TO:
  HEXCAB_SENDER__TEXT:
  HEXCAB_SENDER__KEEP_LETTERS:
  HEXCAB_SENDER__TIMEOUT_MS:

x-texts: &texts
  HEXCAB_SMS__KIND:
  HEXCAB_SMS__URL:
  HEXCAB_SMS__METHOD:
  HEXCAB_SMS__HEADERS_FILE:
  HEXCAB_SMS__BODY:
  HEXCAB_SMS__FORMAT:
  HEXCAB_SMS__TO:
  HEXCAB_SMS__TEXT:
  HEXCAB_SMS__KEEP_LETTERS:
  HEXCAB_SMS__TIMEOUT_MS:
  HEXCAB_SMS__SECRET_FILE:

x-mail: &mail
  HEXCAB_MAIL__URL:
  HEXCAB_MAIL__USER:
  HEXCAB_MAIL__PASSWORD_FILE:
  HEXCAB_MAIL__FROM:
  HEXCAB_MAIL__TLS:
  HEXCAB_MAIL__CA_FILE:
  HEXCAB_MAIL__TIMEOUT_MS:

x-calls: &calls
  HEXCAB_CALLS__URL:
  HEXCAB_CALLS__HEADERS_FILE:
  HEXCAB_CALLS__FROM:
  HEXCAB_CALLS__TIMEOUT_MS:

x-after: &after
  keys: { condition: service_completed_successfully }
  topics: { condition: service_completed_successfully }

services:
  # --- stores ---------------------------------------------------------------------------------------------------------

  postgres:
    <<: *container
    image: ${POSTGRES_IMAGE}
    user: postgres
    read_only: true
    cap_drop: [ALL]
    tmpfs: [/tmp, /var/run/postgresql]
    command: [postgres, -c, max_connections=300, -c, max_pred_locks_per_transaction=640]
    environment:
      POSTGRES_USER: hexcab
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD}
      # Text is sorted by PostgreSQL's own rules. With those of the image's C library, an image with another Debian release would
      # make indexes on text invalid.
      POSTGRES_INITDB_ARGS: --locale-provider=builtin --builtin-locale=C.UTF-8
    volumes:
      - postgres:/var/lib/postgresql/data
      - ./postgres/databases.sql:/docker-entrypoint-initdb.d/databases.sql:ro
    shm_size: 128m
    mem_limit: 1g # two replicas of each service open so many connections that 512m is too little
    stop_signal: SIGINT
    stop_grace_period: 30s
    healthcheck:
      # By TCP: while the image initialises the data, PostgreSQL listens on its Unix socket only.
      test: [CMD, pg_isready, -q, -h, 127.0.0.1, -U, hexcab, -d, sandbox]
      interval: 3s
      timeout: 3s
      retries: 20
      start_period: 5m

  kafka:
    <<: *container
    image: ${KAFKA_IMAGE}
    read_only: true
    cap_drop: [ALL]
    # The image writes Kafka's settings (from the variables below) and its program logs to these folders. They are in memory, so
    # each has a limit. Events are in the volume.
    tmpfs:
      - /tmp:exec,mode=1777,size=64m
      - /opt/kafka/config:uid=1000,gid=1000,size=1m
      - /opt/kafka/logs:uid=1000,gid=1000,size=8m
    environment:
      CLUSTER_ID: aGV4Y2FiLWNsdXN0ZXItMQ
      KAFKA_NODE_ID: "1"
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: CLIENTS://:9092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: CLIENTS://kafka:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CLIENTS:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: CLIENTS
      KAFKA_LOG_DIRS: /var/lib/kafka/data
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: "1"
      KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS: "10"
      KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: "1"
      KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: "1"
      KAFKA_SHARE_COORDINATOR_STATE_TOPIC_REPLICATION_FACTOR: "1"
      KAFKA_SHARE_COORDINATOR_STATE_TOPIC_MIN_ISR: "1"
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: "0"
      KAFKA_AUTO_CREATE_TOPICS_ENABLE: "false"
      # Longer than outboxes keep events, shorter than inboxes do (docs/concepts/events.md).
      KAFKA_LOG_RETENTION_HOURS: "336"
      KAFKA_HEAP_OPTS: -Xms128m -Xmx384m
      # Program logs go to the console. By default the image also writes them to files that it never deletes, and up to 1 GB
      # about garbage collection.
      KAFKA_LOG4J_OPTS: -Dlog4j2.configurationFile=/etc/hexcab/log4j2.properties
      KAFKA_GC_LOG_OPTS: -Xlog:gc=off
    volumes:
      - kafka:/var/lib/kafka/data
      - ./local/kafka/log4j2.properties:/etc/hexcab/log4j2.properties:ro
    mem_limit: 768m
    stop_grace_period: 30s
    healthcheck:
      test: [CMD-SHELL, nc -z 127.0.0.1 9092]
      interval: 3s
      timeout: 3s
      retries: 30
      start_period: 5m

  # The image writes to its settings in /etc, so its file system cannot be read-only. ScyllaDB takes mem_limit as the machine's
  # memory, and starts only if --memory and --reserve-memory fit into it; the reserve is at least 1.5 GB by default. Developer mode
  # skips the checks of disk and memory; docs/operate/databases.md has the settings for production. Positions are written with the time of
  # CITY_CLOCK, which can be days ahead of the machine.
  scylla:
    <<: *container
    profiles: [scylla]
    image: ${SCYLLA_IMAGE}
    command: --smp 1 --memory 1024M --reserve-memory 256M --overprovisioned 1 --developer-mode 1 --restrict-future-timestamp 0 --api-address 127.0.0.1
    volumes: [scylla:/var/lib/scylla]
    networks: { store: { aliases: [store] } }
    mem_limit: 1536m
    healthcheck: &store-healthcheck
      test: [CMD-SHELL, nodetool statusbinary | grep -qx running]
      interval: 5s
      timeout: 10s
      retries: 30
      start_period: 5m

  # Has an open-source licence; hexcab uses it with the same schema and driver.
  cassandra:
    <<: *container
    profiles: [cassandra]
    image: ${CASSANDRA_IMAGE}
    user: cassandra
    environment:
      MAX_HEAP_SIZE: 512M
      HEAP_NEWSIZE: 128M
      CASSANDRA_CLUSTER_NAME: hexcab
    volumes: [cassandra:/var/lib/cassandra]
    networks: { store: { aliases: [store] } }
    mem_limit: 1200m
    healthcheck: *store-healthcheck

  # --- jobs: each may be run again at any time -------------------------------------------------------------------------

  keys:
    <<: *job
    # Only this container builds the image, because two concurrent builds of one image can fail.
    build: *build
    # The volume `keys` has all keys. Each service gets a volume with only those that it needs (docs/operate/trust.md).
    command: [cluster, credentials, --dir, /keys, --share-to, /shares]
    volumes:
      - keys:/keys
      - keys-dispatch:/shares/dispatch
      - keys-gateway:/shares/gateway
      - keys-identity:/shares/identity
      - keys-location:/shares/location
      - keys-notification:/shares/notification
      - keys-payment:/shares/payment
      - keys-pricing:/shares/pricing
      - keys-sandbox:/shares/sandbox
      - keys-trip:/shares/trip
    network_mode: none

  topics:
    <<: *job
    command: [cluster, topics, --brokers, "kafka:9092"]
    environment: *plaintext
    depends_on: { kafka: { condition: service_healthy } }

  # The image creates databases only when the volume is new.
  databases:
    <<: *container
    restart: on-failure:5
    image: ${POSTGRES_IMAGE}
    user: postgres
    read_only: true
    cap_drop: [ALL]
    # In the place of the volume that the image declares.
    tmpfs: [/var/lib/postgresql/data]
    entrypoint: [psql, --no-psqlrc, --set=ON_ERROR_STOP=1, --host=postgres, --username=hexcab, --dbname=postgres]
    command: [--file=/databases.sql]
    environment: *postgres
    volumes: [./postgres/databases.sql:/databases.sql:ro]
    depends_on: { postgres: { condition: service_healthy } }

  trip-migrate:
    <<: *job
    command: [migrate]
    environment: { <<: *postgres, IMAGE_BINARY: hexcab-trip, HEXCAB_POSTGRES__URL: "postgres://hexcab@postgres:5432/trip?sslmode=disable" }
    depends_on: &databases { databases: { condition: service_completed_successfully } }

  pricing-migrate:
    <<: *job
    command: [migrate]
    environment: { <<: *postgres, IMAGE_BINARY: hexcab-pricing, HEXCAB_POSTGRES__URL: "postgres://hexcab@postgres:5432/pricing?sslmode=disable" }
    depends_on: *databases

  payment-migrate:
    <<: *job
    command: [migrate]
    environment: { <<: *postgres, IMAGE_BINARY: hexcab-payment, HEXCAB_POSTGRES__URL: "postgres://hexcab@postgres:5432/payment?sslmode=disable" }
    depends_on: *databases

  sandbox-migrate:
    <<: *job
    command: [migrate]
    environment: { <<: *postgres, IMAGE_BINARY: hexcab-payment-sandbox, HEXCAB_POSTGRES__URL: "postgres://hexcab@postgres:5432/sandbox?sslmode=disable" }
    depends_on: *databases

  identity-migrate:
    <<: *job
    command: [migrate]
    environment: { <<: *postgres, IMAGE_BINARY: hexcab-identity, HEXCAB_POSTGRES__URL: "postgres://hexcab@postgres:5432/identity?sslmode=disable" }
    depends_on: *databases

  notification-migrate:
    <<: *job
    command: [migrate]
    environment: { <<: *postgres, IMAGE_BINARY: hexcab-notification, HEXCAB_POSTGRES__URL: "postgres://hexcab@postgres:5432/notification?sslmode=disable" }
    depends_on: *databases

  location-migrate:
    <<: *job
    command: [migrate]
    environment: { IMAGE_BINARY: hexcab-location, HEXCAB_STORE__NODES: "store:9042", HEXCAB_STORE__TLS: "off" }
    networks: [default, store]
    depends_on:
      scylla: { condition: service_healthy, required: false }
      cassandra: { condition: service_healthy, required: false }

  # --- services -------------------------------------------------------------------------------------------------------

  sandbox:
    <<: *service
    volumes: ["keys-sandbox:/keys:ro", "${CITIES}:/cities:ro", /state]
    environment:
      <<: [*log, *postgres]
      IMAGE_BINARY: hexcab-payment-sandbox
      HEXCAB_LISTEN: 0.0.0.0:7000
      HEXCAB_POSTGRES__URL: postgres://hexcab@postgres:5432/sandbox?sslmode=disable
      HEXCAB_POSTGRES__MIGRATE_AT_START: "false"
      HEXCAB_API_KEY_FILE: /keys/processor-key
      HEXCAB_WEBHOOKS__URL: http://payment:7001/webhooks
      HEXCAB_WEBHOOKS__SECRET_FILE: /keys/webhook-secret
      HEXCAB_PAGES_URL: http://127.0.0.1:${SANDBOX_PORT}
    # Riders' browsers open its pages. Only for trials on this machine, because everybody who reaches it can also cause faults.
    ports: ["127.0.0.1:${SANDBOX_PORT}:7000"]
    depends_on:
      keys: { condition: service_completed_successfully }
      sandbox-migrate: { condition: service_completed_successfully }

  location: &location
    <<: *service
    volumes: ["keys-location:/keys:ro", "${CITIES}:/cities:ro", /state]
    networks: { default: {}, store: {} }
    mem_limit: 512m # grows with the drivers (docs/operate/sizing.md)
    environment:
      <<: [*log, *kafka, *peer, *city]
      IMAGE_BINARY: hexcab-location
      HEXCAB_STORE__NODES: store:9042
      HEXCAB_STORE__TLS: "off"
      HEXCAB_STORE__MAKE_TABLES: "false"
    depends_on:
      <<: *after
      location-migrate: { condition: service_completed_successfully }

  trip: &trip
    <<: *service
    volumes: ["keys-trip:/keys:ro", "${CITIES}:/cities:ro", /state]
    environment:
      <<: [*log, *kafka, *peer, *city, *postgres]
      IMAGE_BINARY: hexcab-trip
      HEXCAB_POSTGRES__URL: postgres://hexcab@postgres:5432/trip?sslmode=disable
      HEXCAB_POSTGRES__MIGRATE_AT_START: "false"
      HEXCAB_QUOTE_PUBLIC_KEY_FILE: /keys/quote-public.pem
    depends_on:
      <<: *after
      trip-migrate: { condition: service_completed_successfully }

  pricing: &pricing
    <<: *service
    volumes: ["keys-pricing:/keys:ro", "${CITIES}:/cities:ro", /state]
    mem_limit: 512m # grows with the city's streets (docs/operate/sizing.md)
    environment:
      <<: [*log, *kafka, *peer, *city, *postgres]
      IMAGE_BINARY: hexcab-pricing
      HEXCAB_TRIAL: "true"
      HEXCAB_POSTGRES__URL: postgres://hexcab@postgres:5432/pricing?sslmode=disable
      HEXCAB_POSTGRES__MIGRATE_AT_START: "false"
      HEXCAB_QUOTE_PRIVATE_KEY_FILE: /keys/quote-private.pem
    depends_on:
      <<: *after
      pricing-migrate: { condition: service_completed_successfully }

  payment: &payment
    <<: *service
    volumes:
      - keys-payment:/keys:ro
      - ${CITIES}:/cities:ro
      - ${PROCESSOR_KEYS}:/processor:ro
      - /state
    environment:
      <<: [*log, *kafka, *peer, *city, *postgres]
      IMAGE_BINARY: hexcab-payment
      HEXCAB_TRIAL: "true"
      HEXCAB_POSTGRES__URL: postgres://hexcab@postgres:5432/payment?sslmode=disable
      HEXCAB_POSTGRES__MIGRATE_AT_START: "false"
      HEXCAB_PROCESSOR__URL: ${PROCESSOR_URL:-http://sandbox:7000}
      HEXCAB_PROCESSOR__PAYMENT_METHOD: pm_card_visa
      HEXCAB_PROCESSOR__API_KEY_FILE: /processor/processor-key
      HEXCAB_PROCESSOR__TIMEOUT_MS: ${PROCESSOR_TIMEOUT_MS}
      HEXCAB_PROCESSOR__INCREMENTAL_AUTHORIZATION:
      HEXCAB_WEBHOOK__LISTEN: 0.0.0.0:7001
      HEXCAB_WEBHOOK__SECRETS_FILE: /processor/webhook-secret
      # For receipts and invoices.
      HEXCAB_PEERS__TRIP: http://trip:7000
      HEXCAB_PEERS__PRICING: http://pricing:7000
      HEXCAB_PEERS__LOCATION: http://location:7000
      HEXCAB_PEERS__IDENTITY: http://identity:7000
      HEXCAB_PEERS_TOKEN_FILE: /keys/payment-credential
      # At least PROCESSOR_TIMEOUT_MS and 10 s, whatever stands here.
      HEXCAB_LEASE_S: "20"
      HEXCAB_PAYOUTS__DEBTOR_NAME: ${PAYOUT_DEBTOR_NAME}
      HEXCAB_PAYOUTS__DEBTOR_IBAN: ${PAYOUT_DEBTOR_IBAN}
      HEXCAB_PAYOUTS__DEBTOR_BIC: ${PAYOUT_DEBTOR_BIC}
      HEXCAB_PAYOUTS__DEBTOR_STREET: ${PAYOUT_DEBTOR_STREET}
      HEXCAB_PAYOUTS__DEBTOR_POSTCODE: ${PAYOUT_DEBTOR_POSTCODE}
      HEXCAB_PAYOUTS__DEBTOR_TOWN: ${PAYOUT_DEBTOR_TOWN}
      HEXCAB_PAYOUTS__DEBTOR_COUNTRY: ${PAYOUT_DEBTOR_COUNTRY}
    # Webhooks of Stripe arrive here through a proxy with TLS (docs/operate/stripe.md).
    ports: ["127.0.0.1:${WEBHOOK_PORT}:7001"]
    depends_on:
      <<: *after
      payment-migrate: { condition: service_completed_successfully }

  dispatch: &dispatch
    <<: *service
    volumes: ["keys-dispatch:/keys:ro", "${CITIES}:/cities:ro", /state]
    mem_limit: 1g # grows with the city's streets (docs/operate/sizing.md)
    environment:
      <<: [*log, *kafka, *peer, *city]
      IMAGE_BINARY: hexcab-dispatch
      HEXCAB_PEERS__TRIP: http://trip:7000
      HEXCAB_PEERS__LOCATION: http://location:7000
      HEXCAB_PEERS__DISPATCH: http://dispatch:7000
      HEXCAB_PEERS_TOKEN_FILE: /keys/dispatch-credential
    depends_on: *after

  # `docker compose run --rm hexcab codes` shows the sign-in codes. docs/operate/compose.md says how to send them to phones.
  identity: &identity
    <<: *service
    volumes: ["keys-identity:/keys:ro", "${CITIES}:/cities:ro", "${SECRETS:-keys-identity}:/secrets:ro", /state]
    environment:
      <<: [*log, *kafka, *postgres, *codes, *mail]
      IMAGE_BINARY: hexcab-identity
      HEXCAB_SERVER__LISTEN: 0.0.0.0:7000
      HEXCAB_SERVER__CALLER_HASHES_FILE: /keys/caller-hashes
      HEXCAB_POSTGRES__URL: postgres://hexcab@postgres:5432/identity?sslmode=disable
      HEXCAB_POSTGRES__MIGRATE_AT_START: "false"
      HEXCAB_USER_PRIVATE_KEY_FILE: /keys/user-private.pem
      HEXCAB_SECRET_FILE: /keys/identity-secret
      HEXCAB_SENDER__SECRET_FILE: /keys/sender-secret
    depends_on:
      <<: *after
      identity-migrate: { condition: service_completed_successfully }

  # Text messages, e-mail, and push notifications through FCM and APNs need settings of your providers: docs/operate/messaging.md.
  notification: &notification
    <<: *service
    volumes: ["keys-notification:/keys:ro", "${CITIES}:/cities:ro", "${SECRETS:-keys-notification}:/secrets:ro", /state]
    environment:
      <<: [*log, *kafka, *peer, *city, *postgres, *texts, *mail, *calls]
      IMAGE_BINARY: hexcab-notification
      HEXCAB_POSTGRES__URL: postgres://hexcab@postgres:5432/notification?sslmode=disable
      HEXCAB_POSTGRES__MIGRATE_AT_START: "false"
      HEXCAB_SECRET_FILE: /keys/notification-secret
      HEXCAB_PUBLIC_URL: http://127.0.0.1:${GATEWAY_PORT}
      HEXCAB_PEERS__IDENTITY: http://identity:7000
      HEXCAB_PEERS__PAYMENT: http://payment:7000
      HEXCAB_PEERS__TRIP: http://trip:7000
      HEXCAB_PEERS__LOCATION: http://location:7000
      HEXCAB_PEERS_TOKEN_FILE: /keys/notification-credential
    depends_on:
      <<: *after
      notification-migrate: { condition: service_completed_successfully }

  gateway: &gateway
    <<: *service
    mem_limit: 1g # grows with the open sessions and the map (docs/operate/sizing.md)
    volumes:
      - keys-gateway:/keys:ro
      # The console saves changed prices here, if the user 65532 may write the city's folder (docs/operate/compose.md).
      - ${CITIES}:/cities
      - recording:/recording
      - learning:/learning
      - /state
    environment:
      <<: [*log, *kafka]
      IMAGE_BINARY: hexcab-gateway
      HEXCAB_TRIAL: "true"
      STATE_DIRECTORY: /state
      HEXCAB_CLOCK: ${CITY_CLOCK}
      # Apps name the city by its id. The console also shows its rules.
      HEXCAB_CITIES: '["${CITY}"]'
      HEXCAB_WEB__CITIES: '["/cities/${CITY}"]'
      HEXCAB_RECORDING__DIR: /recording
      HEXCAB_LEARNING_SOCKET: /learning/socket
      HEXCAB_SERVER__LISTEN: 0.0.0.0:7000
      HEXCAB_HTTP__LISTEN: 0.0.0.0:8080
      HEXCAB_AUTH__PUBLIC_KEY_FILE: /keys/user-public.pem
      HEXCAB_PEERS__TRIP: http://trip:7000
      HEXCAB_PEERS__PRICING: http://pricing:7000
      HEXCAB_PEERS__LOCATION: http://location:7000
      HEXCAB_PEERS__DISPATCH: http://dispatch:7000
      HEXCAB_PEERS__PAYMENT: http://payment:7000
      HEXCAB_PEERS__IDENTITY: http://identity:7000
      HEXCAB_PEERS__NOTIFICATION: http://notification:7000
      HEXCAB_PEERS_TOKEN_FILE: /keys/gateway-credential
      HEXCAB_CELL__KEY_FILE: /keys/cell-key
    ports:
      - ${PUBLISH_ADDRESS}:${GATEWAY_PORT}:8080
      - ${PUBLISH_ADDRESS}:${GATEWAY_GRPC_PORT}:7000
    depends_on: *after

  # Computes what the city learns each night. It gets the trips from the gateway, so it needs no network and no keys.
  learning:
    <<: *ours
    command: [service, gateway, learn, /learning/socket]
    healthcheck:
      <<: *healthcheck
      test: [CMD, /service, service, gateway, learn, /learning/socket, --healthcheck]
    mem_limit: 1g # grows with the map (docs/operate/sizing.md)
    network_mode: none
    volumes: ["${CITIES}:/cities:ro", learning:/learning]
    depends_on: *after

  # Gives a token for any user to anyone who can connect, so its port is not published and it needs its profile. A token:
  # docker compose exec sign-in /service token --sign-in http://127.0.0.1:7000 --role rider
  sign-in:
    <<: *service
    profiles: [sign-in]
    volumes: ["keys:/keys:ro", "${CITIES}:/cities:ro", /state]
    command: [cluster, sign-in, --listen, "0.0.0.0:7000", --key, /keys/user-private.pem]
    healthcheck:
      <<: *healthcheck
      test: [CMD, /service, cluster, sign-in, --listen, "0.0.0.0:7000", --key, /keys/user-private.pem, --healthcheck]
    depends_on: { keys: { condition: service_completed_successfully } }

  # The command line with PostgreSQL's programs, for backups and for the commands in docs/runbooks. For example:
  # docker compose run --rm hexcab backup --to /backups
  hexcab:
    <<: *ours
    restart: "no"
    profiles: [tools]
    image: ${HEXCAB_IMAGE}/tools:${HEXCAB_VERSION}
    build: { <<: *build, args: { <<: *arguments, BASE_IMAGE: "${POSTGRES_IMAGE}" } }
    environment: { <<: [*postgres, *plaintext], PGSSLMODE: disable, HEXCAB_CITY_DIR: /city, HEXCAB_CLOCK: "${CITY_CLOCK}" }
    volumes:
      - keys:/keys
      - ./tools:/city:ro
      # The name in tools/city.json, with which commands find the rules of the city.
      - ${CITIES}/${CITY}:/rules:ro
      - ${CITIES}:/cities:ro
      - ${BACKUPS}:/backups
    # The second one is in the place of the volume that the image declares.
    tmpfs: [/tmp, /var/lib/postgresql/data]
    # PostgreSQL's programs need more than the command itself.
    mem_limit: 512m
    depends_on: { postgres: { condition: service_healthy } }

  # Makes a backup every night, and at once if the last night has none. It is unhealthy while the newest one is too old.
  backups:
    <<: *ours
    profiles: [backups]
    image: ${HEXCAB_IMAGE}/tools:${HEXCAB_VERSION}
    build: { <<: *build, args: { <<: *arguments, BASE_IMAGE: "${POSTGRES_IMAGE}" } }
    entrypoint: [bash, /nightly]
    environment:
      <<: *postgres
      PGSSLMODE: disable
      HEXCAB_CITY_DIR: /city
      HEXCAB_CLOCK: ${CITY_CLOCK}
      BACKUP_HOUR: ${BACKUP_HOUR}
      BACKUP_KEEP_DAYS: ${BACKUP_KEEP_DAYS}
    volumes:
      - keys:/keys:ro
      - ./backup/nightly:/nightly:ro
      - ./tools:/city:ro
      - ${CITIES}/${CITY}:/rules:ro
      - ${BACKUPS}:/backups
    tmpfs: [/tmp, /var/lib/postgresql/data]
    mem_limit: 512m
    # The image's own signal is that of PostgreSQL.
    stop_signal: SIGTERM
    healthcheck:
      test: [CMD, bash, /nightly, --healthcheck]
      interval: 15s
      timeout: 10s
      start_period: 10m
    # The first backup contains the tables of all services. They need not be healthy: a broken one must not prevent backups.
    depends_on: [trip, pricing, payment, identity, notification]

  # --- a second replica of every service ------------------------------------------------------------------------------
  # Other services find both replicas by the name of the first.

  location-2:
    <<: *location
    profiles: [replicas]
    networks: { default: { aliases: [location] }, store: {} }

  trip-2:
    <<: *trip
    profiles: [replicas]
    networks: { default: { aliases: [trip] } }

  pricing-2:
    <<: *pricing
    profiles: [replicas]
    networks: { default: { aliases: [pricing] } }

  payment-2:
    <<: *payment
    profiles: [replicas]
    ports: ["127.0.0.1:${WEBHOOK_2_PORT}:7001"]
    networks: { default: { aliases: [payment] } }

  dispatch-2:
    <<: *dispatch
    profiles: [replicas]
    networks: { default: { aliases: [dispatch] } }

  identity-2:
    <<: *identity
    profiles: [replicas]
    networks: { default: { aliases: [identity] } }

  notification-2:
    <<: *notification
    profiles: [replicas]
    networks: { default: { aliases: [notification] } }

  gateway-2:
    <<: *gateway
    profiles: [replicas]
    networks: { default: { aliases: [gateway] } }
    ports:
      - ${PUBLISH_ADDRESS}:${GATEWAY_2_PORT}:8080
      - ${PUBLISH_ADDRESS}:${GATEWAY_2_GRPC_PORT}:7000

networks:
  # Without a route out, because ScyllaDB's image reports its version and an id to its maker every day.
  store: { internal: true }

volumes:
  keys:
  keys-dispatch:
  keys-gateway:
  keys-identity:
  keys-location:
  keys-notification:
  keys-payment:
  keys-pricing:
  keys-sandbox:
  keys-trip:
  learning:
    driver_opts: { type: tmpfs, device: tmpfs, o: "uid=65532,mode=700,size=64k" }
  recording:
  postgres:
  kafka:
  scylla:
  cassandra:
