# shellcheck shell=bash disable=SC2154
# Upgrades an installation of the last release to this checkout, and goes back. Needs the other scripts of this folder.

# Prints every change of a trip and every entry of the ledger. No version may change them, and the order is that of `comm`.
stored_history() {
    {
        sql trip <<<"SELECT 'event', trip, version, kind, md5(payload) FROM trip_events"
        sql payment <<<"SELECT 'entry', transfer, side, account, posted_minor, pending_minor FROM ledger.entries"
    } | sort
}

# Whether there are pods, and all of them have an image with this tag.
all_pods_run() {
    [ "$(kubectl get pods --output json | jq -r '[.items[].spec.containers[].image | sub(".*:"; "")] | unique[]')" = "$1" ]
}

# Arguments: the tag of the images afterwards, and the command that changes them.
change_version() {
    local before lost
    before=$(stored_history)
    remember_rides_in_progress -infinity
    "${@:2}"
    eventually "all pods run the version $1" all_pods_run "$1"
    wait_for_replicas
    expect_new_rides
    ! restarts | grep -v ' 0$' >&2 || die "the pods above have crashed"
    lost=$(comm -23 <(echo "$before") <(stored_history))
    [ -z "$lost" ] || die "these rows were lost or changed: $lost"
    say "all $(wc -l <<<"$before") earlier events of trips and entries of the ledger are unchanged"
}

roll_back() { inside helm rollback city --timeout "${WAIT_S}s" >>"$logs/helm.log" || die "helm cannot roll back"; }

upgrade_and_go_back() {
    all_pods_run "$EARLIER_TAG" || die "the cluster does not run the earlier release"
    expect_new_rides
    step "upgrading to this checkout"
    change_version "$PRESENT_TAG" run_helm upgrade
    step "going back to the earlier release"
    change_version "$EARLIER_TAG" roll_back
    step "upgrading again"
    change_version "$PRESENT_TAG" run_helm upgrade
}
