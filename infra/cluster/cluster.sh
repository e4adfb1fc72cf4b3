# shellcheck shell=bash disable=SC2034
# The folders and addresses of the test cluster, and the functions with which the scripts of this folder reach it.

here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
infra=$(dirname "$here")
# It defines `cache` and `select_java`.
# shellcheck source=../dev/stores.sh
. "$infra/dev/stores.sh"

# Later versions refuse cgroup v1 by default.
KUBERNETES=1.34
programs=$cache/kubernetes-programs-$KUBERNETES
# Everything else of the cluster. `cluster down` deletes it.
state=/tmp/hexcab-cluster
logs=$state/log

# The control plane, the stores and the riders are in the network 10.251.0.0/24. Node N has the address 10.251.0.1N there, and its
# pods are in 10.251.N.0/24.
CONTROL=10.251.0.1
NODES=(node-1 node-2)
SERVICE_NETWORK=10.252.0.0/24

# The limit of every wait. It is generous, because the machine may be busy.
WAIT_S=420

export PATH=$programs/bin:$PATH:/usr/sbin:/sbin KUBECONFIG=$state/kube/super-admin.conf

say() { printf '\033[1m==>\033[0m %s\n' "$*" >&2; }
die() { printf '\033[1;31merror:\033[0m %s\n' "$*" >&2; exit 1; }

# Repeats a command until it succeeds. Arguments: the condition in words, and the command.
eventually() {
    local condition=$1 deadline=$((SECONDS + WAIT_S)) output
    shift
    until output=$("$@" 2>&1); do
        [ "$SECONDS" -lt "$deadline" ] || die "not true after $WAIT_S s: $condition${output:+$'\n'}$output"
        sleep 2
    done
}

# The number in the file may belong to another process if the cluster was killed.
is_running() { [ -e "$state/pid" ] && grep -qzFx "KUBECONFIG=$KUBECONFIG" "/proc/$(<"$state/pid")/environ" 2>/dev/null; }

# Runs a command in the cluster's network and with its DNS. What the command leaves running ends with the cluster.
inside() {
    is_running || die "no cluster is running"
    # shellcheck disable=SC2016
    nsenter --target "$(<"$state/pid")" --net --pid \
        unshare --mount-proc sh -c 'mount --bind "$0" /etc/resolv.conf && exec "$@"' "$state/resolv.conf" "$@"
}

# Starts a process beside the pods. Arguments: a name for `send_signal` and for its log, and the command.
start_process() {
    local name=$1
    shift
    # shellcheck disable=SC2016
    inside sh -c 'setsid "$@" & echo $! >"$0"' "$state/$name.pid" "$@" </dev/null >>"$logs/$name.log" 2>&1
}

# Arguments: the signal, and the name of a process.
send_signal() { inside bash -c "kill -$1 $(<"$state/$2.pid")"; }
has_ended() { ! send_signal 0 "$1" 2>/dev/null; }

accepts_connections() { inside bash -c "exec 3<>/dev/tcp/${1/://}"; }

kubectl() { inside kubectl "$@"; }

# Runs containerd's client for a node. Arguments: the node, and those of ctr.
containers() { ctr --address "$state/$1/containerd.sock" --namespace k8s.io "${@:2}"; }

# The folder in the cache with the jars of kafka or cassandra.
jars() { echo "$cache/$(sed -n '1s/^# //p' "$infra/local/$1/jars.sha256")"; }
