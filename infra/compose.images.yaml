# Builds the images of a release from this checkout, one for each service, as the Helm chart names them. They share all layers.
# docker compose -f compose.images.yaml build; with HEXCAB_IMAGE set to your registry, add --push.

x-build: &build
  context: ..
  dockerfile: infra/Dockerfile
  args: &arguments
    RUST_IMAGE: ${RUST_IMAGE}
    NODE_IMAGE: ${NODE_IMAGE}
    BASE_IMAGE: ${BASE_IMAGE}

services:
  cli:
    image: ${HEXCAB_IMAGE}/cli:${HEXCAB_VERSION}
    pull_policy: never
    build: { <<: *build, args: { <<: *arguments, BINARY: hexcab } }

  dispatch:
    image: ${HEXCAB_IMAGE}/dispatch:${HEXCAB_VERSION}
    pull_policy: never
    build: { <<: *build, args: { <<: *arguments, BINARY: hexcab-dispatch } }

  gateway:
    image: ${HEXCAB_IMAGE}/gateway:${HEXCAB_VERSION}
    pull_policy: never
    build: { <<: *build, args: { <<: *arguments, BINARY: hexcab-gateway } }

  identity:
    image: ${HEXCAB_IMAGE}/identity:${HEXCAB_VERSION}
    pull_policy: never
    build: { <<: *build, args: { <<: *arguments, BINARY: hexcab-identity } }

  location:
    image: ${HEXCAB_IMAGE}/location:${HEXCAB_VERSION}
    pull_policy: never
    build: { <<: *build, args: { <<: *arguments, BINARY: hexcab-location } }

  notification:
    image: ${HEXCAB_IMAGE}/notification:${HEXCAB_VERSION}
    pull_policy: never
    build: { <<: *build, args: { <<: *arguments, BINARY: hexcab-notification } }

  payment:
    image: ${HEXCAB_IMAGE}/payment:${HEXCAB_VERSION}
    pull_policy: never
    build: { <<: *build, args: { <<: *arguments, BINARY: hexcab-payment } }

  pricing:
    image: ${HEXCAB_IMAGE}/pricing:${HEXCAB_VERSION}
    pull_policy: never
    build: { <<: *build, args: { <<: *arguments, BINARY: hexcab-pricing } }

  sandbox:
    image: ${HEXCAB_IMAGE}/sandbox:${HEXCAB_VERSION}
    pull_policy: never
    build: { <<: *build, args: { <<: *arguments, BINARY: hexcab-payment-sandbox } }

  simulator:
    image: ${HEXCAB_IMAGE}/simulator:${HEXCAB_VERSION}
    pull_policy: never
    build: { <<: *build, args: { <<: *arguments, BINARY: hexcab-simulator } }

  tools:
    image: ${HEXCAB_IMAGE}/tools:${HEXCAB_VERSION}
    pull_policy: never
    build: { <<: *build, args: { <<: *arguments, BINARY: hexcab, BASE_IMAGE: "${POSTGRES_IMAGE}" } }

  trip:
    image: ${HEXCAB_IMAGE}/trip:${HEXCAB_VERSION}
    pull_policy: never
    build: { <<: *build, args: { <<: *arguments, BINARY: hexcab-trip } }
