//! Carries withdrawals over from the data that a restore replaces, and resumes the access that this
//! data still has.
//!
//! Invariants: nothing new is granted, because the restore may be undoing a break-in. So what was
//! changed since the backup, such as a role or a bank account, counts as withdrawn. Whatever fails
//! here leaves its database paused.

use std::collections::{BTreeSet, HashSet};

use anyhow::{Context as _, ensure};
use futures::{StreamExt as _, TryStreamExt as _};
use hexcab_verify::has_table;
use sqlx::{AssertSqlSafe, Connection as _, PgConnection};
use uuid::Uuid;

use super::paused;
use crate::backup::server::Server;

const COPY_BATCH_ROWS: usize = 5_000;

/// Something that gives access. It was withdrawn if the former data lacks its id with its detail.
struct Grant {
    database: &'static str,
    table: &'static str,
    /// The id, the detail, and the line that tells the owner about the withdrawal.
    rows: &'static str,
    /// `$1` is the id and `$2` the detail.
    withdraw: &'static str,
}

const GRANTS: [Grant; 12] = [
    Grant {
        database: "identity",
        table: "operators",
        rows: "SELECT account_id, concat_ws('/', coalesce(to_jsonb(a) ->> 'operator_role', 'ADMINISTRATOR'), to_jsonb(a) ->> 'fleet', link_id),
                   'operator ' || email || ' is removed; invite them again if only their role or password had changed'
               FROM operators JOIN accounts a USING (account_id)",
        withdraw: "DELETE FROM operators WHERE account_id = $1",
    },
    Grant {
        database: "identity",
        table: "passkeys",
        rows: "SELECT passkey_id, '', 'a passkey of ' || email || ' is removed' FROM passkeys JOIN accounts USING (account_id)",
        withdraw: "DELETE FROM passkeys WHERE passkey_id = $1",
    },
    Grant {
        database: "identity",
        table: "recovery_codes",
        rows: "SELECT account_id, encode(code_hash, 'hex'), 'used or replaced recovery codes of ' || email || ' are removed'
               FROM recovery_codes JOIN accounts USING (account_id) WHERE session_id IS NULL",
        withdraw: "DELETE FROM recovery_codes WHERE account_id = $1 AND code_hash = decode($2, 'hex')",
    },
    Grant {
        database: "identity",
        table: "api_keys",
        rows: "SELECT key_id, '', format('API key \"%s\" is revoked', title) FROM api_keys WHERE end_time IS NULL",
        withdraw: "UPDATE api_keys SET end_time = now() WHERE key_id = $1",
    },
    Grant {
        database: "identity",
        table: "api_keys",
        rows: "SELECT key_id, customer, format('API key \"%s\" cannot bill customer %s', title, customer)
               FROM api_keys k, jsonb_array_elements_text(to_jsonb(k) -> 'customers') AS customer WHERE end_time IS NULL",
        withdraw: "UPDATE api_keys SET customers = array_remove(customers, $2::uuid) WHERE key_id = $1",
    },
    Grant {
        database: "identity",
        table: "position_keys",
        rows: "SELECT key_id, '', format('a position key of driver %s is revoked', account_id) FROM position_keys WHERE end_time IS NULL",
        withdraw: "UPDATE position_keys SET end_time = now() WHERE key_id = $1",
    },
    Grant {
        database: "identity",
        table: "customer_desks",
        rows: "SELECT desk_id, '', format('desk \"%s\" is removed', title) FROM customer_desks",
        withdraw: "DELETE FROM customer_desks WHERE desk_id = $1",
    },
    Grant {
        database: "identity",
        table: "vouchers",
        rows: "SELECT voucher_id, '', format('voucher \"%s\" is revoked', title) FROM vouchers WHERE end_time IS NULL",
        withdraw: "UPDATE vouchers SET end_time = now() WHERE voucher_id = $1",
    },
    Grant {
        database: "identity",
        table: "customer_members",
        rows: "SELECT member_id, '', format('former members of \"%s\" are removed', title) FROM customer_members JOIN customers USING (customer_id)",
        withdraw: "DELETE FROM customer_members WHERE member_id = $1",
    },
    Grant {
        database: "identity",
        table: "customers",
        rows: "SELECT customer_id, '', format('customer \"%s\" is blocked', title) FROM customers WHERE NOT account @> '{\"is_blocked\": true}'",
        withdraw: "UPDATE customers SET version = version + 1, account = account || '{\"is_blocked\": true}' WHERE customer_id = $1",
    },
    Grant {
        database: "payment",
        table: "payout_accounts",
        rows: "SELECT id, '', format('the bank account of driver %s is removed; enter the new one', driver)
               FROM payout_accounts WHERE replaced_at IS NULL",
        withdraw: "UPDATE payout_accounts SET replaced_at = greatest(created_at, now()) WHERE id = $1",
    },
    Grant {
        database: "notification",
        table: "webhook_secrets",
        rows: "SELECT webhook_id, (SELECT count(*)::text FROM webhook_secrets s WHERE s.webhook_id = w.webhook_id),
                   format('webhook \"%s\" is ended; create it again if only its secret had changed', title)
               FROM webhooks w WHERE end_time IS NULL",
        withdraw: "WITH ended AS (UPDATE webhooks SET end_time = now() WHERE webhook_id = $1)
                   UPDATE deliveries SET state = 'FAILED', next_attempt_time = NULL WHERE webhook_id = $1 AND state = 'PENDING'",
    },
];

/// The newest rows of the backup, as database, table, their id, and whether the former data has the
/// id `$1`. Data that lacks one is older than the backup or of another installation, so it does not
/// know what was withdrawn since.
const LANDMARKS: [(&str, &str, &str, &str); 4] = [
    (
        "payment",
        "_sqlx_migrations",
        "SELECT min(installed_on)::text FROM _sqlx_migrations HAVING count(*) > 0",
        "SELECT min(installed_on) = $1::timestamptz FROM _sqlx_migrations",
    ),
    (
        "payment",
        "intents",
        "SELECT id::text FROM intents ORDER BY created_at DESC LIMIT 1",
        "SELECT EXISTS (SELECT FROM intents WHERE id = $1::uuid)",
    ),
    (
        "identity",
        "actions",
        "SELECT action_id::text FROM actions ORDER BY create_time DESC LIMIT 1",
        "SELECT EXISTS (SELECT FROM actions WHERE action_id = $1::uuid)",
    ),
    (
        "identity",
        "erasures",
        "SELECT account_id::text FROM accounts ORDER BY create_time DESC LIMIT 1",
        "SELECT EXISTS (SELECT FROM accounts WHERE account_id = $1::uuid) OR EXISTS (SELECT FROM erasures WHERE account_id = $1::uuid)",
    ),
];

/// What the restore has ended and the former data still has, as database, table, and the statement
/// that adds the rows in `$1`. Operators stay signed out, because they may have been removed above.
const SIGN_INS: [(&str, &str, &str); 2] = [
    (
        "identity",
        "sessions",
        "INSERT INTO sessions SELECT s.* FROM jsonb_populate_recordset(NULL::sessions, $1::jsonb) s
         JOIN accounts a USING (account_id) WHERE a.role <> 'OPERATOR' ON CONFLICT DO NOTHING",
    ),
    (
        "notification",
        "devices",
        "INSERT INTO devices SELECT d.* FROM jsonb_populate_recordset(NULL::devices, $1::jsonb) d
         JOIN logs USING (user_name) ON CONFLICT DO NOTHING",
    ),
];
/// Gateways would refuse the access tokens of these sessions.
const FORGET_ENDS: &str = "DELETE FROM access_changes c USING sessions s WHERE c.kind = 'SESSION_ENDED' AND c.id = s.session_id";
const BATCHES: &str =
    "SELECT coalesce(md5(string_agg(id || state, '' ORDER BY id)), '') FROM payouts";

/// The changes of accounts that identity repeats, in the columns of `restored_withdrawals`.
const ACCOUNT_CHANGES: [(&str, &str); 4] = [
    (
        "erasures",
        "SELECT account_id, 'ERASURE' AS kind, role, '' AS detail FROM erasures",
    ),
    (
        "earlier_phones",
        "SELECT account_id, 'PHONE' AS kind, role, e.phone AS detail FROM earlier_phones e JOIN accounts USING (account_id)",
    ),
    (
        "drivers",
        "SELECT account_id, 'SUSPENSION' AS kind, 'DRIVER' AS role, suspension_reason AS detail, decided_by AS operator_id
         FROM drivers WHERE state = 'SUSPENDED'",
    ),
    // Identity has not started since the restore before this one.
    ("restored_withdrawals", "TABLE restored_withdrawals"),
];
/// The backup can be older than the migration with this table.
const CREATE_WITHDRAWALS: &str =
    "CREATE TABLE IF NOT EXISTS restored_withdrawals (account_id uuid NOT NULL, kind text NOT NULL,
    role text NOT NULL, detail text NOT NULL, operator_id uuid, PRIMARY KEY (account_id, kind))";
const ADD_WITHDRAWALS: &str = "INSERT INTO restored_withdrawals
    SELECT * FROM jsonb_populate_recordset(NULL::restored_withdrawals, $1::jsonb) w
    WHERE CASE kind
        WHEN 'ERASURE' THEN NOT EXISTS (SELECT FROM erasures e WHERE e.account_id = w.account_id)
        WHEN 'PHONE' THEN EXISTS (SELECT FROM accounts a WHERE a.account_id = w.account_id AND a.phone = w.detail)
        WHEN 'SUSPENSION' THEN EXISTS (SELECT FROM drivers d WHERE d.account_id = w.account_id AND d.state <> 'SUSPENDED')
    END
    ON CONFLICT DO NOTHING";
const WITHDRAWALS: &str = "SELECT lower(role) || ' ' || account_id || CASE kind
        WHEN 'ERASURE' THEN ' is erased'
        WHEN 'PHONE' THEN ' loses their former phone number; enter the new one'
        WHEN 'SUSPENSION' THEN ' is suspended'
    END FROM restored_withdrawals";

/// Returns the report for the owner. No service may run on either server.
pub async fn carry_over(former: &Server, restored: &Server) -> String {
    let mut withdrawn = BTreeSet::new();
    let result = carry_all(former, restored, &mut withdrawn).await;
    let mut report = match result {
        Ok(()) => "The former data was read, and the access that it still has keeps working. Operators are signed out.\n".to_owned(),
        Err(error) => unusable(&error),
    };
    if !withdrawn.is_empty() {
        report += "These were withdrawn or changed after the backup, so:\n";
        report.extend(withdrawn.iter().map(|line| format!("  {line}\n")));
    }
    report
}

/// The report about former data that cannot be read.
pub fn unusable(cause: &anyhow::Error) -> String {
    format!("The former data does not show all that was withdrawn after the backup: {cause:#}\n")
}

async fn carry_all(
    former: &Server,
    restored: &Server,
    withdrawn: &mut BTreeSet<String>,
) -> anyhow::Result<()> {
    let mut pairs = Vec::new();
    for database in paused::databases(restored).await? {
        let mut pair = Pair {
            database,
            former: former.connect(database).await?,
            restored: restored.connect(database).await?,
        };
        // These are records, not differences, so they also hold in data that is out of date.
        if database == "identity" {
            withdrawn.extend(pair.copy_account_changes().await?);
        }
        pairs.push(pair);
    }
    for pair in &mut pairs {
        pair.ensure_former_is_later().await?;
    }
    for mut pair in pairs {
        let database = pair.database;
        let carried = pair.withdraw_and_resume().await;
        withdrawn.extend(carried.with_context(|| format!("database {database}"))?);
        // A database cannot be renamed while it has a session.
        pair.restored.close().await?;
    }
    Ok(())
}

/// Sessions with the same database on both servers.
struct Pair {
    database: &'static str,
    former: PgConnection,
    restored: PgConnection,
}

impl Pair {
    async fn copy_account_changes(&mut self) -> anyhow::Result<Vec<String>> {
        if !has_table(&mut self.restored, "erasures").await? {
            return Ok(Vec::new());
        }
        sqlx::query(CREATE_WITHDRAWALS)
            .execute(&mut self.restored)
            .await?;
        for (table, rows) in ACCOUNT_CHANGES {
            if has_table(&mut self.former, table).await? {
                copy(&mut self.former, rows, &mut self.restored, ADD_WITHDRAWALS)
                    .await
                    .with_context(|| format!("cannot read its table {table}"))?;
            }
        }
        Ok(sqlx::query_scalar(WITHDRAWALS)
            .fetch_all(&mut self.restored)
            .await?)
    }

    async fn ensure_former_is_later(&mut self) -> anyhow::Result<()> {
        for (database, table, newest, is_known) in LANDMARKS {
            if database != self.database || !has_table(&mut self.restored, table).await? {
                continue;
            }
            let newest: Option<String> = sqlx::query_scalar(newest)
                .fetch_optional(&mut self.restored)
                .await?;
            let Some(newest) = newest else { continue };
            let is_known: bool = sqlx::query_scalar(is_known)
                .bind(newest)
                .fetch_one(&mut self.former)
                .await?;
            ensure!(
                is_known,
                "it is older than the backup, or of another installation"
            );
        }
        Ok(())
    }

    async fn withdraw_and_resume(&mut self) -> anyhow::Result<Vec<String>> {
        let former = &mut self.former;
        let mut restored = self.restored.begin().await?;
        let mut withdrawn = Vec::new();
        for grant in &GRANTS {
            if grant.database == self.database && has_table(&mut restored, grant.table).await? {
                withdrawn.extend(grant.carry_over(former, &mut restored).await?);
            }
        }
        for (database, table, add) in SIGN_INS {
            if database == self.database && has_table(&mut restored, table).await? {
                copy(former, &format!("TABLE {table}"), &mut restored, add).await?;
            }
        }
        if has_table(&mut restored, "access_changes").await? {
            sqlx::query(FORGET_ENDS).execute(&mut *restored).await?;
        }
        let unconfirmed = paused::list_in(former, self.database).await?;
        let mut kept: Vec<Uuid> = unconfirmed.iter().map(|one| one.id).collect();
        // The restored ledger owes again what later batches have paid.
        if has_table(&mut restored, "payouts").await?
            && batches(former).await? != batches(&mut restored).await?
        {
            kept.push(paused::PAYOUTS);
        }
        paused::resume_all_but(&mut restored, &kept).await?;
        restored.commit().await?;
        Ok(withdrawn)
    }
}

impl Grant {
    /// Returns a line about each withdrawal.
    async fn carry_over(
        &self,
        former: &mut PgConnection,
        restored: &mut PgConnection,
    ) -> anyhow::Result<Vec<String>> {
        let rows = || sqlx::query_as::<_, (Uuid, String, String)>(self.rows);
        let still_granted: HashSet<(Uuid, String)> = rows()
            .fetch(former)
            .map_ok(|(id, detail, _)| (id, detail))
            .try_collect()
            .await?;
        let mut lines = Vec::new();
        for (id, detail, line) in rows().fetch_all(&mut *restored).await? {
            if !still_granted.contains(&(id, detail.clone())) {
                sqlx::query(self.withdraw)
                    .bind(id)
                    .bind(detail)
                    .execute(&mut *restored)
                    .await
                    .with_context(|| format!("cannot change the restored {}", self.table))?;
                lines.push(line);
            }
        }
        Ok(lines)
    }
}

async fn batches(payment: &mut PgConnection) -> sqlx::Result<String> {
    sqlx::query_scalar(BATCHES).fetch_one(payment).await
}

/// Passes the `rows` of the former data to `add` as JSON, because its tables can have more columns.
async fn copy(
    former: &mut PgConnection,
    rows: &str,
    restored: &mut PgConnection,
    add: &'static str,
) -> sqlx::Result<()> {
    let query = format!("SELECT to_jsonb(r)::text FROM ({rows}) r");
    let mut batches = sqlx::query_scalar::<_, String>(AssertSqlSafe(query))
        .fetch(former)
        .chunks(COPY_BATCH_ROWS);
    while let Some(batch) = batches.next().await {
        let batch: Vec<String> = batch.into_iter().collect::<Result<_, _>>()?;
        sqlx::query(add)
            .bind(format!("[{}]", batch.join(",")))
            .execute(&mut *restored)
            .await?;
    }
    Ok(())
}
