//! The routes for statements of the bank, and for the transfers in them.

mod layout;

use axum::{Json, extract::State};
use hexcab_proto::payment::v1::{
    DismissBankEntryRequest, ImportBankStatementRequest, ListBankEntriesRequest,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{READ, WRITE};
use crate::{
    api::{problem::Problem, text::non_empty},
    call,
    rest::{
        Shared,
        input::{BankEntryInPath, IdempotencyKey, Operator, Query},
        route::{Route, Upload, get, post},
    },
    views::payments::invoice::BankEntryView,
};

pub fn routes() -> Vec<Route> {
    vec![
        post(
            "/v1/operator/bank-statements",
            WRITE,
            import,
            "Import a statement of the bank",
        )
        .details(
            "The body is the file: camt.052, camt.053, camt.054, CSV with a saved layout, or a ZIP archive of these. It can have 3 MB \
             and 1,000 incoming transfers. A transfer pays the invoices whose numbers it names if it has exactly their open amount, \
             and a reversal reopens them. Each counts once, so files may overlap.",
        )
        .takes_upload()
        .long_report()
        .calls(&["InvoiceService/ImportBankStatement"]),
        post("/v1/operator/bank-files", WRITE, layout::check, "Get the columns of a bank's CSV export")
            .details("The body is the file. Nothing is imported.")
            .takes_upload()
            .calls(&["InvoiceService/CheckBankFile"]),
        post("/v1/operator/bank-layouts", WRITE, layout::save, "Save what the columns of a bank's CSV export mean")
            .details("The layout applies to every file with this header, and replaces an earlier one.")
            .calls(&["InvoiceService/SaveBankLayout"]),
        get(
            "/v1/operator/bank-entries",
            READ,
            list,
            "List imported transfers",
        )
        .details(
            "The newest import first, 100 per page. To assign a transfer, record a payment of the invoice with its id as \
             `bank_entry`.",
        )
        .calls(&["InvoiceService/ListBankEntries"]),
        post(
            "/v1/operator/bank-entries/{id}/dismiss",
            WRITE,
            dismiss,
            "Say that a transfer pays no invoice",
        )
        .details("It leaves the list of unmatched transfers, and can still be assigned.")
        .calls(&["InvoiceService/DismissBankEntry"]),
    ]
}

#[derive(Serialize, JsonSchema)]
struct ImportedStatement {
    /// The incoming transfers that were new, in the order of the file, with the parts of batches
    /// last.
    entries: Vec<BankEntryView>,
    /// How many incoming transfers an earlier import had.
    known: i32,
    /// The files of an archive that were not read, each with the reason.
    skipped_files: Vec<String>,
    /// How many debits take no transfer back.
    outgoing: i32,
    /// How many other rows there are. With `entries`, `known` and `outgoing`, these are all rows.
    skipped: i32,
    /// The first 1,000 of them, each with its place and the reason.
    skipped_rows: Vec<String>,
}

/// `POST /v1/operator/bank-statements`
async fn import(
    State(gateway): Shared,
    Operator(operator): Operator,
    key: IdempotencyKey,
    Upload(content): Upload,
) -> Result<Json<ImportedStatement>, Problem> {
    let request = ImportBankStatementRequest {
        request_id: key.or_generate().to_string(),
        content: content.into(),
        operator: operator.name(),
    };
    let imported = call!(gateway.peers.invoices, import_bank_statement(request)).await?;
    Ok(Json(ImportedStatement {
        entries: imported.entries.into_iter().map(Into::into).collect(),
        known: imported.known_count,
        skipped_files: imported.skipped_files,
        outgoing: imported.outgoing_count,
        skipped: imported.skipped_count,
        skipped_rows: imported.skipped_rows,
    }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct BankEntriesQuery {
    /// Only transfers that wait for an operator.
    #[serde(default)]
    unmatched: bool,
    /// `next_page_token` of the previous page.
    #[serde(default)]
    page_token: String,
}

#[derive(Serialize, JsonSchema)]
struct BankEntries {
    /// The transfers.
    entries: Vec<BankEntryView>,
    /// The token of the next page, if there is one.
    next_page_token: Option<String>,
}

/// `GET /v1/operator/bank-entries`
async fn list(
    State(gateway): Shared,
    Operator(_): Operator,
    Query(query): Query<BankEntriesQuery>,
) -> Result<Json<BankEntries>, Problem> {
    let request = ListBankEntriesRequest {
        only_unmatched: query.unmatched,
        page_size: 0,
        page_token: query.page_token,
    };
    let page = call!(gateway.peers.invoices, list_bank_entries(request)).await?;
    Ok(Json(BankEntries {
        entries: page.entries.into_iter().map(Into::into).collect(),
        next_page_token: non_empty(page.next_page_token),
    }))
}

/// `POST /v1/operator/bank-entries/{id}/dismiss`
async fn dismiss(
    State(gateway): Shared,
    Operator(operator): Operator,
    BankEntryInPath(entry): BankEntryInPath,
    key: IdempotencyKey,
) -> Result<Json<BankEntryView>, Problem> {
    let request = DismissBankEntryRequest {
        request_id: key.or_generate().to_string(),
        bank_entry: entry.name(),
        operator: operator.name(),
    };
    let response = call!(gateway.peers.invoices, dismiss_bank_entry(request)).await?;
    Ok(Json(response.entry.ok_or_else(Problem::internal)?.into()))
}
