# shellcheck shell=bash disable=SC2034
# Prepares a shell for a Compose trial with compose.ports.yaml, as `eval "$(hexcab env)"` does for a local city: `source trial.sh`
# in this folder. It also defines the command `hexcab`.

trial_dir=$PWD
trial() { (cd "$trial_dir" && docker compose "$@" </dev/null); }
hexcab() { trial exec -T sign-in /service "$@"; }

[[ $(trial port trip 7000 2>/dev/null) == 127.0.0.1:* ]] ||
    { echo "trial.sh: go to its folder, and start the cluster with -f compose.ports.yaml" >&2; return 1; }

# Tokens, and addresses inside the cluster, which the published ones replace.
eval "$(hexcab env)"
GATEWAY=http://$(trial port gateway 8080)
SIGN_IN=http://$(trial port sign-in 7000)
SANDBOX=http://$(trial port sandbox 7000)
BROKERS=$(trial port kafka 9094)
for trial_service in gateway location trip pricing payment dispatch identity notification; do
    printf -v "$(tr '[:lower:]' '[:upper:]' <<<"$trial_service")_GRPC" %s "$(trial port "$trial_service" 7000)"
done
