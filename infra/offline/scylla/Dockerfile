FROM hexcab-offline/debian:13
RUN mkdir -p /var/lib/scylla /etc/cassandra
COPY jars /opt/cassandra/libs
COPY cassandra.yaml logback.xml java.options /etc/cassandra/
COPY entrypoint /docker-entrypoint
COPY check-memory /usr/local/bin/check-memory
COPY nodetool /usr/local/bin/nodetool
VOLUME /var/lib/scylla
ENTRYPOINT ["/docker-entrypoint"]
