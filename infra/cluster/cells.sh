# shellcheck shell=bash disable=SC2154
# Grows the test cluster from one city to ten in three cells, and lets the PostgreSQL of one cell fail over. Needs the other scripts
# of this folder.

NORTH_CITIES=(north_{1..7})
WEST_CITY=west_1
# It joins San Francisco in the first cell, which has two replicas of everything and riders.
TENTH_CITY=bay

# Creates a city with the data of San Francisco. Its time limits are long, because its only driver is a script. So are its
# intervals, to save processor time.
create_city() {
    cp -a "$state/cities/sf" "$state/cities/$1"
    rm -rf "$state/cities/$1/"{forecast.json,history}
    sed -i -e "s/^id = \"sf\"/id = \"$1\"/" -e "s/^name = \"San Francisco\"/name = \"$1\"/" \
        -e 's/^\(quote_ttl_s\|offer_ttl_s\|request_ttl_s\) = .*/\1 = 3600/' -e 's/^max_position_age_s = .*/max_position_age_s = 180/' \
        -e 's/^interval_s = .*/interval_s = 120/' -e 's/^window_ms = .*/window_ms = 10000/' "$state/cities/$1/city.toml"
}

# Arguments: a filter of jq for the values, and its options.
change_values() {
    jq "$@" <"$state/cells.json" >"$state/cells.new"
    mv "$state/cells.new" "$state/cells.json"
}

# Arguments: a cell, and its new cities.
add_cities() {
    local cell=$1 city
    for city in "${@:2}"; do create_city "$city"; done
    # shellcheck disable=SC2016
    change_values '.cities.list += [$ARGS.positional[] | { id: ., $cell }]' --arg cell "$cell" --args "${@:2}"
    run_helm upgrade --values "$state/cells.json"
}

# Whether both replicas of the seven services of the first cell have logged that they serve this new city.
is_served_everywhere() {
    local logged
    logged=$(kubectl logs --selector '!hexcab/cell' --tail -1 | grep "a new city is served" | grep -c "/cities/$1\"")
    [ "$logged" = 14 ]
}

add_tenth_city() {
    add_cities default "$TENTH_CITY"
    eventually "every replica serves the city $TENTH_CITY" is_served_everywhere "$TENTH_CITY"
}

# Dispatch refuses the forecast of another city, so with this city in its list no new pod of it would start.
expect_refused_city() {
    create_city copied
    cp -a "$state/cities/sf/forecast.json" "$state/cities/copied"
    jq '.cities.list += [{ id: "copied" }]' <"$state/cells.json" >"$state/wrong.json"
    ! (run_helm upgrade --values "$state/wrong.json") 2>"$logs/refused-upgrade.log" || die "Helm has added a city that dispatch refuses"
    grep -q /cities/copied/forecast.json "$logs"/{helm,refused-upgrade}.log || die "Helm does not name the wrong file"
    kubectl delete job city-check-cities --cascade=foreground >/dev/null
}

# Arguments: the name of a new cell, the layout of its positions, and its cities. Fails if a pod of the other cells is restarted or
# replaced.
add_cell() {
    local cell=$1 layout=$2 before
    before=$(restarts)
    start_postgres "$cell"
    # One replica of each service saves processor time.
    # shellcheck disable=SC2016
    change_values '.cells[$cell] = { postgres: { $address }, store: { $layout }, defaults: { replicas: 1 } }' \
        --arg cell "$cell" --arg address "$(postgres_address "$cell")" --arg layout "$layout"
    add_cities "$cell" "${@:3}"
    wait_for_replicas
    diff <(echo "$before") <(restarts --selector "hexcab/cell!=$cell") >&2 || die "the cell $cell has restarted the pods above"
}

# Arguments: a cell, and cities of it. The traveller takes a ride in each, which that cell's payment must charge.
expect_rides_in() {
    local city trips=
    for city in "${@:2}"; do trips+=${trips:+,}$(travel_in "$city"); done
    CELL=$1 eventually "the rides in ${*:2} are paid" are_paid $(($# - 1)) "id = ANY('{$trips}')"
}

fail_over_west() {
    stop_primary west
    expect_rides_in north "${NORTH_CITIES[0]}"
    expect_new_rides
    promote_standby west
    expect_rides_in west "$WEST_CITY"
}

grow_to_ten_cities() {
    echo '{ "cities": { "list": [{ "id": "sf" }] } }' >"$state/cells.json"
    expect_refused_city
    add_cell north log "${NORTH_CITIES[@]}"
    step "adding a city in a cell of its own"
    add_cell west cells "$WEST_CITY"
    step "adding the tenth city to the cell in which riders are on their way"
    without_restarts add_tenth_city
    step "one rider takes a ride in each new city"
    # shellcheck disable=SC2034
    traveller=$(new_token rider)
    expect_rides_in north "${NORTH_CITIES[@]}"
    expect_rides_in west "$WEST_CITY"
    expect_rides_in default "$TENTH_CITY"
    step "failing over the PostgreSQL of one city, while the others serve"
    without_restarts fail_over_west
}
