//! Customers get invoices and reminders by e-mail.

use std::{sync::Arc, time::Duration};

use base64::{Engine as _, engine::general_purpose::STANDARD};
use hexcab_chassis::Tasks;
use hexcab_proto::{
    notification::v1::AlertKind,
    payment::v1::{Invoice, InvoiceKind, InvoiceMailRequested, payment_event::Event},
};
use hexcab_testkit::{SmtpAnswer, SmtpServer};
use hexcab_types::EventId;
use parking_lot::Mutex;

use crate::{
    fake_peers::{self, INVOICE_FILE, Known, usd},
    receipts::with_mail,
    test_service::{Ride, TestService, new_event_id},
};

const INVOICE: &str = "invoices/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f";

async fn request(service: &TestService, id: EventId, reminder: i32) {
    let invoice = Invoice {
        name: INVOICE.into(),
        kind: InvoiceKind::Invoice.into(),
        number: "SF-INV-2026-000007".into(),
        total: Some(usd(9_000)),
        open: Some(usd(9_000)),
        due_date: "2026-06-30".into(),
        ..Invoice::default()
    };
    let request = InvoiceMailRequested {
        invoice: Some(invoice),
        reminder,
        email: "accounts@example.com".into(),
        language: "en".into(),
        company_name: "Cabs".into(),
        ..InvoiceMailRequested::default()
    };
    service
        .publish_payment_as(id, Event::InvoiceMailRequested(request))
        .await;
    // Events are handled in order, so this message shows that the request is stored.
    let ride = Ride::new();
    service
        .publish_payment(&ride, Event::HoldDeclined(Default::default()))
        .await;
    service.wait_for(&ride.rider, 1).await;
}

/// Waits until this many e-mails are left, each for an attempt within 5 s. A lease is longer.
async fn waiting(service: &TestService, expected: i64) {
    let soon = service.clock.now() + Duration::from_secs(5);
    let query = "SELECT count(*), count(*) FILTER (WHERE attempts > 0 AND due_time < $1) FROM invoice_mails";
    service
        .wait_for_row(query, soon, (expected, expected))
        .await;
}

#[tokio::test]
async fn an_invoice_is_sent_once_with_its_files_and_a_reminder_only_while_something_is_open() {
    let tasks = Tasks::new();
    let server = SmtpServer::start(&tasks, false, SmtpAnswer::Busy).await;
    let known = Arc::<Mutex<Known>>::default();
    let peers = fake_peers::start_with(&tasks, known.clone()).await;
    let service = TestService::with(|config, _| with_mail(config, &server, &peers)).await;
    let files = |number: usize| {
        let text = server.received()[number].lines.join("\n");
        ["pdf", "xml"].map(|ending| text.contains(&format!("filename=\"invoice.{ending}\"")))
    };

    let id = new_event_id();
    request(&service, id, 0).await;
    waiting(&service, 1).await;
    server.answer(SmtpAnswer::Accept);
    service.pass(5);
    waiting(&service, 0).await;
    request(&service, id, 0).await;
    waiting(&service, 0).await;
    let [sent] = &server.received()[..] else {
        panic!("{:?}", server.received());
    };
    assert_eq!(sent.to, "RCPT TO:<accounts@example.com>");
    for line in [
        "Subject: Invoice SF-INV-2026-000007 from Cabs".to_owned(),
        format!("Message-ID: <{id}@example.com>"),
        STANDARD.encode(INVOICE_FILE),
    ] {
        assert!(sent.lines.contains(&line), "{line}: {sent:?}");
    }
    assert_eq!(files(0), [true, true]);

    for (reminder, open_minor, lacks_xml, mails) in
        [(1, 4_000, false, 2), (2, 0, false, 2), (0, 0, true, 3)]
    {
        *known.lock() = Known {
            open_minor,
            lacks_xml,
            ..Known::default()
        };
        request(&service, new_event_id(), reminder).await;
        waiting(&service, 0).await;
        assert_eq!(server.received().len(), mails, "reminder {reminder}");
        assert_eq!(files(mails - 1), [true, false]);
    }
    let reminder = server.received()[1].lines.join("\n").replace("=\n", "");
    assert!(reminder.contains("40.00 USD"), "{reminder}");

    // An alert instead of another attempt follows a refusal of the address, or a week of failures.
    assert_eq!(service.open_alerts("").await, []);
    server.answer(SmtpAnswer::Refuse);
    request(&service, new_event_id(), 0).await;
    waiting(&service, 0).await;
    server.answer(SmtpAnswer::Busy);
    request(&service, new_event_id(), 0).await;
    waiting(&service, 1).await;
    assert_eq!(service.open_alerts("").await.len(), 1);
    service.pass(7 * 24 * 3_600);
    waiting(&service, 0).await;
    let alerts = service.open_alerts("").await;
    let raised = Vec::from_iter(alerts.iter().map(|it| (it.kind(), it.invoice.as_str())));
    assert_eq!(raised, [(AlertKind::InvoiceNotSent, INVOICE); 2]);
}
