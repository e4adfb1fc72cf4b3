//! What other capabilities may use of cards and debts: the card of an intent, and the refunds and
//! disputes of debt payments, which are in the same tables as those of trips.

use hexcab_types::IntentId;

pub(crate) use super::store::{
    cards::can_pay_tip,
    debt_payments::{
        insert_refund as insert_debt_refund, lock_by_payment as lock_debt_payment,
        new_refund as new_debt_refund, save_dispute as save_debt_dispute,
    },
};
use super::{domain::card::Card, store::CardStore};
use crate::database::{Database, StoreError};

pub(crate) async fn card_of(db: &Database, intent: IntentId) -> Result<Option<Card>, StoreError> {
    CardStore::new(db.clone()).card_of(intent).await
}
