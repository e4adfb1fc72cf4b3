# shellcheck shell=bash
# Installs Node and a browser, and builds the web apps and the manual.

# The web apps. Debian's Node is too old for them.
web=$root/services/web
has_node() { have npm && have node && is_at_least "$(node --version)" "v$NODE_NEEDED"; }

node_home=$root/target/tools/node
PATH="$node_home/bin:$PATH"
# Unlike Debian's Node, a downloaded one would not trust the certificates that this machine trusts, such as a proxy's.
export NODE_USE_SYSTEM_CA=${NODE_USE_SYSTEM_CA:-1}
NODE_VERSION=26.15.1
NODE_NEEDED=${NODE_VERSION%%.*}
NPM_VERSION=12.2.3
NODE_SUMS="83c9e67fd4f50c9e8b19799edd37ed43377b432fcc9f876820c8842706cc4c6c  node-linux-arm64-$NODE_VERSION.tgz
0a2a8cf5423a174f6b6832fcfae65de4b15e2d332a35f1e79891205103406807  node-linux-x64-$NODE_VERSION.tgz
fa0711dd513fa1386bbad3962a292cb813461cb57dedf07d6eb7efe76dffe897  npm-$NPM_VERSION.tgz"

# Uses an old npm to unpack a current Node into target/tools. npm comes with it, because Debian's runs only on Debian's Node.
fetch_node() (
    say "downloading Node $NODE_VERSION to target/tools"
    node=node-$(node -p 'process.platform + "-" + process.arch')
    rm -rf "$node_home"
    mkdir -p "$node_home"/{bin,npm} && cd "$node_home" || exit
    npm pack --silent "$node@$NODE_VERSION" "npm@$NPM_VERSION" >/dev/null || die "cannot download Node: install $NODE_NEEDED or newer yourself"
    [ "$(sha256sum -- *.tgz | grep -cxF "$NODE_SUMS")" = 2 ] || die "the download of Node does not match its SHA-256 in ./dev"
    tar -xf npm-*.tgz --strip-components=1 -C npm && tar -xf node-*.tgz --strip-components=1 package/bin/node || exit
    ln -s ../npm/bin/npm-cli.js bin/npm
    rm -- *.tgz
)

setup_node() {
    if ! has_node && have micromamba; then
        say "installing Node from conda-forge to target/tools"
        micromamba create --quiet --yes --prefix "$node_home" --channel conda-forge "nodejs=$NODE_NEEDED" >&2 || true
    fi
    # One after the other: Debian has npm as a package of its own, but other sources have it in nodejs.
    have node || install_packages nodejs
    have npm || install_packages npm
    hash -r
    has_node || fetch_node
    hash -r
    # The downloaded program needs this library, which otherwise comes with the C compiler.
    has_node || install_packages libatomic1
    hash -r
}

setup_web() {
    local sum
    setup_node
    sum=$(sum_of "$web/package-lock.json")
    ! is_made "$web/node_modules" "$sum" || return 0
    say "installing the packages of services/web"
    npm --prefix "$web" ci --loglevel=error --no-audit --no-fund >&2
    echo "$sum" >"$web/node_modules/made-of"
}

# Builds the web apps if their sources have changed. The gateway's build takes them from services/web/dist.
build_web() {
    local sum made=$root/target/tools/web
    setup_web
    sum=$(sum_of "$web"/*.json "$web"/{vite.config.ts,build,languages} "$web"/*/{src,public} "$web"/*/index.html "$web/shared/api.json")
    ! is_made "$made" "$sum" || [ ! -e "$web/dist/console/index.html" ] || return 0
    say "building the web apps"
    # A gateway that was built without the web apps does not watch their folder.
    [ -d "$web/dist" ] || touch "$root/services/gateway/build.rs"
    npm --prefix "$web" run --silent build
    mkdir -p "$made"
    echo "$sum" >"$made/made-of"
}

MDBOOK_VERSION=0.5.4
setup_mdbook() { setup_rust_tool mdbook "$MDBOOK_VERSION" --no-default-features --features search; }

# Builds the manual if its pages have changed. It is part of the gateway, which is then compiled again.
build_manual() {
    local sum made=$root/target/tools/manual
    setup_web
    sum=$(sum_of docs ./*.md services/*/README.md infra/*/README.md infra/cities/*/README.md "$web/manual")
    ! is_made "$made" "$sum" || [ ! -d "$web/dist/manual" ] || return 0
    setup_mdbook
    say "building the manual"
    [ -d "$web/dist" ] || touch "$root/services/gateway/build.rs"
    npm --prefix "$web" run --silent manual
    mkdir -p "$made"
    echo "$sum" >"$made/made-of"
}

# A city also works without the web apps. With the argument `any-manual`, an outdated manual stays, so that a changed page
# does not delay a test by a build of the gateway.
build_web_if_possible() {
    (setup_node) || true
    hash -r
    has_node || { say "the web apps and the manual are not built, because there is no Node $NODE_NEEDED"; return; }
    build_web
    [ "${1:-}" = any-manual ] && [ -d "$web/dist/manual" ] || build_manual
}

# The tests and the screenshots open the console in a browser. Debian's headless shell needs a fifth less CPU time than
# the whole Chromium.
setup_browser() {
    [ -z "${HEXCAB_CHROMIUM:-}" ] && ! have chromium-headless-shell || return 0
    if grep -qsx ID=debian /etc/os-release && { [ "$(id -u)" = 0 ] || ! have chromium; }; then
        (install_packages chromium-headless-shell) && return
    fi
    have chromium || have google-chrome || install_packages chromium
}

# Makes a picture of the console after a minute of a simulated evening.
screenshot() {
    local file=$root/docs/images/console.png city status=0
    case ${1:-} in "" | -*) ;; *) file=$(realpath -m "$1"); shift ;; esac
    setup_browser
    # The picture looks the same on every machine with this font.
    fc-list 2>/dev/null | grep -qi "inter" || install_packages fonts-inter
    city=$(mktemp -d)
    "$root/target/debug/hexcab" city --dir "$city" --no-fsync --speed 5 --for 60m --drivers 150 --demand-scale 1.2 "$@" >"$city/log" 2>&1 &
    node "$web/tests/screenshot.mjs" "$city" "$file" || status=$?
    kill %1
    wait %1 || true
    [ "$status" = 0 ] || cat "$city/log" >&2
    rm -rf "$city"
    return "$status"
}

browsers_test() {
    local engine
    [ $# -gt 0 ] || set -- firefox webkit
    { have firefox-esr && have WebKitWebDriver && have xvfb-run; } || install_packages "firefox-esr webkit2gtk-driver xvfb xauth libgl1-mesa-dri"
    # shellcheck source=city.sh
    . infra/dev/city.sh
    start_city "$root/target/debug/hexcab"
    for engine in "$@"; do
        xvfb-run --auto-servernum node "$web/tests/dead-spot.mjs" "$GATEWAY" "$SIGN_IN" "$engine"
    done
}
