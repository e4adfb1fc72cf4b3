//! The released functions that run periodic work without the service's [`Tasks`].

use hexcab_chassis::Tasks;
use tokio_util::sync::CancellationToken;

use crate::{
    cards::checkout::Checkout,
    database::months::LedgerMonths,
    invoices::InvoiceWorker,
    on_account::{plates::PlateReader, rider_names::RiderNameReader},
    processor_balance::BalanceReader,
    reconciler::Reconciler,
};

macro_rules! run_until_shutdown {
    ($($part:ident :: $run:ident => $start:ident),* $(,)?) => {$(
        impl $part {
            /// Works until `shutdown` is cancelled.
            pub async fn $run(self, shutdown: CancellationToken) -> anyhow::Result<()> {
                Tasks::run_until(shutdown, |tasks| self.$start(tasks)).await
            }
        }
    )*};
}

run_until_shutdown! {
    BalanceReader::run => start,
    Checkout::follow_invoice_pages => start_following_invoice_pages,
    InvoiceWorker::run => start,
    LedgerMonths::run => start,
    PlateReader::run => start,
    Reconciler::job => start_job,
    RiderNameReader::run => start,
}
