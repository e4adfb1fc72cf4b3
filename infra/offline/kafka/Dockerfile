FROM hexcab-offline/debian:13
RUN useradd --uid 1000 appuser && mkdir -p /opt/kafka/config /opt/kafka/logs /var/lib/kafka/data \
    && chown -R appuser /opt/kafka /var/lib/kafka
COPY jars /opt/kafka/libs
COPY log4j2.properties /etc/kafka/log4j2.properties
COPY nc /usr/local/bin/nc
COPY run /etc/kafka/docker/run
USER appuser
VOLUME /var/lib/kafka/data
CMD ["/etc/kafka/docker/run"]
