# shellcheck shell=bash
# Builds and tests the packages.

# Installs Rust's standard library, a C compiler, OpenSSL and zlib for the architecture $1, which is not this machine's.
setup_cross() {
    local arch=$1 gnu target otherwise="Run ./dev package on a machine with $1 instead"
    gnu=$(dpkg-architecture -a"$arch" -qDEB_HOST_GNU_TYPE 2>/dev/null)
    target=${gnu/-linux/-unknown-linux}
    [ -d "$(rustc --print target-libdir --target "$target")" ] || rustup target add "$target" ||
        die "rustup cannot install Rust's library for $target. $otherwise"
    ! have "$gnu-g++" || [ ! -e "/usr/lib/$gnu/libssl.so" ] || [ ! -e "/usr/lib/$gnu/libz.so" ] || return 0
    # Ubuntu has other servers for arm64. With the architecture added, every `apt update` would fail.
    grep -qx ID=debian /etc/os-release ||
        die "please install crossbuild-essential-$arch, libssl-dev:$arch and zlib1g-dev:$arch. $otherwise, if this system has none"
    as_root dpkg --add-architecture "$arch"
    install_packages "crossbuild-essential-$arch libssl-dev:$arch zlib1g-dev:$arch"
}

package() {
    local arch binary=""
    have dpkg || die "packages can be made only on Debian or Ubuntu"
    arch=$(dpkg --print-architecture)
    while [ $# -gt 0 ]; do
        case $1 in
            --arch)   arch=${2:-}; [[ $arch =~ ^(amd64|arm64)$ ]] || die "--arch needs amd64 or arm64"; shift ;;
            --binary) [ -f "${2:-}" ] || die "--binary needs the file of a built hexcab"; binary=$2; shift ;;
            --fast)   export HEXCAB_PACKAGE_FAST=1 ;;
            *)        die "unknown option of package: $1 (./dev help lists the options)" ;;
        esac
        shift
    done
    git rev-parse --verify --quiet HEAD >/dev/null || die "packages get their version from git: run this command in a clone"
    setup
    have dpkg-shlibdeps || install_packages dpkg-dev
    [ "$arch" = "$(dpkg --print-architecture)" ] || setup_cross "$arch"
    if [ -n "$binary" ]; then setup_web; else build_web; build_manual; fi
    have unzip || install_packages unzip
    setup_local kafka
    exec infra/package/build "$arch" "$cache/$(sed -n '1s/^# //p' infra/local/kafka/jars.sha256)" "$binary"
}

package_test() {
    local option options=() installed=$root/target/tools/cargo-install
    { [ -x /usr/sbin/debootstrap ] && [ -x /usr/sbin/mkfs.ext4 ] && have pgrep; } || install_packages "debootstrap e2fsprogs procps"
    for option in "$@"; do
        if [ "$option" = --cargo-install ]; then
            setup
            cargo install --locked --force --git "file://$root" --rev "$(git rev-parse HEAD)" --root "$installed" hexcab
            options+=(--program "$installed/bin/hexcab")
        else
            options+=("$option")
        fi
    done
    as_root infra/package/test/run "${options[@]}"
}
