//! The transfers for the processor's fees, and for its payouts to our bank account.

use hexcab_ledger::{Account, Action, Movement, Transfer, TransferId, TransferPurpose};
use hexcab_types::{Money, Timestamp};
use uuid::Uuid;

use crate::processor::balance_change::{BalanceChange, Cause};

/// The transfers that the ledger does not have from a payment, refund or dispute.
pub fn transfers(change: &BalanceChange, at: Timestamp) -> Vec<Transfer> {
    let reference = TransferId::derive(Uuid::nil(), &change.id).uuid();
    // The balance at the processor falls by `taken`, which is negative when money comes back.
    let transfer = |fact: &str, code: TransferPurpose, to: Account, taken: Money| {
        let amount = Money::new(taken.minor.saturating_abs(), taken.currency);
        let (debit, credit) = if taken.minor > 0 {
            (to, Account::Processor)
        } else {
            (Account::Processor, to)
        };
        (amount.minor > 0).then(|| Transfer {
            id: TransferId::derive(reference, fact),
            action: Action::Post(Movement {
                debit,
                credit,
                amount,
            }),
            code,
            reference,
            at,
        })
    };
    let taken = Money::new(change.amount.minor.saturating_neg(), change.amount.currency);
    let amount = match change.cause {
        Cause::Fee => transfer(
            "amount",
            TransferPurpose::ProcessorFee,
            Account::Fees,
            taken,
        ),
        Cause::Payout => transfer("amount", TransferPurpose::Settlement, Account::Bank, taken),
        Cause::Payment | Cause::Dispute | Cause::Other { .. } => None,
    };
    let fee_code = if change.cause == Cause::Dispute {
        TransferPurpose::DisputeFee
    } else {
        TransferPurpose::ProcessorFee
    };
    let fee = transfer("fee", fee_code, Account::Fees, change.fee);
    amount.into_iter().chain(fee).collect()
}

#[cfg(test)]
mod tests {
    use hexcab_types::Currency;

    use super::*;

    fn posted(cause: Cause, amount: i64, fee: i64) -> Vec<String> {
        let change = BalanceChange {
            id: "txn_1".to_owned(),
            cause,
            amount: Money::new(amount, Currency::Eur),
            fee: Money::new(fee, Currency::Eur),
        };
        let describe = |transfer: Transfer| {
            let Action::Post(Movement {
                debit,
                credit,
                amount,
            }) = transfer.action
            else {
                panic!("{transfer:?} is not posted at once")
            };
            let code = transfer.code.as_str();
            format!("{code}: {debit} → {credit} {}", amount.minor)
        };
        transfers(&change, Timestamp::UNIX_EPOCH)
            .into_iter()
            .map(describe)
            .collect()
    }

    #[test]
    fn fees_are_expenses_and_payouts_reach_the_bank() {
        let loan = Cause::Other {
            category: "financing_payout".to_owned(),
        };
        #[rustfmt::skip]
        let cases: [(Cause, i64, i64, &[&str]); 9] = [
            (Cause::Payment, 2_000, 88, &["processor_fee: platform:fees → processor 88"]),
            (Cause::Payment, -500, 0, &[]),
            (Cause::Dispute, -2_000, 1_500, &["dispute_fee: platform:fees → processor 1500"]),
            (Cause::Dispute, 2_000, -1_500, &["dispute_fee: processor → platform:fees 1500"]),
            (Cause::Fee, -340, 0, &["processor_fee: platform:fees → processor 340"]),
            (Cause::Payout, -9_000, 0, &["settlement: bank → processor 9000"]),
            (Cause::Payout, -9_000, 90, &["settlement: bank → processor 9000", "processor_fee: platform:fees → processor 90"]),
            (Cause::Payout, 9_000, 0, &["settlement: processor → bank 9000"]),
            (loan, 100_000, 0, &[]),
        ];
        for (cause, amount, fee, expected) in cases {
            assert_eq!(posted(cause.clone(), amount, fee), expected, "{cause:?}");
        }
    }
}
