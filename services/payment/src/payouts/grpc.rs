//! The RPCs of `PaymentService` for payouts, bank accounts and drivers' statements.

use hexcab_proto::{
    convert,
    payment::v1::{
        self as proto, ConfirmPayoutBatchRequest, ConfirmPayoutBatchResponse,
        CreatePayoutBatchRequest, CreatePayoutBatchResponse, GetDriverStatementRequest,
        GetDriverStatementResponse, GetPayoutAccountRequest, GetPayoutAccountResponse,
        GetPayoutBatchRequest, GetPayoutBatchResponse, GetPayoutFileRequest, GetPayoutFileResponse,
        ListPayoutBatchesRequest, ListPayoutBatchesResponse, PayoutFileFormat,
        RecordDriverPaymentRequest, RecordDriverPaymentResponse, SetPayoutAccountRequest,
        SetPayoutAccountResponse,
    },
};
use hexcab_types::PayoutId;
use sha2::{Digest as _, Sha256};
use tonic::{Request, Response, Status};

use super::{
    domain::{
        pain001::{self, Debtor},
        payout::{AccountRule, Batch},
    },
    store::PayoutStore,
};
use crate::{
    database::{RequestError, StoreError},
    refusal::RequestRefusal,
    wire::status,
};

pub mod compensations;
mod parse;
pub(crate) mod view;

pub(crate) async fn get_payout_preview(
    store: &PayoutStore,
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

pub(crate) async fn create_payout_batch(
    store: &PayoutStore,
    debtor: Option<&Debtor>,
    request: Request<CreatePayoutBatchRequest>,
) -> Result<Response<CreatePayoutBatchResponse>, Status> {
    let (key, terms) = parse::create_payout_batch(request.into_inner())?;
    if terms.accounts == Some(AccountRule::Sepa) {
        required(debtor)?;
    }
    ensure_not_paused(store).await?;
    let batch = store.pay_out(&key, terms).await?;
    Ok(Response::new(CreatePayoutBatchResponse {
        batch: Some(view::batch(&batch)?),
    }))
}

pub(crate) async fn confirm_payout_batch(
    store: &PayoutStore,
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

pub(crate) async fn get_payout_batch(
    store: &PayoutStore,
    request: Request<GetPayoutBatchRequest>,
) -> Result<Response<GetPayoutBatchResponse>, Status> {
    let batch = find_batch(store, &request.into_inner().name).await?;
    Ok(Response::new(GetPayoutBatchResponse {
        batch: Some(view::batch(&batch)?),
    }))
}

pub(crate) async fn list_payout_batches(
    store: &PayoutStore,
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

pub(crate) async fn get_payout_file(
    store: &PayoutStore,
    debtor: Option<&Debtor>,
    request: Request<GetPayoutFileRequest>,
) -> Result<Response<GetPayoutFileResponse>, Status> {
    let request = request.into_inner();
    let format = parse::file_format(request.format)?;
    ensure_not_paused(store).await?;
    let batch = find_batch(store, &request.name).await?;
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

pub(crate) async fn get_payout_account(
    store: &PayoutStore,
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

pub(crate) async fn set_payout_account(
    store: &PayoutStore,
    request: Request<SetPayoutAccountRequest>,
) -> Result<Response<SetPayoutAccountResponse>, Status> {
    let (key, driver, account, by) = parse::set_payout_account(request.get_ref())?;
    let account = store.set_payout_account(&key, driver, &account, by).await?;
    Ok(Response::new(SetPayoutAccountResponse {
        account: Some(view::account(&account)),
    }))
}

pub(crate) async fn record_driver_payment(
    store: &PayoutStore,
    request: Request<RecordDriverPaymentRequest>,
) -> Result<Response<RecordDriverPaymentResponse>, Status> {
    let (key, payment) = parse::record_driver_payment(request.into_inner())?;
    let payment = store.record_driver_payment(&key, payment).await?;
    Ok(Response::new(RecordDriverPaymentResponse {
        payment: Some(view::driver_payment(payment)),
    }))
}

pub(crate) async fn get_driver_statement(
    store: &PayoutStore,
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

async fn find_batch(store: &PayoutStore, name: &str) -> Result<Batch, Status> {
    let id: PayoutId = convert::name(name, "name")?;
    let batch = store.payout(id).await?;
    batch.ok_or_else(|| status::payout_not_found(name))
}

async fn ensure_not_paused(store: &PayoutStore) -> Result<(), Status> {
    if store.is_paused().await? {
        return Err(status::payouts_paused());
    }
    Ok(())
}

fn required(debtor: Option<&Debtor>) -> Result<&Debtor, Status> {
    debtor.ok_or_else(status::debtor_not_configured)
}

/// The CSV file of a batch, if it is still the file that the batch was created with. An erasure
/// masks a line, and so changes the hash.
fn csv(batch: &Batch) -> Result<GetPayoutFileResponse, Status> {
    let content = batch.file().map_err(StoreError::from)?.into_bytes();
    let sha256 = Sha256::digest(&content);
    let is_masked = batch
        .lines
        .iter()
        .filter_map(|line| line.account.as_ref())
        .any(|saved| saved.account.is_erased());
    if sha256.as_slice() != batch.sha256 && !is_masked {
        return Err(status::file_changed(&batch.id.name()));
    }
    Ok(GetPayoutFileResponse {
        filename: batch.filename(),
        content,
        sha256: hex::encode(sha256),
        media_type: "text/csv; charset=utf-8".to_owned(),
    })
}
