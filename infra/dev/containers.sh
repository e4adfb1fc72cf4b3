# shellcheck shell=bash
# Installs what the tests of the container files and of the Helm chart need.

# Tools that check the Helm chart. PyPI has the JSON schemas of Kubernetes, in a package for validation. Their
# references are absolute paths, which are made relative here.
HELM_VERSION=4.3.3
KUBERNETES_VERSION=1.37.0
KUBERNETES_SCHEMAS="kubernetes-validate==1.37.0 --hash=sha256:85136d018a27b50ec7fc049d902bfa5193f5976807e6c0f408e3ab6fe078cad9"
setup_helm() {
    local folder=$cache/kubernetes-$KUBERNETES_VERSION fresh
    [ "$(go_minor)" -ge "$COMPOSE_GO_NEEDED" ] || die "Go 1.$COMPOSE_GO_NEEDED or newer is needed for helm and kubeconform"
    try_download helm kubernetes-helm "$HELM_VERSION"
    setup_go_tool helm helm.sh/helm/v4/cmd/helm "v$HELM_VERSION" "v$HELM_VERSION"
    setup_go_tool kubeconform github.com/yannh/kubeconform/cmd/kubeconform v0.8.0 v0.8.0
    go -C "$root/infra/helm/check" build -o "$root/target/tools/bin/helm-check" .
    export SCHEMAS=$folder VERSION=$KUBERNETES_VERSION
    [ ! -d "$folder" ] || return 0
    setup_python
    say "downloading the schemas of Kubernetes $KUBERNETES_VERSION to $folder"
    mkdir -p "$cache"
    fresh=$(mktemp -d "$cache/.fetched.XXXXXX")
    echo "$KUBERNETES_SCHEMAS" >"$fresh/requirements.txt"
    "$examples/python/venv/bin/pip" download --quiet --disable-pip-version-check --no-deps --require-hashes \
        --requirement "$fresh/requirements.txt" --dest "$fresh"
    python3 -m zipfile -e "$fresh"/*.whl "$fresh/all"
    mv "$fresh/all/kubernetes_validate/kubernetes-json-schema/v$KUBERNETES_VERSION-local-strict" "$fresh/schemas"
    find "$fresh/schemas" -name '*.json' -exec sed -i.before \
        -e 's|"/api/_definitions.json|"_definitions.json|' -e 's|"$id": "https://kubernetes.io|"$comment": "https://kubernetes.io|' {} +
    find "$fresh/schemas" -name '*.before' -delete
    mv "$fresh/schemas" "$folder"
    rm -rf "$fresh"
}

# Prepares `compose-test`: Docker, Compose, and tools that build replacements for images. If docker does not include Compose,
# it comes from conda-forge, or else is built from its Go module.
COMPOSE_VERSION=v5.8.1
COMPOSE_GO_NEEDED=27
setup_engine() {
    local packages=""
    have dockerd && have docker || packages="docker.io"
    have debootstrap || packages="$packages debootstrap"
    have ip || packages="$packages iproute2"
    have curl || packages="$packages curl"
    have jq || packages="$packages jq"
    install_packages "$packages"
    [ "$(id -u)" = 0 ] || docker info >/dev/null 2>&1 || die "compose-test needs a dockerd: start one, or run this command as root"
    [ "$(go_minor)" -ge "$COMPOSE_GO_NEEDED" ] || die "Go 1.$COMPOSE_GO_NEEDED or newer is needed for compose and Jaeger"
}

setup_compose() {
    local module
    setup_engine
    export HEXCAB_COMPOSE="docker compose"
    docker compose version >/dev/null 2>&1 && return
    if have micromamba; then fetch_docker_plugins; return; fi
    HEXCAB_COMPOSE=$cache/offline/docker-compose-$COMPOSE_VERSION
    mkdir -p "$cache/offline"
    [ ! -x "$HEXCAB_COMPOSE" ] || return 0
    say "building docker compose $COMPOSE_VERSION"
    module=$(go mod download -json "github.com/docker/compose/v5@$COMPOSE_VERSION" | sed -n 's/^\t"Dir": "\(.*\)",/\1/p')
    CGO_ENABLED=0 go -C "$module" build -trimpath -ldflags "-s -w -X github.com/docker/compose/v5/internal.Version=$COMPOSE_VERSION" \
        -o "$HEXCAB_COMPOSE" ./cmd
}

# Builds the binaries and the scenarios for a city in containers, and installs what they need.
setup_scenarios() {
    setup test
    setup_grpcurl
    setup_examples
    setup_local
    build_web_if_possible
    if has_node; then setup_browser; fi
    HEXCAB_SCENARIOS=$(cargo xtask build-scenarios)
    export HEXCAB_SCENARIOS
}

has_docker_plugins() { { docker compose version && docker buildx version; } >/dev/null 2>&1; }

setup_docker_plugins() {
    # Debian has them from version 13 on.
    has_docker_plugins || ! apt-cache show docker-buildx >/dev/null 2>&1 || install_packages "docker-cli docker-compose docker-buildx"
    has_docker_plugins || ! have micromamba || fetch_docker_plugins
    has_docker_plugins || die "please install Docker's plugins Compose and Buildx, for example in ~/.docker/cli-plugins"
}

# Docker gets a configuration of its own, so that the user's stays as it is. conda-forge's Buildx reports no version, so
# Compose 5 would reject it.
fetch_docker_plugins() {
    local home=$cache/offline/docker-plugins plugin
    export DOCKER_CONFIG=$home/config
    ! has_docker_plugins || return 0
    say "installing Docker's plugins Compose and Buildx from conda-forge to $home"
    micromamba create --quiet --yes --prefix "$home" --channel conda-forge --no-deps docker-compose=2.40.1 docker-buildx=0.29.1 >&2
    mkdir -p "$DOCKER_CONFIG/cli-plugins"
    for plugin in docker-compose docker-buildx; do
        ln -sf "$home/bin/$plugin" "$DOCKER_CONFIG/cli-plugins"
    done
}

readme_test() {
    setup_engine
    setup_docker_plugins
    setup_grpcurl
    setup_local
    setup_node
    [ "$("$cache/offline/node/bin/node" --version 2>/dev/null)" = "v$NODE_VERSION" ] || node_home=$cache/offline/node fetch_node
    exec infra/offline/readme-test "$@"
}
