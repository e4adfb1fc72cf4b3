# shellcheck shell=bash
# The checks that run no test: linters, protos and dependencies.

lint() {
    setup
    build_web
    say "checking the types of the web apps"
    npm --prefix "$web" run --silent tsc
    exec cargo xtask lint
}

# Prints the number and the commit of the last release.
last_release() { sed -n '/^\[workspace.metadata.releases\]/,/^\[/s/^"\(.*\)" = "\(.*\)"/\1 \2/p' Cargo.toml | tail -n 1; }

protos() (
    read -r release commit <<<"$(last_release)"
    git rev-parse --verify --quiet "$commit^{commit}" >/dev/null ||
        die "this clone lacks commit $commit of release $release: run git fetch --unshallow"
    setup_buf
    buf lint proto || exit
    old=$(mktemp -d)
    trap 'rm -rf "$old"' EXIT
    git archive "$commit" proto | tar -x -C "$old"
    # These internal RPCs are deleted: every service of the release runs without them. Public RPCs and events are never listed.
    rm -f "$old/proto/hexcab/trip/v1/track_service.proto"
    sed -i -E '/^  rpc GetObjection\(/d; /^message GetObjection(Request|Response) \{/,/^\}/d' "$old/proto/hexcab/trip/v1/objection_service.proto"
    # The rules are those of the release, so that an edit of buf.yaml excuses nothing.
    (cd proto && buf breaking --against "$old/proto" --config "$old/proto/buf.yaml") ||
        die "the protos break clients of release $release: restore what is listed above, and add beside it"
    say "the protos are compatible with release $release"
)

chart() {
    setup
    setup_helm
    binaries
    BINARIES=$root/target/debug infra/helm/check/chart
    say "the Helm chart is valid"
}

check() {
    setup test
    say "format";  cargo fmt --all --check
    say "clippy";  cargo clippy --locked --keep-going --workspace --features hexcab-chassis/crash-points --all-targets -- -D warnings
    # Module comments also link to private items.
    say "docs";    RUSTDOCFLAGS="-D warnings -A rustdoc::private_intra_doc_links" cargo doc --locked --keep-going --workspace --no-deps --quiet
    say "protos"; protos
    say "helm chart"; chart
    say "compose files"; infra/check/compose
    say "web apps"; build_web; npm --prefix "$web" run --silent check
    say "dependencies"; deny
    say "public items"; cargo xtask api
}

deny() {
    setup_rust_tool cargo-deny 0.22.3
    [ $# -gt 0 ] || set -- bans licenses sources
    cargo-deny --log-level error check "$@"
}
