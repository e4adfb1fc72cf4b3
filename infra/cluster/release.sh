# shellcheck shell=bash disable=SC2154
# Installs the chart in the test cluster, and writes the city.json with which commands find it. Needs cluster.sh, the
# scripts of the stores, and the variable `hexcab`.

SIGN_IN=$CONTROL:7900
GATEWAY=city-gateway:8080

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
    cp -r "$infra/cities" "$state/cities"
    # With the fast clock the usual 15 s to answer an offer would be 1.5 s.
    sed -i 's/^offer_ttl_s = 15$/offer_ttl_s = 60/' "$state/cities/sf/city.toml"
    grep -qx 'offer_ttl_s = 60' "$state/cities/sf/city.toml" || die "the rules of San Francisco have no line offer_ttl_s = 15"
    chmod -R a+rX "$state/cities"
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
    cat >"$state/values.yaml" <<YAML
keysSecret: hexcab-keys
postgres: { address: "$POSTGRES", passwordSecret: { name: hexcab-postgres } }
kafka: { brokers: "$BROKERS" }
store: { nodes: "$CASSANDRA", replication: "{'class': 'SimpleStrategy', 'replication_factor': 1}" }
cities: { claim: cities }
recording: { claim: recording }
# Simulated people read their codes at the sign-in endpoint. All of them have one address.
signIn: { sender: log_and_webhook, url: "http://$SIGN_IN/v1/codes" }
# All pods must fit on one node of a small machine.
defaults: { resources: { requests: { cpu: 10m } } }
services:
  identity: { env: { $database, HEXCAB_CODES__PER_ADDRESS_PER_HOUR: "10000" } }
$(printf "  %s: { env: { $clock, $database } }\n" trip pricing payment notification)
$(printf "  %s: { env: { $clock } }\n" location dispatch gateway)
YAML
}

write_city_file() {
    jq --arg clock "$1" --arg gateway "http://$GATEWAY" \
        --arg sign_in "http://$SIGN_IN" --arg postgres "postgres://hexcab:$PGPASSWORD@$POSTGRES/" --arg brokers "$BROKERS" \
        --arg token "$state/keys/service-token" '
        . + { $clock, $gateway, $sign_in, $postgres, $brokers, gateway_grpc: "http://city-gateway:7000", service_token_file: $token }
        | .services |= with_entries(.value.grpc = "http://city-\(.key):7000")' "$infra/tools/kubernetes/city.json" >"$state/city.json"
}

install_release() {
    local clock
    clock=$(date +%s%3N),1212192000000,10 # Friday 2008-05-30 17:00 in San Francisco, at ten times the speed
    create_volumes
    create_secrets
    write_values "$clock"
    write_city_file "$clock"
    start_process sign-in "$hexcab" cluster sign-in --listen "$SIGN_IN" --key "$state/keys/user-private.pem"
    kubectl label namespace default pod-security.kubernetes.io/enforce=restricted >/dev/null
    inside helm install city "$infra/helm" --values "$state/values.yaml" --timeout "${WAIT_S}s" >"$logs/helm.log" ||
        die "helm cannot install the chart"
    wait_for_replicas
}

# The sandbox stands for the payment processor, and has one replica.
has_all_replicas() {
    local expected ready
    expected=$(printf '%s\n' {dispatch,gateway,identity,location,notification,payment,pricing,trip}{,} sandbox | sort)
    ready=$(kubectl get pods --output json | jq -r '.items[]
        | select(.metadata.deletionTimestamp == null and any(.status.conditions[]?; .type == "Ready" and .status == "True"))
        | .metadata.labels["app.kubernetes.io/component"]' | sort)
    diff <(echo "$expected") <(echo "$ready")
}

wait_for_replicas() { eventually "every service has two ready replicas" has_all_replicas; }
