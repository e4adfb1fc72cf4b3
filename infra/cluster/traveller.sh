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

# Arguments: a driver's token, the path of the API, and the city. Reports the driver at the pickup, and accepts their offer.
accept_offer() {
    local ping offer
    ping=$(jq --argjson now "$(city_time_ms)" '. + { recorded_at_ms: $now, status: "available" }' <<<"$PICKUP")
    call "$1" "$2/driver/pings" --json "{\"city\": \"$3\", \"pings\": [$ping]}" &&
        offer=$(call "$1" "$2/driver/current" | jq --exit-status .offer) &&
        call "$1" "$2/trips/$(jq -r .trip <<<"$offer")/accept" --json "$(jq '{ epoch }' <<<"$offer")"
}

# Orders a ride in a city, which a new driver accepts. Sets `api`, `driver` and `trip`.
order_in() {
    local city=$1 cell quote
    eventually "the gateway lists the city $city" cell_of "$city"
    cell=$(cell_of "$city")
    api=${cell:+/cells/$cell}/v1
    driver=$(new_token driver)
    quote=$(call "$traveller" "$api/quotes" --json "{\"city\": \"$city\", \"pickup\": $PICKUP, \"dropoff\": $DROPOFF}")
    trip=$(call "$traveller" "$api/trips" --header "Idempotency-Key: $(</proc/sys/kernel/random/uuid)" \
        --json "$(jq '{ quote_token: .token }' <<<"$quote")" | jq -r .id)
    eventually "a driver in $city has accepted the trip $trip" accept_offer "$driver" "$api" "$city"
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
    local api driver trip
    order_in "$1"
    drive
    echo "$trip"
}
