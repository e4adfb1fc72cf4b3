# shellcheck shell=bash disable=SC2154
# Simulated riders and drivers who use the test cluster, and the checks of their rides. Needs cluster.sh, postgres.sh and release.sh.

# How many new rides must be completed and paid after a fault.
RIDES_AFTER_FAULT=3
# The ids of the rides that were in progress when a fault began.
disturbed_rides=()

# Arguments: the number of drivers, and the share of the city's demand.
start_riders() {
    local seed simulator=("$hexcab" simulate)
    # Apps are upgraded later than the services.
    [ -z "$earlier" ] || simulator=("$earlier/target/debug/hexcab" simulate)
    # In a kept cluster, the same seed would bring back the people of the last run.
    seed=$(sql trip <<<"SELECT 7 + count(*) FROM trips")
    start_process simulator "${simulator[@]}" --gateway "http://$GATEWAY" --sign-in "http://$SIGN_IN" --seed "$seed" \
        --clock "$(jq -r .clock "$state/city.json")" --for 24h --drivers "$1" --demand-scale "$2" --report "$logs/simulator.json"
}

stop_riders() {
    send_signal TERM simulator || die "the simulator ended before the test"
    eventually "the simulator has ended" has_ended simulator
}

# Prints the ids of the trips that fit a condition, separated by commas.
trips_where() { sql trip <<<"SELECT string_agg(id::text, ',') FROM trips WHERE $1"; }

newest_trip_time() { sql trip <<<"SELECT coalesce(max(created_at), '-infinity') FROM trips"; }

# Arguments: a number, and a condition. Whether so many trips that fit it are completed, and the processor has taken their fares.
are_paid() {
    local completed
    completed=$(trips_where "state = 'COMPLETED' AND $2")
    is_true payment "SELECT count(*) >= $1 FROM intents WHERE trip = ANY('{$completed}') AND method = 'CARD' AND state = 'CAPTURED'"
}

expect_new_rides() {
    local since
    since=$(newest_trip_time)
    eventually "$RIDES_AFTER_FAULT new rides are completed and paid" are_paid "$RIDES_AFTER_FAULT" "created_at > '$since'"
}

# Waits until riders who ordered after the time $1 are in a car, and remembers their rides.
remember_rides_in_progress() {
    local condition="state = 'IN_PROGRESS' AND created_at > '$1'"
    eventually "riders are in a car" is_true trip "SELECT count(*) >= 2 FROM trips WHERE $condition"
    mapfile -t -O "${#disturbed_rides[@]}" disturbed_rides < <(sql trip <<<"SELECT id FROM trips WHERE $condition")
}

expect_disturbed_rides() {
    local ids count
    ids=$(printf '%s\n' "${disturbed_rides[@]}" | sort -u)
    count=$(wc -l <<<"$ids")
    eventually "the $count rides that were in progress during a fault are completed" is_true trip \
        "SELECT count(*) = $count FROM trips WHERE state = 'COMPLETED' AND id = ANY('{${ids//$'\n'/,}}')"
    say "all $count rides that were in progress during a fault are completed"
}
