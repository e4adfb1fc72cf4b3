# shellcheck shell=bash
# A Docker engine that can lose its power, for fleet-test and readme-test. It has its own processes, network and /run, which end with it; only its
# data stays. Needs the variables `work` and `cache`.

export DOCKER_HOST=unix://$work/docker.sock
ENGINE_START_S=60

power_on() {
    mkdir -p "$cache/docker"
    # Bash stays the first process, because that one must reap the others.
    # shellcheck disable=SC2016,SC2086
    unshare --net --mount --pid --fork --kill-child --mount-proc bash -c 'ip link set lo up; mount -t tmpfs tmpfs /run; dockerd "$@"; exit' - \
        --data-root "$cache/docker" --host "$DOCKER_HOST" --log-level warn ${HEXCAB_DOCKERD_OPTIONS:-} >>"$work/dockerd.log" 2>&1 &
    engine=$!
    local deadline=$((SECONDS + ENGINE_START_S))
    until docker info >/dev/null 2>&1; do
        if ! kill -0 "$engine" 2>/dev/null || [ "$SECONDS" -gt "$deadline" ]; then
            tail -n 20 "$work/dockerd.log" >&2
            return 1
        fi
        sleep 0.5
    done
}

# The kernel kills every process of a namespace with its first one, and unshare ends after that.
power_off() {
    [ -n "${engine:-}" ] || return 0
    # shellcheck disable=SC2046
    kill -9 $(cat "/proc/$engine/task/$engine/children" 2>/dev/null) 2>/dev/null || kill -9 "$engine" 2>/dev/null || true
    wait "$engine" 2>/dev/null || true
    engine=
}

# Runs a command in the engine's network, where its published ports are.
on_engine() { nsenter "--net=/proc/$engine/ns/net" "$@"; }
