//! A restore brings no withdrawn access back. The databases have the services' real schemas.

use std::{path::PathBuf, process::Command};

use hexcab_cli::backup::{
    access::paused::{self, KINDS},
    manifest::Manifest,
    restore,
    server::Server,
    take::{self, Sources},
};
use hexcab_pg::embedded::{Durability, Options, Postgres};
use sqlx::{AssertSqlSafe, Connection as _};

const DATABASES: [&str; 3] = ["identity", "payment", "notification"];

struct Installation {
    postgres: Postgres,
    server: Server,
    backup: PathBuf,
    manifest: Manifest,
    _folder: tempfile::TempDir,
}

/// A script has statements for all databases, and then a section for each.
async fn run_script(server: &Server, script: &str) {
    let sections: Vec<&str> = script.split("\n\n-- ").collect();
    for (database, section) in DATABASES.into_iter().zip(&sections[1..]) {
        let statements = section.strip_prefix(database).unwrap();
        execute(server, database, format!("{}\n{statements}", sections[0])).await;
    }
}

async fn execute(server: &Server, database: &str, sql: String) {
    let mut connection = server.connect(database).await.unwrap();
    let statements = sqlx::raw_sql(AssertSqlSafe(sql));
    statements.execute(&mut connection).await.unwrap();
    connection.close().await.unwrap();
}

impl Installation {
    async fn with_withdrawals_after_its_backup() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let options = Options {
            durability: Durability::Test,
            ..Options::new(folder.path().join("postgres"))
        };
        let postgres = Postgres::start(options).await.unwrap();
        postgres.create_database("trip").await.unwrap();
        for service in DATABASES {
            postgres.create_database(service).await.unwrap();
            let migrated = Command::new(env!("CARGO_BIN_EXE_hexcab"))
                .args(["service", service, "migrate"])
                .env_clear()
                .env("HEXCAB_POSTGRES__URL", postgres.url(service))
                .output()
                .unwrap();
            assert!(migrated.status.success(), "{migrated:?}");
        }
        let server = Server::open(&postgres.url("")).await.unwrap();
        run_script(&server, include_str!("restored_access/backup.sql")).await;
        let backups = folder.path().join("backups");
        let (backup, manifest) = take::run(&server, &Sources::default(), &backups)
            .await
            .unwrap();
        run_script(&server, include_str!("restored_access/withdrawals.sql")).await;
        Self {
            postgres,
            server,
            backup,
            manifest,
            _folder: folder,
        }
    }

    async fn replace(&self) {
        restore::into_server(&self.backup, &self.manifest, &self.server, true)
            .await
            .unwrap();
    }

    /// The only column of a query, sorted, and without the zeros at the start of an id.
    async fn values(&self, database: &str, query: &str) -> String {
        let query = format!(
            "SELECT coalesce(string_agg(ltrim(v::text, '0-'), ' ' ORDER BY v), '') FROM ({query}) AS q (v)"
        );
        let mut connection = self.server.connect(database).await.unwrap();
        let values = sqlx::query_scalar(AssertSqlSafe(query));
        values.fetch_one(&mut connection).await.unwrap()
    }

    async fn paused_kinds(&self) -> Vec<&'static str> {
        let paused = paused::list(&self.server).await.unwrap();
        let mut kinds: Vec<&str> = paused.iter().map(|one| one.kind.name).collect();
        kinds.dedup();
        kinds
    }

    async fn assert_identity_will_repeat_the_changes_of_accounts(&self) {
        let query = "SELECT kind || ':' || right(account_id::text, 2) FROM restored_withdrawals";
        let withdrawals = self.values("identity", query).await;
        assert_eq!(withdrawals, "ERASURE:32 PHONE:33 SUSPENSION:22");
    }
}

#[tokio::test]
async fn what_the_replaced_data_has_withdrawn_stays_withdrawn_and_the_rest_works() {
    let city = Installation::with_withdrawals_after_its_backup().await;
    city.replace().await;
    assert_eq!(city.paused_kinds().await, [""; 0]);
    for (database, working, expected) in [
        ("identity", "account_id FROM operators", "11"),
        ("identity", "session_id FROM sessions", "21 31"),
        (
            "identity",
            "id FROM access_changes JOIN sessions ON id = session_id WHERE kind = 'SESSION_ENDED'",
            "",
        ),
        ("identity", "link_id FROM operator_links", ""),
        ("identity", "passkey_id FROM passkeys", "41"),
        (
            "identity",
            "encode(code_hash, 'hex') FROM recovery_codes",
            "1",
        ),
        (
            "identity",
            "key_id FROM position_keys WHERE end_time IS NULL",
            "51",
        ),
        (
            "identity",
            "customer_id FROM customers WHERE account -> 'is_blocked' IS NULL",
            "61",
        ),
        (
            "identity",
            "key_id FROM api_keys WHERE end_time IS NULL",
            "71",
        ),
        (
            "identity",
            "unnest(customers) FROM api_keys WHERE end_time IS NULL",
            "61",
        ),
        ("identity", "desk_id FROM customer_desks", "81"),
        (
            "identity",
            "voucher_id FROM vouchers WHERE end_time IS NULL",
            "91",
        ),
        ("identity", "member_id FROM customer_members", "101"),
        (
            "payment",
            "id FROM payout_accounts WHERE replaced_at IS NULL",
            "111",
        ),
        (
            "notification",
            "webhook_id FROM webhooks WHERE end_time IS NULL",
            "121",
        ),
        ("notification", "device_id FROM devices", "131"),
    ] {
        let found = city.values(database, &format!("SELECT {working}")).await;
        assert_eq!(found, expected, "{working}");
    }
    city.assert_identity_will_repeat_the_changes_of_accounts()
        .await;
    city.postgres.stop().await;
}

#[tokio::test]
async fn without_later_data_everything_is_paused_until_the_owner_confirms_it() {
    let city = Installation::with_withdrawals_after_its_backup().await;
    // It lacks the backup's newest action, like an older snapshot of the disk.
    let outdated = "TRUNCATE actions";
    execute(&city.server, "identity", outdated.to_owned()).await;
    city.replace().await;
    let mut kinds = city.paused_kinds().await;
    assert_eq!(kinds.len(), KINDS.len(), "{kinds:?}");
    let sessions = city.values("identity", "SELECT session_id FROM sessions");
    assert_eq!(sessions.await, "");
    let devices = city.values("notification", "SELECT device_id FROM devices");
    assert_eq!(devices.await, "");

    let resume = async |words: &[&str]| {
        let words: Vec<String> = words.iter().map(ToString::to_string).collect();
        let resumed = paused::resume(&city.server, &words).await;
        resumed.map(|resumed| resumed.len())
    };
    let refused = resume(&["payouts", "keys"]).await.unwrap_err().to_string();
    assert!(refused.contains("api-keys"), "{refused}");
    let owner = "00000000-0000-0000-0000-000000000011";
    assert_eq!(resume(&[owner, "desks"]).await.unwrap(), 3);
    kinds.retain(|kind| *kind != "desks");
    assert_eq!(city.paused_kinds().await, kinds);

    // A second restore confirms nothing, and forgets nothing.
    city.replace().await;
    assert_eq!(city.paused_kinds().await, kinds);
    city.assert_identity_will_repeat_the_changes_of_accounts()
        .await;
    resume(&["all"]).await.unwrap();
    assert_eq!(city.paused_kinds().await, [""; 0]);
    city.postgres.stop().await;
}
