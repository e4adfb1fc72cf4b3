# shellcheck shell=bash
# A rider and a driver who use a fleet over HTTPS, for fleet-test. Needs its functions `compose`, `https`, `fail` and `eventually`.

RIDER_PHONE=+14155550188
DRIVER_PHONE=+14155550100
PICKUP='{"lat": 37.7793, "lon": -122.4193}'
DROPOFF='{"lat": 37.7849, "lon": -122.4094}'

get() { https "$2" --header "authorization: Bearer $1"; }

post() {
    https "$2" --header "authorization: Bearer $1" --header "idempotency-key: $(cat /proc/sys/kernel/random/uuid)" \
        --header "content-type: application/json" --data "$3"
}

# Prints an access token. Arguments: the phone number and the role.
sign_in() {
    local who="\"phone\": \"$1\", \"role\": \"$2\"" code
    https /v1/sign-in/code --header "content-type: application/json" --data "{$who}" >/dev/null
    code=$(compose run --rm --no-deps hexcab codes | grep -F "$1" | grep -owE '[0-9]{6}')
    https /v1/sign-in --header "content-type: application/json" --data "{$who, \"code\": \"$code\", \"device\": \"test\"}" | jq -er .access_token
}

# A restore into empty volumes has ended all sessions, and paused payouts.
resume_after_restore() {
    [[ $(compose run --rm hexcab paused resume all) == *payouts:* ]] || fail "the restore has not paused payouts"
    rider=$(eventually "the rider signs in again" sign_in "$RIDER_PHONE" RIDER)
    driver=$(sign_in "$DRIVER_PHONE" DRIVER)
}

import_driver() {
    cat >drivers.csv <<CSV
phone,first_name,plate,make,model,colour,seats,driving_licence_number,driving_licence_expires,insurance_number,insurance_expires
$DRIVER_PHONE,Ana,7ABC123,Toyota,Prius,white,4,D1234567,2099-05-30,P-778,2099-01-31
CSV
    compose run --rm --volume="$PWD/drivers.csv:/drivers.csv:ro" hexcab drivers import /drivers.csv
}

# Orders a trip with this method of payment, and prints it.
order() {
    local quote
    quote=$(post "$rider" /v1/quotes "{\"city\": \"sf\", \"pickup\": $PICKUP, \"dropoff\": $DROPOFF}" | jq -er .token)
    post "$rider" /v1/trips "{\"quote_token\": \"$quote\", \"payment_method\": \"$1\"}"
}

report_position() {
    post "$driver" /v1/driver/pings \
        "$(jq '{city: "sf", pings: [. + {status: "AVAILABLE", recorded_at_ms: (now * 1000 | floor)}]}' <<<"$PICKUP")" >/dev/null
}

offer() { report_position && get "$driver" /v1/driver/current | jq -e '.offer // empty'; }

# Takes a ride until the rider is in the car, and sets `trip`.
begin_ride() {
    local ordered offered
    report_position
    ordered=$(order CASH)
    trip=/v1/trips/$(jq -er .id <<<"$ordered")
    offered=$(eventually "the driver gets an offer" offer)
    post "$driver" "$trip/accept" "$(jq '{epoch}' <<<"$offered")" >/dev/null
    post "$driver" "$trip/arrive" "{\"position\": $PICKUP}" >/dev/null
    post "$driver" "$trip/start" "$(get "$rider" "$trip" | jq '{code: (.start_code // "")}')" >/dev/null
}

# The receipt shows that the trip's events have passed Kafka and reached payment.
end_ride() {
    eventually "the driver completes the ride" post "$driver" "$trip/complete" "{\"position\": $DROPOFF}" >/dev/null
    eventually "the rider gets a receipt" get "$rider" "$trip/receipt" >/dev/null
}
