name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          # The linters and the check of the protos compare with earlier commits.
          fetch-depth: 0
          persist-credentials: false
      - run: rustup toolchain install
      - run: .ci/run
      # Not part of .ci/run, whose result depends only on the commit.
      - run: ./dev deny advisories

  official-images:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: rustup toolchain install
      - name: Install grpcurl and jq
        run: |
          ./dev setup tutorial
          echo "$PWD/target/tools/bin" >>"$GITHUB_PATH"
      - name: Run the README's Compose commands
        run: infra/check/readme
      - name: Test the location store on the cluster's ScyllaDB
        run: |
          address=$(docker inspect --format '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' hexcab-scylla-1)
          HEXCAB_TEST_CASSANDRA=$address:9042 ./dev test services/location store
      - name: Show the cluster's logs
        if: failure()
        working-directory: infra
        run: docker compose -f compose.yaml -f compose.observability.yaml logs --tail 200
