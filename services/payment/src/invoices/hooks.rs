//! What other capabilities may use of invoices: a customer can pay one by card, and dispute that
//! payment.

use super::store::InvoiceStore;
pub(crate) use super::{
    domain::IssuedInvoice,
    store::{
        chargebacks::follow_dispute, payments::add_by_card as record_card_payment,
        reads::InvoiceKey,
    },
};
use crate::database::{Database, StoreError};

pub(crate) async fn find_invoice(
    db: &Database,
    key: &InvoiceKey,
) -> Result<Option<IssuedInvoice>, StoreError> {
    InvoiceStore::new(db.clone()).invoice(key).await
}
