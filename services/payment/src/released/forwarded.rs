//! The methods of the released `Store`. Each calls the store of its capability.

use std::time::Duration;

use hexcab_bus::Incoming;
use hexcab_cities::City;
use hexcab_invoice::Document;
use hexcab_ledger::{Balance, Period};
use hexcab_pg::PgError;
use hexcab_types::{
    CardId, Currency, DebtPaymentId, DriverId, IntentId, Money, OperatorId, Page, PageToken,
    PayoutId, QuoteId, RefundId, RequestId, RequestKey, RiderId, Timestamp, TripId,
    id::{BankEntryId, CustomerId, InvoiceId, ReceiptId, VoucherId},
};

use crate::{
    books::store::{BookStore, BooksError, BooksReader},
    cards::{
        domain::{
            card::{Card, ChargedCard},
            debt_payment::{DebtPayment, Payer},
        },
        store::{
            CardStore,
            cards::{ChosenCard, RemovedCard},
            checkout::StartedSession,
        },
    },
    commissions::store::{CommissionStore, PostedCommission, StatementOf},
    database::{
        Database,
        errors::{RequestError, StoreError},
    },
    intents::{
        domain::{
            AdditionalCharge, Intent, ProcessorId,
            answer::FinalAnswer,
            decide::command::Command,
            refund::{Refund, RefundTerms},
        },
        events::TripUpdate,
        store::{
            Claim, IntentStore, ProcessorReports, adopted_refunds::ForeignRefund,
            disputes::DisputeEffect, reads::IntentWithDetails, work::LeasedStep,
        },
    },
    invoices::{
        domain::{
            IssuedInvoice,
            draft::Parties,
            payment::{BankEntry, InvoicePayment},
            period::RideSelection,
            reminder::ReminderSteps,
        },
        store::{
            InvoiceError, InvoiceStore,
            corrections::NewCorrection,
            credit_notes::NewCreditNote,
            issue::UninvoicedRides,
            reads::{InvoiceDetails, InvoiceFilter, InvoiceKey},
        },
    },
    on_account::{
        domain::credit::{CreditRefusal, CreditRequest, CustomerBalance, VoucherUse},
        store::OnAccountStore,
    },
    payouts::{
        domain::{
            compensation::GrantedCompensation,
            driver_payment::DriverPayment,
            payout::{Batch, BatchSummary},
            payout_account::{Editor, PayoutAccount, SavedAccount},
        },
        store::{
            PayoutStore, driver_payments::NewDriverPayment, payouts::PayoutRequest,
            statements::Statement,
        },
    },
    processor::{
        self,
        balance_change::BalanceChange,
        checkout::{EnteredCard, SessionState},
    },
    processor_balance::store::BalanceStore,
    receipts::store::{
        DueReceipt, NewReceipt, ReceiptStore,
        reads::{IssuedReceipt, ReceiptKey},
    },
};

macro_rules! forward {
    ($($store:ident { $(fn $name:ident $(<$life:lifetime>)? ($($argument:ident: $type:ty),* $(,)?) -> $result:ty;)* })*) => {
        impl Database {
            $($(
                #[deprecated = "it is a method of its capability's store"]
                pub async fn $name $(<$life>)? (&self, $($argument: $type),*) -> $result {
                    $store::new(self.clone()).$name($($argument),*).await
                }
            )*)*
        }
    };
}

forward! {
    InvoiceStore {
        fn bank_entry(id: BankEntryId) -> Result<BankEntry, InvoiceError>;
        fn bank_entries(
            only_unmatched: bool,
            page: Page,
        ) -> Result<(Vec<BankEntry>, Option<PageToken>), StoreError>;
        fn dismiss_bank_entry(
            key: &RequestKey,
            id: BankEntryId,
            operator: OperatorId,
        ) -> Result<BankEntry, InvoiceError>;
        fn correct_invoice(
            key: &RequestKey,
            new: &NewCorrection,
            parties: &Parties,
            reminders: &ReminderSteps,
        ) -> Result<InvoiceId, InvoiceError>;
        fn issue_credit_note(
            key: &RequestKey,
            new: &NewCreditNote,
            parties: &Parties,
        ) -> Result<InvoiceId, InvoiceError>;
        fn uninvoiced_rides() -> Result<Vec<UninvoicedRides>, StoreError>;
        fn issue_due_invoice(
            parties: &Parties,
            rides: RideSelection,
            reminders: &ReminderSteps,
        ) -> Result<Option<InvoiceId>, StoreError>;
        fn issue_invoice_now(
            key: &RequestKey,
            parties: &Parties,
            reminders: &ReminderSteps,
            operator: OperatorId,
        ) -> Result<InvoiceId, InvoiceError>;
        fn send_invoice(
            key: &RequestKey,
            invoice: &IssuedInvoice,
            parties: &Parties,
        ) -> Result<(), InvoiceError>;
        fn due_reminders() -> Result<Vec<(InvoiceId, CustomerId)>, StoreError>;
        fn remind(
            id: InvoiceId,
            parties: &Parties,
            steps: &ReminderSteps,
        ) -> Result<(), StoreError>;
        fn record_invoice_payment(
            key: &RequestKey,
            payment: &InvoicePayment,
        ) -> Result<(), InvoiceError>;
        fn invoice(key: &InvoiceKey) -> Result<Option<IssuedInvoice>, StoreError>;
        fn invoice_document(id: InvoiceId) -> Result<Document, StoreError>;
        fn invoice_details(key: &InvoiceKey) -> Result<Option<InvoiceDetails>, StoreError>;
        fn invoices(
            filter: &InvoiceFilter,
            page: Page,
        ) -> Result<(Vec<IssuedInvoice>, Option<PageToken>), StoreError>;
    }
    ReceiptStore {
        fn due_receipts(most: i64, lease: Duration) -> Result<Vec<DueReceipt>, StoreError>;
        fn issue_receipts(new: &[NewReceipt]) -> Result<(), StoreError>;
        fn postpone_receipt(id: ReceiptId, why: &str, delay: Duration) -> Result<(), StoreError>;
        fn receipt(key: &ReceiptKey) -> Result<Option<IssuedReceipt>, StoreError>;
        fn receipts_of_rider(
            rider: RiderId,
            page: Page,
        ) -> Result<(Vec<IssuedReceipt>, Option<PageToken>), StoreError>;
    }
    OnAccountStore {
        fn riders_without_name(most: i64) -> Result<Vec<RiderId>, StoreError>;
        fn save_rider_name(rider: RiderId, name: &str) -> Result<(), StoreError>;
        fn rides_without_plate(most: i64) -> Result<Vec<TripId>, StoreError>;
        fn save_plate(trip: TripId, plate: &str) -> Result<(), StoreError>;
        fn reserve_credit(request: &CreditRequest) -> Result<Result<(), CreditRefusal>, StoreError>;
        fn release_credit(request: RequestId, quotes: &[QuoteId]) -> Result<(), StoreError>;
        fn customer_balance(
            customer: CustomerId,
            currency: Currency,
        ) -> Result<CustomerBalance, StoreError>;
        fn voucher_use(
            vouchers: &[VoucherId],
            currency: Currency,
        ) -> Result<Vec<VoucherUse>, StoreError>;
    }
    CommissionStore {
        fn commissions(
            of: &StatementOf,
            period: Period,
        ) -> Result<Option<Vec<PostedCommission>>, StoreError>;
    }
    BalanceStore {
        fn begin_balance_reading(
            interval: Duration,
            overlap: Duration,
        ) -> Result<Option<Timestamp>, StoreError>;
        fn post_balance_change(change: &BalanceChange) -> Result<(), StoreError>;
        fn end_balance_reading(until: Timestamp) -> Result<(), StoreError>;
    }
    BookStore {
        fn books<'a>(
            city: &'a City,
            period: crate::books::domain::Period,
        ) -> Result<BooksReader<'a>, BooksError>;
        fn trial_balance() -> Result<Vec<Balance>, StoreError>;
    }
    PayoutStore {
        fn grant_compensation(granted: GrantedCompensation) -> Result<(), StoreError>;
        fn record_driver_payment(
            key: &RequestKey,
            new: NewDriverPayment,
        ) -> Result<DriverPayment, RequestError>;
        fn set_payout_account(
            key: &RequestKey,
            driver: DriverId,
            account: &PayoutAccount,
            by: Editor,
        ) -> Result<SavedAccount, RequestError>;
        fn payout_account(driver: DriverId) -> Result<Option<SavedAccount>, StoreError>;
        fn erase_driver(driver: DriverId) -> Result<(), StoreError>;
        fn preview_payout(request: PayoutRequest) -> Result<Batch, RequestError>;
        fn pay_out(key: &RequestKey, request: PayoutRequest) -> Result<Batch, RequestError>;
        fn confirm(
            key: &RequestKey,
            id: PayoutId,
            failed: &[(DriverId, String)],
        ) -> Result<Batch, RequestError>;
        fn payout(id: PayoutId) -> Result<Option<Batch>, StoreError>;
        fn payouts(page: Page) -> Result<(Vec<BatchSummary>, Option<PageToken>), StoreError>;
        fn statements(
            driver: DriverId,
            from: Timestamp,
            to: Option<Timestamp>,
        ) -> Result<Vec<Statement>, StoreError>;
    }
    CardStore {
        fn cards(rider: RiderId) -> Result<Vec<Card>, StoreError>;
        fn card_of(intent: IntentId) -> Result<Option<Card>, StoreError>;
        fn chosen_card(rider: RiderId, card: CardId) -> Result<Option<ChosenCard>, StoreError>;
        fn card_by_method(
            payment_method: &str,
        ) -> Result<Option<(CardId, ChargedCard)>, StoreError>;
        fn update_card(card: CardId, current: &EnteredCard) -> Result<(), StoreError>;
        fn set_default_card(
            key: &RequestKey,
            rider: RiderId,
            card: CardId,
        ) -> Result<Card, RequestError>;
        fn remove_card(key: &RequestKey, rider: RiderId, card: CardId) -> Result<(), RequestError>;
        fn card_to_detach() -> Result<Option<RemovedCard>, StoreError>;
        fn card_detached(card: CardId) -> Result<(), StoreError>;
        fn customer(rider: RiderId) -> Result<Option<String>, StoreError>;
        fn insert_customer(rider: RiderId, customer: &str) -> Result<String, StoreError>;
        fn started_session(key: &RequestKey) -> Result<Option<StartedSession>, RequestError>;
        fn insert_session(
            key: &RequestKey,
            payer: Payer,
            session: &StartedSession,
            return_url: &str,
        ) -> Result<StartedSession, RequestError>;
        fn open_sessions(rider: RiderId, limit: i64) -> Result<Vec<StartedSession>, StoreError>;
        fn open_debt_page(
            rider: RiderId,
            currency: Currency,
        ) -> Result<Option<StartedSession>, StoreError>;
        fn open_invoice_page(
            invoice: InvoiceId,
        ) -> Result<Option<(StartedSession, String)>, StoreError>;
        fn open_invoice_pages(limit: i64) -> Result<Vec<String>, StoreError>;
        fn apply_session(processor_id: &str, state: &SessionState) -> Result<bool, StoreError>;
        fn debt_payments(
            rider: RiderId,
            page: Page,
        ) -> Result<(Vec<DebtPayment>, Option<PageToken>), StoreError>;
        fn refund_debt_payment(
            key: &RequestKey,
            id: DebtPaymentId,
            terms: &RefundTerms,
        ) -> Result<Refund, RequestError>;
        fn debt_payments_to_refund() -> Result<Vec<DebtPayment>, StoreError>;
        fn answer_debt_refund(
            payment: DebtPaymentId,
            refund: RefundId,
            answer: Option<&FinalAnswer>,
        ) -> Result<(), StoreError>;
        fn debts(rider: RiderId) -> Result<Vec<Money>, StoreError>;
        fn erase_rider(rider: RiderId) -> Result<(), StoreError>;
        fn customer_to_delete() -> Result<Option<(RiderId, String)>, StoreError>;
        fn customer_deleted(rider: RiderId) -> Result<(), StoreError>;
    }
    ProcessorReports {
        fn adopt_refund(foreign: &ForeignRefund, terms: &RefundTerms) -> Result<(), RequestError>;
        fn dispute(theirs: &processor::Dispute) -> Result<DisputeEffect, StoreError>;
        fn is_recorded(payment: &ProcessorId, kind: &str) -> Result<bool, StoreError>;
        fn make_due(intent: IntentId) -> Result<bool, StoreError>;
        fn return_refund(
            payment: &ProcessorId,
            refund: &ProcessorId,
            code: &str,
        ) -> Result<(), StoreError>;
    }
    IntentStore {
        fn await_confirmation(
            claim: &Claim,
            url: &str,
            delay: Duration,
        ) -> Result<bool, StoreError>;
        fn intent_with_details(trip: TripId) -> Result<Option<IntentWithDetails>, StoreError>;
        fn list(
            states: &[&str],
            page: Page,
        ) -> Result<(Vec<Intent>, Option<PageToken>), StoreError>;
        fn list_of_rider(
            rider: RiderId,
            states: &[&str],
            page: Page,
        ) -> Result<(Vec<IntentWithDetails>, Option<PageToken>), StoreError>;
        fn refund(
            key: &RequestKey,
            trip: TripId,
            terms: &RefundTerms,
        ) -> Result<Vec<Refund>, RequestError>;
        fn tip(
            key: &RequestKey,
            trip: TripId,
            rider: RiderId,
            amount: Money,
        ) -> Result<AdditionalCharge, RequestError>;
        fn lease_steps(most: i64) -> Result<Vec<LeasedStep>, PgError>;
        fn read_step(step: LeasedStep) -> Result<Claim, StoreError>;
        fn claim() -> Result<Option<Claim>, StoreError>;
        fn next_step_due() -> Result<Option<Timestamp>, PgError>;
        fn record(claim: &Claim, command: &Command) -> Result<(), StoreError>;
        fn record_unknown(claim: &Claim, why: &str, delay: Duration) -> Result<(), StoreError>;
        fn postpone(claim: &Claim, why: &str, delay: Duration) -> Result<(), StoreError>;
        fn reject(claim: &Claim, why: &str, delay: Duration) -> Result<(), StoreError>;
        fn close(claim: &Claim) -> Result<(), StoreError>;
        fn apply_trip_updates(updates: &[(&Incoming, TripUpdate)]) -> Result<(), StoreError>;
    }
}
