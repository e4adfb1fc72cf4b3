//! The RPC with which an owner posts a transfer.

use hexcab_ledger::{Account, Movement};
use hexcab_proto::{
    convert::{FieldError, money, parsed},
    payment::v1::{PostTransferRequest, PostTransferResponse},
};
use hexcab_types::RequestId;
use tonic::{Request, Response, Status};

use crate::books::{domain::manual_transfer::check, store::BookStore};

pub async fn post_transfer(
    store: &BookStore,
    request: Request<PostTransferRequest>,
) -> Result<Response<PostTransferResponse>, Status> {
    let request = request.into_inner();
    let id: RequestId = parsed(&request.request_id, "request_id")?;
    let code = request.code;
    let movement = Movement {
        debit: account(store, &request.debit, "debit").await?,
        credit: account(store, &request.credit, "credit").await?,
        amount: money(request.amount, "amount")?,
    };
    if movement.amount.minor <= 0 {
        return Err(FieldError::new("amount", "must be above zero").into());
    }
    check(&code, &movement)
        .map_err(|needed| FieldError::new("code", format!("{code:?} {needed}")))?;
    if !store.post(id.uuid(), &code, &movement).await? {
        return Err(
            FieldError::new("request_id", "is the id of another transfer; use a new one").into(),
        );
    }
    tracing::info!(transfer.id = %id, code, ?movement, "posted a manual transfer");
    Ok(Response::new(PostTransferResponse {}))
}

/// A mistyped id would otherwise open an account for nobody.
async fn account(store: &BookStore, name: &str, field: &str) -> Result<Account, Status> {
    let account = parsed(name, field)?;
    if matches!(
        account,
        Account::Rider(_) | Account::Driver(_) | Account::Fleet(_)
    ) && !store.has_account(&account).await?
    {
        let problem = "has no entries; `hexcab ledger balance --all` lists the accounts";
        return Err(FieldError::new(field, problem).into());
    }
    Ok(account)
}
