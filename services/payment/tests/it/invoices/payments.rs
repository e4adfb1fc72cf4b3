//! Payments of invoices: by hand, and from statements of the bank.

use std::fmt::Write as _;

use hexcab_proto::payment::v1::{
    self as proto, BankEntry, ImportBankStatementResponse, Invoice, InvoiceState,
    invoice_service_server::InvoiceService as _,
};
use tonic::{Code, Request, Status};

use super::{InvoiceRig, OPERATOR, minor, new_id, reason};
use crate::rig::usd;

/// A camt.053 file. Each transfer has the bank's reference, dollars, a direction and a text.
pub fn statement(transfers: &[(&str, i64, &str, &str)]) -> String {
    let mut entries = String::new();
    for (reference, dollars, direction, text) in transfers {
        let _ = write!(
            entries,
            "<Ntry><Amt Ccy=\"USD\">{dollars}</Amt><CdtDbtInd>{direction}</CdtDbtInd><Sts><Cd>BOOK</Cd></Sts>\
             <BookgDt><Dt>2008-05-19</Dt></BookgDt><AcctSvcrRef>{reference}</AcctSvcrRef>\
             <NtryDtls><TxDtls><RmtInf><Ustrd>{text}</Ustrd></RmtInf></TxDtls></NtryDtls></Ntry>"
        );
    }
    format!(
        "<Document xmlns=\"urn:iso:std:iso:20022:tech:xsd:camt.053.001.08\"><BkToCstmrStmt><Stmt>\
         <Acct><Id><IBAN>DE02120300000000202051</IBAN></Id></Acct>{entries}</Stmt></BkToCstmrStmt></Document>"
    )
}

impl InvoiceRig {
    pub async fn import(
        &self,
        transfers: &[(&str, i64, &str, &str)],
        request_id: &str,
    ) -> ImportBankStatementResponse {
        let imported = self.import_file(statement(transfers), request_id).await;
        imported.unwrap()
    }

    pub(super) async fn import_file(
        &self,
        file: String,
        request_id: &str,
    ) -> Result<ImportBankStatementResponse, Status> {
        let request = proto::ImportBankStatementRequest {
            request_id: request_id.to_owned(),
            content: file.into_bytes(),
            operator: OPERATOR.to_owned(),
        };
        let imported = self.api.import_bank_statement(Request::new(request)).await;
        Ok(imported?.into_inner())
    }

    /// Returns what is open afterwards.
    pub(super) async fn pay(
        &self,
        invoice: &Invoice,
        amount_minor: i64,
        bank_entry: &str,
        request_id: &str,
    ) -> Result<i64, Status> {
        let request = proto::RecordInvoicePaymentRequest {
            request_id: request_id.to_owned(),
            invoice: invoice.name.clone(),
            amount: usd(amount_minor),
            bank_entry: bank_entry.to_owned(),
            note: String::new(),
            operator: OPERATOR.to_owned(),
            pay_date: String::new(),
        };
        let paid = self.api.record_invoice_payment(Request::new(request)).await;
        Ok(minor(paid?.into_inner().invoice.unwrap().open.as_ref()))
    }

    pub(super) async fn unmatched(&self) -> Vec<BankEntry> {
        let request = proto::ListBankEntriesRequest {
            only_unmatched: true,
            ..proto::ListBankEntriesRequest::default()
        };
        let listed = self.api.list_bank_entries(Request::new(request)).await;
        listed.unwrap().into_inner().entries
    }
}

#[tokio::test]
async fn a_payment_counts_once_and_what_was_paid_too_much_can_be_paid_back() {
    let rig = InvoiceRig::start().await;
    let invoice = rig.invoice(1).await;
    let request = new_id();
    for _ in 0..2 {
        assert_eq!(rig.pay(&invoice, 1_500, "", &request).await.unwrap(), 500);
    }
    let reused = rig.pay(&invoice, 500, "", &request).await;
    assert_eq!(reason(reused), "REQUEST_ID_REUSED");
    let too_much = rig.pay(&invoice, 501, "", &new_id()).await;
    assert_eq!(reason(too_much), "MORE_THAN_OPEN");

    rig.credit(&invoice, Some(800), &new_id()).await.unwrap();
    let open = rig.list(InvoiceState::Open).await;
    assert_eq!(minor(open[0].open.as_ref()), -300);
    rig.assert_ledger_agrees().await;
    assert_eq!(rig.pay(&invoice, -300, "", &new_id()).await.unwrap(), 0);
    assert_eq!(rig.balance("bank").await, -1_200);
    assert_eq!(rig.get(&invoice).await.payments.len(), 2);
    rig.assert_ledger_agrees().await;
}

#[tokio::test]
async fn a_payment_has_the_entered_day_or_that_of_its_transfer_or_today() {
    let rig = InvoiceRig::start().await;
    let invoice = rig.invoice(1).await;
    let imported = rig.import(&[("R1", 5, "CRDT", "")], &new_id()).await;
    let transfer = imported.entries[0].name.as_str();
    for (bank_entry, entered, expected) in [
        ("", "", Ok("2008-05-20")),
        (transfer, "", Ok("2008-05-19")),
        (transfer, "2008-05-18", Ok("2008-05-18")),
        ("", "2008-05-21", Err(Code::InvalidArgument)),
        ("", "yesterday", Err(Code::InvalidArgument)),
    ] {
        let request = proto::RecordInvoicePaymentRequest {
            request_id: new_id(),
            invoice: invoice.name.clone(),
            amount: usd(100),
            bank_entry: bank_entry.to_owned(),
            note: String::new(),
            operator: OPERATOR.to_owned(),
            pay_date: entered.to_owned(),
        };
        let paid = rig.api.record_invoice_payment(Request::new(request)).await;
        let payments = rig.get(&invoice).await.payments;
        let newest = payments.last().unwrap().pay_date.as_str();
        let found = paid.map(|_| newest).map_err(|status| status.code());
        assert_eq!(found, expected, "{bank_entry} {entered}");
    }
}

#[tokio::test]
async fn transfers_pay_the_invoices_that_they_name_once_and_others_wait_for_an_operator() {
    let rig = InvoiceRig::start().await;
    let mut invoices = Vec::new();
    for _ in 0..4 {
        invoices.push(rig.invoice(1).await);
    }
    let transfers = [
        ("R1", 20, "CRDT", "re sf inv 2008 000001"),
        ("R2", 40, "CRDT", "SF-INV-2008-000002, SF-INV-2008-000003"),
        ("R3", 20, "CRDT", "SF-INV-2008-000001 again"),
        ("R4", 25, "CRDT", "SF-INV-2008-000004"),
        ("R5", 20, "DBIT", "SF-INV-2008-000004"),
    ];
    let request = new_id();
    let first = rig.import(&transfers[..2], &request).await;
    assert_eq!(rig.import(&transfers[..2], &request).await, first);
    let paid: Vec<usize> = first
        .entries
        .iter()
        .map(|entry| entry.invoice_numbers.len())
        .collect();
    assert_eq!((paid, first.known_count), (vec![1, 2], 0));
    let payments = rig.get(&invoices[0]).await.payments;
    assert_eq!(payments[0].pay_date, "2008-05-19");
    let overlapping = rig.import(&transfers, &new_id()).await;
    assert_eq!(overlapping.known_count, 2);
    let [twice, too_much] = &overlapping.entries[..] else {
        panic!("{overlapping:?}");
    };
    assert_eq!(rig.unmatched().await.len(), 2);
    assert_eq!(rig.balance("bank").await, -6_000);

    // An operator assigns the wrong transfer, takes that back, and assigns the right one.
    for (amount, entry, open) in [
        (2_000, twice, 0),
        (-2_000, twice, 2_000),
        (2_000, too_much, 0),
    ] {
        let paid = rig.pay(&invoices[3], amount, &entry.name, &new_id()).await;
        assert_eq!(paid.unwrap(), open);
    }
    let request = proto::DismissBankEntryRequest {
        request_id: new_id(),
        bank_entry: twice.name.clone(),
        operator: OPERATOR.to_owned(),
    };
    let dismissed = rig.api.dismiss_bank_entry(Request::new(request)).await;
    let entry = dismissed.unwrap().into_inner().entry.unwrap();
    assert!(entry.is_dismissed && entry.invoice_numbers.is_empty());
    let left = rig.unmatched().await;
    assert_eq!((left.len(), minor(left[0].unassigned.as_ref())), (1, 500));
    assert_eq!(rig.list(InvoiceState::Open).await, []);
    rig.assert_ledger_agrees().await;

    let other = rig.import_file("a,b\n".to_owned(), &new_id()).await;
    assert_eq!(reason(other), "BANK_STATEMENT_INVALID");
}

#[tokio::test]
async fn a_statement_of_the_allowed_size_is_imported_in_ten_transactions() {
    let rig = InvoiceRig::start().await;
    let invoice = rig.invoice(1).await;
    let references: Vec<String> = (1..1_000).map(|at| format!("R{at}")).collect();
    let mut transfers: Vec<_> = references
        .iter()
        .map(|reference| (reference.as_str(), 20, "CRDT", "Rides"))
        .collect();
    transfers.push(("R0", 20, "CRDT", &invoice.number));
    let imported = rig.import(&transfers, &new_id()).await;
    assert_eq!(imported.entries.len(), 1_000);
    assert_eq!(rig.open_minor(&invoice).await, 0);
    let transactions: i64 =
        sqlx::query_scalar("SELECT count(DISTINCT xmin::text) FROM bank_reports")
            .fetch_one(rig.rig.pg.pool())
            .await
            .unwrap();
    assert_eq!(transactions, 10);
    let again = rig.import(&transfers, &new_id()).await;
    assert_eq!((again.entries.len(), again.known_count), (0, 1_000));
    rig.assert_ledger_agrees().await;
}
