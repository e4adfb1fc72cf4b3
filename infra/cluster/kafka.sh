# shellcheck shell=bash disable=SC2154
# Three Kafka brokers beside the test cluster, each of which is also a controller. Needs cluster.sh.

BROKERS=$CONTROL:9192,$CONTROL:9292,$CONTROL:9392
TRIP_TOPIC=hexcab.trip.v1

start_broker() {
    local id=$1 home=$state/kafka-$1 java
    mkdir "$home"
    # Of two lines with the same key, the later one counts.
    cat "$infra/local/kafka/server.properties" - >"$home/server.properties" <<PROPERTIES
node.id=$id
controller.quorum.voters=1@localhost:9193,2@localhost:9293,3@localhost:9393
listeners=PLAINTEXT://$CONTROL:9${id}92,CONTROLLER://localhost:9${id}93
inter.broker.listener.name=PLAINTEXT
log.dirs=$home/data
offsets.topic.replication.factor=3
PROPERTIES
    java=("$JAVA_HOME/bin/java" -Xms128m -Xmx384m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData "-Dkafka.logs.dir=$home"
        "-Dlog4j2.configurationFile=$infra/local/kafka/log4j2.properties" -cp "$(jars kafka)/*")
    inside "${java[@]}" kafka.tools.StorageTool format --cluster-id aGV4Y2FiLWNsdXN0ZXItMQ --config "$home/server.properties" \
        >"$logs/kafka-$id.log"
    start_process "kafka-$id" "${java[@]}" kafka.Kafka "$home/server.properties"
}

start_kafka() {
    local id
    for id in 1 2 3; do start_broker "$id"; done
}

# Applies a filter of jq to what the brokers say about themselves and their topics. Fails if the result is false.
kafka_metadata() { inside kcat -b "$BROKERS" -L -J -m 30 | jq --exit-status --null-input "input | $1"; }

has_brokers() { kafka_metadata ".brokers | length == $1"; }

# Kills the leader of the partition with the city's trip events, because every ride needs that one.
kill_broker() {
    local partition leader
    eventually "every partition has three replicas in sync" kafka_metadata '[.topics[].partitions[].isrs | length] | unique == [3]'
    partition=$(inside timeout "$WAIT_S" kcat -b "$BROKERS" -C -q -t "$TRIP_TOPIC" -o beginning -c 1 -f %p)
    leader=$(kafka_metadata ".topics[] | select(.topic == \"$TRIP_TOPIC\").partitions[] | select(.partition == $partition).leader")
    send_signal KILL "kafka-$leader"
    eventually "Kafka has two brokers left" has_brokers 2
}
