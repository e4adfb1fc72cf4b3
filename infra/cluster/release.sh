# shellcheck shell=bash disable=SC2154
# Installs the chart in the test cluster, and writes the city.json with which commands and scenarios find it. Needs cluster.sh,
# the scripts of the stores, and the variables `hexcab` and `earlier`.

SIGN_IN=$CONTROL:7900
GATEWAY=city-gateway:8080
# Browsers give positions and secure cookies only to HTTPS and to loopback, so scenarios reach these Services there.
LOCAL_GATEWAY=http://127.0.0.1:8080
LOCAL_SANDBOX=http://127.0.0.1:7080

# Creates a claim for a folder that both nodes have.
create_claim() {
    kubectl create --filename - >/dev/null <<YAML
apiVersion: v1
kind: PersistentVolume
metadata: { name: $1 }
spec: { accessModes: [ReadWriteMany], capacity: { storage: 1Gi }, hostPath: { path: $state/$1 } }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: $1 }
spec: { accessModes: [ReadWriteMany], resources: { requests: { storage: 1Gi } }, volumeName: $1 }
YAML
}

create_volumes() {
    cp -r "${earlier:-$infra/..}/infra/cities" "$state/cities"
    "$infra/check/test-rules" "$state/cities/sf/city.toml"
    # The gateway's user must be able to change prices.
    chown -R 65532 "$state/cities"
    install -d -o 65532 "$state/recording"
    create_claim cities
    create_claim recording
}

create_secrets() {
    "$hexcab" cluster keys --dir "$state/keys" >"$logs/keys.log" 2>&1
    kubectl create secret generic hexcab-keys --from-file "$state/keys" >/dev/null
    kubectl create secret generic hexcab-postgres --from-literal "password=$PGPASSWORD" >/dev/null
}

write_values() {
    local clock="HEXCAB_CLOCK: \"$1\""
    # On a busy machine, a debug build needs more than the usual second for TLS and the password of a new connection.
    local database='HEXCAB_POSTGRES__ACQUIRE_TIMEOUT_MS: "10000", HEXCAB_POSTGRES__STATEMENT_TIMEOUT_MS: "10000"'
    # Frequent counts of the drivers would keep the stores busy. With the fast clock, the usual delay between replicas would be 16 s.
    local positions='HEXCAB_SUPPLY_INTERVAL_MS: "60000", HEXCAB_STORE__FLUSH_MS: "250", HEXCAB_STORE__REFRESH_MS: "250"'
    local layout=log
    # An upgrade keeps the layout of the earlier release, and replaces the shared token that its chart may have.
    [ -z "$earlier" ] || layout=cells
    cat >"$state/values.yaml" <<YAML
trial: true
keysSecret: hexcab-keys
postgres: { address: "$(postgres_address default)", passwordSecret: { name: hexcab-postgres } }
kafka: { brokers: "$BROKERS" }
store: { nodes: "$CASSANDRA", layout: $layout, replication: "{'class': 'SimpleStrategy', 'replication_factor': 1}" }
cities: { claim: cities }
recording: { claim: recording }
# Simulated people read their codes at the sign-in endpoint. All of them have one address.
signIn: { sender: log_and_webhook, url: "http://$SIGN_IN/v1/codes" }
notification: { publicUrl: "$LOCAL_GATEWAY" }
sandboxUrl: $LOCAL_SANDBOX
# All pods must fit on one node of a small machine.
defaults: { resources: { requests: { cpu: 10m } } }
services:
  identity: { env: { $database, HEXCAB_CODES__PER_ADDRESS_PER_HOUR: "10000" } }
$(printf "  %s: { env: { $clock, $database } }\n" trip pricing payment notification)
$(printf "  %s: { env: { $clock } }\n" dispatch gateway)
  location: { env: { $clock, $positions, HEXCAB_STORE__COUNT_REFRESH_MS: "10000" } }
YAML
}

write_city_file() {
    jq --arg clock "$1" --arg gateway "$LOCAL_GATEWAY" --arg sandbox "$LOCAL_SANDBOX" --arg sign_in "http://$SIGN_IN" \
        --arg postgres "postgres://hexcab:$PGPASSWORD@$(postgres_address default)/" --arg brokers "$BROKERS" \
        --arg token "$state/keys/service-token" '
        . + { $clock, $gateway, $sign_in, $postgres, $brokers, gateway_grpc: "http://city-gateway:7000", service_token_file: $token }
        | .services |= with_entries(.value.grpc = "http://city-\(.key):7000")
        | .services.sandbox.grpc = $sandbox' "$infra/tools/kubernetes/city.json" >"$state/city.json"
}

# Arguments: install or upgrade, and more options. $CHART replaces the chart of this checkout.
run_helm() {
    inside helm "$1" city "${CHART:-$infra/helm}" --values "$state/values.yaml" --timeout "${WAIT_S}s" "${@:2}" >>"$logs/helm.log" ||
        die "helm cannot $1 the chart"
}

install_release() {
    local clock
    clock=$(date +%s%3N),1212192000000,10 # Friday 2008-05-30 17:00 in San Francisco, at ten times the speed
    create_volumes
    create_secrets
    write_values "$clock"
    write_city_file "$clock"
    start_process sign-in "$hexcab" cluster sign-in --listen "$SIGN_IN" --key "$state/keys/user-private.pem"
    start_process local-gateway socat "TCP-LISTEN:${LOCAL_GATEWAY##*:},bind=127.0.0.1,fork,nodelay,backlog=128" "TCP:$GATEWAY,nodelay"
    start_process local-sandbox socat "TCP-LISTEN:${LOCAL_SANDBOX##*:},bind=127.0.0.1,fork,nodelay" TCP:city-sandbox:7000,nodelay
    kubectl label namespace default pod-security.kubernetes.io/enforce=restricted >/dev/null
    if [ -n "$earlier" ]; then
        CHART=$earlier/infra/helm run_helm install --set "image.tag=$EARLIER_TAG"
    else
        run_helm install
    fi
    wait_for_replicas
}

# The names of the cells that the step `cells` has added.
named_cells() { [ ! -e "$state/cells.json" ] || jq -r '.cells | keys[]' "$state/cells.json"; }

# Prints the component of each pod that must run. The sandbox stands for the payment processor, and has one replica.
expected_pods() {
    local cell
    printf '%s\n' {dispatch,gateway,identity,location,notification,payment,pricing,trip}{,} sandbox
    for cell in $(named_cells); do
        printf '%s\n' "$cell"-{dispatch,gateway,location,notification,payment,pricing,sandbox,trip}
    done
}

has_all_replicas() {
    local ready
    ready=$(kubectl get pods --output json | jq -r '.items[]
        | select(.metadata.deletionTimestamp == null and any(.status.conditions[]?; .type == "Ready" and .status == "True"))
        | .metadata.labels["app.kubernetes.io/component"]' | sort)
    diff <(expected_pods | sort) <(echo "$ready")
}

wait_for_replicas() { eventually "all replicas are ready" has_all_replicas; }
