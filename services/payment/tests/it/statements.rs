//! Driver statements.

use hexcab_ledger::TransferPurpose;
use hexcab_payment::payouts::store::statements::StatementSubject;
use hexcab_types::Timestamp;

use crate::rig::{ALL_DRIVERS, Ride, Rig};

#[tokio::test]
async fn a_statement_lists_every_transfer_with_its_balance_and_subject() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride(2_000).await;
    rig.tip(&ride, 200).await;
    rig.request_refund(&ride, Some(1_000), true).await;
    rig.run_due_steps().await;
    let cash = Ride {
        driver: ride.driver,
        ..Ride::new()
    };
    for event in [cash.requested(), cash.completed(2_000)] {
        rig.deliver(&Ride::in_cash(&event)).await;
    }

    let batch = rig.pay_out(ALL_DRIVERS).await;
    rig.confirm_payout(batch.id, &[]).await;

    let all = rig
        .payouts
        .statements(ride.driver, Timestamp::UNIX_EPOCH, None)
        .await
        .unwrap();
    assert_eq!(all.len(), 1);
    let statement = &all[0];
    assert_eq!((statement.opening.minor, statement.closing.minor), (0, 0));
    let lines = statement.lines.as_deref().unwrap();
    let found: Vec<_> = lines
        .iter()
        .map(|line| (line.code, line.amount.minor, line.about))
        .collect();
    let first = StatementSubject::Trip(ride.trip);
    let second = StatementSubject::Trip(cash.trip);
    assert_eq!(
        found,
        [
            (TransferPurpose::DriverShare, 1_400, first),
            (TransferPurpose::Tip, 200, first),
            (TransferPurpose::Refund, -700, first),
            (TransferPurpose::DriverShare, 1_400, second),
            (TransferPurpose::CashCollected, -2_000, second),
            (
                TransferPurpose::Payout,
                -300,
                StatementSubject::Payout(batch.id)
            ),
        ]
    );
    let mut balance = 0;
    for line in lines {
        balance += line.amount.minor;
        assert_eq!(line.balance.minor, balance, "{line:?}");
    }

    let middle = lines[2].at;
    let end = lines[4].at;
    let part = rig
        .payouts
        .statements(ride.driver, middle, Some(end))
        .await
        .unwrap();
    let part = &part[0];
    assert_eq!(part.opening.minor, 1_600);
    assert_eq!(part.closing.minor, lines[2].balance.minor);
    assert_eq!(part.lines.as_deref(), Some(&lines[2..3]));
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_driver_without_rides_has_no_statement() {
    let rig = Rig::start().await;
    let unknown = Ride::new().driver;
    let none = rig
        .payouts
        .statements(unknown, Timestamp::UNIX_EPOCH, None)
        .await
        .unwrap();
    assert_eq!(none, []);
}

#[tokio::test]
async fn a_long_statement_is_complete_up_to_the_limit() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    let earn = async |count: i64| {
        sqlx::query(
            "INSERT INTO ledger.transfers (id, kind, debit, credit, currency, amount_minor, code, reference, at, group_id, group_line, group_size)
             SELECT id, 'posted', 'platform:losses', $2, 'USD', 1, 'adjustment', id, now(), id, 1, 1
             FROM (SELECT gen_random_uuid() AS id FROM generate_series(1, $1::bigint)) AS made",
        )
        .bind(count)
        .bind(ride.driver.name())
        .execute(rig.pg.pool())
        .await
        .unwrap();
    };
    let read = async || {
        let mut all = rig
            .payouts
            .statements(ride.driver, Timestamp::UNIX_EPOCH, None)
            .await
            .unwrap();
        all.remove(0)
    };
    earn(2_500).await;
    let statement = read().await;
    let lines = statement.lines.unwrap();
    assert_eq!((lines.len(), statement.closing.minor), (2_500, 2_500));
    assert!(lines.is_sorted_by(|one, next| one.balance.minor + 1 == next.balance.minor));
    earn(7_600).await;
    assert_eq!(read().await.lines, None, "the statement has too many lines");
}
