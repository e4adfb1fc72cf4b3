//! Entries and balances follow from transfers: entries sum to zero and are never changed, balances
//! stay within limits, and nobody writes these tables directly.

use super::{Row, accepted, insert, refused_by, row_refused_by};
use crate::rig::{Rig, at, driver, rider};

/// Allows direct writes to the entries, as a faulty migration might.
const BY_HAND: &str = "ALTER TABLE ledger.entries DISABLE TRIGGER entries_follow_transfers";

fn entry(side: &str, currency: &str, posted: i64, pending: i64) -> String {
    format!(
        "INSERT INTO ledger.entries (transfer, side, account, currency, posted_minor, pending_minor, at)
         VALUES (gen_random_uuid(), '{side}', '{}', '{currency}', {posted}, {pending}, now())",
        rider(1)
    )
}

#[tokio::test]
async fn entries_must_sum_to_zero_at_commit() {
    let rig = Rig::start().await;
    let by_hand = |entries: &[String]| [&[BY_HAND.to_owned()], entries].concat();
    for (why, entries) in [
        ("only one side", vec![entry("debit", "USD", 5, 0)]),
        (
            "credit is lower than debit",
            vec![entry("debit", "USD", 5, 0), entry("credit", "USD", 4, 0)],
        ),
        (
            "two different currencies",
            vec![entry("debit", "USD", 5, 0), entry("credit", "EUR", 5, 0)],
        ),
        (
            "only one side of a pending amount",
            vec![entry("credit", "USD", 0, 5)],
        ),
        (
            "posted debit and pending credit",
            vec![entry("debit", "USD", 5, 0), entry("credit", "USD", 0, 5)],
        ),
    ] {
        assert_eq!(
            refused_by(&rig, &by_hand(&entries)).await,
            "entries_sum_to_zero",
            "{why}"
        );
    }
    accepted(
        &rig,
        &by_hand(&[
            entry("debit", "USD", 5, 0),
            entry("credit", "EUR", 7, 0),
            entry("credit", "USD", 5, 0),
            entry("debit", "EUR", 7, 0),
        ]),
    )
    .await;
}

#[tokio::test]
async fn a_transfer_has_one_entry_per_side_and_none_is_negative() {
    let rig = Rig::start().await;
    let row = Row::posted();
    let again = |side: &str| {
        entry(side, "USD", 5, 0).replace("gen_random_uuid()", &format!("'{}'", row.id))
    };
    accepted(&rig, &[insert(std::slice::from_ref(&row))]).await;
    for (entry, guard) in [
        (again("debit"), "entry_once_per_side"),
        (again("credit"), "entry_once_per_side"),
        (entry("left", "USD", 5, 0), "entry_side_known"),
        (entry("debit", "USD", -5, 0), "entry_posted_not_negative"),
    ] {
        assert_eq!(refused_by(&rig, &[BY_HAND.to_owned(), entry]).await, guard);
    }
}

#[tokio::test]
async fn entries_rolled_back_to_a_savepoint_do_not_count() {
    let rig = Rig::start().await;
    let statements = [
        BY_HAND,
        "SAVEPOINT before",
        &entry("debit", "USD", 5, 0),
        "ROLLBACK TO before",
        &entry("debit", "USD", 3, 0),
        &entry("credit", "USD", 3, 0),
    ];
    accepted(&rig, &statements.map(str::to_owned)).await;
}

#[tokio::test]
async fn transfers_and_entries_cannot_be_changed() {
    let rig = Rig::start().await;
    accepted(&rig, &[insert(&[Row::posted()])]).await;
    for statement in [
        "UPDATE ledger.transfers SET amount_minor = amount_minor + 1",
        "DELETE FROM ledger.transfers",
        "TRUNCATE ledger.transfers",
        "UPDATE ledger.entries SET posted_minor = posted_minor + 1",
        "DELETE FROM ledger.entries",
        "TRUNCATE ledger.entries",
    ] {
        assert_eq!(
            refused_by(&rig, &[statement.to_owned()]).await,
            "ledger_append_only",
            "{statement}"
        );
    }
}

#[tokio::test]
async fn derived_tables_cannot_be_written_directly() {
    let rig = Rig::start().await;
    accepted(&rig, &[insert(&[Row::posted()]), insert(&[Row::pending()])]).await;
    let hold = format!(
        "INSERT INTO ledger.pendings VALUES (gen_random_uuid(), 'bank', '{}', 'USD', 5, NULL, gen_random_uuid())",
        rider(1)
    );
    for (statement, guard) in [
        (
            entry("debit", "USD", 5, 0).as_str(),
            "entries_follow_transfers",
        ),
        (&hold, "pendings_follow_transfers"),
        (
            "UPDATE ledger.pendings SET amount_minor = 9",
            "pendings_follow_transfers",
        ),
        ("DELETE FROM ledger.pendings", "pendings_follow_transfers"),
        ("TRUNCATE ledger.pendings", "pendings_follow_transfers"),
        (
            "INSERT INTO ledger.balances (account, currency, credits_posted) VALUES ('bank', 'USD', 5)",
            "balances_follow_transfers",
        ),
        (
            "UPDATE ledger.balances SET credits_posted = credits_posted + 1",
            "balances_follow_transfers",
        ),
        (
            "UPDATE ledger.balances SET account = 'bank' WHERE account LIKE 'riders/%'",
            "balances_follow_transfers",
        ),
        ("DELETE FROM ledger.balances", "balances_follow_transfers"),
        ("TRUNCATE ledger.balances", "balances_follow_transfers"),
    ] {
        assert_eq!(
            refused_by(&rig, &[statement.to_owned()]).await,
            guard,
            "{statement}"
        );
    }
}

#[tokio::test]
async fn a_balance_stays_within_its_limits() {
    let rig = Rig::start().await;
    let limit = |floor: &str, ceiling: &str| {
        format!(
            "SELECT ledger.set_limits('{}', 'USD', {floor}, {ceiling})",
            driver(1)
        )
    };
    let out = |kind| Row {
        debit: driver(1).to_string(),
        credit: "platform:payouts".into(),
        kind,
        ..Row::posted()
    };
    accepted(&rig, &[limit("-499", "499")]).await;
    for kind in ["posted", "pending"] {
        assert_eq!(
            row_refused_by(&rig, out(kind)).await,
            "balance_above_floor",
            "{kind}"
        );
        let paid = Row {
            kind,
            ..Row::posted()
        };
        assert_eq!(
            row_refused_by(&rig, paid).await,
            "balance_below_ceiling",
            "{kind}"
        );
    }
    accepted(&rig, &[limit("NULL", "NULL"), insert(&[Row::posted()])]).await;
    assert_eq!(
        refused_by(&rig, &[limit("501", "NULL")]).await,
        "balance_above_floor",
        "the balance is already below the limit"
    );
    assert_eq!(
        refused_by(&rig, &[limit("NULL", "499")]).await,
        "balance_below_ceiling",
        "the balance is already above the limit"
    );
}

#[tokio::test]
async fn only_hot_accounts_have_shards_and_they_cannot_have_limits() {
    let rig = Rig::start().await;
    let shard = "INSERT INTO ledger.balances (account, currency, shard) VALUES ('bank', 'USD', 1)";
    assert_eq!(
        refused_by(&rig, &[shard.to_owned()]).await,
        "balance_sharded_when_hot"
    );
    for limits in ["0, NULL", "NULL, 0"] {
        let limit = format!("SELECT ledger.set_limits('platform:tax', 'USD', {limits})");
        assert_eq!(
            refused_by(&rig, &[limit]).await,
            "balance_unlimited_when_hot"
        );
    }
    for shards in [0, 16_385] {
        let set = format!("UPDATE ledger.settings SET hot_shards = {shards}");
        assert_eq!(refused_by(&rig, &[set]).await, "hot_shards_within");
    }
    let second = "INSERT INTO ledger.settings (one) VALUES (false)".to_owned();
    assert_eq!(refused_by(&rig, &[second]).await, "settings_one");
}

#[tokio::test]
async fn the_partition_of_a_month_has_the_guards_of_the_entries() {
    let rig = Rig::start().await;
    hexcab_ledger::prepare_months(&rig.pg, at(0)).await.unwrap();
    let row = Row::posted();
    accepted(&rig, &[insert(std::slice::from_ref(&row))]).await;
    for partition in ["ledger.entries_2023_11", "ledger.entries_rest"] {
        for (statement, guard) in [
            ("UPDATE %s SET posted_minor = 1", "ledger_append_only"),
            ("DELETE FROM %s", "ledger_append_only"),
            ("TRUNCATE %s", "ledger_append_only"),
            (
                "INSERT INTO %s OVERRIDING SYSTEM VALUE SELECT * FROM %s",
                "entries_follow_transfers",
            ),
        ] {
            let statement = statement.replace("%s", partition);
            assert_eq!(refused_by(&rig, &[statement]).await, guard, "{partition}");
        }
    }
    let in_december = entry("debit", "USD", 5, 0).replace("now()", "'2023-12-15Z'");
    let again = in_december.replace("gen_random_uuid()", &format!("'{}'", row.id));
    for (entry, guard) in [
        (again, "entry_once_in_all_months"),
        (in_december, "entries_sum_to_zero"),
    ] {
        assert_eq!(refused_by(&rig, &[BY_HAND.to_owned(), entry]).await, guard);
    }
    for (partition, time) in [("2023_12", "2023-12-15Z"), ("rest", "2020-01-15Z")] {
        let one_side = [
            format!(
                "ALTER TABLE ledger.entries_{partition} DISABLE TRIGGER entries_follow_transfers"
            ),
            format!(
                "INSERT INTO ledger.entries_{partition} OVERRIDING SYSTEM VALUE VALUES (0, gen_random_uuid(), 'debit', 'bank', 'USD', 5, 0, '{time}')"
            ),
        ];
        assert_eq!(refused_by(&rig, &one_side).await, "entries_sum_to_zero");
    }
}
