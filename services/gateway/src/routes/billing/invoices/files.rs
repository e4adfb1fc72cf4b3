//! The routes for the files of an invoice or a credit note, and for its page. The payment service
//! writes all of them.

use axum::{
    extract::State,
    response::{IntoResponse, Response},
};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use hexcab_proto::payment::v1::{GetInvoiceFileRequest, GetInvoiceFileResponse, InvoiceFormat};
use http::{
    StatusCode,
    header::{
        CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_SECURITY_POLICY, CONTENT_TYPE,
        X_CONTENT_TYPE_OPTIONS,
    },
};
use schemars::JsonSchema;
use serde::Deserialize;
use sha2::{Digest as _, Sha256};

use super::DOCUMENTS;
use crate::{
    api::{
        operation::{Describe, Operation},
        problem::Problem,
    },
    callers::access::Access,
    gateway::Gateway,
    pages::language::Language,
    rest::{
        Shared,
        input::{InvoiceInPath, Operator, Query},
        route::{Route, get},
        secret_page::{PageKey, SecretPage},
    },
};

/// The policy of a page without a style. `form-action` is missing because browsers apply it to the
/// redirect to the processor's page, too.
const POLICY: &str = "default-src 'none'; base-uri 'none'; frame-ancestors 'none'";
/// The XML of 2,000 rides with many fields is larger than gRPC's default of 4 MiB.
const FILE_MAX_BYTES: usize = 25 << 20;

pub fn routes() -> Vec<Route> {
    vec![
        get(
            "/v1/operator/invoices/{id}/file",
            DOCUMENTS,
            for_operator,
            "Get an invoice or a credit note as a file",
        )
        .details("The role of an operator needs `payments:write`, because the file can have patients' numbers.")
        .calls(&["InvoiceService/GetInvoiceFile"]),
        get(
            "/invoices/{key}",
            Access::Everybody,
            page,
            "Read an invoice or a credit note",
        )
        .details(
            "In the customer's language, with what is open today. The address is in the JSON of the invoice and in the e-mail to \
             the customer. It is secret.",
        ),
        get(
            "/invoices/{key}/file",
            Access::Everybody,
            for_customer,
            "Get the file of an invoice by its secret address",
        )
        .calls(&["InvoiceService/GetInvoiceFile"]),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct InvoiceFileQuery {
    /// The format of the file. By default `pdf`.
    #[serde(default)]
    format: InvoiceFileFormat,
}

/// The files of an invoice.
#[derive(Clone, Copy, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
enum InvoiceFileFormat {
    /// For reading and printing.
    #[default]
    Pdf,
    /// A row for each line.
    Csv,
    /// An electronic invoice by EN 16931, in UBL.
    Xml,
}

impl From<InvoiceFileFormat> for InvoiceFormat {
    fn from(format: InvoiceFileFormat) -> Self {
        match format {
            InvoiceFileFormat::Pdf => Self::Pdf,
            InvoiceFileFormat::Csv => Self::Csv,
            InvoiceFileFormat::Xml => Self::Xml,
        }
    }
}

struct InvoiceFile(Response);

impl IntoResponse for InvoiceFile {
    fn into_response(self) -> Response {
        self.0
    }
}

impl Describe for InvoiceFile {
    fn describe(operation: &mut Operation<'_>) {
        let types = ["application/pdf", "text/csv", "application/xml"];
        operation.result_file(&types, "The file.");
    }
}

async fn read_file(
    gateway: &Gateway,
    request: GetInvoiceFileRequest,
) -> Result<GetInvoiceFileResponse, Problem> {
    let invoices = &gateway.peers.invoices;
    let file = invoices.call(request, |client, request| {
        Box::pin(async move {
            let mut client = client.max_decoding_message_size(FILE_MAX_BYTES);
            client.get_invoice_file(request).await
        })
    });
    file.await
}

async fn download(
    gateway: &Gateway,
    request: GetInvoiceFileRequest,
) -> Result<InvoiceFile, Problem> {
    let file = read_file(gateway, request).await?;
    let attachment = format!("attachment; filename=\"{}\"", file.file_name);
    let headers = [
        (CONTENT_TYPE, file.content_type.as_str()),
        (CONTENT_DISPOSITION, &attachment),
        (CACHE_CONTROL, "private, no-store"),
        (X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ];
    Ok(InvoiceFile((headers, file.content).into_response()))
}

/// `GET /v1/operator/invoices/{id}/file`
async fn for_operator(
    State(gateway): Shared,
    Operator(_): Operator,
    InvoiceInPath(invoice): InvoiceInPath,
    Query(query): Query<InvoiceFileQuery>,
) -> Result<InvoiceFile, Problem> {
    let request = GetInvoiceFileRequest {
        name: invoice.name(),
        page_key: String::new(),
        format: InvoiceFormat::from(query.format).into(),
    };
    download(&gateway, request).await
}

/// `GET /invoices/{key}/file`
async fn for_customer(
    State(gateway): Shared,
    PageKey(page_key): PageKey,
    Query(query): Query<InvoiceFileQuery>,
) -> Result<InvoiceFile, Problem> {
    let request = GetInvoiceFileRequest {
        name: String::new(),
        page_key,
        format: InvoiceFormat::from(query.format).into(),
    };
    download(&gateway, request).await
}

/// A secret page whose policy allows its own style.
pub(super) struct InvoicePage(SecretPage);

impl IntoResponse for InvoicePage {
    fn into_response(self) -> Response {
        let policy = policy(&self.0.html);
        ([(CONTENT_SECURITY_POLICY, policy)], self.0).into_response()
    }
}

impl Describe for InvoicePage {
    fn describe(operation: &mut Operation<'_>) {
        SecretPage::describe(operation);
    }
}

/// The style comes with the page, because payment can be another release than the gateway. Only the
/// first one is allowed, which stands before all text of people.
fn policy(html: &str) -> String {
    let style = html
        .split_once("<style>")
        .and_then(|(_, rest)| rest.split_once("</style>"));
    style.map_or_else(
        || POLICY.to_owned(),
        |(style, _)| {
            let hash = STANDARD.encode(Sha256::digest(style));
            format!("{POLICY}; style-src 'sha256-{hash}'")
        },
    )
}

/// `GET /invoices/{key}`
async fn page(
    State(gateway): Shared,
    PageKey(page_key): PageKey,
    language: Language,
) -> InvoicePage {
    let request = GetInvoiceFileRequest {
        name: String::new(),
        page_key,
        format: InvoiceFormat::Html.into(),
    };
    let (status, html) = match read_file(&gateway, request).await {
        Ok(file) => {
            let html = String::from_utf8_lossy(&file.content);
            (StatusCode::OK, html.into_owned())
        }
        Err(problem) => {
            let is_temporary = !problem.status.is_client_error();
            (
                SecretPage::status_of(&problem),
                missing(language, is_temporary),
            )
        }
    };
    InvoicePage(SecretPage {
        status,
        policy: POLICY,
        html,
    })
}

fn missing(language: Language, is_temporary: bool) -> String {
    let (code, title, advice) = match (language, is_temporary) {
        (Language::English, false) => (
            "en",
            "There is no such invoice",
            "Check that the address is complete, or ask the company that sent it.",
        ),
        (Language::English, true) => (
            "en",
            "The invoice cannot be shown now",
            "Try again in a few minutes.",
        ),
        (Language::German, false) => (
            "de",
            "Diese Rechnung gibt es nicht",
            "Prüfen Sie, ob die Adresse vollständig ist, oder fragen Sie den Absender.",
        ),
        (Language::German, true) => (
            "de",
            "Die Rechnung kann gerade nicht angezeigt werden",
            "Versuchen Sie es in einigen Minuten noch einmal.",
        ),
    };
    notice(code, title, advice)
}

impl InvoicePage {
    /// A page that says why something is not possible. The texts must not come from users.
    pub(super) fn refusal(status: StatusCode, code: &str, title: &str, advice: &str) -> Self {
        Self(SecretPage {
            status,
            policy: POLICY,
            html: notice(code, title, advice),
        })
    }
}

fn notice(code: &str, title: &str, advice: &str) -> String {
    format!(
        "<!doctype html><html lang=\"{code}\"><head><meta charset=\"utf-8\">\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\"><meta name=\"color-scheme\" content=\"light dark\">\
         <meta name=\"robots\" content=\"noindex\"><title>{title}</title>\
         <style>body{{font-family:system-ui,sans-serif;margin:2rem}}</style></head>\
         <body><main><h1>{title}</h1><p>{advice}</p></main></body></html>"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_policy_of_a_page_allows_only_its_first_style() {
        let hash = STANDARD.encode(Sha256::digest("p{}"));
        assert_eq!(
            policy("<style>p{}</style><p><style>b{}</style>"),
            format!("{POLICY}; style-src 'sha256-{hash}'")
        );
        assert_eq!(policy("<p>"), POLICY);
    }
}
