# A real fleet on one machine: HTTPS at its domain, nightly backups, and nothing of a trial. fleet/fleet.env has its settings, and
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
    volumes:
      - ./fleet/prepare:/prepare:ro
      - ${FLEET}/cities:/cities
      - ${FLEET}/backups:/backups
      - ${FLEET}/secrets:/secrets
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

  # Prints the link with which an operator sets up their account: docker compose run --rm invite ana@example.com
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
  hexcab: *release
  backups: *release

  postgres:
    depends_on: *prepared

  kafka:
    environment:
      # Kafka relies on other brokers for events that are not on its disk yet. A single one would lose them in a power cut.
      KAFKA_LOG_FLUSH_INTERVAL_MESSAGES: "1"

  # Receives no payments. Without Stripe, payment compares its books with it.
  sandbox:
    ports: !reset []

  # The only replica keeps positions in memory, and tracks in /state. Drivers send new positions within seconds after a restart.
  location:
    <<: *memory
    environment:
      HEXCAB_STORE__NODES: ""
    depends_on: !override
      <<: *prepared
      keys: { condition: service_completed_successfully }
      topics: { condition: service_completed_successfully }

  trip: *memory

  pricing: *memory

  dispatch:
    <<: *memory
    depends_on: *prepared

  payment:
    <<: *memory
    ports: !reset []
    environment:
      # The default charges a test card for riders who have none.
      HEXCAB_PROCESSOR__PAYMENT_METHOD: ""
      HEXCAB_INVOICES__REQUIRE_COMPANY: "true"

  identity:
    environment:
      HEXCAB_PASSKEYS__DOMAIN: ${DOMAIN}
      HEXCAB_PASSKEYS__ORIGINS: '["https://${DOMAIN}"]'
      HEXCAB_MAIL__OPERATOR_LINK: https://${DOMAIN}/v1/operator/link

  notification:
    <<: *memory
    environment:
      HEXCAB_PUBLIC_URL: https://${DOMAIN}
      HEXCAB_PUSH__CONTACT: https://${DOMAIN}

  gateway:
    <<: *memory
    ports: !reset []
    environment:
      HEXCAB_HTTP__PROXIES: "1"
      HEXCAB_HTTP__ALLOWED_ORIGINS: https://${DOMAIN}
      HEXCAB_TAKES_CARDS: ${TAKES_CARDS}
    depends_on: *prepared

  # Removed, so that no profile can start them.
  sign-in: !reset null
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
