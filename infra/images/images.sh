# shellcheck shell=bash
# Functions that make the images of hexcab from one binary, for `build` in this folder and for infra/offline/images.

# Each image and the program that its /service stands for. compose.images.yaml has the same pairs; a test compares them.
HEXCAB_IMAGES=(
    cli:hexcab
    dispatch:hexcab-dispatch
    gateway:hexcab-gateway
    identity:hexcab-identity
    location:hexcab-location
    notification:hexcab-notification
    payment:hexcab-payment
    pricing:hexcab-pricing
    sandbox:hexcab-payment-sandbox
    simulator:hexcab-simulator
    tools:hexcab
    trip:hexcab-trip
)

# Prints the base of an image. Backups need PostgreSQL's programs.
base_of() { if [ "$1" = tools ]; then echo "$POSTGRES_IMAGE"; else echo "$BASE_IMAGE"; fi; }

# Fills a folder for the Dockerfile. Arguments: the folder, the binary, and files with licence texts.
prepare_context() {
    local folder=$1 binary=$2 root=$1/out/root
    shift 2
    mkdir -p "$folder/out/volume" "$root/etc/ssl/certs" "$root/usr/share/doc/hexcab"
    mkdir -p "$folder"/out/shares/{dispatch,gateway,identity,location,notification,payment,pricing,sandbox,trip}
    cp "$(dirname "${BASH_SOURCE[0]}")/Dockerfile" "$folder"
    cp "$binary" "$root/service"
    cp -L /etc/ssl/certs/ca-certificates.crt "$root/etc/ssl/certs/"
    cp -r "$@" "$root/usr/share/doc/hexcab/"
    chmod -R u=rwX,go=rX "$folder/out"
    find "$folder/out" -exec touch --no-dereference --date="@${SOURCE_DATE_EPOCH:-0}" {} +
}
