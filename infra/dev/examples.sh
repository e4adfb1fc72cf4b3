# shellcheck shell=bash
# Builds and runs the example clients of docs/examples.

# The example clients and their dependencies are built in target/tools. Lockfiles define the dependencies.
examples=$root/target/tools/examples

setup_python() { setup_venv docs/examples/python "$examples/python/venv"; }

setup_typescript() {
    local home=$examples/typescript from=docs/examples/typescript sum
    setup_node
    sum=$(sum_of "$from/package-lock.json")
    ! is_made "$home/node_modules" "$sum" || return 0
    say "installing the dependencies of docs/examples/typescript"
    mkdir -p "$home"
    cp "$from/package.json" "$from/package-lock.json" "$home"
    npm --prefix "$home" ci --loglevel=error --no-audit --no-fund >&2
    echo "$sum" >"$home/node_modules/made-of"
}

# A consumer of webhooks, with the official library of Standard Webhooks.
setup_webhooks() { setup_venv docs/examples/webhooks "$examples/webhooks"; }

# Prepares the examples before a scenario runs them. Without buf the TypeScript example is skipped.
setup_examples() {
    setup_example python
    setup_webhooks
    ! can_have_buf || setup_example typescript
}

# Builds an example client of docs/examples.
setup_example() {
    local which=$1 home=$examples/$1 from=docs/examples/$1 sum
    case $which in
        python)     setup_python ;;
        typescript) setup_buf; setup_typescript ;;
        events)     setup_example python; return ;;
        go)         setup_buf; check_go "the example" ;;
        *)          die "there is no example $which: use go, python, typescript or events" ;;
    esac
    sum=$(sum_of proto "$from" dev)
    is_made "$home" "$sum" || { "make_$which" "$home" "$from"; echo "$sum" >"$home/made-of"; }
}

# Runs an example client of docs/examples.
example() {
    local which=${1:-} home=$examples/${1:-} from=docs/examples/${1:-}
    [ $# -eq 0 ] || shift
    if [ "$which" = events ]; then
        setup_example events
        PYTHONPATH=$examples/python/gen exec "$examples/python/venv/bin/python" docs/examples/python/events.py "$@"
    fi
    setup_example "$which"
    if [ $# -eq 0 ]; then
        eval "$("$root/target/debug/hexcab" env)"
        set -- "$GATEWAY" "$GATEWAY_GRPC" "$SIGN_IN" "$CLOCK"
        [ "$which" != go ] || set -- "$GATEWAY_GRPC" "$RIDER_TOKEN" "$DRIVER_TOKEN"
    fi
    case $which in
        python)     PYTHONPATH=$home/gen exec "$home/venv/bin/python" "$from/ride.py" "$@" ;;
        go)         exec "$home/ride" "$@" ;;
        typescript) exec node "$home/dist/src/ride.js" "$@" ;;
    esac
}

make_python() {
    rm -rf "$1/gen"
    mkdir -p "$1/gen"
    find proto -name '*.proto' -exec "$1/venv/bin/python" -m grpc_tools.protoc --proto_path proto \
        --python_out "$1/gen" --grpc_python_out "$1/gen" {} +
}

make_typescript() {
    rm -rf "$1/src" "$1/gen" "$1/dist"
    cp -r "$2/src" "$2/tsconfig.json" "$2/buf.gen.yaml" "$1"
    (cd "$1" && buf generate "$root/proto" --template buf.gen.yaml && node_modules/.bin/tsc)
}

make_go() {
    rm -rf "$1"
    mkdir -p "$1"
    cp "$2"/{go.mod,go.sum,ride.go} "$1"
    (cd "$1" && buf generate "$root/proto" --template "$root/proto/buf.gen.yaml" && go build ./gen/hexcab/... && go build -o ride .)
}

EXAMPLE_JAVA_NEEDED=25

# Generates and compiles Go, Java and Python from proto/, and lets the Go client drive a ride in a city of its own.
clients_test() {
    setup_example python
    setup_example go
    setup_maven
    [[ $(mvn --version) =~ Java\ version:\ ([0-9]+) ]] && [ "${BASH_REMATCH[1]}" -ge "$EXAMPLE_JAVA_NEEDED" ] ||
        die "the Java example needs JDK $EXAMPLE_JAVA_NEEDED or newer: install one, and set JAVA_HOME"
    mvn --quiet --batch-mode --file docs/examples/java package
    binaries
    # shellcheck source=city.sh
    . infra/dev/city.sh
    start_city "$root/target/debug/hexcab"
    "$examples/go/ride" "$GATEWAY_GRPC" "$RIDER_TOKEN" "$DRIVER_TOKEN"
    "$root/target/debug/hexcab" verify --dir "$city_dir" >"$city_dir.log" || die "$(cat "$city_dir.log")"
    say "clients-test passed"
}
