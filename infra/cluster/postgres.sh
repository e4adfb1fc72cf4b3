# shellcheck shell=bash disable=SC2154
# PostgreSQL beside the test cluster: a primary and a synchronous standby, with TLS. One name in DNS points to the primary. Needs
# cluster.sh.

POSTGRES=postgres.test:5432
declare -A POSTGRES_ADDRESSES=([primary]=10.251.0.2 [standby]=10.251.0.3)
export PGPASSWORD=hexcab
postgres_home=$state/postgres
postgres_programs=$(printf '%s\n' /usr/lib/postgresql/*/bin | sort --version-sort | tail -n 1)

as_postgres() { (cd / && inside runuser -u postgres -- "$postgres_programs/$1" "${@:2}"); }

# Runs the statements of the standard input in this database, on the server that the name points to.
sql() { inside "$postgres_programs/psql" -XqAt --set ON_ERROR_STOP=1 "postgres://hexcab@$POSTGRES/$1?connect_timeout=30"; }

# Arguments: the database, and a query that returns a boolean.
is_true() { [ "$(sql "$1" <<<"$2")" = t ]; }

name_postgres() {
    echo "${POSTGRES_ADDRESSES[$1]} ${POSTGRES%:*}" >"$state/hosts.new"
    mv "$state/hosts.new" "$state/hosts"
}

# Arguments: primary or standby, and more options of the server.
start_postgres_server() {
    local address=${POSTGRES_ADDRESSES[$1]}
    inside ip address add "$address/24" dev lan
    install -o postgres -m 644 /dev/null "$logs/postgres-$1.log"
    as_postgres pg_ctl start --silent --timeout "$WAIT_S" --pgdata "$postgres_home/$1" --log "$logs/postgres-$1.log" \
        --options "-c listen_addresses=$address ${2:-}" </dev/null || die "PostgreSQL's $1 does not start"
}

start_postgres() {
    local data=$postgres_home/primary
    install -d -o postgres "$postgres_home"
    install -o postgres -m 600 <(echo "$PGPASSWORD") "$postgres_home/password"
    as_postgres initdb --pgdata "$data" --username hexcab --pwfile "$postgres_home/password" --auth scram-sha-256 \
        --encoding UTF8 --locale C.UTF-8 --no-sync >/dev/null
    openssl req -x509 -newkey rsa:2048 -nodes -subj "/CN=${POSTGRES%:*}" -keyout "$data/server.key" -out "$data/server.crt" \
        2>"$logs/openssl.log"
    chown postgres "$data"/server.{key,crt}
    printf 'hostssl %s all all scram-sha-256\n' all replication >"$data/pg_hba.conf"
    # No disk loses its power in this test, so nothing needs fsync.
    printf '%s\n' "ssl = on" "fsync = off" "max_connections = 300" "max_pred_locks_per_transaction = 640" \
        "unix_socket_directories = ''" >>"$data/postgresql.conf"
    start_postgres_server primary "-c synchronous_standby_names=walreceiver"
    as_postgres pg_basebackup --host "${POSTGRES_ADDRESSES[primary]}" --username hexcab --pgdata "$postgres_home/standby" \
        --write-recovery-conf --checkpoint fast --no-sync
    start_postgres_server standby
    name_postgres primary
    eventually "PostgreSQL has a synchronous standby" is_true postgres "SELECT sync_state = 'sync' FROM pg_stat_replication"
    sql postgres <"$infra/postgres/databases.sql"
}

# Ends the primary without a shutdown, promotes the standby, and changes the name.
fail_over_postgres() {
    as_postgres pg_ctl stop --silent --mode immediate --timeout "$WAIT_S" --pgdata "$postgres_home/primary"
    as_postgres pg_ctl promote --silent --timeout "$WAIT_S" --pgdata "$postgres_home/standby"
    name_postgres standby
    eventually "the name of PostgreSQL points to the former standby, which accepts changes" is_true postgres \
        "SELECT inet_server_addr() = '${POSTGRES_ADDRESSES[standby]}' AND NOT pg_is_in_recovery()"
}
