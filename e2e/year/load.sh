# shellcheck shell=bash disable=SC2154
# Makes the history: one evening through the services, and copies of it with SQL.

readonly CARS=500 RIDES_ON_ACCOUNT=40

simulate_evening() {
    local yesterday
    yesterday=$(TZ=America/Los_Angeles date --date='21 hours ago' +%F)
    "$hexcab" city --dir "$city" --from "$yesterday 19:00" --for 45m --drivers $CARS --no-fsync </dev/null >>"$city.log" 2>&1 ||
        die "the evening has failed: $(tail "$city.log")"
}

# The simulated riders order nothing on account.
bill_a_customer() {
    local operator driver_id driver customer billing quote trip invoice
    operator=$(token operator)
    driver_id=$(sql trip --command 'SELECT driver FROM trips WHERE driver IS NOT NULL LIMIT 1')
    driver=$(token driver --id "$driver_id")
    customer=$(call "$operator" operator/customers '{"city": "sf", "title": "Bay Clinic",
        "address": {"street": "1 Main St", "post_code": "94105", "town": "San Francisco", "country": "US"}}' | jq -r .id)
    billing="\"phone\": \"+14155550142\", \"billing\": {\"customer\": \"$customer\"}"
    for _ in $(seq $RIDES_ON_ACCOUNT); do
        quote=$(call "$operator" operator/quotes "{$route, $billing}" | jq .token)
        trip=$(call "$operator" operator/trips "{\"quote_token\": $quote, \"payment_method\": \"ACCOUNT\", $billing}" | jq -r '.trip.id // .id')
        {
            call "$operator" "operator/trips/$trip/assign" "{\"driver\": \"$driver_id\", \"note\": \"benchmark\"}"
            call "$driver" "trips/$trip/accept" "$(call "$driver" driver/current | jq '{epoch: .offer.epoch}')"
            call "$operator" "operator/trips/$trip/start" '{"note": "benchmark"}'
            call "$operator" "operator/trips/$trip/complete" '{"note": "benchmark"}'
        } >/dev/null
    done
    "$hexcab" verify --dir "$city" >>"$city.log" 2>&1 || die "the evening has violations: $(tail "$city.log")"
    invoice=$(call "$operator" "operator/customers/$customer/invoices" '{}')
    call "$operator" "operator/invoices/$(jq -r .id <<<"$invoice")/payments" "$(jq '{amount: .total}' <<<"$invoice")" >/dev/null
    "$hexcab" verify --dir "$city" >>"$city.log" 2>&1 || die "the invoice has violations: $(tail "$city.log")"
}

# copy_database DATABASE COPIES STEP_MS
copy_database() {
    sql "$1" --set copies="$2" --set step_ms="$3" --set thin="$thin" --file "$here/copy.sql" --file "$here/$1.sql" 2>&1 | sed -u "s/^psql:.*INFO: /    $1:/" >&2
    sql "$1" --command 'VACUUM ANALYZE'
}

copy_evening() {
    local rides step_ms database copier copiers=()
    rides=$(sql trip --command 'SELECT count(*) FROM trips')
    step_ms=$((86400000 * rides / rides_a_day))
    sql postgres --command 'ALTER SYSTEM SET full_page_writes = off' --command 'SELECT pg_reload_conf()' >/dev/null
    for database in trip payment pricing notification identity; do
        copy_database $database $((days * rides_a_day / rides)) $step_ms &
        copiers+=($!)
    done
    for copier in "${copiers[@]}"; do
        wait "$copier" || die "a copy has failed"
    done
    sql postgres --command 'ALTER SYSTEM RESET full_page_writes'
    # A fleet's server has no sandbox, and `hexcab verify` ignores an empty one.
    sql sandbox --command 'SET client_min_messages = warning' --command 'TRUNCATE payment_intents CASCADE'
}

load_history() {
    say "simulating an evening"
    simulate_evening
    start_city
    bill_a_customer
    stop_city
    cp --archive "$city" "$folder/evening"
    say "copying it to $days days with $rides_a_day rides each"
    start_city --no-fsync
    copy_evening
    stop_city
    touch "$folder/loaded"
}
