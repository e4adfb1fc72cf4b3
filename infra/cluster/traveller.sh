# shellcheck shell=bash disable=SC2154
# One rider who takes rides in several cities, always with the same token and through the same gateway. Needs cluster.sh and
# release.sh.

PICKUP='{"lat": 37.7793, "lon": -122.4193}'
DROPOFF='{"lat": 37.7950, "lon": -122.3950}'

# Prints the token of a new user with this role.
new_token() { inside curl --silent --fail "http://$SIGN_IN/v1/tokens" --json "{\"role\": \"$1\"}" | jq --exit-status -r .token; }

# Arguments: a token, a path, and more options of curl. Like an app, it repeats a request that may succeed later. Like an ingress, it
# soon gives up on a pod that accepts no connection: Kubernetes keeps those of a silent node in their Service for most of a minute.
call() {
    inside curl --silent --show-error --fail-with-body --connect-timeout 0.5 --max-time 60 --retry 120 --retry-delay 1 --output "$state/answer" \
        --header "Authorization: Bearer $1" "http://$GATEWAY$2" "${@:3}" || { echo "$2: $(cat "$state/answer")" >&2; return 1; }
    cat "$state/answer"
}

# Prints the cell of a city, or nothing without cells, from the list that the apps read. Fails if the list does not have the city.
cell_of() { call "$traveller" /v1/cities | jq --exit-status -r --arg id "$1" '.cities[] | select(.id == $id) | .cell // ""'; }

city_time_ms() {
    local epoch_ms base_ms speed
    IFS=, read -r epoch_ms base_ms speed < <(jq -r .clock "$state/city.json")
    echo $((base_ms + ($(date +%s%3N) - epoch_ms) * speed))
}

# Reports `driver` at the pickup in a city, and answers their offer. Succeeds once `trip` has any driver, or has ended.
answer_offers() {
    local ping offer answer=decline
    ping=$(jq --argjson now "$(city_time_ms)" '. + { recorded_at_ms: $now, status: "available" }' <<<"$PICKUP")
    call "$driver" "$api/driver/pings" --json "{\"city\": \"$1\", \"pings\": [$ping]}" || return
    if offer=$(call "$driver" "$api/driver/current" | jq --exit-status .offer); then
        [ "$(jq -r .trip <<<"$offer")" != "$trip" ] || answer=accept
        call "$driver" "$api/trips/$(jq -r .trip <<<"$offer")/$answer" --json "$(jq '{ epoch }' <<<"$offer")" || return
    fi
    call "$traveller" "$api/trips/$trip" | jq --exit-status '.state | . != "REQUESTED" and . != "OFFERED"'
}

# Orders a ride in a city, which a new driver accepts. Sets `api`, `driver`, `trip` and `first_trip`. The two differ if a simulated
# driver was faster: an offer lasts only seconds of real time.
order_in() {
    local city=$1 cell quote
    eventually "the gateway lists the city $city" cell_of "$city"
    cell=$(cell_of "$city")
    api=${cell:+/cells/$cell}/v1
    driver=$(new_token driver)
    first_trip=
    for _ in {1..10}; do
        quote=$(call "$traveller" "$api/quotes" --json "{\"city\": \"$city\", \"pickup\": $PICKUP, \"dropoff\": $DROPOFF}")
        trip=$(call "$traveller" "$api/trips" --header "Idempotency-Key: $(</proc/sys/kernel/random/uuid)" \
            --json "$(jq '{ quote_token: .token }' <<<"$quote")" | jq -r .id)
        first_trip=${first_trip:-$trip}
        eventually "a driver in $city has accepted the trip $trip" answer_offers "$city"
        [ "$(call "$driver" "$api/driver/current" | jq -r .trip.id)" != "$trip" ] || return 0
        # It may have ended already.
        call "$traveller" "$api/trips/$trip/cancel" --header "Idempotency-Key: $(</proc/sys/kernel/random/uuid)" \
            --json '{"reason": "CHANGED_MIND"}' >/dev/null || true
    done
    die "other drivers have taken ten trips in $city"
}

# Drives the ride of `order_in`.
drive() {
    local code
    code=$(call "$traveller" "$api/trips/$trip" | jq '{ code: .start_code }')
    step_of_driver arrive "{\"position\": $PICKUP}"
    step_of_driver start "$code"
    step_of_driver complete "{\"position\": $DROPOFF}"
}

step_of_driver() {
    call "$driver" "$api/trips/$trip/$1" --header "Idempotency-Key: $(</proc/sys/kernel/random/uuid)" --json "$2" >/dev/null
}

# Takes a ride in a city with a new driver, and prints the id of the trip.
travel_in() {
    local api driver trip first_trip
    order_in "$1"
    drive
    echo "$trip"
}
