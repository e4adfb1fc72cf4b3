//! Writes the files of an invoice. Long ones take a while, so this does not run on an async thread.

use hexcab_chassis::status;
use hexcab_invoice::{Document, Download, Format, PageOptions};
use hexcab_proto::{
    convert::FieldError,
    payment::v1::{GetInvoiceFileResponse, InvoiceFormat},
};
use tonic::{Code, Status};

use crate::{
    invoices::{domain::IssuedInvoice, events::page_path},
    wire::status::DOMAIN,
};

/// `None` is the page.
pub fn format(format: InvoiceFormat) -> Result<Option<Format>, FieldError> {
    match format {
        InvoiceFormat::Unspecified => Err(FieldError::new("format", "is required")),
        InvoiceFormat::Html => Ok(None),
        InvoiceFormat::Pdf => Ok(Some(Format::Pdf)),
        InvoiceFormat::Csv => Ok(Some(Format::Csv)),
        InvoiceFormat::Xml => Ok(Some(Format::Xml)),
    }
}

pub async fn write(
    invoice: IssuedInvoice,
    document: Document,
    format: Option<Format>,
) -> Result<GetInvoiceFileResponse, Status> {
    blocking(move || {
        let Some(format) = format else {
            return Ok(page(&invoice, &document));
        };
        let file = hexcab_invoice::file(&document, format).map_err(|error| {
            let code = Code::FailedPrecondition;
            status::error(code, "E_INVOICE_INCOMPLETE", DOMAIN, error.to_string())
        })?;
        Ok(GetInvoiceFileResponse {
            content: file.content,
            content_type: file.media_type.to_owned(),
            file_name: file.name,
        })
    })
    .await
}

fn page(invoice: &IssuedInvoice, document: &Document) -> GetInvoiceFileResponse {
    // The links are relative, so that they keep the prefix of the page's cell.
    let path = format!("..{}", page_path(invoice));
    let download = |format: Format| Download {
        format,
        href: format!("{path}/file?format={}", format.as_str()),
    };
    let formats = hexcab_invoice::formats(document);
    let options = PageOptions {
        open_minor: invoice.require_invoice().ok().map(|()| invoice.open.minor),
        downloads: formats.into_iter().map(download).collect(),
        pay_action: (invoice.open.minor > 0).then(|| format!("{path}/pay")),
    };
    GetInvoiceFileResponse {
        content: hexcab_invoice::page(document, &options).into_bytes(),
        content_type: "text/html; charset=utf-8".to_owned(),
        file_name: format!("{}.html", invoice.number.replace('/', "-")),
    }
}

pub async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, Status> + Send + 'static,
) -> Result<T, Status> {
    tokio::task::spawn_blocking(work)
        .await
        .unwrap_or_else(|error| {
            tracing::error!(%error, "an internal error failed a request");
            Err(status::internal(DOMAIN))
        })
}
