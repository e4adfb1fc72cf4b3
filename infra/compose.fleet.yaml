# A real fleet on one machine: HTTPS at its domain, nightly backups, a continuous archive, and nothing of a trial. fleet/fleet.env has its settings, and
# docs/operate/compose.md the steps. Needs Docker Compose 2.26 or newer.
#
# After a reboot the engine starts all services at once, without jobs and regardless of depends_on. This works because the results of
# jobs are in volumes, and because a service waits for its stores or is restarted.

x-container: &container
  logging: { driver: json-file, options: { max-size: 10m, max-file: "3" } }
  security_opt: ["no-new-privileges:true"]
  read_only: true
  cap_drop: [ALL]

# Room for the street graph, addresses and map of a large town.
x-memory: &memory
  mem_limit: 1g

# `prepare` creates the password.
x-kafka-login: &kafka-login
  HEXCAB_KAFKA__SECURITY_PROTOCOL: sasl_plaintext
  HEXCAB_KAFKA__SASL_USERNAME: hexcab
  HEXCAB_KAFKA__SASL_PASSWORD_FILE: /kafka-login/password

x-kafka-client: &kafka-client
  environment: *kafka-login
  volumes: [kafka-login:/kafka-login:ro]

x-release: &release
  build: { args: { PROFILE: release } }

services:
  # The only container with published ports.
  caddy:
    <<: *container
    restart: unless-stopped
    image: ${CADDY_IMAGE}
    cap_add: [NET_BIND_SERVICE]
    environment:
      DOMAIN: ${DOMAIN:?set it in .env to the name at which phones reach this machine}
      CERTIFICATES: ${CERTIFICATES}
    ports: ["80:80", "443:443", "443:443/udp"]
    volumes:
      - ./fleet/Caddyfile:/etc/caddy/Caddyfile:ro
      - certificates:/data
    tmpfs: [/config]
    mem_limit: 256m
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:2020/"]
      interval: 5s
      timeout: 3s
      retries: 12
    depends_on: &prepared
      prepare: { condition: service_completed_successfully }

  prepare:
    <<: *container
    restart: "no"
    image: ${POSTGRES_IMAGE}
    user: "0:0"
    cap_add: [CHOWN, DAC_OVERRIDE, FOWNER, FSETID]
    network_mode: none
    entrypoint: [bash, /prepare]
    environment:
      DOMAIN: ${DOMAIN}
      CERTIFICATES: ${CERTIFICATES}
      CITY: ${CITY:?set it in .env to the name of the directory of your city}
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:?set it in .env to the output of openssl rand -hex 24}
      TAKES_CARDS: ${TAKES_CARDS}
      PROCESSOR_URL: ${PROCESSOR_URL}
      GRAFANA_PASSWORD: ${GRAFANA_PASSWORD}
    volumes:
      - ./fleet/prepare:/prepare:ro
      - ${FLEET}/cities:/cities
      - ${FLEET}/backups:/backups
      - ${FLEET}/secrets:/secrets
      - kafka-login:/kafka-login
    # In the place of the volume that the image declares.
    tmpfs: [/var/lib/postgresql/data]

  # Makes the folder of a town: docker compose run --rm import --help
  import:
    <<: *container
    profiles: [tools]
    image: ${HEXCAB_IMAGE}/cli:${HEXCAB_VERSION}
    pull_policy: ${HEXCAB_PULL:-never}
    user: "0:0"
    cap_add: [DAC_OVERRIDE]
    network_mode: none
    entrypoint: [/service, city, import]
    working_dir: /fleet
    volumes: ["${FLEET}:/fleet"]
    tmpfs: [/tmp]

  # Prints the link with which an operator sets up their account: docker compose run --rm invite ana@example.com --role administrator
  invite:
    <<: *container
    profiles: [tools]
    image: ${HEXCAB_IMAGE}/cli:${HEXCAB_VERSION}
    pull_policy: ${HEXCAB_PULL:-never}
    entrypoint:
      - /service
      - operator
      - invite
      - --gateway=https://${DOMAIN}
      - --identity=http://identity:7000
      - --service-token-file=/keys/service-token
    volumes: [keys:/keys:ro]

  # The containers that build images.
  keys: *release
  hexcab:
    <<: [*release, *kafka-client]
  backups: *release

  postgres:
    command: [postgres, -c, max_connections=300, -c, max_pred_locks_per_transaction=640, -c, hba_file=/etc/hexcab/pg_hba.conf]
    volumes: [./fleet/pg_hba.conf:/etc/hexcab/pg_hba.conf:ro]
    depends_on: *prepared

  # Copies each change of the databases to the folder of backups.
  archive:
    <<: *container
    restart: unless-stopped
    image: ${POSTGRES_IMAGE}
    user: "65532:65532"
    entrypoint: [bash, /log-archive]
    environment: &database
      PGHOST: postgres
      PGUSER: hexcab
      PGPASSWORD: ${POSTGRES_PASSWORD}
    volumes:
      - ./backup/log-archive:/log-archive:ro
      - ${BACKUPS}:/backups
    tmpfs: [/var/lib/postgresql/data]
    mem_limit: 256m
    stop_signal: SIGTERM
    healthcheck:
      test: [CMD, bash, /log-archive, --healthcheck]
      interval: 15s
      timeout: 10s
      start_period: 1h
    depends_on: { postgres: { condition: service_healthy } }

  # Restores the newest state, or that of a time, into empty volumes: docker compose run --rm restore [2026-12-22T04:15:00Z]
  restore:
    <<: *container
    profiles: [tools]
    image: ${HEXCAB_IMAGE}/tools:${HEXCAB_VERSION}
    pull_policy: ${HEXCAB_PULL:-never}
    user: "0:0"
    cap_add: [CHOWN, DAC_OVERRIDE, FOWNER, SETGID, SETUID]
    network_mode: none
    entrypoint: [bash, /log-archive, restore]
    environment: { <<: *database, PGHOST: 127.0.0.1 }
    volumes:
      - ./backup/log-archive:/log-archive:ro
      - ${BACKUPS}:/backups:ro
      - keys:/keys
      - postgres:/var/lib/postgresql/data
    tmpfs: [/tmp]
    shm_size: 128m

  kafka:
    environment:
      # Kafka relies on other brokers for events that are not on its disk yet. A single one would lose them in a power cut.
      KAFKA_LOG_FLUSH_INTERVAL_MESSAGES: "1"
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CLIENTS:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT
      KAFKA_SASL_ENABLED_MECHANISMS: PLAIN
      KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL: PLAIN
      KAFKA_SASL_MECHANISM_CONTROLLER_PROTOCOL: PLAIN
      KAFKA_OPTS: -Djava.security.auth.login.config=/kafka-login/jaas.conf
    volumes: [kafka-login:/kafka-login:ro]
    depends_on: *prepared

  topics: *kafka-client

  # The only replica keeps positions in memory, and tracks in /state. Drivers send new positions within seconds after a restart.
  location:
    <<: [*memory, *kafka-client]
    environment:
      <<: *kafka-login
      HEXCAB_STORE__NODES: ""
    depends_on: !override
      <<: *prepared
      keys: { condition: service_completed_successfully }
      topics: { condition: service_completed_successfully }

  trip:
    <<: [*memory, *kafka-client]

  pricing:
    <<: [*memory, *kafka-client]
    environment:
      <<: *kafka-login
      HEXCAB_TRIAL: "false"

  dispatch:
    <<: [*memory, *kafka-client]
    depends_on: *prepared

  payment:
    <<: [*memory, *kafka-client]
    ports: !reset []
    environment:
      <<: *kafka-login
      HEXCAB_TRIAL: "false"
      HEXCAB_PROCESSOR__URL: ${PROCESSOR_URL}
      HEXCAB_PROCESSOR__PAYMENT_METHOD: ""

  identity:
    <<: *kafka-client
    environment:
      <<: *kafka-login
      HEXCAB_PASSKEYS__DOMAIN: ${DOMAIN}
      HEXCAB_PASSKEYS__ORIGINS: '["https://${DOMAIN}"]'
      HEXCAB_MAIL__OPERATOR_LINK: https://${DOMAIN}/v1/operator/link

  notification:
    <<: [*memory, *kafka-client]
    environment:
      <<: *kafka-login
      HEXCAB_PUBLIC_URL: https://${DOMAIN}
      HEXCAB_PUSH__CONTACT: https://${DOMAIN}

  gateway:
    <<: [*memory, *kafka-client]
    ports: !reset []
    environment:
      <<: *kafka-login
      HEXCAB_TRIAL: "false"
      HEXCAB_HTTP__PROXIES: "1"
      HEXCAB_HTTP__ALLOWED_ORIGINS: https://${DOMAIN}
      HEXCAB_TAKES_CARDS: ${TAKES_CARDS}
    depends_on: *prepared

  # Removed, so that no profile can start them.
  sign-in: !reset null
  sandbox: !reset null
  sandbox-migrate: !reset null
  scylla: !reset null
  cassandra: !reset null
  location-migrate: !reset null
  location-2: !reset null
  trip-2: !reset null
  pricing-2: !reset null
  payment-2: !reset null
  dispatch-2: !reset null
  identity-2: !reset null
  notification-2: !reset null
  gateway-2: !reset null

volumes:
  # Certificates and their keys, the account at Let's Encrypt, and the local authority.
  certificates:
  kafka-login:
