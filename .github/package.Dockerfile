# Builds the packages of a release on Debian 12. With the newer C library of GitHub's Ubuntu, they could not be installed there.
FROM rust:1-bookworm
# For the images, which the host's engine builds.
COPY --from=docker:29-cli /usr/local/bin/docker /usr/local/bin/
COPY --from=docker:29-cli /usr/local/libexec/docker/cli-plugins /usr/local/libexec/docker/cli-plugins
# The checkout belongs to another user.
RUN git config --system safe.directory /src
WORKDIR /src
CMD ["sh", "-c", "rustup toolchain install --no-self-update && ./dev package"]
