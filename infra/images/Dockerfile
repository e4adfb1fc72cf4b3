# Builds an image from a binary that exists already; `build` in this folder prepares the files. Nothing is run, so every machine
# can build for every platform. The steps equal the last stage of infra/Dockerfile; a test compares them.
ARG BASE_IMAGE

# Has libc, libgcc, libstdc++, OpenSSL, zlib, zstd and root certificates of the same Debian release, and no shell.
FROM ${BASE_IMAGE}
# A number, because Kubernetes cannot tell from a name that the user is not root.
USER 65532:65532
# The binary, licence texts and root certificates. The image with PostgreSQL's programs has no root certificates, and backups
# need them for a server with `sslmode=verify-full`.
COPY /out/root/ /
# Volumes that are first mounted here take over the owner of these folders.
COPY --chown=65532:65532 /out/volume /keys
COPY --chown=65532:65532 /out/volume /recording
COPY --chown=65532:65532 /out/volume /state
COPY --chown=65532:65532 /out/shares /shares
ENTRYPOINT ["/service"]
# The program that /service stands for (services/cli/src/image.rs). It comes last, so that the images share all layers.
ARG BINARY
ENV IMAGE_BINARY=${BINARY}
