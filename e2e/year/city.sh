# shellcheck shell=bash disable=SC2154
# Starts, stops and calls the city in the folder $city, with the program $hexcab.

say() { printf '\033[1m==>\033[0m %s\n' "$*" >&2; }
die() { printf 'year: %s\n' "$*" >&2; exit 1; }

launcher=""

# The sandbox does not know the copied payments, so the reconciler would report all of them.
start_city() {
    "$hexcab" up --dir "$city" --set payment.reconciler.interval_s=86400 --set payment.reconciler.window_h=1 "$@" </dev/null >>"$city.log" 2>&1 &
    launcher=$!
    until "$hexcab" status --dir "$city" >/dev/null 2>&1; do
        kill -0 $launcher 2>/dev/null || die "the city does not start: $(tail "$city.log")"
        sleep 0.2
    done
    gateway=$(jq -r .gateway "$city/city.json")
    postgres=$(jq -r .postgres "$city/city.json")
}

stop_city() {
    [ -z "$launcher" ] || { kill $launcher && wait $launcher; } || true
    launcher=""
}

sql() { psql --no-psqlrc --quiet --tuples-only --no-align --set ON_ERROR_STOP=1 "$postgres$1" "${@:2}"; }
token() { "$hexcab" token --dir "$city" --role "$@" 2>>"$city.log"; }

# request TOKEN PATH [JSON] [OPTIONS OF CURL…]
request() {
    local options=(--silent --show-error --header "authorization: Bearer $1" "$gateway/v1/$2" "${@:4}")
    [ -z "${3:-}" ] || options+=(--header "idempotency-key: $(cat /proc/sys/kernel/random/uuid)" --json "$3")
    curl "${options[@]}"
}

# call TOKEN PATH [JSON]
call() {
    local response
    response=$(request "$1" "$2" "${3:-}" --fail-with-body) || die "$2: $response"
    echo "$response"
}

now_ms() { date +%s%3N; }
pickup='"lat": 37.765, "lon": -122.4219'
dropoff='"lat": 37.7955, "lon": -122.3937'
route="\"city\": \"sf\", \"pickup\": {$pickup}, \"dropoff\": {$dropoff}"
