# shellcheck shell=bash
# Calls the server over HTTPS, as phones do.

export CURL_CA_BUNDLE=/var/lib/caddy/.local/share/caddy/pki/authorities/local/root.crt
gateway=https://taxi.test
pickup='"lat": 37.765, "lon": -122.4219'
dropoff='"lat": 37.7955, "lon": -122.3937'

# call TOKEN PATH [JSON]
call() {
    local answer options=()
    [ -z "$1" ] || options+=(-H "authorization: Bearer $1")
    [ $# -lt 3 ] || options+=(-H "idempotency-key: $(cat /proc/sys/kernel/random/uuid)" --json "$3")
    answer=$(curl -sS --fail-with-body "${options[@]}" "$gateway/v1/$2") || fail "$2: $answer"
    echo "$answer"
}

# sign_in PHONE ROLE
sign_in() {
    local who="\"phone\": \"$1\", \"role\": \"$2\"" code
    call "" sign-in/code "{$who}" >/dev/null
    code=$(hexcab codes | grep -F "$1" | grep -owE '[0-9]{6}') || fail "hexcab codes has no code for $1"
    call "" sign-in "{$who, \"code\": \"$code\"}"
}

# send_position TOKEN STATUS
send_position() {
    call "$1" driver/pings "{\"city\": \"sf\", \"pings\": [{$pickup, \"status\": \"$2\", \"recorded_at_ms\": $(date +%s%3N)}]}"
}

accept_offer() {
    local offer
    send_position "$1" AVAILABLE
    offer=$(call "$1" driver/current | jq --exit-status .offer) || return
    call "$1" "trips/$(jq -r .trip <<<"$offer")/accept" "$(jq '{epoch}' <<<"$offer")"
}

# Imports the driver with the digit $1, and prints their token.
new_driver() {
    cat >/tmp/drivers.csv <<END
phone,first_name,plate,make,model,colour,seats,driving_licence_number,driving_licence_expires,insurance_number,insurance_expires
+1415555011$1,Ana,7ABC12$1,Toyota,Prius,white,4,D$1,2099-05-30,P$1,2099-01-31
END
    quietly hexcab drivers import /tmp/drivers.csv
    sign_in "+1415555011$1" DRIVER | jq -r .access_token
}

# drive RIDER_TOKEN DRIVER_TOKEN: prints the id of the completed trip.
drive() {
    local rider=$1 driver=$2 quote trip code
    send_position "$driver" AVAILABLE >/dev/null
    quote=$(call "$rider" quotes "{\"city\": \"sf\", \"pickup\": {$pickup}, \"dropoff\": {$dropoff}}")
    trip=$(call "$rider" trips "$(jq '{quote_token: .token, payment_method: "CASH"}' <<<"$quote")" | jq -r .id)
    eventually accept_offer "$driver"
    code=$(call "$rider" "trips/$trip" | jq '{code: (.start_code // "")}')
    {
        call "$driver" "trips/$trip/arrive" "{\"position\": {$pickup}}"
        call "$driver" "trips/$trip/start" "$code"
        call "$driver" "trips/$trip/complete" "{\"position\": {$dropoff}}"
        send_position "$driver" OFFLINE
    } >/dev/null
    echo "$trip"
}
