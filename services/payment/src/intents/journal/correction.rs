//! The ledger transfers of a correction: the difference for each account. They have the codes of
//! what they correct, so that statements and books set the two off.

use hexcab_ledger::{Account, Transfer, TransferPurpose};
use hexcab_types::{Money, Timestamp, id::CustomerId};

use super::{Direction, EventTransfers};
use crate::intents::domain::{
    Intent,
    correction::{Correction, Settled},
};

/// `customer` is who pays a trip on account.
pub(crate) fn corrected(
    intent: &Intent,
    correction: &Correction,
    customer: Option<CustomerId>,
    at: Timestamp,
) -> Vec<Transfer> {
    use TransferPurpose::{
        CashCollected, DriverShare, PlatformFee, Receivable, Tax, TerminalCollected,
    };

    let Correction {
        id,
        former,
        settled,
        ..
    } = correction;
    let revenue = |it: &Settled| it.charge - it.due - it.tax;
    // Each line is what the account receives from the rider's account.
    let mut lines = vec![
        (Some(Account::Tax), Tax, settled.tax - former.tax),
        (
            Some(Account::Revenue),
            PlatformFee,
            revenue(settled) - revenue(former),
        ),
        (
            Some(Account::Terminal),
            TerminalCollected,
            former.terminal - settled.terminal,
        ),
        (
            customer.map(Account::Customer),
            Receivable,
            former.charge - settled.charge,
        ),
    ];
    let driver = settled.driver.map(Account::Driver);
    if settled.driver == former.driver {
        lines.push((driver, DriverShare, settled.due - former.due));
        lines.push((driver, CashCollected, former.cash - settled.cash));
    } else {
        let former_driver = former.driver.map(Account::Driver);
        lines.push((former_driver, DriverShare, -former.due));
        lines.push((former_driver, CashCollected, former.cash));
        lines.push((driver, DriverShare, settled.due));
        lines.push((driver, CashCollected, -settled.cash));
    }

    let mut transfers = EventTransfers::new(intent, at);
    for (number, (account, code, minor)) in lines.into_iter().enumerate() {
        let Some(to) = account else { continue };
        let direction = Direction {
            from: Account::Rider(intent.rider),
            to,
        };
        let amount = Money::new(minor, intent.amount.currency);
        transfers = transfers.post(
            &format!("correction/{id}/{number}"),
            code,
            direction,
            amount,
        );
    }
    transfers.group
}
