//! The gRPC service `hexcab.payment.v1.PaymentService`.
//!
//! - [`checkout`]: the service for riders' cards; [`debts`]: the service for their debts
//! - [`receipts`]: the service for receipts
//! - [`parse`]: converts requests to the domain's types
//! - [`view`]: converts the domain's types to responses

use hexcab_proto::{
    convert,
    payment::v1::{
        self as proto, ConfirmPayoutBatchRequest, ConfirmPayoutBatchResponse,
        CreatePayoutBatchRequest, CreatePayoutBatchResponse, GetDriverStatementRequest,
        GetDriverStatementResponse, GetIntentRequest, GetIntentResponse, GetPayoutAccountRequest,
        GetPayoutAccountResponse, GetPayoutBatchRequest, GetPayoutBatchResponse,
        GetPayoutFileRequest, GetPayoutFileResponse, GetTrialBalanceRequest,
        GetTrialBalanceResponse, ListIntentsRequest, ListIntentsResponse, ListPayoutBatchesRequest,
        ListPayoutBatchesResponse, PayoutFileFormat, RecordDriverPaymentRequest,
        RecordDriverPaymentResponse, RefundTripRequest, RefundTripResponse,
        SetPayoutAccountRequest, SetPayoutAccountResponse, TipTripRequest, TipTripResponse,
        payment_service_server::PaymentService,
    },
};
use hexcab_types::PayoutId;
use sha2::{Digest as _, Sha256};
use tonic::{Request, Response, Status};

use crate::{
    books::{grpc::trial_balance::get_trial_balance, store::BookStore},
    database::{Database, RequestError, StoreError},
    domain::{
        pain001::{self, Debtor},
        payout::{AccountRule, Batch},
    },
    refusal::RequestRefusal,
    status,
    store::IntentWithDetails,
};

pub mod checkout;
pub mod compensations;
mod debts;
mod parse;
pub(crate) mod view;

// Released paths.
pub use crate::{
    books::grpc as books, commissions::grpc as commissions, invoices::grpc as invoices,
    on_account::grpc as credit, receipts::grpc as receipts,
};

/// The implementation of the gRPC service.
#[derive(Debug, Clone)]
pub struct Payments {
    store: Database,
    /// The account from which drivers are paid by SEPA, if it is configured.
    debtor: Option<Debtor>,
}

impl Payments {
    /// Creates the service with this store. Without a debtor there are no SEPA payouts.
    pub const fn new(store: Database, debtor: Option<Debtor>) -> Self {
        Self { store, debtor }
    }

    fn books(&self) -> BookStore {
        BookStore::new(self.store.clone())
    }
}

#[tonic::async_trait]
impl PaymentService for Payments {
    async fn get_intent(
        &self,
        request: Request<GetIntentRequest>,
    ) -> Result<Response<GetIntentResponse>, Status> {
        get_intent(&self.store, request).await
    }

    async fn list_intents(
        &self,
        request: Request<ListIntentsRequest>,
    ) -> Result<Response<ListIntentsResponse>, Status> {
        list_intents(&self.store, request).await
    }

    async fn refund_trip(
        &self,
        request: Request<RefundTripRequest>,
    ) -> Result<Response<RefundTripResponse>, Status> {
        refund_trip(&self.store, request).await
    }

    async fn tip_trip(
        &self,
        request: Request<TipTripRequest>,
    ) -> Result<Response<TipTripResponse>, Status> {
        tip_trip(&self.store, request).await
    }

    async fn get_payout_preview(
        &self,
        request: Request<proto::GetPayoutPreviewRequest>,
    ) -> Result<Response<proto::GetPayoutPreviewResponse>, Status> {
        get_payout_preview(&self.store, self.debtor.as_ref(), request).await
    }

    async fn create_payout_batch(
        &self,
        request: Request<CreatePayoutBatchRequest>,
    ) -> Result<Response<CreatePayoutBatchResponse>, Status> {
        create_payout_batch(&self.store, self.debtor.as_ref(), request).await
    }

    async fn confirm_payout_batch(
        &self,
        request: Request<ConfirmPayoutBatchRequest>,
    ) -> Result<Response<ConfirmPayoutBatchResponse>, Status> {
        confirm_payout_batch(&self.store, request).await
    }

    async fn get_payout_batch(
        &self,
        request: Request<GetPayoutBatchRequest>,
    ) -> Result<Response<GetPayoutBatchResponse>, Status> {
        get_payout_batch(&self.store, request).await
    }

    async fn list_payout_batches(
        &self,
        request: Request<ListPayoutBatchesRequest>,
    ) -> Result<Response<ListPayoutBatchesResponse>, Status> {
        list_payout_batches(&self.store, request).await
    }

    async fn get_payout_file(
        &self,
        request: Request<GetPayoutFileRequest>,
    ) -> Result<Response<GetPayoutFileResponse>, Status> {
        get_payout_file(&self.store, self.debtor.as_ref(), request).await
    }

    async fn get_payout_account(
        &self,
        request: Request<GetPayoutAccountRequest>,
    ) -> Result<Response<GetPayoutAccountResponse>, Status> {
        get_payout_account(&self.store, request).await
    }

    async fn set_payout_account(
        &self,
        request: Request<SetPayoutAccountRequest>,
    ) -> Result<Response<SetPayoutAccountResponse>, Status> {
        set_payout_account(&self.store, request).await
    }

    async fn record_driver_payment(
        &self,
        request: Request<RecordDriverPaymentRequest>,
    ) -> Result<Response<RecordDriverPaymentResponse>, Status> {
        record_driver_payment(&self.store, request).await
    }

    async fn get_trial_balance(
        &self,
        request: Request<GetTrialBalanceRequest>,
    ) -> Result<Response<GetTrialBalanceResponse>, Status> {
        get_trial_balance(&self.books(), request).await
    }

    async fn get_driver_statement(
        &self,
        request: Request<GetDriverStatementRequest>,
    ) -> Result<Response<GetDriverStatementResponse>, Status> {
        get_driver_statement(&self.store, request).await
    }
}

pub async fn get_intent(
    store: &Database,
    request: Request<GetIntentRequest>,
) -> Result<Response<GetIntentResponse>, Status> {
    let name = request.into_inner().trip;
    let trip = convert::name(&name, "trip")?;
    let IntentWithDetails { intent, details } = store
        .intent_with_details(trip)
        .await?
        .ok_or_else(|| status::intent_not_found(&name))?;
    let card = store.card_of(intent.id).await?;
    Ok(Response::new(GetIntentResponse {
        intent: Some(proto::Intent {
            card: card.map(Into::into),
            ..view::whole(intent, &details)
        }),
    }))
}

pub async fn list_intents(
    store: &Database,
    request: Request<ListIntentsRequest>,
) -> Result<Response<ListIntentsResponse>, Status> {
    let request = request.into_inner();
    let (states, page) = parse::list_intents(&request)?;
    let rider = convert::optional_name(&request.rider, "rider")?;
    let (intents, next) = match rider {
        None => {
            let (intents, next) = store.list(&states, page).await?;
            (intents.into_iter().map(Into::into).collect(), next)
        }
        Some(rider) => {
            let (intents, next) = store.list_of_rider(rider, &states, page).await?;
            let whole = |it: IntentWithDetails| view::whole(it.intent, &it.details);
            (intents.into_iter().map(whole).collect(), next)
        }
    };
    Ok(Response::new(ListIntentsResponse {
        intents,
        next_page_token: next.map(|next| next.to_string()).unwrap_or_default(),
    }))
}

pub async fn refund_trip(
    store: &Database,
    request: Request<RefundTripRequest>,
) -> Result<Response<RefundTripResponse>, Status> {
    let (key, trip, terms) = parse::refund_trip(request.into_inner())?;
    let refunds = store.refund(&key, trip, &terms).await?;
    Ok(Response::new(RefundTripResponse {
        refunds: refunds.iter().map(view::refund).collect(),
    }))
}

pub async fn tip_trip(
    store: &Database,
    request: Request<TipTripRequest>,
) -> Result<Response<TipTripResponse>, Status> {
    let (key, trip, rider, amount) = parse::tip_trip(request.into_inner())?;
    let tip = store
        .tip(&key, trip, rider, amount)
        .await
        .map_err(|error| status::tip_error(error, amount.currency))?;
    Ok(Response::new(TipTripResponse {
        charge: Some(view::charge(&tip)),
    }))
}

pub async fn get_payout_preview(
    store: &Database,
    debtor: Option<&Debtor>,
    request: Request<proto::GetPayoutPreviewRequest>,
) -> Result<Response<proto::GetPayoutPreviewResponse>, Status> {
    let terms = parse::payout_terms(request.into_inner())?;
    if terms.accounts == Some(AccountRule::Sepa) {
        required(debtor)?;
    }
    let draft = store.preview_payout(terms).await?;
    Ok(Response::new(view::payout_preview(&draft)?))
}

pub async fn create_payout_batch(
    store: &Database,
    debtor: Option<&Debtor>,
    request: Request<CreatePayoutBatchRequest>,
) -> Result<Response<CreatePayoutBatchResponse>, Status> {
    let (key, terms) = parse::create_payout_batch(request.into_inner())?;
    if terms.accounts == Some(AccountRule::Sepa) {
        required(debtor)?;
    }
    let batch = store.pay_out(&key, terms).await?;
    Ok(Response::new(CreatePayoutBatchResponse {
        batch: Some(view::batch(&batch)?),
    }))
}

pub async fn confirm_payout_batch(
    store: &Database,
    request: Request<ConfirmPayoutBatchRequest>,
) -> Result<Response<ConfirmPayoutBatchResponse>, Status> {
    let (key, id, failed) = parse::confirm_payout_batch(request.into_inner())?;
    let batch = find_batch(store, &id.name()).await?;
    let failed = parse::unpaid_drivers(&batch, failed)
        .map_err(|refusal| RequestError::from(RequestRefusal::Payout(refusal)))?;
    let batch = store.confirm(&key, id, &failed).await?;
    Ok(Response::new(ConfirmPayoutBatchResponse {
        batch: Some(view::batch(&batch)?),
    }))
}

pub async fn get_payout_batch(
    store: &Database,
    request: Request<GetPayoutBatchRequest>,
) -> Result<Response<GetPayoutBatchResponse>, Status> {
    let batch = find_batch(store, &request.into_inner().name).await?;
    Ok(Response::new(GetPayoutBatchResponse {
        batch: Some(view::batch(&batch)?),
    }))
}

pub async fn list_payout_batches(
    store: &Database,
    request: Request<ListPayoutBatchesRequest>,
) -> Result<Response<ListPayoutBatchesResponse>, Status> {
    let request = request.into_inner();
    let page = convert::page(request.page_size, &request.page_token)?;
    let (batches, next) = store.payouts(page).await?;
    Ok(Response::new(ListPayoutBatchesResponse {
        batches: batches.iter().map(view::batch_summary).collect(),
        next_page_token: next.map(|next| next.to_string()).unwrap_or_default(),
    }))
}

pub async fn get_payout_file(
    store: &Database,
    debtor: Option<&Debtor>,
    request: Request<GetPayoutFileRequest>,
) -> Result<Response<GetPayoutFileResponse>, Status> {
    let request = request.into_inner();
    let format = parse::file_format(request.format)?;
    let batch = find_batch(store, &request.name).await?;
    let mut accounts = batch.lines.iter().filter_map(|line| line.account.as_ref());
    if accounts.any(|saved| saved.account.is_erased()) {
        return Err(status::file_erased());
    }
    let file = match format {
        PayoutFileFormat::Unspecified | PayoutFileFormat::Csv => csv(&batch)?,
        PayoutFileFormat::Pain001 => {
            let content = pain001::file(&batch, required(debtor)?, store.now())?;
            GetPayoutFileResponse {
                filename: pain001::filename(&batch),
                sha256: hex::encode(Sha256::digest(&content)),
                content: content.into_bytes(),
                media_type: "application/xml; charset=utf-8".to_owned(),
            }
        }
    };
    Ok(Response::new(file))
}

pub async fn get_payout_account(
    store: &Database,
    request: Request<GetPayoutAccountRequest>,
) -> Result<Response<GetPayoutAccountResponse>, Status> {
    let name = request.into_inner().driver;
    let driver = convert::name(&name, "driver")?;
    let account = store
        .payout_account(driver)
        .await?
        .ok_or_else(|| status::payout_account_not_found(&name))?;
    Ok(Response::new(GetPayoutAccountResponse {
        account: Some(view::account(&account)),
    }))
}

pub async fn set_payout_account(
    store: &Database,
    request: Request<SetPayoutAccountRequest>,
) -> Result<Response<SetPayoutAccountResponse>, Status> {
    let (key, driver, account, by) = parse::set_payout_account(request.get_ref())?;
    let account = store.set_payout_account(&key, driver, &account, by).await?;
    Ok(Response::new(SetPayoutAccountResponse {
        account: Some(view::account(&account)),
    }))
}

pub async fn record_driver_payment(
    store: &Database,
    request: Request<RecordDriverPaymentRequest>,
) -> Result<Response<RecordDriverPaymentResponse>, Status> {
    let (key, payment) = parse::record_driver_payment(request.into_inner())?;
    let payment = store.record_driver_payment(&key, payment).await?;
    Ok(Response::new(RecordDriverPaymentResponse {
        payment: Some(view::driver_payment(payment)),
    }))
}

pub async fn get_driver_statement(
    store: &Database,
    request: Request<GetDriverStatementRequest>,
) -> Result<Response<GetDriverStatementResponse>, Status> {
    let (driver, from, to) = parse::driver_statement(request.into_inner())?;
    let statements = store
        .statements(driver, from, to)
        .await?
        .into_iter()
        .map(|statement| view::statement(statement).ok_or_else(status::statement_too_long))
        .collect::<Result<_, _>>()?;
    Ok(Response::new(GetDriverStatementResponse { statements }))
}

async fn find_batch(store: &Database, name: &str) -> Result<Batch, Status> {
    let id: PayoutId = convert::name(name, "name")?;
    let batch = store.payout(id).await?;
    batch.ok_or_else(|| status::payout_not_found(name))
}

fn required(debtor: Option<&Debtor>) -> Result<&Debtor, Status> {
    debtor.ok_or_else(status::debtor_not_configured)
}

/// The CSV file of a batch, if it is still the file that the batch was created with.
fn csv(batch: &Batch) -> Result<GetPayoutFileResponse, Status> {
    let content = batch.file().map_err(StoreError::from)?.into_bytes();
    if Sha256::digest(&content).as_slice() != batch.sha256 {
        return Err(status::file_changed(&batch.id.name()));
    }
    Ok(GetPayoutFileResponse {
        filename: batch.filename(),
        content,
        sha256: hex::encode(batch.sha256),
        media_type: "text/csv; charset=utf-8".to_owned(),
    })
}
