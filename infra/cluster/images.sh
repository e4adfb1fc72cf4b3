# shellcheck shell=bash disable=SC2154
# Makes container images without Docker, and loads them on every node of the test cluster. Needs cluster.sh.

# shellcheck source=../images/images.sh
. "$infra/images/images.sh"

# shellcheck disable=SC2034
PRESENT_TAG=$(sed -n 's/^HEXCAB_VERSION=//p' "$infra/.env")
# shellcheck disable=SC2034
EARLIER_TAG=earlier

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

# Copies the loader and the libraries of the binary $1 into the image's files in $2. An image has no ld.so.cache, so the libraries
# must be in a folder that the loader searches by default.
copy_libraries() {
    mkdir -p "$2/usr/lib"
    ldd "$1" | awk '$2 == "=>" { print $3 }' | xargs cp -L --target-directory "$2/usr/lib"
    ldd "$1" | awk '$1 ~ "^/" { print $1 }' | xargs cp -L --parents --target-directory "$2"
}

# Arguments: a binary, and pairs as for `load_images`. The images have the files of a release's images, and the libraries that the
# binary is linked to.
load_program_images() {
    local context=$state/context
    strip -o "$state/stripped" "$1"
    prepare_context "$context" "$state/stripped" "$infra/../LICENSE"
    copy_libraries "$1" "$context/out/root"
    load_images "$context/out/root" '["/service"]' "${@:2}"
    rm -r "$context" "$state/stripped"
}

# Arguments: the program hexcab, and the tag of its images.
load_service_images() {
    local pair images=()
    for pair in "${HEXCAB_IMAGES[@]}"; do
        images+=("hexcab/${pair%:*}:$2=${pair#*:}")
    done
    load_program_images "$1" "${images[@]}"
}
