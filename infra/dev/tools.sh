# shellcheck shell=bash
# Installs the tools of tests, checks and benchmarks to target/tools.

# Go is needed only to build tools for the tests, such as grpcurl and stripe-mock. Older versions cannot build them.
go_minor() { go version 2>/dev/null | sed -n 's/^go version go1\.\([0-9]*\).*/\1/p'; }
GO_NEEDED=19

check_go() {
    local minor
    minor=$(go_minor || true)
    [ "${minor:-0}" -ge "$GO_NEEDED" ] || die "Go 1.$GO_NEEDED or newer is needed to build $1; found ${minor:+1.}${minor:-none}"
}

# Builds a Go tool once, into target/tools. Arguments: name, module, version, and a version that Debian 12's Go can
# build.
setup_go_tool() {
    local name=$1 module=$2 version=$3
    export PATH="$root/target/tools/bin:$PATH"
    ! have "$name" || return 0
    check_go "$name"
    [ "$(go_minor)" -ge 21 ] || version=$4
    say "building $name $version"
    CGO_ENABLED=0 GOBIN="$root/target/tools/bin" go install "$module@$version"
}

# Downloads a tool whose build would take minutes, if micromamba is installed. Arguments: name, package and version.
# conda-forge can lag behind a release, and then its newest build is taken.
try_download() {
    local name=$1 package=$2 version=$3
    ! has_tool "$name" && have micromamba || return 0
    say "installing $name $version from conda-forge to target/tools"
    mkdir -p "$root/target/tools/bin"
    micromamba create --quiet --yes --prefix "$root/target/tools/$name" --channel conda-forge "$package<=$version" >&2 || return 0
    ln -sf "../$name/bin/$name" "$root/target/tools/bin/$name"
}

# An end-to-end test calls every service with grpcurl.
GRPCURL_VERSION=1.9.4
setup_grpcurl() {
    try_download grpcurl grpcurl "$GRPCURL_VERSION"
    setup_go_tool grpcurl github.com/fullstorydev/grpcurl/cmd/grpcurl "v$GRPCURL_VERSION" v1.8.9
}

# Stripe's mock server checks payment's requests against Stripe's OpenAPI description.
STRIPE_MOCK=github.com/stripe/stripe-mock@v0.208.0
setup_stripe_mock() {
    local module sources=$root/target/tools/stripe-mock
    export PATH="$root/target/tools/bin:$PATH"
    # A mock of another version refuses parameters that payment sends.
    [ "$(stripe-mock -version 2>/dev/null)" != "stripe-mock ${STRIPE_MOCK##*@v}" ] || return 0
    check_go stripe-mock
    say "building ${STRIPE_MOCK##*/}"
    module=$(go mod download -json "$STRIPE_MOCK" | jq --raw-output .Dir)
    rm -rf "$sources"
    mkdir -p "$sources"
    cp -r --no-preserve=mode "$module/." "$sources"
    # Debian 12's Go compiles this code, but cannot read the version in its go.mod. An older mock has other responses.
    sed -i "s/^go .*/go 1.$GO_NEEDED/" "$sources/go.mod"
    (cd "$sources" && CGO_ENABLED=0 go build -mod=mod -buildvcs=false -ldflags "-X main.version=${STRIPE_MOCK##*@v}" -o ../bin/stripe-mock .)
}

# buf lints and compares the protos, and runs the generators for the TypeScript example. Go 1.21 downloads the newer Go
# version that buf's module requires. Older Go versions cannot build a buf that supports proto/buf.yaml.
BUF_VERSION=v1.76.0
BUF_GO_NEEDED=21
BUF_SUM="4d63e92dc6f6add5353954407403a0cdea5fb93c8837a7b638a7b53a2bf60629  bufbuild-buf-linux-x64-${BUF_VERSION#v}.tgz"
can_fetch_buf() { have npm && [ "$(uname -sm)" = "Linux x86_64" ]; }
can_have_buf() { has_tool buf || can_fetch_buf || [ "$(go_minor || true)" -ge "$BUF_GO_NEEDED" ] 2>/dev/null; }

# Unpacks the program that buf's makers publish for npm. Building it takes two minutes.
fetch_buf() (
    say "downloading buf $BUF_VERSION to target/tools"
    mkdir -p "$root/target/tools/bin" && cd "$root/target/tools" || exit
    file=$(npm pack --silent "@bufbuild/buf-linux-x64@${BUF_VERSION#v}") || die "cannot download buf: put $BUF_VERSION on the PATH yourself"
    [ "$(sha256sum "$file")" = "$BUF_SUM" ] || die "the download of buf does not match its SHA-256 in ./dev"
    tar -xf "$file" --strip-components=1 package/bin/buf
    rm "$file"
)

setup_buf() {
    can_have_buf || setup_node
    can_have_buf || die "Go 1.$BUF_GO_NEEDED or newer is needed to build buf"
    if ! has_tool buf && can_fetch_buf; then fetch_buf; fi
    setup_go_tool buf github.com/bufbuild/buf/cmd/buf "$BUF_VERSION" "$BUF_VERSION"
}

# For `bench location`. Debian's redis-server package would start a server. The package redis-tools does not, and its
# redis-check-rdb is the same program: it is a server if it is called redis-server.
setup_redis() {
    export PATH="$root/target/tools/bin:$PATH"
    ! have redis-server || return 0
    have redis-check-rdb || install_packages redis-tools
    mkdir -p "$root/target/tools/bin"
    ln -sf "$(command -v redis-check-rdb)" "$root/target/tools/bin/redis-server"
}

# Only the programs are unpacked, because the packages would start servers on the ports 80 and 443.
setup_proxies() {
    local bin=$root/target/tools/bin program packages
    export PATH="$bin:$PATH"
    for program in sbin/nginx bin/caddy; do
        ! have "${program#*/}" || continue
        have apt-get || die "please install: ${program#*/}"
        packages=$(mktemp -d)
        as_root apt-get update -qq
        (cd "$packages" && apt-get download -qq -o APT::Sandbox::User=root "${program#*/}")
        mkdir -p "$bin"
        dpkg-deb --fsys-tarfile "$packages"/*.deb | tar -x -C "$bin" --strip-components=3 "./usr/$program"
        rm -r "$packages"
    done
}

# Debian has no package of the version in .python-version, so the pinned packages also run on Debian 12's Python 3.11.
setup_python3() { python3 -c 'import ensurepip' 2>/dev/null || install_packages "python3 python3-venv"; }

# The peer of `bench matching`. Its last stable release has no build for Python 3.15.
setup_or_tools() {
    local venv=$root/target/tools/or-tools
    export PATH="$venv/bin:$PATH"
    ! python3 -c 'import ortools' 2>/dev/null || return 0
    setup_python3
    say "installing OR-tools to target/tools"
    python3 -m venv "$venv"
    "$venv/bin/pip" install --quiet --disable-pip-version-check ortools==10.0.0rc1
}

# Installs the Python packages of the folder $1, whose versions are in its requirements.txt, in the virtual environment $2.
setup_venv() {
    local lock=$1/requirements.txt venv=$2 sum
    setup_python3
    sum=$(sum_of "$lock")
    ! is_made "$venv" "$sum" || return 0
    say "installing the Python packages of $1"
    rm -rf "$venv"
    python3 -m venv "$venv"
    "$venv/bin/pip" install --quiet --no-compile --disable-pip-version-check --require-hashes --requirement "$lock"
    echo "$sum" >"$venv/made-of"
}

# The schema of pain.001, for payment's tests.
setup_pain001() { setup_venv services/payment/tests/pain001 "$root/target/tools/pain001"; }

# A property-based client and a validator of OpenAPI, for the gateway's tests.
setup_openapi() { setup_venv services/gateway/tests/openapi "$root/target/tools/openapi"; }

# Installs a Rust tool from conda-forge, as try_download does, or else compiles it without optimisation. Arguments: name, version,
# and options of `cargo install`.
setup_rust_tool() {
    local name=$1 version=$2 home=$root/target/tools/$1
    shift 2
    export PATH="$home/bin:$PATH"
    [[ $("$name" --version 2>/dev/null) != *"$version" ]] && ! is_made "$home" "$version" || return 0
    say "installing $name $version to target/tools"
    rm -rf "$home"
    have micromamba && micromamba create --quiet --yes --prefix "$home" --channel conda-forge "$name<=$version" >&2 ||
        CARGO_PROFILE_DEV_DEBUG=false cargo install --locked --quiet --debug --root "$home" "$name" --version "$version" "$@"
    echo "$version" >"$home/made-of"
    hash -r
}
