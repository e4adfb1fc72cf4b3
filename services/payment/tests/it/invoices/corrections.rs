//! Corrections: an invoice with a wrong address is cancelled, and a new one bills its lines.

use hexcab_proto::payment::v1::{
    self as proto, BooksFile, Invoice, InvoiceFormat, InvoiceState,
    invoice_service_server::InvoiceService as _,
};
use tonic::{Request, Status};

use super::{InvoiceRig, OPERATOR, minor, new_id, reason, time};
use crate::{books, cards::VISA, invoice_cards, rig::submit};

impl InvoiceRig {
    fn move_customers_to(&self, street: &str) {
        for customer in self.customers.0.lock().values_mut() {
            street.clone_into(&mut customer.address.as_mut().unwrap().street);
        }
    }

    async fn correct(
        &self,
        invoice: &Invoice,
        rebilled: &[&Invoice],
        request_id: &str,
    ) -> Result<Invoice, Status> {
        let request = proto::CorrectInvoiceRequest {
            request_id: request_id.to_owned(),
            invoice: invoice.name.clone(),
            reason: "A wrong address".to_owned(),
            operator: OPERATOR.to_owned(),
            rebilled_credit_notes: rebilled.iter().map(|note| note.name.clone()).collect(),
        };
        let corrected = self.api.correct_invoice(Request::new(request)).await?;
        Ok(corrected.into_inner().invoice.unwrap())
    }

    pub(super) async fn move_and_correct(&self, invoice: &Invoice) -> Invoice {
        self.move_customers_to(&new_id());
        self.correct(invoice, &[], &new_id()).await.unwrap()
    }

    pub(super) async fn open_minor(&self, invoice: &Invoice) -> i64 {
        minor(self.get(invoice).await.open.as_ref())
    }

    async fn page(&self, invoice: &Invoice) -> String {
        let request = proto::GetInvoiceFileRequest {
            name: invoice.name.clone(),
            page_key: String::new(),
            format: InvoiceFormat::Html.into(),
        };
        let file = self.api.get_invoice_file(Request::new(request)).await;
        String::from_utf8(file.unwrap().into_inner().content).unwrap()
    }
}

#[tokio::test]
async fn a_correction_bills_what_is_left_once_with_the_new_address() {
    let rig = InvoiceRig::start().await;
    let wrong = rig.invoice(2).await;
    rig.credit(&wrong, Some(500), &new_id()).await.unwrap();
    let unchanged = rig.correct(&wrong, &[], &new_id()).await;
    assert_eq!(reason(unchanged), "NOTHING_TO_CORRECT");

    rig.move_customers_to("2 New Street");
    rig.manual_clock.set(time("2008-06-09T12:00:00Z"));
    let request = new_id();
    let right = rig.correct(&wrong, &[], &request).await.unwrap();
    assert_eq!(rig.correct(&wrong, &[], &request).await.unwrap(), right);
    let again = rig.correct(&wrong, &[], &new_id()).await;
    assert_eq!(reason(again), "INVOICE_REPLACED");
    assert_eq!(right.number, "SF-INV-2008-000004");
    assert_eq!(right.due_date, "2008-06-23");
    assert_eq!(right.replaces, wrong.name);
    assert_eq!(rig.get(&wrong).await.replaced_by, right.name);
    assert_eq!(minor(right.rides[0].amount.as_ref()), 1_500);
    assert_eq!(rig.open_minor(&right).await, 3_500);
    assert_eq!(rig.open_minor(&wrong).await, 0);
    assert!(rig.page(&right).await.contains("2 New Street"));
    assert!(rig.page(&wrong).await.contains("1 Example Street"));
    rig.assert_ledger_agrees().await;

    // The first reminder of the replaced invoice would be on 10 June.
    rig.work_at("2008-06-29T18:00:00Z").await;
    assert_eq!(rig.mails().await.len(), 4);
    rig.work_at("2008-06-30T18:00:00Z").await;
    let reminders = rig.mails().await.split_off(4);
    assert_eq!(reminders.len(), 1);
    assert_eq!(reminders[0].invoice.as_ref().unwrap().name, right.name);

    rig.credit(&right, Some(1_500), &new_id()).await.unwrap();
    assert_eq!(rig.open_minor(&right).await, 2_000);
    rig.assert_ledger_agrees().await;
}

#[tokio::test]
async fn a_fully_credited_invoice_is_billed_again_only_for_the_named_credit_notes() {
    let rig = InvoiceRig::start().await;
    let wrong = rig.invoice(2).await;
    let other = rig.invoice(1).await;
    let foreign = rig.credit(&other, None, &new_id()).await.unwrap();
    rig.credit(&wrong, Some(500), &new_id()).await.unwrap();
    let cancellation = rig.credit(&wrong, None, &new_id()).await.unwrap();
    for (invoice, rebilled, expected) in [
        (&wrong, vec![], "INVOICE_CREDITED"),
        (&wrong, vec![&foreign], "CREDIT_NOTE_NOT_OF_INVOICE"),
        (&cancellation, vec![], "NOT_AN_INVOICE"),
    ] {
        let refused = rig.correct(invoice, &rebilled, &new_id()).await;
        assert_eq!(reason(refused), expected);
    }

    let twice = [&cancellation, &cancellation];
    let right = rig.correct(&wrong, &twice, &new_id()).await.unwrap();
    assert_eq!(right.number, "SF-INV-2008-000006");
    assert_eq!(minor(right.total.as_ref()), 3_500);
    let again = rig.correct(&wrong, &[&cancellation], &new_id()).await;
    assert_eq!(reason(again), "INVOICE_REPLACED");
    rig.assert_ledger_agrees().await;
}

#[tokio::test]
async fn concurrent_corrections_issue_one_replacement() {
    let rig = InvoiceRig::start().await;
    let wrong = rig.invoice(1).await;
    rig.move_customers_to("2 New Street");
    let requests = [new_id(), new_id(), new_id()];
    let corrections = requests.iter().map(|id| rig.correct(&wrong, &[], id));
    let results = futures::future::join_all(corrections).await;
    assert_eq!(results.iter().flatten().count(), 1, "{results:?}");
    assert_eq!(rig.list(InvoiceState::Unspecified).await.len(), 3);
    rig.assert_ledger_agrees().await;
}

#[tokio::test]
async fn earlier_and_later_payments_count_for_the_newest_replacement() {
    let rig = InvoiceRig::start().await;
    let first = rig.invoice(3).await;
    let imported = rig.import(&[("R1", 10, "CRDT", "")], &new_id()).await;
    let entry = &imported.entries[0].name;
    rig.pay(&first, 1_000, entry, &new_id()).await.unwrap();
    rig.pay(&first, 500, "", &new_id()).await.unwrap();
    let second = rig.move_and_correct(&first).await;
    let third = rig.move_and_correct(&second).await;
    assert_eq!(rig.open_minor(&third).await, 4_500);
    assert_eq!(rig.list(InvoiceState::Open).await.len(), 1);
    assert_eq!(rig.balance("bank").await, -1_500);
    let on_replaced = rig.pay(&first, -500, "", &new_id()).await;
    assert_eq!(reason(on_replaced), "MORE_THAN_PAID");

    let returned = rig.pay(&third, -1_000, entry, &new_id()).await;
    assert_eq!(returned.unwrap(), 5_500);
    let old_numbers = format!("{} {}", first.number, second.number);
    let late = rig
        .import(&[("R2", 55, "CRDT", &old_numbers)], &new_id())
        .await;
    assert_eq!(late.entries[0].invoice_numbers, [third.number]);
    assert_eq!(rig.list(InvoiceState::Open).await, []);
    rig.assert_ledger_agrees().await;
}

#[tokio::test]
async fn a_card_payment_on_the_page_of_a_replaced_invoice_pays_its_replacement() {
    let rig = InvoiceRig::start().await;
    let first = rig.invoice(1).await;
    let id = hexcab_proto::convert::name(&first.name, "name").unwrap();
    let page = invoice_cards::pay(&rig.rig, id).await.unwrap();
    let second = rig.move_and_correct(&first).await;
    rig.move_and_correct(&second).await;
    submit(&page.url, &[("card", VISA)]).await;
    rig.rig.checkout().refresh_invoice_pages().await.unwrap();
    assert_eq!(rig.list(InvoiceState::Open).await, []);
    assert_eq!(rig.balance("processor").await, -2_000);
    assert_eq!(rig.balance("bank").await, 0);
    rig.assert_ledger_agrees().await;
}

#[tokio::test]
async fn a_correction_changes_neither_sales_nor_the_month_of_their_vat() {
    const MAY: [&str; 2] = ["2008-05-01", "2008-05-31"];
    const JUNE: [&str; 2] = ["2008-06-01", "2008-06-30"];
    let rig = InvoiceRig::start().await;
    rig.manual_clock.set(time("2008-06-01T12:00:00Z"));
    let wrong = rig.invoice(1).await;
    rig.pay(&wrong, 500, "", &new_id()).await.unwrap();
    rig.manual_clock.set(time("2008-06-05T12:00:00Z"));
    rig.move_and_correct(&wrong).await;

    let cases: [(_, _, &[&str]); 4] = [
        (
            BooksFile::Sales,
            MAY,
            &["8.11,On account,,1,18.50,1.50,20.00"],
        ),
        (
            BooksFile::Sales,
            JUNE,
            &["8.11,On account,,0,0.00,0.00,0.00"],
        ),
        (
            BooksFile::OpenItems,
            JUNE,
            &[
                "10001,Example Clinic,SF-INV-2008-000003,2008-06-05,2008-06-19,11,20.00,0.00,5.00,15.00",
            ],
        ),
        (
            BooksFile::Journal,
            ["2008-06-05"; 2],
            &[
                "2008-06-05,SF-INV-2008-000002,Credit note Example Clinic,Sales 8.11%,10001 Example Clinic,20.00,1.50",
                "2008-06-05,SF-INV-2008-000003,Invoice Example Clinic,10001 Example Clinic,Sales 8.11%,20.00,1.50",
                "2008-06-05,SF-INV-2008-000001,Moved payment Example Clinic,10001 Example Clinic,Bank,5.00,0.00",
                "2008-06-05,SF-INV-2008-000003,Moved payment Example Clinic,Bank,10001 Example Clinic,5.00,0.00",
            ],
        ),
    ];
    for (file, days, expected) in cases {
        let found = books::lines(&rig.rig, "sf", file, days).await.unwrap();
        assert_eq!(found, expected, "{file:?} {days:?}");
    }

    let last_ride = hexcab_proto::convert::timestamp(wrong.rides[0].time, "time").unwrap();
    let service_day = last_ride
        .with_timezone(&hexcab_cities::Tz::named("America/Los_Angeles"))
        .format("%d%m%Y")
        .to_string();
    let datev = books::export(&rig.rig, "sf", BooksFile::Datev, JUNE)
        .await
        .unwrap();
    for (text, invoice, day) in [
        ("\"Rechnung Example", "000001", service_day.as_str()),
        ("000002 Rechnungskorrektur", "000001", ""),
        ("\"Rechnung Example", "000003", ""),
    ] {
        let is_booked = datev.lines().skip(2).any(|line| {
            let fields: Vec<&str> = line.split(';').collect();
            fields[10].contains(invoice)
                && fields[13].contains(text)
                && fields[114..116] == [day; 2]
        });
        assert!(is_booked, "{text} of {invoice} on {day:?}: {datev}");
    }
}
