//! The ledger transfers of payouts, compensations and drivers' payments. It does no I/O.

use hexcab_ledger::{Account, Action, Movement, Transfer, TransferId, TransferPurpose};
use hexcab_types::{Money, PayoutId, Timestamp};

use super::domain::{
    compensation::{Compensation, GrantedCompensation},
    driver_payment::DriverPayment,
    payout::Line,
};

pub fn payout(batch: PayoutId, line: &Line, at: Timestamp) -> Transfer {
    let movement = Movement {
        debit: Account::Driver(line.driver),
        credit: Account::Payouts,
        amount: line.amount,
    };
    Transfer {
        id: payout_id(batch, line),
        action: Action::Pend(movement),
        code: TransferPurpose::Payout,
        reference: batch.uuid(),
        at,
    }
}

/// The id of the pending transfer for a payout to a driver.
pub fn payout_id(batch: PayoutId, line: &Line) -> TransferId {
    TransferId::derive(batch.uuid(), &line.driver.name())
}

/// Posts the pending transfer of a payout that the bank made, or voids it if the bank did not.
pub fn paid(batch: PayoutId, line: &Line, was_paid: bool, at: Timestamp) -> Transfer {
    let pending = payout_id(batch, line);
    let action = if was_paid {
        let amount = line.amount;
        Action::PostPending { pending, amount }
    } else {
        Action::VoidPending { pending }
    };
    Transfer {
        id: TransferId::derive(batch.uuid(), &format!("{}/ended", line.driver.name())),
        action,
        code: TransferPurpose::Payout,
        reference: batch.uuid(),
        at,
    }
}

/// The compensation of a driver whose trip was given to another driver; empty if the amount is
/// zero. The transfer refers to the trip and not to its intent, because the rider does not pay it.
pub fn compensation(owed: &Compensation, at: Timestamp) -> Vec<Transfer> {
    if owed.amount.minor == 0 {
        return Vec::new();
    }
    let movement = Movement {
        debit: Account::Losses,
        credit: Account::Driver(owed.driver),
        amount: owed.amount,
    };
    vec![Transfer {
        id: TransferId::derive(owed.trip.uuid(), &format!("exchanged/{}", owed.epoch)),
        action: Action::Post(movement),
        code: TransferPurpose::Compensation,
        reference: owed.trip.uuid(),
        at,
    }]
}

pub fn granted_compensation(granted: &GrantedCompensation, at: Timestamp) -> Transfer {
    let movement = Movement {
        debit: Account::Losses,
        credit: Account::Driver(granted.driver),
        amount: granted.amount,
    };
    Transfer {
        id: TransferId::derive(granted.trip.uuid(), &format!("granted/{}", granted.request)),
        action: Action::Post(movement),
        code: TransferPurpose::Compensation,
        reference: granted.trip.uuid(),
        at,
    }
}

pub fn driver_paid(payment: &DriverPayment) -> Transfer {
    let movement = Movement {
        debit: Account::Bank,
        credit: Account::Driver(payment.driver),
        amount: payment.amount,
    };
    Transfer {
        id: TransferId::from(payment.id),
        action: Action::Post(movement),
        code: TransferPurpose::CashCommission,
        reference: payment.id,
        at: payment.created_at,
    }
}

/// The total that the bank paid for a batch, which leaves our bank account.
pub fn sent(batch: PayoutId, amount: Money, at: Timestamp) -> Transfer {
    let movement = Movement {
        debit: Account::Payouts,
        credit: Account::Bank,
        amount,
    };
    Transfer {
        id: TransferId::derive(batch.uuid(), "sent"),
        action: Action::Post(movement),
        code: TransferPurpose::Payout,
        reference: batch.uuid(),
        at,
    }
}
