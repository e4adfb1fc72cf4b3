# shellcheck shell=bash disable=SC2154
# Lets the city of the test cluster learn from its simulated rides, and closes a street. Needs the other scripts of this folder.

STREETS=$infra/cities/sf
# A city learns from 400 rides or more, and some of the simulator's end too far from a street.
RIDES_TO_LEARN=450
# More quotes than there are pairs of a gateway and a pricing replica.
QUOTES_PER_CHECK=12

# Gives the city a graph whose times are too short, as those of a map are. Services read a new graph only when they start.
# The rides must be driven before, because a simulated ride takes as long as its offer says.
shorten_driving_times() {
    zcat "$STREETS/road-edges.csv.gz" |
        awk -F, -v OFS=, 'NR == 1 { for (n = 1; n <= NF; n++) if ($n == "time_s") time = n } NR > 1 { $time *= 0.6 } 1' |
        gzip >"$state/cities/sf/road-edges.csv.gz"
    kubectl delete pods --selector 'app.kubernetes.io/component in (dispatch, gateway, pricing)' >/dev/null
    wait_for_replicas
}

has_completed() { is_true trip "SELECT count(*) >= $1 FROM trips WHERE state = 'COMPLETED'"; }

# Prints the duration of a booked ride. Fails unless all quotes agree.
quoted_duration() {
    local durations
    durations=$(for _ in $(seq "$QUOTES_PER_CHECK"); do
        call "$(new_token rider)" /v1/quotes --json "{\"city\": \"sf\", \"pickup\": $PICKUP, \"dropoff\": $DROPOFF,
            \"pickup_at\": \"2008-06-06T00:30:00Z\"}" | jq --exit-status .duration_s
    done | sort -u)
    echo "$durations"
    [[ $durations =~ ^[0-9]+$ ]]
}

# Arguments: an operator of `test`, and a duration.
quotes_are() {
    local duration_s
    duration_s=$(quoted_duration) && echo "the quotes have $duration_s s" && test "$duration_s" "$1" "$2"
}

# Whether both replicas of the three services that use the streets have logged a change of this file.
is_in_effect_everywhere() {
    local logged
    logged=$(kubectl logs --selector '!hexcab/cell' --tail -1 --prefix | grep "changed files of the city are in effect" | grep -F "$1")
    diff <(printf '%s\n' {dispatch,gateway,pricing}{,}) <(cut -d' ' -f1 <<<"$logged" | sort -u | cut -d- -f2)
}

# Argument: a filter of jq that must be true of what the city has learned.
learning_is() { call "$(new_token operator)" '/v1/operator/learning?city=sf' | jq --exit-status ".last_run, ($1)"; }

# Closes the section in the middle of the quoted route.
close_street() {
    local ends middle
    ends=$(jq -rn --argjson from "$PICKUP" --argjson to "$DROPOFF" '"from=\($from.lat),\($from.lon)&to=\($to.lat),\($to.lon)"')
    middle=$(call "$(new_token rider)" "/v1/route?city=sf&$ends" |
        jq '[.. | objects | select(has("lat"))] | .[length / 2 | floor:][:2] | { lat: (map(.lat) | add / 2), lon: (map(.lon) | add / 2) }')
    call "$(new_token operator)" /v1/operator/closures --header "Idempotency-Key: $(</proc/sys/kernel/random/uuid)" \
        --json "{\"city\": \"sf\", \"reason\": \"road works\", \"sections\": [$middle]}" >/dev/null
}

wait_for_rides_to_learn_from() {
    local rides
    for rides in $(seq 50 50 "$RIDES_TO_LEARN"); do
        eventually "$rides rides are completed" has_completed "$rides"
    done
}

learn_from_rides() {
    local map_s learned_s
    map_s=$(quoted_duration)
    step "learning from $RIDES_TO_LEARN rides"
    call "$(new_token operator)" /v1/operator/learning/runs --json '{"city": "sf"}' >/dev/null
    eventually "the run has ended" learning_is '.is_running | not'
    learning_is .last_run.times.is_taken >&2 || die "the city has not learned better times"
    eventually "every replica uses the learned times" is_in_effect_everywhere learned-times.csv
    learned_s=$(quoted_duration)
    say "a quoted ride took $map_s s by the map, and takes $learned_s s by the learned times"
    [ "$learned_s" != "$map_s" ] || die "the quote has not changed"
    step "undoing what was learned"
    call "$(new_token operator)" /v1/operator/learning/undo --json '{"city": "sf", "number": 1}' >/dev/null
    eventually "quotes have the map's $map_s s again" quotes_are -eq "$map_s"
    step "closing a street"
    close_street
    eventually "every replica knows the closure" is_in_effect_everywhere closures.json
    quotes_are -gt "$map_s" >&2 || die "quotes do not avoid the closed street"
}
