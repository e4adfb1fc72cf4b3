# shellcheck shell=bash
# Installs what tests and benchmarks need, and starts them.

# Whether a selected test is in a file that matches the pattern. Without a filter, all tests are selected.
selects() { [ -z "$selected" ] || grep -qE "$1" <<<"$selected"; }

# Positions, trips, matching, surge and the ledger. They need no city, and no store but PostgreSQL.
CORE_TESTS=(services/location/src services/trip/tests libs/matching libs/market services/payment/ledger)

run_tests() {
    local selected="" scenario=^e2e/tests/scenarios/ stores
    stores="$scenario|^services/(location/tests/it/store|cli/tests)"
    [ "${1:-}" != --core ] || set -- "${CORE_TESTS[@]}" "${@:2}"
    setup
    [ $# -eq 0 ] || selected=$(cargo xtask test-files "$@")
    if selects "$scenario|/stripe_mock"; then setup test; fi
    # What this machine may lack comes first, so that nobody waits for a build to hear of it.
    if selects "$stores"; then setup_java; fi
    if selects "$scenario"; then setup_python3; has_tool grpcurl || have micromamba || check_go grpcurl; fi
    if selects /stripe_mock; then has_tool stripe-mock || check_go stripe-mock; fi
    if selects "$scenario(apps|console)" && have apt-get; then setup_browser; fi
    if selects "$scenario|^services/(gateway|cli/src|cli/tests)/|/package/licences"; then build_web_if_possible "${selected:+any-manual}"; fi
    # Most installers below leave a processor idle, so the compiler starts before them.
    if [ -z "$selected" ]; then
        cargo xtask build-tests &
        trap 'kill $! 2>/dev/null || true' EXIT
    fi
    if selects "$scenario"; then setup_grpcurl; setup_examples; fi
    if selects ^services/payment/tests/it/stripe_mock; then setup_stripe_mock; fi
    if selects ^services/payment/tests/it/payout_accounts; then setup_pain001; fi
    if selects ^services/gateway/tests/it/reference; then setup_openapi; fi
    if selects "$stores"; then setup_local; fi
    if [ -z "$selected" ] && has_node; then
        say "testing the parts of the web apps"
        timeout --verbose 20m npm --prefix "$web" test --silent </dev/null
    fi
    [ -n "$selected" ] || wait $!
    exec cargo xtask test "$@"
}

# The branch point from main, or on main the previous commit.
branch_point() {
    local base
    base=$(git merge-base HEAD main 2>/dev/null || git merge-base HEAD origin/main 2>/dev/null || git rev-parse HEAD)
    [ "$base" != "$(git rev-parse HEAD)" ] || base=HEAD^
    git rev-parse --verify --quiet "$base^{commit}"
}

guards() {
    setup test
    export PATH="$root/target/tools/bin:$PATH"
    # Without optimisation, because it mostly waits for cargo.
    have cargo-mutants || cargo install --locked --quiet --debug --root "$root/target/tools" cargo-mutants --version 27.1.0
    case "$*" in "" | --list) set -- "$@" --since "$(branch_point)" ;; esac
    exec cargo xtask guards "$@"
}

bench() {
    setup
    case ${1:-} in
        location) setup_redis ;;
        gateway)  setup test; setup_go_tool ghz github.com/bojand/ghz/cmd/ghz v0.121.0 v0.121.0; setup_go_tool hey github.com/rakyll/hey v0.1.5 v0.1.5 ;;
        market | positions | rows) setup test ;;
        failover) setup test; setup_local; have python3 || install_packages python3 ;;
        metropolis) setup_local; ulimit -n "$(ulimit -Hn)" ;;
        matching) setup_or_tools ;;
        console)  build_web; setup_browser ;;
        year)     { have jq && have curl && [ -x /usr/bin/time ]; } || install_packages "jq curl time" ;;
    esac
    exec cargo xtask bench "$@"
}

# Validates the given files, or the samples that a test writes.
e_invoice() {
    local from=services/payment/invoice/validator home=$root/target/e-invoice
    setup_java
    if [ -n "$(wrong_jars "$from/jars.sha256" "$home/jars")" ]; then
        say "downloading the schemas and rules from Maven Central"
        rm -rf "$home/jars"
        fetch_jars "$from" "$home/jars"
        [ -z "$(wrong_jars "$from/jars.sha256" "$home/jars")" ] || die "$from: pom.xml and jars.sha256 differ"
    fi
    if [ $# -eq 0 ]; then
        setup
        rm -rf "$home/samples"
        cargo test --locked --quiet --package hexcab-invoice --lib -- --ignored samples_are_written
        set -- "$home"/samples/*.xml
    fi
    (cd "$caller" && "$JAVA_HOME/bin/java" --class-path "$home/jars/*" "$root/$from/Validate.java" "$@")
}
