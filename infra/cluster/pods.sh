# shellcheck shell=bash disable=SC2154
# The faults of pods and nodes in the test cluster. Needs cluster.sh and release.sh.

pod_names() { kubectl get pods --output name "$@" | sort; }

# Fails if one of the pods that $1 lists still exists.
expect_replaced() {
    local left
    left=$(comm -12 <(echo "$1") <(pod_names))
    [ -z "$left" ] || die "these pods were not replaced: $left"
}

# Kills all pods of one node at the same time, then those of the next. Kubernetes alone would send SIGTERM first, even with --force.
kill_pods() {
    local before node container pods
    before=$(pod_names)
    for node in "${NODES[@]}"; do
        mapfile -t pods < <(comm -12 <(echo "$before") <(pod_names --field-selector "spec.nodeName=$node"))
        [ ${#pods[@]} -gt 0 ] || continue
        for container in $(kubectl get "${pods[@]}" --output json | jq -r '(.items[]? // .).status.containerStatuses[].containerID'); do
            containers "$node" tasks kill --signal SIGKILL "${container#containerd://}"
        done
        kubectl delete "${pods[@]}" --force --grace-period 0 &>>"$logs/kubectl.log"
        wait_for_replicas
    done
    expect_replaced "$before"
}

# Drains one node after the other, as for an upgrade of the nodes.
drain_nodes() {
    local before node
    before=$(pod_names)
    for node in "${NODES[@]}"; do
        kubectl drain "$node" --delete-emptydir-data --timeout "${WAIT_S}s" &>>"$logs/kubectl.log" || die "$node cannot be drained"
        wait_for_replicas
        kubectl uncordon "$node" >/dev/null
    done
    expect_replaced "$before"
}

# Prints each pod of a service with the number of its restarts. Arguments: options of kubectl.
restarts() {
    kubectl get pods --output json "$@" | jq -r '.items[]
        | select(.metadata.deletionTimestamp == null and .metadata.ownerReferences[0].kind == "ReplicaSet")
        | "\(.metadata.name) \(.status.containerStatuses[0].restartCount)"'
}
