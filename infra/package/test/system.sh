# shellcheck shell=bash disable=SC2154
# Runs the throwaway system in the folder $system. Its processes, and its mounts except for one disk, are in namespaces of its
# own, so they end with its first process.

environment=(env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LANG=C.UTF-8 TERM=dumb
    DEBIAN_FRONTEND=noninteractive container=hexcab-test)
launcher="" cgroup=""

bootstrap() { quietly unshare --mount --pid --fork --kill-child /usr/sbin/debootstrap --variant=minbase "$1" "$system"; }

# Runs a command with this machine's network. No server may start here.
with_network() {
    cp --remove-destination /etc/resolv.conf /etc/hosts "$system/etc"
    unshare --mount --pid --fork --kill-child "$here/enter" "$system" "${environment[@]}" "$@"
}

# Makes a control group below that of this script.
make_cgroup() {
    local groups
    groups=$(findmnt --noheadings --first-only --types cgroup2 --output TARGET) &&
        cgroup=$(mktemp -d "$groups$(sed -n 's/^0:://p' /proc/self/cgroup)/hexcab-test.XXXXXX") &&
        chmod 755 "$cgroup"
}

# Starts the system without a network, so that it can use the ports 80 and 443. $1 is systemd or none.
power_on() {
    local first=(bash -c 'while :; do sleep 3600; done')
    if [ "$1" = systemd ]; then
        first=(/lib/systemd/systemd)
        make_cgroup || fail "systemd needs a control group, and none can be made here: add --no-systemd"
    fi
    (
        [ -z "$cgroup" ] || echo "$BASHPID" >"$cgroup/cgroup.procs"
        exec unshare --mount --pid --net --uts --ipc --cgroup --fork --kill-child "$here/enter" "$system" "${environment[@]}" "${first[@]}"
    ) </dev/null >>"$work/init.log" 2>&1 &
    launcher=$!
    eventually has_started
    kill -0 "$launcher" 2>/dev/null || fail "the system did not start: $(cat "$work/init.log")"
    inside /test/boot "$1"
}

first_process() { pgrep --parent "$launcher"; }
has_started() { ! kill -0 "$launcher" || [ -e "/proc/$(first_process)/root/test/boot" ]; }

inside() { nsenter --all --root --wd --target "$(first_process)" "${environment[@]}" "$@" </dev/null; }

# The kernel sends SIGKILL to all processes of a namespace when its first process ends.
power_off() {
    if [ -n "$launcher" ]; then
        kill -KILL "$(first_process)" 2>/dev/null || true
        wait "$launcher" 2>/dev/null || true
    fi
    [ -z "$cgroup" ] || find "$cgroup" -depth -type d -delete
    launcher="" cgroup=""
}

# The server's data is on a loop device, whose image has only what the kernel has written.
add_disk() {
    truncate --size 10G "$work/disk"
    mkfs.ext4 -q "$work/disk"
    mkdir -p "$system/var/lib/hexcab"
    mount -o loop "$work/disk" "$system/var/lib/hexcab"
    chmod 750 "$system/var/lib/hexcab"
}

remove_disk() { ! mountpoint -q "$system/var/lib/hexcab" || umount "$system/var/lib/hexcab"; }

lose_unwritten_data() {
    cp --sparse=always "$work/disk" "$work/written"
    remove_disk
    mv "$work/written" "$work/disk"
    mount -o loop "$work/disk" "$system/var/lib/hexcab"
}
