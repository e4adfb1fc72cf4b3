# shellcheck shell=bash disable=SC2154
# Measures a running city. Each function prints rows of a Markdown table.

readonly ORDERS=100 PAGE_REQUESTS=5 SLOWEST_PAGES=10

median() { sort -n | awk '{ value[NR] = $1 } END { print value[int((NR + 1) / 2)] }'; }

# timed NAME COMMAND…
timed() {
    local start
    start=$(now_ms)
    "${@:2}" >>"$city.log" 2>&1 || die "$1 has failed: $(tail "$city.log")"
    echo "| $1 | $(((($(now_ms) - start) + 500) / 1000)) s |"
}

# Makes a request, and prints its milliseconds. The response is in the file $city.response.
request_ms() {
    local result
    result=$(request "$1" "$2" "${3:-}" --output "$city.response" --write-out '%{http_code} %{time_total}')
    [[ $result == 2* ]] || die "$2 responds $result: $(cat "$city.response")"
    awk '{ printf "%.1f\n", $2 * 1000 }' <<<"$result"
}

# The median of a quote and its order, by riders of the evening.
order_ms() {
    local id rider quote_ms trip_ms
    for id in $(sql trip --command "SELECT rider FROM ONLY trips WHERE state = 'COMPLETED' AND payment_method = 'CASH' GROUP BY 1 ORDER BY 1 DESC LIMIT $ORDERS"); do
        rider=$(token rider --id "$id")
        quote_ms=$(request_ms "$rider" quotes "{$route}")
        trip_ms=$(request_ms "$rider" trips "$(jq '{quote_token: .token, payment_method: "CASH"}' "$city.response")")
        call "$rider" "trips/$(jq -r .id "$city.response")/cancel" '{"reason": "CHANGED_MIND"}' >/dev/null
        awk "BEGIN { print $quote_ms + $trip_ms }"
    done | median
}

until_sales_are_summed() {
    until [ "$(sql payment --command 'TABLE summed_sales')" = -infinity ]; do sleep 1; done
}

sizes() {
    local database
    for database in trip payment pricing notification identity; do
        echo "| database $database | $(sql $database --command "SELECT pg_size_pretty(pg_database_size('$database'))") |"
    done
}

# Prints the path of each request that the console makes for its pages, and after a space its body.
console_requests() {
    local trip rider driver customer day month
    IFS='|' read -r trip rider driver < <(sql trip --command "SELECT id, rider, driver FROM trips WHERE state = 'COMPLETED' ORDER BY created_at LIMIT 1")
    customer=$(sql identity --command 'SELECT customer_id FROM customers LIMIT 1')
    day=$(date --date='3 days ago' +%F)
    month="from=$(date --date='33 days ago' +%F)&to=$day"
    cat <<END
alerts
arrival-report?city=sf
audit
balance?without_settled=true
bank-entries
bookings?city=sf
books/sales?city=sf&$month
books/shifts?city=sf&from=$day&to=$day
customers?city=sf
customers/$customer/balance
drivers
drivers/$driver
drivers/$driver/statement
handovers/statement?$month
invoices?city=sf
invoices?city=sf&state=OPEN
objections?city=sf
payout-preview?currency=USD
payouts
pending?city=sf
report?city=sf&date=$day
riders/$rider
riders/$rider/debts
status
surge-report?city=sf
trips?city=sf
trips?city=sf&state=CANCELLED
trips?driver=$driver
trips?rider=$rider
trips/$trip
trips/$trip/payment
trips/$trip/price
trip-search {"city": "sf", "ended": true}
trip-search {"city": "sf", "ended": true, "text": "${trip: -6}"}
trip-search {"city": "sf", "ended": true, "text": "no such place"}
trip-search {"city": "sf", "ended": true, "state": "EXPIRED"}
accounts/search {"text": "0142"}
accounts/search {"text": "no such name"}
END
}

# These read every ride of the month.
month_files() {
    local operator file month
    operator=$(token operator)
    month="from=$(date --date='33 days ago' +%F)&to=$(date --date='3 days ago' +%F)"
    for file in datev shifts; do
        timed "the file \`$file\` of a month" request_ms "$operator" "operator/books/file?city=sf&$month&file=$file"
    done
}

slowest_pages() {
    local operator path body times
    operator=$(token operator)
    console_requests | while read -r path body; do
        times=$(for _ in $(seq $PAGE_REQUESTS); do request_ms "$operator" "operator/$path" "$body"; done)
        echo "$(median <<<"$times") $(head -n 1 <<<"$times") $path${body:+ $body}"
    done | sort -rn | head -n $SLOWEST_PAGES | sed -E 's/[0-9a-f-]{36}/ID/; s/^([^ ]*) ([^ ]*) (.*)/| `\3` | \1 ms, at first \2 ms |/'
}
