# Builds an image from the sources: docker compose -f infra/compose.yaml build, or
#   docker build -f infra/Dockerfile --build-arg BINARY=hexcab-trip -t hexcab/trip .
# All images share the build stages, so they run once. For linux/amd64 and linux/arm64 pass both to buildx as --platform. The
# default arguments equal those of infra/.env; a test compares them. `./dev package` makes the images of a release, which
# also have the licence texts of all parts (infra/images).
ARG RUST_IMAGE=rust:1.100.1-trixie
ARG BASE_IMAGE=gcr.io/distroless/cc-debian13:nonroot
ARG NODE_IMAGE=node:26-trixie-slim

FROM --platform=$BUILDPLATFORM ${RUST_IMAGE} AS mdbook
RUN CARGO_PROFILE_DEV_DEBUG=false cargo install --locked --debug --no-default-features --features search --root /out mdbook --version 0.5.4

# Picks the pages and pictures of the manual. This stage runs after any change, but later ones only if its result differs.
FROM --platform=$BUILDPLATFORM ${NODE_IMAGE} AS pages
WORKDIR /src
RUN --mount=target=/src mkdir /out \
    && find . -type f \( -name '*.md' -o -name '*.png' -o -name '*.svg' \) -exec cp --parents --target-directory=/out {} +

# The web apps and the manual are files for browsers, the same for every platform. The binary contains them.
FROM --platform=$BUILDPLATFORM ${NODE_IMAGE} AS web
WORKDIR /src/services/web
COPY services/web/package.json services/web/package-lock.json ./
RUN --mount=type=cache,target=/root/.npm npm ci --no-audit --no-fund
COPY services/web .
RUN npm run build
COPY --from=mdbook /out/bin/mdbook /usr/local/bin/
COPY --from=pages /out /src
RUN npm run manual

FROM ${RUST_IMAGE} AS build
ARG TARGETARCH
WORKDIR /src
# Only what the compiler reads. With rust-toolchain.toml, rustup would download the linters.
COPY Cargo.toml Cargo.lock LICENSE ./
COPY .cargo .cargo
COPY docs/reference/city-toml.md docs/reference/
COPY infra/cities/sf infra/cities/sf
COPY infra/images/jobs infra/images/
COPY infra/local infra/local
COPY e2e e2e
COPY proto proto
COPY libs libs
COPY services services
COPY --from=web /src/services/web/dist services/web/dist
# Cargo's profile: release, or dev for a trial.
ARG PROFILE=release
ENV CARGO_INCREMENTAL=0
# The cache mounts stay on the building host, so a changed source rebuilds only what depends on it. Images get only what is
# copied to /out.
RUN --mount=type=cache,target=/usr/local/cargo/registry,sharing=locked \
    --mount=type=cache,target=/src/target,id=hexcab-target-${TARGETARCH},sharing=locked \
    jobs=$(infra/images/jobs "$PROFILE") \
    && cargo build --locked --profile "$PROFILE" --jobs "$jobs" --package hexcab \
    && mkdir -p /out/volume /out/root/etc/ssl/certs /out/root/usr/share/doc/hexcab \
    && for service in dispatch gateway identity location notification payment pricing sandbox trip; do mkdir -p "/out/shares/$service"; done \
    && strip -o /out/root/service "target/$(echo "$PROFILE" | sed s/^dev$/debug/)/hexcab" \
    && cp /etc/ssl/certs/ca-certificates.crt /out/root/etc/ssl/certs/ \
    && cp LICENSE /out/root/usr/share/doc/hexcab/

# Has libc, libgcc, libstdc++, OpenSSL, zlib, zstd and root certificates of the same Debian release, and no shell.
FROM ${BASE_IMAGE}
# A number, because Kubernetes cannot tell from a name that the user is not root.
USER 65532:65532
# The binary, licence texts and root certificates. The image with PostgreSQL's programs has no root certificates, and backups
# need them for a server with `sslmode=verify-full`.
COPY --from=build /out/root/ /
# Volumes that are first mounted here take over the owner of these folders.
COPY --from=build --chown=65532:65532 /out/volume /keys
COPY --from=build --chown=65532:65532 /out/volume /recording
COPY --from=build --chown=65532:65532 /out/volume /state
COPY --from=build --chown=65532:65532 /out/shares /shares
ENTRYPOINT ["/service"]
# The program that /service stands for (services/cli/src/image.rs). It comes last, so that the images share all layers.
ARG BINARY
ENV IMAGE_BINARY=${BINARY}
