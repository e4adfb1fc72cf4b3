# shellcheck shell=bash disable=SC2154
# Makes container images without Docker, and loads them on every node of the test cluster. Needs cluster.sh.

# Loads images that share one layer. Arguments: the folder with its files, the entrypoint as a JSON array, and pairs of
# IMAGE=BINARY, where BINARY is the program that /service stands for.
load_images() {
    local files=$1 entrypoint=$2 archive=$state/archive pair node layer manifests=()
    shift 2
    mkdir "$archive"
    tar -C "$files" --owner 0 --group 0 --mode u=rwX,go=rX -cf "$archive/layer.tar" .
    layer=$(openssl dgst -sha256 -r "$archive/layer.tar")
    for pair in "$@"; do
        cat >"$archive/${#manifests[@]}.json" <<JSON
{ "os": "linux", "architecture": "$(dpkg --print-architecture)",
  "config": { "Entrypoint": $entrypoint, "Env": ["IMAGE_BINARY=${pair#*=}"] },
  "rootfs": { "type": "layers", "diff_ids": ["sha256:${layer%% *}"] } }
JSON
        manifests+=("{ \"Config\": \"${#manifests[@]}.json\", \"RepoTags\": [\"${pair%=*}\"], \"Layers\": [\"layer.tar\"] }")
    done
    jq --slurp . <<<"${manifests[*]}" >"$archive/manifest.json"
    for node in "${NODES[@]}"; do
        tar -C "$archive" -c . | containers "$node" images import - >/dev/null
    done
    rm -r "$archive" "$files"
}

# The first container of every pod, which only holds its namespaces.
load_pause_image() {
    mkdir "$state/pause"
    cp /bin/busybox "$state/pause"
    load_images "$state/pause" '["/busybox", "sleep", "infinity"]' hexcab/pause:1=
}

# The images of hexcab, with the files of a release's images and the libraries that the binary $1 is linked to.
load_service_images() {
    local context=$state/context version library pair images=()
    # shellcheck source=../images/images.sh
    . "$infra/images/images.sh"
    version=$(sed -n 's/^HEXCAB_VERSION=//p' "$infra/.env")
    strip -o "$state/stripped" "$1"
    prepare_context "$context" "$state/stripped" "$infra/../LICENSE"
    for library in $(ldd "$1" | grep -o '/[^ ]*'); do
        cp -L --parents "$library" "$context/out/root"
    done
    for pair in "${HEXCAB_IMAGES[@]}"; do
        images+=("hexcab/${pair%:*}:$version=${pair#*:}")
    done
    load_images "$context/out/root" '["/service"]' "${images[@]}"
    rm -r "$context" "$state/stripped"
}
