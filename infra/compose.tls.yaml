# TLS between the services, with certificates of a private authority (docs/operate/trust.md). Name this file after
# compose.ports.yaml, and before compose.fleet.yaml.

# The private authority is trusted in addition to the system's.
x-client: &client
  SSL_CERT_FILE: /etc/ssl/certs/ca-certificates.crt
  SSL_CERT_DIR: /keys/tls/trusted

x-server: &server
  HEXCAB_SERVER__TLS_CERTIFICATE_FILE: /keys/tls/server.crt
  HEXCAB_SERVER__TLS_KEY_FILE: /keys/tls/server.key

x-after: &after
  service-certificates: { condition: service_completed_successfully }

x-tool: &tool
  environment: { <<: *client, HEXCAB_CITY_DIR: /keys/tls }

services:
  # PostgreSQL's image has openssl.
  service-certificates:
    image: ${POSTGRES_IMAGE}
    user: "65532:65532"
    restart: "no"
    logging: { driver: json-file, options: { max-size: 10m, max-file: "3" } }
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    network_mode: none
    entrypoint: [bash, /certificates]
    tmpfs: [/var/lib/postgresql/data]
    volumes:
      - ./tls/certificates:/certificates:ro
      - ./tools:/city:ro
      - keys:/keys
      - keys-dispatch:/shares/dispatch
      - keys-gateway:/shares/gateway
      - keys-identity:/shares/identity
      - keys-location:/shares/location
      - keys-notification:/shares/notification
      - keys-payment:/shares/payment
      - keys-pricing:/shares/pricing
      - keys-trip:/shares/trip
    depends_on: { keys: { condition: service_completed_successfully } }

  dispatch: &dispatch
    depends_on: *after
    environment:
      <<: [*client, *server]
      HEXCAB_PEERS__DISPATCH: https://dispatch:7000
      HEXCAB_PEERS__LOCATION: https://location:7000
      HEXCAB_PEERS__TRIP: https://trip:7000
  dispatch-2: *dispatch

  gateway: &gateway
    depends_on: *after
    environment:
      <<: *client
      HEXCAB_PEERS__DISPATCH: https://dispatch:7000
      HEXCAB_PEERS__IDENTITY: https://identity:7000
      HEXCAB_PEERS__LOCATION: https://location:7000
      HEXCAB_PEERS__NOTIFICATION: https://notification:7000
      HEXCAB_PEERS__PAYMENT: https://payment:7000
      HEXCAB_PEERS__PRICING: https://pricing:7000
      HEXCAB_PEERS__TRIP: https://trip:7000
  gateway-2: *gateway

  identity: &identity
    depends_on: *after
    environment: *server
  identity-2: *identity

  location: &location
    depends_on: *after
    environment: *server
  location-2: *location

  notification: &notification
    depends_on: *after
    environment:
      <<: [*client, *server]
      HEXCAB_PEERS__IDENTITY: https://identity:7000
      HEXCAB_PEERS__LOCATION: https://location:7000
      HEXCAB_PEERS__PAYMENT: https://payment:7000
      HEXCAB_PEERS__TRIP: https://trip:7000
  notification-2: *notification

  payment: &payment
    depends_on: *after
    environment:
      <<: [*client, *server]
      HEXCAB_PEERS__IDENTITY: https://identity:7000
      HEXCAB_PEERS__LOCATION: https://location:7000
      HEXCAB_PEERS__PRICING: https://pricing:7000
      HEXCAB_PEERS__TRIP: https://trip:7000
  payment-2: *payment

  pricing: &pricing
    depends_on: *after
    environment: *server
  pricing-2: *pricing

  trip: &trip
    depends_on: *after
    environment: *server
  trip-2: *trip

  hexcab: *tool
  sign-in: *tool
