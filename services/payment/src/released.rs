//! The paths that released versions have for what is now in the folder of a capability. Nothing in
//! this crate uses them.

mod forwarded;
mod loops;

pub use crate::{
    app::{consumer, grpc},
    cards::checkout,
    config::cities,
    database::{backups, months},
    intents::{crash, worker},
    on_account::{plates, reservations, rider_names},
    wire::status,
};

pub mod domain {
    pub use crate::{
        books::domain as books,
        cards::domain::{card, debt_payment},
        commissions::domain as commission,
        intents::domain::*,
        invoices::domain as invoice,
        on_account::domain::{account_ride, credit},
        payouts::domain::{compensation, driver_payment, pain001, payout, payout_account},
        processor::balance_change,
        receipts::domain as receipt,
        refusal::{self, RefusalKind, RequestRefusal},
    };
}

pub mod events {
    pub use crate::intents::events::*;
    pub mod outgoing {
        pub use crate::{
            intents::events::outgoing::*,
            invoices::events as invoices,
            payouts::events::{PayoutEvent, of_payout},
            receipts::events::{of_receipt, page_path},
        };
    }
}

pub mod journal {
    pub use crate::{
        cards::journal as debts,
        commissions::journal as commissions,
        intents::journal::*,
        invoices::journal as invoices,
        payouts::journal::{
            compensation, driver_paid, granted_compensation, paid, payout, payout_id, sent,
        },
        processor_balance::journal as balance_changes,
    };
}

pub mod store {
    pub use crate::{
        books::store as books,
        cards::store::{cards, checkout::StartedSession},
        commissions::store as commissions,
        database::{Database as Store, RequestError, Rules, StoreError},
        intents::store::*,
        invoices::store as invoices,
        payouts::store::{
            driver_payments::NewDriverPayment,
            payouts::PayoutRequest,
            statements::{Statement, StatementLine, StatementSubject},
        },
        receipts::store::{
            CreditNote, DueReceipt, DueRefund, IssuedReceipt, NewReceipt, ReceiptKey, ReceiptKind,
        },
    };
}
