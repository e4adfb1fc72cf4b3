# shellcheck shell=bash
# The checks that run no test: linters, protos and dependencies.

lint() {
    setup
    build_web
    say "checking the types of the web apps"
    npm --prefix "$web" run --silent tsc
    exec cargo xtask lint
}

# The commit from which clients may have generated code: the branch point from main, or on main the previous commit.
proto_base() {
    local base
    base=$(git merge-base HEAD main 2>/dev/null || git merge-base HEAD origin/main 2>/dev/null || git rev-parse HEAD)
    [ "$base" != "$(git rev-parse HEAD)" ] || base=HEAD^
    git rev-parse --verify --quiet "$base^{commit}"
}

protos() {
    local base old breaks meant
    setup_buf
    buf lint proto
    if ! base=$(proto_base); then
        say "the protos are not compared, because there is no earlier commit"
        return
    fi
    old=$(mktemp -d)
    git archive "$base" proto | tar -x -C "$old"
    breaks=$(buf breaking proto --against "$old/proto" 2>&1) && breaks=""
    rm -rf "$old"
    [ -n "$breaks" ] || return 0
    printf '%s\n' "$breaks" >&2
    meant=$(git log --format=%B "$base..HEAD" | sed -n 's/^Breaks-Api: //p')
    [ -n "$meant" ] || die "the protos break clients that were generated from commit ${base:0:12}. If that is intended, add a line \"Breaks-Api: REASON\" to the commit message"
    say "the protos break clients intentionally: $meant"
}

check() {
    setup test
    say "format";  cargo fmt --all --check
    say "clippy";  cargo clippy --locked --workspace --features hexcab-chassis/crash-points --all-targets -- -D warnings
    # Module comments also link to private items.
    say "docs";    RUSTDOCFLAGS="-D warnings -A rustdoc::private_intra_doc_links" cargo doc --locked --workspace --no-deps --quiet
    say "protos"; protos
    say "helm chart"; setup_helm; infra/helm/check/chart
    say "compose files"; infra/check/compose
    say "web apps"; build_web; npm --prefix "$web" run --silent check
    say "dependencies"; deny
    say "public items"; cargo xtask api
}

deny() {
    setup_rust_tool cargo-deny 0.19.0
    [ $# -gt 0 ] || set -- bans licenses sources
    cargo-deny --log-level error check "$@"
}
