# shellcheck shell=bash
# Checks this machine, installs Debian packages, and remembers what was built.

has_tool() { [ -x "$root/target/tools/bin/$1" ] || have "$1"; }

# Prints the Debian packages that are missing.
missing_packages() {
    { have cc && have c++ && have make; } || echo build-essential
    have pkg-config || echo pkg-config
    [ -e /usr/include/zlib.h ] || echo zlib1g-dev
    [ -e /usr/include/openssl/ssl.h ] || echo libssl-dev
    ls /usr/lib/postgresql/*/bin/initdb >/dev/null 2>&1 || have initdb || echo postgresql
    [ -e /etc/ssl/certs/ca-certificates.crt ] || echo ca-certificates
    [ "${1:-}" != test ] || have curl || echo curl
    [ "${1:-}" != test ] || have jq || echo jq
    [ "${1:-}" != test ] || have dpkg-shlibdeps || ! have apt-get || echo dpkg-dev
    # Without it, the test of a restore to a point in time is skipped.
    [ "${1:-}" != test ] || have pgbackrest || ! have apt-get || echo pgbackrest
    [ "${1:-}" != test ] || { has_tool grpcurl && has_tool stripe-mock && has_tool buf; } || have go || echo golang-go
}

is_at_least() { printf '%s\n' "$2" "$1" | sort --check=quiet --version-sort; }

check_rust() {
    local needed found
    have cargo || die "Rust is not installed: install rustup (https://rustup.rs), then run this command again"
    needed=$(sed -n 's/^rust-version = "\(.*\)"/\1/p' Cargo.toml)
    found=$(rustc --version | cut -d ' ' -f 2)
    is_at_least "$found" "$needed" || die "Rust $found is too old: install rustup (https://rustup.rs), which selects $needed"
}

# Migrations set client_connection_check_interval.
POSTGRES_NEEDED=14
check_postgres() {
    local program found=0
    for program in /usr/lib/postgresql/*/bin/initdb initdb; do
        have "$program" || continue
        found=$("$program" --version | cut -d ' ' -f 3)
        ! is_at_least "$found" "$POSTGRES_NEEDED" || return 0
    done
    die "PostgreSQL $found is too old: install $POSTGRES_NEEDED or newer (https://www.postgresql.org/download/linux/)"
}

setup() {
    check_rust
    local packages
    packages=$(missing_packages "${1:-}" | sort -u | tr '\n' ' ')
    install_packages "$packages"
    check_postgres
}

as_root() {
    if [ "$(id -u)" = 0 ]; then "$@"; return; fi
    have sudo || die "this command needs root: $*"
    sudo "$@"
}

# Installs these Debian packages, separated by spaces. Does nothing if there are none.
install_packages() {
    local packages=$1
    [ -n "${packages// /}" ] || return 0
    have apt-get || die "please install: $packages"
    [ "$(id -u)" = 0 ] || have sudo || die "there is no sudo; run this as root first: apt-get install ${packages% }"
    say "installing the Debian packages ${packages% } (no server is started)"
    # The postgresql package would create and start a cluster. hexcab uses its own private clusters.
    if [[ $packages == *postgresql* ]] && [ ! -e /etc/postgresql-common/createcluster.conf ]; then
        as_root mkdir -p /etc/postgresql-common
        echo "create_main_cluster = false" | as_root tee /etc/postgresql-common/createcluster.conf >/dev/null
    fi
    as_root env DEBIAN_FRONTEND=noninteractive apt-get update -qq
    # shellcheck disable=SC2086
    as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends $packages >/dev/null
}

# Prints the SHA-256 of files and of folders with their content.
sum() { sha256sum | cut -d ' ' -f 1; }
sum_of() { find "$@" -type f -print0 | LC_ALL=C sort -z | xargs -0 cat | sum; }

# Whether the folder $1 was built from sources with the checksum $2.
is_made() { [ "$(cat "$1/made-of" 2>/dev/null)" = "$2" ]; }
