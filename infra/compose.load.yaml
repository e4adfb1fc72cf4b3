# Simulated riders and drivers, who use the gateway's public API.
# docker compose -f compose.yaml -f compose.load.yaml up --wait; docker compose logs -f simulator

services:
  simulator:
    image: ${HEXCAB_IMAGE}/cli:${HEXCAB_VERSION}
    environment: { IMAGE_BINARY: hexcab-simulator }
    pull_policy: ${HEXCAB_PULL:-never}
    user: "65532:65532"
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    volumes: ["${CITIES}:/cities:ro"]
    command:
      - --gateway=http://gateway:8080
      - --sign-in=http://sign-in:7000
      - --city=/cities/${CITY}
      - --clock=${CITY_CLOCK}
      - --from=${LOAD_FROM}
      - --for=${LOAD_FOR}
      - --demand-scale=${LOAD_DEMAND_SCALE}
      - --drivers=${LOAD_DRIVERS}
      - --seed=${LOAD_SEED}
    mem_limit: 256m
    logging:
      driver: json-file
      options: { max-size: 10m, max-file: "3" }
    depends_on:
      gateway: { condition: service_healthy }
      sign-in: { condition: service_healthy }
