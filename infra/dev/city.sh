# shellcheck shell=bash
# A city for a script, which ends with that script.

# Arguments: the program hexcab, and options of `hexcab up`. Sets `city_dir`, and the variables of `hexcab env`.
start_city() {
    local variables
    city_dir=$(mktemp -d)
    "$1" up --dir "$city_dir" --speed 1 "${@:2}" >"$city_dir.log" 2>&1 </dev/null &
    city_pid=$!
    trap 'kill "$city_pid" $(jobs -p) 2>/dev/null || true; wait; rm -rf "$city_dir" "$city_dir".*' EXIT
    until variables=$("$1" env --dir "$city_dir" 2>/dev/null); do
        kill -0 "$city_pid" 2>/dev/null || { cat "$city_dir.log" >&2; return 1; }
        sleep 1
    done
    eval "$variables"
}
