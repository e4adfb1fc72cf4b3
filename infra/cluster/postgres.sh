# shellcheck shell=bash disable=SC2154
# PostgreSQL beside the test cluster. Each cell has a primary and a synchronous standby, with TLS, and a name in DNS that points to
# the primary. Needs cluster.sh.

declare -A POSTGRES_ADDRESSES=([default-primary]=10.251.0.2 [default-standby]=10.251.0.3 [north-primary]=10.251.0.4
    [north-standby]=10.251.0.5 [west-primary]=10.251.0.6 [west-standby]=10.251.0.7)
# The servers' certificates are self-signed.
export PGPASSWORD=hexcab PGSSLMODE=require
postgres_home=$state/postgres
postgres_programs=$(printf '%s\n' /usr/lib/postgresql/*/bin | sort --version-sort | tail -n 1)

as_postgres() { (cd / && inside runuser -u postgres -- "$postgres_programs/$1" "${@:2}"); }

# The host and port of a cell's server.
postgres_address() { echo "postgres-$1.test:5432"; }

# Runs the statements of the standard input in this database of the cell $CELL, or else of the cell without a name.
sql() {
    inside "$postgres_programs/psql" -XqAt --set ON_ERROR_STOP=1 \
        "postgres://hexcab@$(postgres_address "${CELL:-default}")/$1?connect_timeout=30"
}

# Arguments: the database, and a query that returns a boolean.
is_true() { [ "$(sql "$1" <<<"$2")" = t ]; }

# Arguments: the cell, and primary or standby.
name_postgres() {
    { sed "/ postgres-$1.test$/d" "$state/hosts"; echo "${POSTGRES_ADDRESSES[$1-$2]} postgres-$1.test"; } >"$state/hosts.new"
    mv "$state/hosts.new" "$state/hosts"
}

# Arguments: a key of POSTGRES_ADDRESSES, and more options of the server.
start_postgres_server() {
    local address=${POSTGRES_ADDRESSES[$1]}
    inside ip address add "$address/24" dev lan
    install -o postgres -m 644 /dev/null "$logs/postgres-$1.log"
    as_postgres pg_ctl start --silent --timeout "$WAIT_S" --pgdata "$postgres_home/$1" --log "$logs/postgres-$1.log" \
        --options "-c listen_addresses=$address ${2:-}" </dev/null || die "the PostgreSQL server $1 does not start"
}

# Starts the servers of this cell, and creates its databases.
start_postgres() {
    local CELL=$1 data=$postgres_home/$1-primary
    install -d -o postgres "$postgres_home"
    install -o postgres -m 600 <(echo "$PGPASSWORD") "$postgres_home/password"
    as_postgres initdb --pgdata "$data" --username hexcab --pwfile "$postgres_home/password" --auth scram-sha-256 \
        --encoding UTF8 --locale C.UTF-8 --no-sync >/dev/null
    openssl req -x509 -newkey rsa:2048 -nodes -subj "/CN=postgres-$CELL.test" -keyout "$data/server.key" -out "$data/server.crt" \
        2>"$logs/openssl.log"
    chown postgres "$data"/server.{key,crt}
    printf 'hostssl %s all all scram-sha-256\n' all replication >"$data/pg_hba.conf"
    # No disk loses its power in this test, so nothing needs fsync.
    printf '%s\n' "ssl = on" "fsync = off" "max_connections = 300" "max_pred_locks_per_transaction = 640" \
        "unix_socket_directories = ''" >>"$data/postgresql.conf"
    start_postgres_server "$CELL-primary" "-c synchronous_standby_names=walreceiver"
    as_postgres pg_basebackup --host "${POSTGRES_ADDRESSES[$CELL-primary]}" --username hexcab --pgdata "$postgres_home/$CELL-standby" \
        --write-recovery-conf --checkpoint fast --no-sync
    start_postgres_server "$CELL-standby"
    name_postgres "$CELL" primary
    eventually "PostgreSQL has a synchronous standby" is_true postgres "SELECT sync_state = 'sync' FROM pg_stat_replication"
    sql postgres <"$infra/postgres/databases.sql"
}

# Ends the primary of this cell without a shutdown.
stop_primary() { as_postgres pg_ctl stop --silent --mode immediate --timeout "$WAIT_S" --pgdata "$postgres_home/$1-primary"; }

# Promotes the standby of this cell, and gives it the name.
promote_standby() {
    local CELL=$1
    as_postgres pg_ctl promote --silent --timeout "$WAIT_S" --pgdata "$postgres_home/$CELL-standby"
    name_postgres "$CELL" standby
    eventually "the name of PostgreSQL points to the former standby, which accepts changes" is_true postgres \
        "SELECT inet_server_addr() = '${POSTGRES_ADDRESSES[$CELL-standby]}' AND NOT pg_is_in_recovery()"
}

fail_over_postgres() {
    stop_primary default
    promote_standby default
}
