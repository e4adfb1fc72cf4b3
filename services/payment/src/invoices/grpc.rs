//! The gRPC service `hexcab.payment.v1.InvoiceService`: invoices, credit notes and their payments.

use hexcab_proto::{
    convert::{name, optional_name, page, parsed, request_key},
    payment::v1::{self as proto, invoice_service_server::InvoiceService},
};
use hexcab_types::id::InvoiceId;
use tonic::{Request, Response, Status};

use super::{
    domain::{InvoiceRefusal, IssuedInvoice, reminder::ReminderSteps},
    events::summary,
    store::{InvoiceKey, InvoiceStore},
};
use crate::{cards::checkout::Checkout, database::Database, invoices::directory::Directory};

mod bank;
mod errors;
mod files;
mod parse;
mod view;

/// Implements the gRPC service.
pub struct Invoices {
    store: InvoiceStore,
    directory: Directory,
    reminders: ReminderSteps,
    checkout: Checkout,
}

impl Invoices {
    pub const fn new(
        store: Database,
        directory: Directory,
        reminders: ReminderSteps,
        checkout: Checkout,
    ) -> Self {
        Self {
            store: InvoiceStore::new(store),
            directory,
            reminders,
            checkout,
        }
    }

    async fn find(&self, key: &InvoiceKey) -> Result<IssuedInvoice, Status> {
        let found = self.store.invoice(key).await?;
        Ok(found.ok_or(InvoiceRefusal::InvoiceNotFound)?)
    }

    async fn details(&self, key: &InvoiceKey) -> Result<proto::Invoice, Status> {
        let found = self.store.invoice_details(key).await?;
        let details = found.ok_or(InvoiceRefusal::InvoiceNotFound)?;
        Ok(view::invoice(&details, self.store.now()))
    }
}

#[tonic::async_trait]
impl InvoiceService for Invoices {
    async fn get_invoice_preview(
        &self,
        request: Request<proto::GetInvoicePreviewRequest>,
    ) -> Result<Response<proto::GetInvoicePreviewResponse>, Status> {
        let customer = name(&request.get_ref().customer, "customer")?;
        let parties = self.directory.parties(customer).await?;
        let document = self.store.preview_invoice(&parties).await?;
        Ok(Response::new(view::preview(
            &document,
            parties.issuer.time_zone,
            self.directory.has_company(&parties),
        )))
    }

    async fn get_printed_name(
        &self,
        request: Request<proto::GetPrintedNameRequest>,
    ) -> Result<Response<proto::GetPrintedNameResponse>, Status> {
        let text = parse::line(&request.get_ref().text, "text")?;
        Ok(Response::new(proto::GetPrintedNameResponse {
            pdf: hexcab_invoice::printed(&text),
            datev: hexcab_invoice::in_windows_1252(&text),
        }))
    }

    async fn issue_invoice(
        &self,
        request: Request<proto::IssueInvoiceRequest>,
    ) -> Result<Response<proto::IssueInvoiceResponse>, Status> {
        let request = request.into_inner();
        let key = request_key("IssueInvoice", &request.request_id, &request)?;
        let customer = name(&request.customer, "customer")?;
        let operator = name(&request.operator, "operator")?;
        let parties = self.directory.parties(customer).await?;
        self.directory.require_company(&parties)?;
        let id = self
            .store
            .issue_invoice_now(&key, &parties, &self.reminders, operator)
            .await?;
        Ok(Response::new(proto::IssueInvoiceResponse {
            invoice: Some(self.details(&InvoiceKey::Id(id)).await?),
        }))
    }

    async fn get_invoice(
        &self,
        request: Request<proto::GetInvoiceRequest>,
    ) -> Result<Response<proto::GetInvoiceResponse>, Status> {
        let request = request.into_inner();
        let key = parse::key(&request.name, request.page_key)?;
        Ok(Response::new(proto::GetInvoiceResponse {
            invoice: Some(self.details(&key).await?),
        }))
    }

    async fn list_invoices(
        &self,
        request: Request<proto::ListInvoicesRequest>,
    ) -> Result<Response<proto::ListInvoicesResponse>, Status> {
        let request = request.into_inner();
        let filter = parse::filter(&request)?;
        let page = page(request.page_size, &request.page_token)?;
        let (invoices, next) = self.store.invoices(&filter, page).await?;
        let now = self.store.now();
        Ok(Response::new(proto::ListInvoicesResponse {
            invoices: invoices.iter().map(|one| summary(one, now)).collect(),
            next_page_token: next.map(|next| next.to_string()).unwrap_or_default(),
        }))
    }

    async fn get_invoice_file(
        &self,
        request: Request<proto::GetInvoiceFileRequest>,
    ) -> Result<Response<proto::GetInvoiceFileResponse>, Status> {
        let request = request.into_inner();
        let format = files::format(request.format())?;
        let key = parse::key(&request.name, request.page_key)?;
        let mut invoice = self.find(&key).await?;
        // A customer who has paid by card returns to the page before the webhook arrives.
        if format.is_none() && invoice.open.minor > 0 {
            self.checkout.refresh_invoice_if_possible(invoice.id).await;
            invoice = self.find(&key).await?;
        }
        let document = self.store.invoice_document(invoice.id).await?;
        let file = files::write(invoice, document, format).await?;
        Ok(Response::new(file))
    }

    async fn send_invoice(
        &self,
        request: Request<proto::SendInvoiceRequest>,
    ) -> Result<Response<proto::SendInvoiceResponse>, Status> {
        let request = request.into_inner();
        let key = request_key("SendInvoice", &request.request_id, &request)?;
        let id: InvoiceId = name(&request.invoice, "invoice")?;
        let invoice = self.find(&InvoiceKey::Id(id)).await?;
        let parties = self.directory.parties(invoice.customer).await?;
        self.store.send_invoice(&key, &invoice, &parties).await?;
        Ok(Response::new(proto::SendInvoiceResponse {}))
    }

    async fn record_invoice_payment(
        &self,
        request: Request<proto::RecordInvoicePaymentRequest>,
    ) -> Result<Response<proto::RecordInvoicePaymentResponse>, Status> {
        let request = request.into_inner();
        let key = request_key("RecordInvoicePayment", &request.request_id, &request)?;
        let id: InvoiceId = name(&request.invoice, "invoice")?;
        let invoice = self.find(&InvoiceKey::Id(id)).await?;
        let entry = match optional_name(&request.bank_entry, "bank_entry")? {
            Some(entry) => Some(self.store.bank_entry(entry).await?),
            None => None,
        };
        let payment = parse::payment(request, &invoice, entry.as_ref(), self.store.now())?;
        self.store.record_invoice_payment(&key, &payment).await?;
        Ok(Response::new(proto::RecordInvoicePaymentResponse {
            invoice: Some(self.details(&InvoiceKey::Id(id)).await?),
        }))
    }

    async fn create_credit_note(
        &self,
        request: Request<proto::CreateCreditNoteRequest>,
    ) -> Result<Response<proto::CreateCreditNoteResponse>, Status> {
        let request = request.into_inner();
        let key = request_key("CreateCreditNote", &request.request_id, &request)?;
        let new = parse::credit_note(&request)?;
        let invoice = self.find(&InvoiceKey::Id(new.invoice)).await?;
        let parties = self.directory.parties(invoice.customer).await?;
        let id = self.store.issue_credit_note(&key, &new, &parties).await?;
        Ok(Response::new(proto::CreateCreditNoteResponse {
            credit_note: Some(self.details(&InvoiceKey::Id(id)).await?),
        }))
    }

    async fn correct_invoice(
        &self,
        request: Request<proto::CorrectInvoiceRequest>,
    ) -> Result<Response<proto::CorrectInvoiceResponse>, Status> {
        let request = request.into_inner();
        let key = request_key("CorrectInvoice", &request.request_id, &request)?;
        let new = parse::correction(&request)?;
        let invoice = self.find(&InvoiceKey::Id(new.invoice)).await?;
        let parties = self.directory.parties(invoice.customer).await?;
        let id = self
            .store
            .correct_invoice(&key, &new, &parties, &self.reminders)
            .await?;
        Ok(Response::new(proto::CorrectInvoiceResponse {
            invoice: Some(self.details(&InvoiceKey::Id(id)).await?),
        }))
    }

    async fn import_bank_statement(
        &self,
        request: Request<proto::ImportBankStatementRequest>,
    ) -> Result<Response<proto::ImportBankStatementResponse>, Status> {
        let request = request.into_inner();
        let id = parsed(&request.request_id, "request_id")?;
        let operator = name(&request.operator, "operator")?;
        let (upload, mut others) =
            bank::transfers(request.content, self.store.bank_layouts().await?).await?;
        let new = self
            .store
            .import_bank_statements(id, &upload.statements, operator)
            .await?;
        let count = |count: usize| i32::try_from(count).unwrap_or(i32::MAX);
        let skipped_count = count(others.skipped.len());
        others.skipped.truncate(bank::SKIPPED_ROWS_MAX);
        Ok(Response::new(proto::ImportBankStatementResponse {
            known_count: count(bank::count(&upload) - new.len()),
            outgoing_count: count(others.debits),
            skipped_count,
            skipped_rows: others.skipped,
            entries: new.into_iter().map(Into::into).collect(),
            skipped_files: upload.skipped,
        }))
    }

    async fn check_bank_file(
        &self,
        request: Request<proto::CheckBankFileRequest>,
    ) -> Result<Response<proto::CheckBankFileResponse>, Status> {
        let layouts = self.store.bank_layouts().await?;
        Ok(Response::new(
            bank::preview(request.into_inner().content, layouts).await?,
        ))
    }

    async fn save_bank_layout(
        &self,
        request: Request<proto::SaveBankLayoutRequest>,
    ) -> Result<Response<proto::SaveBankLayoutResponse>, Status> {
        let request = request.into_inner();
        let key = request_key("SaveBankLayout", &request.request_id, &request)?;
        let operator = name(&request.operator, "operator")?;
        let layout = bank::layout(request.layout)?;
        self.store.save_bank_layout(&key, &layout, operator).await?;
        Ok(Response::new(proto::SaveBankLayoutResponse {}))
    }

    async fn list_bank_entries(
        &self,
        request: Request<proto::ListBankEntriesRequest>,
    ) -> Result<Response<proto::ListBankEntriesResponse>, Status> {
        let request = request.into_inner();
        let page = page(request.page_size, &request.page_token)?;
        let (entries, next) = self
            .store
            .bank_entries(request.only_unmatched, page)
            .await?;
        Ok(Response::new(proto::ListBankEntriesResponse {
            entries: entries.into_iter().map(Into::into).collect(),
            next_page_token: next.map(|next| next.to_string()).unwrap_or_default(),
        }))
    }

    async fn dismiss_bank_entry(
        &self,
        request: Request<proto::DismissBankEntryRequest>,
    ) -> Result<Response<proto::DismissBankEntryResponse>, Status> {
        let request = request.into_inner();
        let key = request_key("DismissBankEntry", &request.request_id, &request)?;
        let id = name(&request.bank_entry, "bank_entry")?;
        let operator = name(&request.operator, "operator")?;
        let entry = self.store.dismiss_bank_entry(&key, id, operator).await?;
        Ok(Response::new(proto::DismissBankEntryResponse {
            entry: Some(entry.into()),
        }))
    }
}
