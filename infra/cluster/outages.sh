# shellcheck shell=bash disable=SC2154
# Parts of the test cluster that go silent without closing their connections. Needs the other scripts of this folder.

# Longer than two probes, a consumer's watchdog, and librdkafka's own time limit.
BROKERS_HANG_S=80
# Riders enter the cluster through the other one.
SILENT_NODE=${NODES[1]}

signal_brokers() {
    local id
    for id in 1 2 3; do send_signal "$1" "kafka-$id"; done
}

# A ride that has its driver goes on while all brokers hang, and no pod leaves its Service.
ride_without_brokers() {
    local traveller api driver trip first_trip until
    traveller=$(new_token rider)
    order_in sf
    signal_brokers STOP
    until=$((SECONDS + BROKERS_HANG_S))
    while [ "$SECONDS" -lt "$until" ]; do
        has_all_replicas || die "the pods above are not ready without Kafka"
        sleep 5
    done
    drive
    signal_brokers CONT
    eventually "the ride during the outage is paid" are_paid 1 "id = '$trip'"
}

# Arguments: a trip, and a time of the city in milliseconds.
event_times() {
    sql trip <<<"SELECT string_agg(kind || ' ' || round(extract(epoch FROM occurred_at) - $2 / 1000), ', ' ORDER BY version)
        FROM trip_events WHERE trip = '$1'"
}

# After a drain, all pods are on one node, and the other's silence would show nothing. A replacement is scheduled on the empty one.
spread_replicas() {
    local surplus
    mapfile -t surplus < <(kubectl get pods --output json | jq -r '.items
        | map(select(.metadata.ownerReferences[0].kind == "ReplicaSet"))
        | group_by(.metadata.ownerReferences[0].name)[]
        | select(length > 1 and (map(.spec.nodeName) | unique | length) == 1) | .[0].metadata.name')
    [ ${#surplus[@]} = 0 ] || kubectl delete pods "${surplus[@]}" &>>"$logs/kubectl.log"
    wait_for_replicas
    say "pods on $SILENT_NODE: $(pod_names --field-selector "spec.nodeName=$SILENT_NODE" | cut -d - -f 2 | xargs)"
    [[ $(pod_names --field-selector "spec.nodeName=$SILENT_NODE") == *city-dispatch-* ]] || die "$SILENT_NODE has no replica of dispatch"
}

# Takes a node off the network, as if its machine had vanished. A ride is ordered and driven on the other one.
silence_node() {
    local traveller api driver trip first_trip before began
    traveller=$(new_token rider)
    spread_replicas
    before=$(restarts --field-selector "spec.nodeName!=$SILENT_NODE")
    inside ip link set "$SILENT_NODE" nomaster
    began=$(city_time_ms)
    order_in sf
    say "city seconds from the silence to each event: $(event_times "$first_trip" "$began")"
    drive
    eventually "Kubernetes has noticed the silent node" kubectl wait "node/$SILENT_NODE" --for condition=Ready=Unknown --timeout 1s
    diff <(echo "$before") <(restarts --field-selector "spec.nodeName!=$SILENT_NODE") >&2 || die "the pods above were restarted"
    inside ip link set "$SILENT_NODE" master lan
    wait_for_replicas
    eventually "the ride during the silence is paid" are_paid 1 "id = '$trip'"
}
