# The pinned toolchain. Its crates are outside of /usr/local/cargo/registry, which a cache mount hides.
FROM hexcab-offline/debian:13
COPY bin /usr/local/bin
COPY lib /usr/local/lib
COPY cache /opt/cargo/registry/cache
COPY index /opt/cargo/registry/index
ENV CARGO_HOME=/opt/cargo CARGO_NET_OFFLINE=true
