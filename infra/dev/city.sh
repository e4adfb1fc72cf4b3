# shellcheck shell=bash
# A city for a script, which ends with that script.

# Arguments: the program hexcab, and options of `hexcab up`. Sets `city_dir`, and the variables of `hexcab env`.
start_city() {
    launch "$1" up --speed 1 "${@:2}"
    wait_for_city "$1" env --dir "$city_dir"
    eval "$city_output"
}

# Runs a command of hexcab in the background. Sets `city_dir`.
launch() {
    city_dir=$(mktemp -d)
    "$@" --dir "$city_dir" >"$city_dir.log" 2>&1 </dev/null &
    city_pid=$!
    trap 'kill "$city_pid" $(jobs -p) 2>/dev/null || true; wait; rm -rf "$city_dir" "$city_dir".*' EXIT
}

# Repeats a command until it succeeds, and sets `city_output`. Fails if the city ends first.
wait_for_city() {
    until city_output=$("$@" 2>/dev/null); do
        kill -0 "$city_pid" 2>/dev/null || { cat "$city_dir.log" >&2; return 1; }
        sleep 1
    done
}
