//! Invoices of customers: their periods, numbers, credit notes and reminders, and the ledger.

mod bank_files;
mod chargebacks;
mod corrections;
mod crashes;
mod payments;

use std::{collections::BTreeMap, sync::Arc};

use async_trait::async_trait;
use hexcab_bus::Incoming;
use hexcab_chassis::{Clock, ManualClock, status};
use hexcab_payment::{
    config::{Config, cities},
    database::Database,
    invoices::{
        InvoiceWorker,
        directory::{Customers, Directory},
        grpc::Invoices,
    },
};
use hexcab_pg::PgConfig;
use hexcab_proto::{
    convert::to_timestamp,
    identity::v1::{Customer, InvoicePeriod, PostalAddress},
    payment::v1::{
        self as proto, Invoice, InvoiceFormat, InvoiceMailRequested, InvoiceState, PaymentEvent,
        invoice_service_server::InvoiceService as _, payment_event::Event,
    },
    trip::v1::TripEvent,
};
use hexcab_types::{Timestamp, id::CustomerId};
use parking_lot::Mutex;
use prost::Message as _;
use tonic::{Request, Status};
use uuid::Uuid;

use crate::{
    on_account::OnAccount,
    rig::{Ride, Rig, Sandbox, migrated_database},
};

const OPERATOR: &str = "operators/00000000-0000-0000-0000-000000000001";
/// When the invoices for May are due in San Francisco.
const JUNE: &str = "2008-06-01T08:00:00Z";
const IN_MAY: &str = "2008-05-20T12:00:00Z";

fn time(text: &str) -> Timestamp {
    text.parse().unwrap()
}

fn new_id() -> String {
    Uuid::new_v4().to_string()
}

fn reason<T: std::fmt::Debug>(answer: Result<T, Status>) -> String {
    status::reason(&answer.unwrap_err()).unwrap()
}

fn minor(amount: Option<&hexcab_proto::common::v1::Money>) -> i64 {
    amount.unwrap().amount_minor
}

#[derive(Default)]
struct KnownCustomers(Mutex<BTreeMap<CustomerId, Customer>>);

#[async_trait]
impl Customers for KnownCustomers {
    async fn customer(&self, id: CustomerId) -> Result<Customer, Status> {
        let known = self.0.lock().get(&id).cloned();
        known.ok_or_else(|| Status::not_found("no such customer"))
    }
}

/// The payment service with customers. Its clock begins in May 2008.
pub struct InvoiceRig {
    pub rig: Rig,
    postgres: PgConfig,
    clock: Clock,
    manual_clock: ManualClock,
    customers: Arc<KnownCustomers>,
    directory: Directory,
    api: Invoices,
}

impl InvoiceRig {
    pub async fn start() -> Self {
        hexcab_testkit::telemetry();
        let (clock, manual_clock) = Clock::manual(time(IN_MAY));
        let db = migrated_database().await;
        let postgres = db.config();
        let rig = Rig::with_database(db, Sandbox::start().await, clock.clone()).await;
        let customers = Arc::new(KnownCustomers::default());
        let config = Config::default();
        let directory = Directory::new(
            Some(customers.clone()),
            cities::load(&config.cities, &config.kafka.prefix).unwrap(),
        );
        let reminders = config.invoices.reminder_steps().unwrap();
        let store = rig.db.clone();
        Self {
            api: Invoices::new(store, directory.clone(), reminders, rig.checkout()),
            rig,
            postgres,
            clock,
            manual_clock,
            customers,
            directory,
        }
    }

    /// A new customer who pays within 14 days.
    fn customer(&self, period: InvoicePeriod) -> OnAccount {
        let account = OnAccount::new();
        let customer = Customer {
            number: 10_001,
            city: "sf".to_owned(),
            title: "Example Clinic".to_owned(),
            address: Some(PostalAddress {
                street: "1 Example Street".to_owned(),
                country: "US".to_owned(),
                ..PostalAddress::default()
            }),
            invoice_email: "invoices@clinic.example".to_owned(),
            payment_days: 14,
            invoice_period: period.into(),
            ..Customer::default()
        };
        self.customers.0.lock().insert(account.customer, customer);
        account
    }

    fn set_email(&self, account: OnAccount, email: &str) {
        let mut customers = self.customers.0.lock();
        email.clone_into(&mut customers.get_mut(&account.customer).unwrap().invoice_email);
    }

    /// Delivers the end of a trip of this customer.
    async fn end(&self, account: OnAccount, event: &Incoming, at: &str) {
        let body = TripEvent {
            occur_time: Some(to_timestamp(time(at))),
            ..TripEvent::decode(event.payload.clone()).unwrap()
        };
        let event = Incoming {
            payload: body.encode_to_vec().into(),
            time: time(at),
            ..event.clone()
        };
        self.rig.deliver(&account.event(&event)).await;
    }

    /// A ride for 20.00.
    async fn ride(&self, account: OnAccount, at: &str) -> Ride {
        let ride = Ride::new();
        self.end(account, &ride.completed(2_000), at).await;
        ride
    }

    /// The worker of a process that has just started.
    fn worker(&self) -> InvoiceWorker {
        let config = Config::default();
        let store = Database::new(self.rig.service.clone(), self.clock.clone(), config.rules());
        let reminders = config.invoices.reminder_steps().unwrap();
        InvoiceWorker::new(store, self.directory.clone(), reminders)
    }

    async fn work_at(&self, now: &str) {
        self.manual_clock.set(time(now));
        self.worker().do_what_is_due().await.unwrap();
    }

    async fn issue(&self, account: OnAccount, request_id: &str) -> Result<Invoice, Status> {
        let request = proto::IssueInvoiceRequest {
            request_id: request_id.to_owned(),
            customer: account.customer.name(),
            operator: OPERATOR.to_owned(),
        };
        let issued = self.api.issue_invoice(Request::new(request)).await?;
        Ok(issued.into_inner().invoice.unwrap())
    }

    /// An invoice of a new customer for this many rides.
    pub async fn invoice(&self, rides: usize) -> Invoice {
        let account = self.customer(InvoicePeriod::Monthly);
        for _ in 0..rides {
            self.ride(account, IN_MAY).await;
        }
        self.issue(account, &new_id()).await.unwrap()
    }

    async fn get(&self, invoice: &Invoice) -> Invoice {
        let request = proto::GetInvoiceRequest {
            name: invoice.name.clone(),
            page_key: String::new(),
        };
        let found = self.api.get_invoice(Request::new(request)).await.unwrap();
        found.into_inner().invoice.unwrap()
    }

    /// The invoices in this state, oldest first.
    async fn list(&self, state: InvoiceState) -> Vec<Invoice> {
        let mut request = proto::ListInvoicesRequest {
            state: state.into(),
            city: "sf".to_owned(),
            page_size: 2,
            ..proto::ListInvoicesRequest::default()
        };
        let mut all = Vec::new();
        loop {
            let listed = self.api.list_invoices(Request::new(request.clone())).await;
            let page = listed.unwrap().into_inner();
            all.extend(page.invoices);
            if page.next_page_token.is_empty() {
                all.sort_by(|one: &Invoice, other| one.number.cmp(&other.number));
                return all;
            }
            request.page_token = page.next_page_token;
        }
    }

    /// Credits a part of the first ride, or without an amount the whole invoice.
    pub async fn credit(
        &self,
        invoice: &Invoice,
        amount_minor: Option<i64>,
        request_id: &str,
    ) -> Result<Invoice, Status> {
        let ride = amount_minor.map(|amount_minor| proto::CreditedRide {
            trip: invoice.rides[0].trip.clone(),
            amount_minor,
        });
        let request = proto::CreateCreditNoteRequest {
            request_id: request_id.to_owned(),
            invoice: invoice.name.clone(),
            whole_invoice: ride.is_none(),
            rides: ride.into_iter().collect(),
            reason: "A detour".to_owned(),
            amount: None,
            operator: OPERATOR.to_owned(),
        };
        let issued = self.api.create_credit_note(Request::new(request)).await?;
        Ok(issued.into_inner().credit_note.unwrap())
    }

    async fn mails(&self) -> Vec<InvoiceMailRequested> {
        let payloads: Vec<Vec<u8>> = sqlx::query_scalar(
            "SELECT payload FROM outbox WHERE kind LIKE '%InvoiceMailRequested' ORDER BY seq",
        )
        .fetch_all(self.rig.pg.pool())
        .await
        .unwrap();
        let mail = |payload: &Vec<u8>| match PaymentEvent::decode(&payload[..]).unwrap().event {
            Some(Event::InvoiceMailRequested(mail)) => mail,
            other => panic!("{other:?}"),
        };
        payloads.iter().map(mail).collect()
    }

    async fn balance(&self, account: &str) -> i64 {
        let balances = self.rig.all_balances().await;
        balances.get(account).map_or(0, |(posted, _)| *posted)
    }

    /// Checks the ledger while all rides are invoiced: customers owe what is open, and the tax is
    /// that of the documents.
    async fn assert_ledger_agrees(&self) {
        let mut expected: BTreeMap<String, i64> = BTreeMap::new();
        for invoice in self.list(InvoiceState::Unspecified).await {
            *expected.entry(invoice.customer).or_default() -= minor(invoice.open.as_ref());
            *expected.entry("platform:tax".to_owned()).or_default() += minor(invoice.tax.as_ref());
        }
        for (account, balance) in expected {
            assert_eq!(self.balance(&account).await, balance, "{account}");
        }
        assert_eq!(self.rig.ledger_violations().await, []);
    }
}

#[tokio::test]
async fn each_period_of_each_customer_gets_one_invoice_with_the_next_number() {
    let rig = InvoiceRig::start().await;
    let clinic = rig.customer(InvoicePeriod::Monthly);
    let school = rig.customer(InvoicePeriod::Weekly);
    let hotel = rig.customer(InvoicePeriod::ByRide);
    let unknown = OnAccount::new();
    rig.ride(unknown, "2008-05-01T12:00:00Z").await;
    rig.end(clinic, &Ride::new().completed_with_toll(300, 0), IN_MAY)
        .await;
    rig.end(clinic, &Ride::new().cancelled(0), IN_MAY).await;
    for (account, at) in [
        (school, "2008-05-21T12:00:00Z"),
        (school, "2008-05-22T12:00:00Z"),
        (hotel, "2008-05-23T12:00:00Z"),
        (hotel, "2008-05-24T12:00:00Z"),
        (school, "2008-05-27T12:00:00Z"),
        // The last second of May in San Francisco, and the first one of June.
        (clinic, "2008-06-01T06:59:59Z"),
        (clinic, "2008-06-01T07:00:00Z"),
    ] {
        rig.ride(account, at).await;
    }

    // One worker runs all the time, so it remembers that the clinic is not due.
    let mut worker = rig.worker();
    let mut issued = 0;
    for (now, expected) in [
        (
            "2008-06-01T07:59:59Z",
            vec![(school, 4_000), (hotel, 2_000), (hotel, 2_000)],
        ),
        (JUNE, vec![(clinic, 4_300)]),
        (JUNE, vec![]),
        (
            "2008-07-01T08:00:00Z",
            vec![(school, 2_000), (clinic, 2_000)],
        ),
    ] {
        rig.manual_clock.set(time(now));
        worker.do_what_is_due().await.unwrap();
        let new = rig.list(InvoiceState::Unspecified).await.split_off(issued);
        assert_eq!(new.len(), expected.len(), "{now}: {new:?}");
        for (invoice, (account, total)) in new.iter().zip(expected) {
            issued += 1;
            assert_eq!(invoice.number, format!("SF-INV-2008-{issued:06}"));
            assert_eq!(invoice.customer, account.customer.name(), "{issued}");
            assert_eq!(minor(invoice.total.as_ref()), total, "{issued}");
        }
    }
}

#[tokio::test]
async fn two_replicas_issue_each_invoice_and_send_each_reminder_once() {
    let rig = InvoiceRig::start().await;
    for _ in 0..2 {
        rig.ride(rig.customer(InvoicePeriod::Monthly), IN_MAY).await;
    }
    for (now, mails) in [(JUNE, 2), ("2008-06-22T18:00:00Z", 4)] {
        rig.manual_clock.set(time(now));
        let mut workers = [rig.worker(), rig.worker()];
        let rounds = workers.iter_mut().map(|worker| worker.do_what_is_due());
        futures::future::try_join_all(rounds).await.unwrap();
        // The replica that loses a conflict may give up until its next round.
        rig.work_at(now).await;
        assert_eq!(rig.mails().await.len(), mails);
    }
    assert_eq!(rig.list(InvoiceState::Unspecified).await.len(), 2);
}

#[tokio::test]
async fn an_invoice_is_issued_once_on_request_and_its_tax_is_in_the_ledger() {
    let rig = InvoiceRig::start().await;
    let clinic = rig.customer(InvoicePeriod::Monthly);
    let too_early = new_id();
    let refused = rig.issue(clinic, &too_early).await;
    assert_eq!(reason(refused), "NOTHING_TO_INVOICE");
    // Each ride has 1.50 of tax in the ledger, and 8.11 % of their sum is another amount.
    for price in [2_000, 2_100] {
        rig.end(clinic, &Ride::new().completed(price), IN_MAY).await;
    }
    let repeated = rig.issue(clinic, &too_early).await;
    assert_eq!(reason(repeated), "NOTHING_TO_INVOICE");

    let request = new_id();
    let invoice = rig.issue(clinic, &request).await.unwrap();
    assert_eq!(rig.issue(clinic, &request).await.unwrap(), invoice);
    assert_eq!(minor(invoice.tax.as_ref()), 308);
    assert_eq!(invoice.due_date, "2008-06-03");
    assert_eq!(invoice.rides.len(), 2);
    rig.assert_ledger_agrees().await;
    let stranger = rig.issue(OnAccount::new(), &new_id()).await;
    assert_eq!(reason(stranger), "CUSTOMER_NOT_FOUND");

    let file = async |page_path: &str, format: InvoiceFormat| {
        let request = proto::GetInvoiceFileRequest {
            name: String::new(),
            page_key: page_path.replace("/invoices/", ""),
            format: format.into(),
        };
        rig.api.get_invoice_file(Request::new(request)).await
    };
    let page = file(&invoice.page_path, InvoiceFormat::Html).await.unwrap();
    let page = String::from_utf8(page.into_inner().content).unwrap();
    let pay = format!("{}/pay", invoice.page_path);
    assert!(page.contains(&invoice.number) && page.contains(&pay));
    assert!(!page.contains("Ada Berger"));
    // The built-in city has no tax id.
    let xml = file(&invoice.page_path, InvoiceFormat::Xml).await;
    assert_eq!(reason(xml), "E_INVOICE_INCOMPLETE");
    let guessed = file("/invoices/0", InvoiceFormat::Pdf).await;
    assert_eq!(reason(guessed), "INVOICE_NOT_FOUND");
}

#[tokio::test]
async fn credit_notes_lower_what_is_open_and_continue_the_numbers_of_their_year() {
    let rig = InvoiceRig::start().await;
    let invoice = rig.invoice(2).await;
    let request = new_id();
    let note = rig.credit(&invoice, Some(500), &request).await.unwrap();
    let repeated = rig.credit(&invoice, Some(500), &request).await.unwrap();
    assert_eq!(repeated, note);
    assert_eq!(note.number, "SF-INV-2008-000002");
    assert_eq!(minor(note.total.as_ref()), -500);
    let credited = rig.get(&invoice).await;
    assert_eq!(minor(credited.open.as_ref()), 3_500);
    assert_eq!(minor(credited.rides[0].credited.as_ref()), 500);
    assert_eq!(credited.credit_notes[0].name, note.name);
    rig.assert_ledger_agrees().await;

    let too_high = rig.credit(&invoice, Some(1_501), &new_id()).await;
    assert_eq!(reason(too_high), "CREDIT_TOO_HIGH");
    let of_note = rig.credit(&note, None, &new_id()).await;
    assert_eq!(reason(of_note), "NOT_AN_INVOICE");

    // The year has not ended in San Francisco at the first of these times.
    for (now, amount, number) in [
        ("2009-01-01T07:59:59Z", Some(1), "SF-INV-2008-000003"),
        ("2009-01-01T08:00:00Z", None, "SF-INV-2009-000001"),
    ] {
        rig.manual_clock.set(time(now));
        let note = rig.credit(&invoice, amount, &new_id()).await.unwrap();
        assert_eq!(note.number, number);
    }
    assert_eq!(rig.list(InvoiceState::Paid).await[0].name, invoice.name);
    assert_eq!(rig.mails().await.len(), 4);
    rig.assert_ledger_agrees().await;
}

#[tokio::test]
async fn a_late_payer_is_reminded_in_steps_and_only_sent_reminders_count() {
    let rig = InvoiceRig::start().await;
    let late = rig.customer(InvoicePeriod::Monthly);
    rig.ride(late, IN_MAY).await;
    let invoice = rig.issue(late, &new_id()).await.unwrap();
    let settled = rig.invoice(1).await;
    rig.credit(&settled, None, &new_id()).await.unwrap();
    assert_eq!(rig.list(InvoiceState::Overdue).await, []);

    // The invoice is due on 3 June. Reminders are sent at 11:00, which is 18:00 in UTC.
    let mut seen = rig.mails().await.len();
    for (now, email, expected) in [
        ("2008-06-10T17:59:59Z", "a@clinic.example", None),
        ("2008-06-10T18:00:00Z", "", None),
        ("2008-06-11T18:00:00Z", "a@clinic.example", Some((1, false))),
        ("2008-06-25T17:59:59Z", "a@clinic.example", None),
        ("2008-09-01T18:00:00Z", "b@clinic.example", Some((2, false))),
        ("2008-09-02T18:00:00Z", "b@clinic.example", None),
        ("2008-09-15T18:00:00Z", "b@clinic.example", Some((3, true))),
        ("2009-09-15T18:00:00Z", "b@clinic.example", None),
    ] {
        rig.set_email(late, email);
        rig.work_at(now).await;
        let new = rig.mails().await.split_off(seen);
        seen += new.len();
        let steps: Vec<_> = new
            .iter()
            .map(|mail| (mail.reminder, mail.is_last_reminder))
            .collect();
        assert_eq!(steps, Vec::from_iter(expected), "{now}");
        assert!(new.iter().all(|mail| mail.email == email));
    }
    let overdue = rig.list(InvoiceState::Overdue).await;
    assert_eq!((overdue.len(), overdue[0].reminder_count), (1, 3));
    assert!(overdue[0].is_overdue);

    let send = async |request_id: &str| {
        let request = proto::SendInvoiceRequest {
            request_id: request_id.to_owned(),
            invoice: invoice.name.clone(),
        };
        rig.api.send_invoice(Request::new(request)).await
    };
    let request = new_id();
    send(&request).await.unwrap();
    send(&request).await.unwrap();
    let again = rig.mails().await.split_off(seen);
    assert_eq!((again.len(), again[0].reminder), (1, 0));
    rig.set_email(late, "");
    assert_eq!(reason(send(&new_id()).await), "CUSTOMER_HAS_NO_EMAIL");
}
