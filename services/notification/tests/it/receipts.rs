//! Receipts by e-mail, and messages about payments.

use hexcab_chassis::{Clock, Tasks};
use hexcab_notification::config::Config;
use hexcab_proto::{
    convert::to_timestamp,
    notification::v1::{ConfirmEmailRequest, MessageKind, Preferences, UpdatePreferencesRequest},
    payment::v1::{
        CaptureFailed, ConfirmationRequired, HoldDeclined, ReceiptIssued, Refunded, RestDeclined,
        payment_event::Event,
    },
};
use hexcab_testkit::{ReceivedMail, SmtpAnswer, SmtpServer, eventually};

use crate::{
    fake_peers::{self, RECEIPT, usd},
    test_service::{Ride, TestService, request_id},
};

const ANA: &str = "ana@example.com";

pub fn with_mail(config: &mut Config, server: &SmtpServer, url: &str) {
    config.mail = server.config();
    config.peers.payment = url.to_owned();
    config.public_url = "https://rides.example/".to_owned();
}

/// The text of an e-mail, without the line breaks of its encoding.
fn text(mail: &ReceivedMail) -> String {
    mail.lines.join("\n").replace("=\n", "").replace("=3D", "=")
}

pub fn code(mail: &ReceivedMail) -> String {
    let subject = mail
        .lines
        .iter()
        .find_map(|line| line.strip_prefix("Subject: "))
        .unwrap();
    subject.split(' ').next().unwrap().to_owned()
}

pub async fn enter(
    service: &TestService,
    user: &str,
    email: &str,
) -> Result<Preferences, tonic::Status> {
    let request = UpdatePreferencesRequest {
        request_id: request_id(),
        user: user.to_owned(),
        preferences: Some(Preferences {
            push: true,
            sms: true,
            email: email.to_owned(),
            ..Preferences::default()
        }),
    };
    let mut client = service.preferences.clone();
    let saved = client.update_preferences(request).await?;
    Ok(saved.into_inner().preferences.unwrap())
}

pub async fn confirm(
    service: &TestService,
    user: &str,
    code: &str,
) -> Result<Preferences, tonic::Status> {
    let request = ConfirmEmailRequest {
        request_id: request_id(),
        user: user.to_owned(),
        code: code.to_owned(),
    };
    let mut client = service.preferences.clone();
    let confirmed = client.confirm_email(request).await?;
    Ok(confirmed.into_inner().preferences.unwrap())
}

#[tokio::test]
async fn a_receipt_goes_to_the_confirmed_address_once() {
    let tasks = Tasks::new();
    let server = SmtpServer::start(&tasks, false, SmtpAnswer::Accept).await;
    let peers = fake_peers::start(&tasks).await;
    let service = TestService::with(|config, _| with_mail(config, &server, &peers)).await;
    let ride = Ride::new();
    let issued = || {
        Event::ReceiptIssued(ReceiptIssued {
            receipt: RECEIPT.to_owned(),
            total: Some(usd(1_550)),
            city: "sf".to_owned(),
            ..ReceiptIssued::default()
        })
    };
    // Nobody has confirmed the address yet.
    enter(&service, &ride.rider, ANA).await.unwrap();
    service.publish_payment(&ride, issued()).await;
    service.wait_for(&ride.rider, 1).await;
    let with_code = server.received();
    assert_eq!(with_code.len(), 1);
    let confirmed = confirm(&service, &ride.rider, &code(&with_code[0])).await;
    assert!(confirmed.unwrap().email_confirmed);

    // The server is busy at first, and then somebody has changed the password.
    let pg = service.db.connect().await;
    server.answer(SmtpAnswer::Busy);
    service.publish_payment(&ride, issued()).await;
    for (attempts, next) in [(1, SmtpAnswer::RefuseAccount), (2, SmtpAnswer::Accept)] {
        eventually(async || {
            let waiting = "SELECT count(*) FROM notices \
                 WHERE attempts = $2 AND NOT handed_over AND due_time < $1";
            let waiting: i64 = sqlx::query_scalar(waiting)
                .bind(service.clock.now() + std::time::Duration::from_secs(5))
                .bind(attempts)
                .fetch_one(pg.pool())
                .await
                .unwrap();
            (waiting == 1).then_some(())
        })
        .await;
        server.answer(next);
        service.pass(5);
    }
    let received = eventually(async || {
        let mut received = server.received();
        (received.len() == 2).then(|| received.remove(1))
    })
    .await;
    assert_eq!(received.to, format!("RCPT TO:<{ANA}>"));
    let text = text(&received);
    for part in [
        "Subject: Your receipt SF-2026-000042",
        "Thank you for riding with Golden Gate <Cabs>.",
        "Distance  12.50 USD",
        "toll       3.00 USD",
        "Total     15.50 USD",
        "https://rides.example/receipts/key",
        "Golden Gate &lt;Cabs&gt;",
        "<td>Distance</td>",
    ] {
        assert!(text.contains(part), "{part}: {text}");
    }
    service.wait_for_rows("notices", 0).await;
    assert_eq!(server.received().len(), 2);
}

#[tokio::test]
async fn riders_learn_what_happens_with_their_payment() {
    let service = TestService::start().await;
    let ride = Ride::new();
    let until = Clock::system().now() + std::time::Duration::from_secs(3_600);
    for event in [
        Event::ConfirmationRequired(ConfirmationRequired {
            url: "https://bank.example".to_owned(),
            expire_time: Some(to_timestamp(until)),
        }),
        Event::HoldDeclined(HoldDeclined::default()),
        // The rider knows the price from the end of the ride.
        Event::Captured(Default::default()),
        Event::CaptureFailed(CaptureFailed {
            owed: Some(usd(900)),
            ..CaptureFailed::default()
        }),
        Event::Refunded(Refunded {
            amount: Some(usd(400)),
            ..Refunded::default()
        }),
    ] {
        service.publish_payment(&ride, event).await;
    }
    let messages = service.wait_for(&ride.rider, 4).await;
    let amount = |minor| Some(usd(minor));
    let expected = [
        (MessageKind::ConfirmationRequired, None),
        (MessageKind::PaymentRefused, None),
        (MessageKind::PaymentRefused, amount(900)),
        (MessageKind::Refunded, amount(400)),
    ];
    let found = messages
        .iter()
        .map(|message| (message.kind(), message.amount.clone()));
    assert!(found.eq(expected), "{messages:?}");
    assert!(messages[0].expire_time.is_some());
}

/// A waiting fee of a few cents is such an amount.
#[tokio::test]
async fn an_amount_below_the_minimum_charge_is_no_refusal_of_the_card() {
    let service = TestService::start().await;
    let ride = Ride::new();
    let remainder = |code: &str, minor| {
        Event::RestDeclined(RestDeclined {
            code: code.to_owned(),
            owed: Some(usd(minor)),
        })
    };
    for event in [
        Event::CaptureFailed(CaptureFailed {
            code: "amount_too_small".to_owned(),
            owed: Some(usd(30)),
            ..CaptureFailed::default()
        }),
        remainder("amount_too_small", 1),
        remainder("insufficient_funds", 90),
    ] {
        service.publish_payment(&ride, event).await;
    }
    let messages = service.wait_for(&ride.rider, 1).await;
    assert_eq!(messages[0].kind(), MessageKind::PaymentRefused);
    assert_eq!(messages[0].amount, Some(usd(90)));
    let pg = service.db.connect().await;
    let recorded: i64 = sqlx::query_scalar("SELECT count(*) FROM inbox")
        .fetch_one(pg.pool())
        .await
        .unwrap();
    assert_eq!(recorded, 3, "hexcab verify expects each event");
}
