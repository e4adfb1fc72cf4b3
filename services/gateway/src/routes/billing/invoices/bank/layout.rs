//! The routes with which an operator says once what the columns of a bank's CSV export mean.

use axum::{Json, extract::State, response::NoContent};
use hexcab_proto::payment::v1::{BankLayout, CheckBankFileRequest, SaveBankLayoutRequest};
use hexcab_table::times::DateOrder;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::problem::Problem,
    call,
    rest::{
        Shared,
        input::{Body, IdempotencyKey, Operator},
        route::Upload,
    },
    views::table::DateOrderParam,
};

/// What the columns of a bank's CSV export mean.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BankLayoutView {
    /// The names of all columns, by which a file is recognised.
    #[schemars(example = ["Date", "Memo", "Amount"])]
    header: Vec<String>,
    /// The column with the booking date.
    #[schemars(example = &"Date")]
    date: String,
    /// The column with the signed amount, or with that of credits.
    #[schemars(example = &"Amount")]
    amount: String,
    /// The column with the payer's name; may be empty.
    #[serde(default)]
    payer: String,
    /// The columns with what the payer wrote.
    #[schemars(example = ["Memo"])]
    texts: Vec<String>,
    /// The order in dates such as 05/06/2027. Dates such as 2027-05-30 and 30.05.2027 need none.
    #[serde(default)]
    date_order: Option<DateOrderParam>,
    /// The account's currency. A column named Currency takes precedence.
    #[schemars(example = &"USD")]
    currency: String,
}

/// What a file from the bank needs before it is imported.
#[derive(Serialize, JsonSchema)]
pub struct BankFileView {
    /// The remembered layout, or a suggestion that can have empty fields; null if the file is not
    /// CSV.
    layout: Option<BankLayoutView>,
    /// Whether the layout was saved.
    is_remembered: bool,
    /// The cells of the first rows.
    first_rows: Vec<Vec<String>>,
}

/// `POST /v1/operator/bank-files`
pub async fn check(
    State(gateway): Shared,
    Operator(_): Operator,
    Upload(content): Upload,
) -> Result<Json<BankFileView>, Problem> {
    let request = CheckBankFileRequest {
        content: content.into(),
    };
    let file = call!(gateway.peers.invoices, check_bank_file(request)).await?;
    Ok(Json(BankFileView {
        layout: file.layout.map(|layout| BankLayoutView {
            header: layout.header,
            date: layout.date,
            amount: layout.amount,
            payer: layout.payer,
            texts: layout.texts,
            date_order: DateOrder::named(&layout.date_order).map(Into::into),
            currency: layout.currency_code,
        }),
        is_remembered: file.is_remembered,
        first_rows: file.first_rows.into_iter().map(|row| row.cells).collect(),
    }))
}

/// `POST /v1/operator/bank-layouts`
pub async fn save(
    State(gateway): Shared,
    Operator(operator): Operator,
    key: IdempotencyKey,
    Body(body): Body<BankLayoutView>,
) -> Result<NoContent, Problem> {
    let order = body.date_order.map(|order| DateOrder::from(order).name());
    let request = SaveBankLayoutRequest {
        request_id: key.or_generate().to_string(),
        layout: Some(BankLayout {
            header: body.header,
            date: body.date,
            amount: body.amount,
            payer: body.payer,
            texts: body.texts,
            date_order: order.unwrap_or_default().to_owned(),
            currency_code: body.currency,
        }),
        operator: operator.name(),
    };
    call!(gateway.peers.invoices, save_bank_layout(request)).await?;
    Ok(NoContent)
}
