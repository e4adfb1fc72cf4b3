# shellcheck shell=bash disable=SC2154
# One node of Cassandra beside the test cluster, for positions. Needs cluster.sh.

CASSANDRA=$CONTROL:9042

start_cassandra() {
    local home=$state/cassandra settings=$infra/local/cassandra folder options
    folder=$(jars cassandra)
    mkdir -p "$home/tmp"
    sed "s/seeds: .*/seeds: \"$CONTROL\"/" "$settings/cassandra.yaml" >"$home/cassandra.yaml"
    printf '%s\n' "listen_address: $CONTROL" "rpc_address: $CONTROL" "native_transport_port: ${CASSANDRA#*:}" >>"$home/cassandra.yaml"
    read -ra options <<<"$(grep -v '^#' "$settings/java.options" | tr '\n' ' ')"
    start_process cassandra "$JAVA_HOME/bin/java" "${options[@]}" "-javaagent:$(echo "$folder"/jamm-*.jar)" \
        "-Dcassandra.config=file://$home/cassandra.yaml" "-Dlogback.configurationFile=$settings/logback.xml" \
        "-Dcassandra.storagedir=$home" "-Djava.io.tmpdir=$home/tmp" -cp "$folder/*" org.apache.cassandra.service.CassandraDaemon
}
