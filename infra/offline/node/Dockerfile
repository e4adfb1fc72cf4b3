# Node and npm. The packages are outside of /root/.npm, which a cache mount hides.
FROM hexcab-offline/debian:13
COPY node /usr/local
COPY _cacache /opt/npm/_cacache
# The cache knows a package by its address.
ARG REGISTRY
ENV npm_config_cache=/opt/npm npm_config_offline=true npm_config_registry=${REGISTRY}
