//! The routes for payouts to drivers: batches, their files for the bank, and the bank's result. The
//! rules are in the payment service.

use axum::{
    Json,
    extract::State,
    response::{IntoResponse, Response},
};
use hexcab_proto::{
    common::v1::Money,
    convert::to_timestamp,
    payment::v1::{
        ConfirmPayoutBatchRequest, CreatePayoutBatchRequest, FailedPayout, GetPayoutBatchRequest,
        GetPayoutFileRequest, GetPayoutPreviewRequest, ListPayoutBatchesRequest, PayoutAccounts,
        PayoutFileFormat,
    },
};
use hexcab_types::{DriverId, Timestamp};
use http::header;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::{
    api::{
        operation::{Describe, Operation},
        problem::Problem,
        text::{EnumName, FreeText, Label, enum_value, non_empty},
    },
    call,
    callers::access::{Access, Scope},
    rest::{
        Shared,
        input::{Body, Operator, PayoutInPath, Query, RequiredKey},
        output::Created,
        route::{Route, get, post},
    },
    views::{
        MoneyView, instant,
        money::{LeftOutView, PayoutView},
    },
};

pub fn routes() -> Vec<Route> {
    const READ: Access = Access::Operator(Scope::PaymentsRead);
    const WRITE: Access = Access::Operator(Scope::PaymentsWrite);
    vec![
        post(
            "/v1/operator/payouts",
            WRITE,
            pay_out,
            "Create a payout batch for drivers",
        )
        .calls(&["PaymentService/CreatePayoutBatch"]),
        get(
            "/v1/operator/payout-preview",
            READ,
            preview,
            "Get what a payout batch would pay",
        )
        .details("Nothing is reserved. A batch with the response's `as_of` contains nothing that drivers earn after the preview.")
        .calls(&["PaymentService/GetPayoutPreview"]),
        get(
            "/v1/operator/payouts",
            READ,
            payouts,
            "List payout batches",
        )
        .details("The newest first and without their lines, 100 per page.")
        .calls(&["PaymentService/ListPayoutBatches"]),
        get(
            "/v1/operator/payouts/{id}",
            READ,
            payout,
            "Get a payout batch",
        )
        .calls(&["PaymentService/GetPayoutBatch"]),
        get(
            "/v1/operator/payouts/{id}/file",
            READ,
            payout_file,
            "Get the file for the bank",
        )
        .details("The CSV file never changes. In the `pain.001` file only the requested execution date changes: it is the day of the download.")
        .calls(&["PaymentService/GetPayoutFile"]),
        post(
            "/v1/operator/payouts/{id}/confirm",
            WRITE,
            confirm_payout,
            "Record the result from the bank",
        )
        .calls(&["PaymentService/ConfirmPayoutBatch"]),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PayoutRequest {
    /// The ISO 4217 code.
    #[schemars(example = &"USD")]
    currency: Label,
    /// Pays what was owed at this time. The default is now.
    #[serde(default)]
    as_of: Option<Timestamp>,
    /// Drivers who are owed less are not paid in this batch.
    #[serde(default)]
    #[schemars(example = 1_000)]
    minimum_minor: Option<i64>,
    /// The accounts to pay to. `sepa` gives a pain.001 file, for EUR only. Drivers with another
    /// account or none are listed in `left_out`. By default the batch pays every driver, and its
    /// file contains no accounts.
    #[serde(default, deserialize_with = "enum_value")]
    #[schemars(with = "EnumName<PayoutAccounts>")]
    accounts: PayoutAccounts,
}

impl PayoutRequest {
    fn terms(self) -> GetPayoutPreviewRequest {
        let currency_code = String::from(self.currency);
        let minimum = self.minimum_minor.map(|amount_minor| Money {
            amount_minor,
            currency_code: currency_code.clone(),
        });
        GetPayoutPreviewRequest {
            currency_code,
            as_of_time: self.as_of.map(to_timestamp),
            minimum,
            accounts: self.accounts.into(),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub struct PayoutPreview {
    /// The sum of all lines.
    total: Option<MoneyView>,
    /// The number of drivers who would be paid.
    #[schemars(example = 60)]
    count: i32,
    /// The batch would pay what was owed at this time.
    as_of: Option<Timestamp>,
    /// Drivers who are owed money, but whose account the batch cannot pay.
    left_out: Vec<LeftOutView>,
}

/// `GET /v1/operator/payout-preview`
pub async fn preview(
    State(gateway): Shared,
    Operator(_): Operator,
    Query(query): Query<PayoutRequest>,
) -> Result<Json<PayoutPreview>, Problem> {
    let request = query.terms();
    let preview = call!(gateway.peers.payment, get_payout_preview(request)).await?;
    Ok(Json(PayoutPreview {
        total: preview.total.map(Into::into),
        count: preview.count,
        as_of: instant(preview.as_of_time),
        left_out: preview.left_out.into_iter().map(Into::into).collect(),
    }))
}

/// `POST /v1/operator/payouts`
pub async fn pay_out(
    State(gateway): Shared,
    Operator(_): Operator,
    key: RequiredKey,
    Body(body): Body<PayoutRequest>,
) -> Result<Created<PayoutView>, Problem> {
    let terms = body.terms();
    let request = CreatePayoutBatchRequest {
        request_id: key.id()?.to_string(),
        currency_code: terms.currency_code,
        as_of_time: terms.as_of_time,
        minimum: terms.minimum,
        accounts: terms.accounts,
    };
    let response = call!(gateway.peers.payment, create_payout_batch(request)).await?;
    let batch = response.batch.ok_or_else(Problem::internal)?;
    Ok(Created(batch.into()))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PayoutsQuery {
    /// `next_page_token` of the previous page.
    #[serde(default)]
    page_token: String,
}

#[derive(Serialize, JsonSchema)]
pub struct Payouts {
    /// The batches.
    payouts: Vec<PayoutView>,
    /// The token of the next page, if there is one.
    next_page_token: Option<String>,
}

/// `GET /v1/operator/payouts`
pub async fn payouts(
    State(gateway): Shared,
    Operator(_): Operator,
    Query(query): Query<PayoutsQuery>,
) -> Result<Json<Payouts>, Problem> {
    let request = ListPayoutBatchesRequest {
        // 0 selects the default size.
        page_size: 0,
        page_token: query.page_token,
    };
    let page = call!(gateway.peers.payment, list_payout_batches(request)).await?;
    Ok(Json(Payouts {
        payouts: page.batches.into_iter().map(Into::into).collect(),
        next_page_token: non_empty(page.next_page_token),
    }))
}

/// `GET /v1/operator/payouts/{id}`
pub async fn payout(
    State(gateway): Shared,
    Operator(_): Operator,
    PayoutInPath(payout): PayoutInPath,
) -> Result<Json<PayoutView>, Problem> {
    let request = GetPayoutBatchRequest {
        name: payout.name(),
    };
    let response = call!(gateway.peers.payment, get_payout_batch(request)).await?;
    Ok(Json(response.batch.ok_or_else(Problem::internal)?.into()))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct FileQuery {
    /// The format of the file. By default `csv`.
    #[serde(default)]
    format: FileFormat,
}

/// The formats of a payout file.
#[derive(Clone, Copy, Default, Deserialize, JsonSchema)]
enum FileFormat {
    /// A line for each driver.
    #[default]
    #[serde(rename = "csv", alias = "CSV")]
    Csv,
    /// ISO 20022 pain.001, for SEPA credit transfers.
    #[serde(rename = "pain.001", alias = "PAIN_001")]
    Pain001,
}

impl From<FileFormat> for PayoutFileFormat {
    fn from(format: FileFormat) -> Self {
        match format {
            FileFormat::Csv => Self::Csv,
            FileFormat::Pain001 => Self::Pain001,
        }
    }
}

/// `GET /v1/operator/payouts/{id}/file`: the file for the bank.
pub async fn payout_file(
    State(gateway): Shared,
    Operator(_): Operator,
    PayoutInPath(payout): PayoutInPath,
    Query(query): Query<FileQuery>,
) -> Result<PayoutFile, Problem> {
    let request = GetPayoutFileRequest {
        name: payout.name(),
        format: PayoutFileFormat::from(query.format).into(),
    };
    let file = call!(gateway.peers.payment, get_payout_file(request)).await?;
    let headers = [
        (header::CONTENT_TYPE, file.media_type),
        (
            header::CONTENT_DISPOSITION,
            format!("attachment; filename=\"{}\"", file.filename),
        ),
        (header::ETAG, format!("\"{}\"", file.sha256)),
    ];
    Ok(PayoutFile((headers, file.content).into_response()))
}

pub struct PayoutFile(Response);

impl IntoResponse for PayoutFile {
    fn into_response(self) -> Response {
        self.0
    }
}

impl Describe for PayoutFile {
    fn describe(operation: &mut Operation<'_>) {
        operation.result_file(
            &["text/csv"],
            "The file. The format `pain.001` is `application/xml`.",
        );
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PayoutConfirmation {
    /// The payouts that the bank could not make. All others count as paid.
    #[serde(default)]
    failed: Vec<FailedLine>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct FailedLine {
    /// The id of the driver. Either this or `reference` is required.
    #[serde(default)]
    #[schemars(with = "Option<Uuid>")]
    driver: Option<DriverId>,
    /// The reference of the payment (EndToEndId), as in the bank's report.
    #[serde(default)]
    reference: Label,
    /// The bank's reason.
    #[schemars(example = &"the account is closed")]
    reason: FreeText,
}

/// `POST /v1/operator/payouts/{id}/confirm`
pub async fn confirm_payout(
    State(gateway): Shared,
    Operator(_): Operator,
    PayoutInPath(payout): PayoutInPath,
    key: RequiredKey,
    Body(body): Body<PayoutConfirmation>,
) -> Result<Json<PayoutView>, Problem> {
    let failed = body.failed.into_iter().map(|line| FailedPayout {
        driver: line.driver.map(DriverId::name).unwrap_or_default(),
        reason: line.reason.into(),
        reference: line.reference.into(),
    });
    let request = ConfirmPayoutBatchRequest {
        request_id: key.id()?.to_string(),
        name: payout.name(),
        failed: failed.collect(),
    };
    let response = call!(gateway.peers.payment, confirm_payout_batch(request)).await?;
    Ok(Json(response.batch.ok_or_else(Problem::internal)?.into()))
}
