name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

env:
  CARGO_INCREMENTAL: "0"

# The time limits allow for empty caches on the two cores that a private repository gets.
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v7
        with:
          # The linters and the check of the protos compare with releases.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - run: .ci/run
      # Not part of .ci/run, whose result depends only on the commit.
      - run: ./dev deny advisories

  upgrade:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        with:
          # The last release is built from its commit.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - run: ./dev upgrade-test

  scylladb:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - name: Start ScyllaDB
        working-directory: infra
        run: docker compose up --wait scylla
      - name: Test the location store
        run: |
          address=$(docker inspect --format '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' hexcab-scylla-1)
          HEXCAB_TEST_CASSANDRA=$address:9042 ./dev test services/location store
      - name: Show ScyllaDB's log
        if: failure()
        working-directory: infra
        run: docker compose logs --tail 500 scylla

  official-images:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - name: Install grpcurl and jq
        run: |
          ./dev setup tutorial
          echo "$PWD/target/tools/bin" >>"$GITHUB_PATH"
      - name: Run the README's Compose commands
        run: infra/check/readme
      - name: Show the cluster's logs
        if: failure()
        working-directory: infra
        run: docker compose -f compose.yaml -f compose.observability.yaml logs --tail 200

  packages:
    if: github.ref_type == 'tag'
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Compare the tag with the version
        run: |
          expected=v$(sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml)
          [ "$GITHUB_REF_NAME" = "$expected" ] || { echo "::error::the tag of this commit must be $expected"; exit 1; }
      - uses: ./.github/actions/prepare
      - name: Build the packages
        run: |
          docker build --tag hexcab-packager - <.github/package.Dockerfile
          docker run --rm --volume "$PWD:/src" --volume /var/run/docker.sock:/var/run/docker.sock hexcab-packager
      # ./dev package also succeeds without them.
      - name: Check that the images were built
        run: ls target/package/hexcab-images_*
      - uses: actions/upload-artifact@v7
        with:
          name: packages
          path: target/package
          compression-level: 0

  # Only this job may write to the repository, and it runs no code of the build.
  draft-release:
    needs: [test, upgrade, scylladb, official-images, packages]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: packages
      - name: Attach the packages to a draft release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          notes=$GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/docs/operate/release-notes.md
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "hexcab ${GITHUB_REF_NAME#v}" \
            --notes "Read the [release notes]($notes) before you upgrade." hexcab* SHA256SUMS
