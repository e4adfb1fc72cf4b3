//! A lost chargeback reopens the invoice that the card has paid.

use hexcab_proto::payment::v1::{BooksFile, Invoice, InvoiceState};
use serde_json::json;

use super::InvoiceRig;
use crate::{books, cards::VISA, invoice_cards, rig::submit};

impl InvoiceRig {
    async fn pay_by_card(&self, invoice: &Invoice) {
        let id = hexcab_proto::convert::name(&invoice.name, "name").unwrap();
        let page = invoice_cards::pay(&self.rig, id).await.unwrap();
        submit(&page.url, &[("card", VISA)]).await;
        self.rig.checkout().refresh_invoice_pages().await.unwrap();
    }

    /// Disputes the only payment by card, and returns the dispute's id.
    async fn dispute(&self) -> String {
        let payment: String = sqlx::query_scalar("SELECT payment FROM checkout_sessions")
            .fetch_one(self.rig.pg.pool())
            .await
            .unwrap();
        let about = json!({"payment_intent": payment, "amount": 2_000});
        let dispute = self.rig.sandbox.trigger("disputes", about).await;
        assert_eq!(self.rig.reconcile().await.open, 1);
        dispute["id"].as_str().unwrap().to_owned()
    }

    async fn decide(&self, dispute: &str, status: &str) {
        let path = format!("disputes/{dispute}/close");
        let decision = json!({"status": status});
        self.rig.sandbox.trigger(&path, decision).await;
        // The second run reports the same decision again.
        for _ in 0..2 {
            assert_eq!(self.rig.reconcile().await.open, 0);
        }
        assert_eq!(self.balance("platform:losses").await, 0);
        self.assert_ledger_agrees().await;
    }
}

#[tokio::test]
async fn after_a_lost_chargeback_the_customer_is_reminded_and_can_pay_again() {
    let rig = InvoiceRig::start().await;
    let invoice = rig.invoice(1).await;
    for day in ["06-11", "06-26", "07-11"] {
        rig.work_at(&format!("2008-{day}T20:00:00Z")).await;
    }
    assert!(rig.mails().await.last().unwrap().is_last_reminder);
    rig.pay_by_card(&invoice).await;
    let dispute = rig.dispute().await;
    assert_eq!(rig.list(InvoiceState::Open).await, []);

    rig.decide(&dispute, "lost").await;
    assert_eq!(rig.open_minor(&invoice).await, 2_000);
    assert_eq!(rig.list(InvoiceState::Open).await.len(), 1);
    assert_eq!(rig.balance("processor").await, 0);
    let day = ["2008-07-11"; 2];
    let journal = books::lines(&rig.rig, "sf", BooksFile::Journal, day)
        .await
        .unwrap();
    let passed_on = format!(
        "2008-07-11,{},Chargebacks Example Clinic,10001 Example Clinic,Losses,20.00,0.00",
        invoice.number
    );
    assert!(journal.contains(&passed_on), "{journal:#?}");
    let sent = rig.mails().await.len();
    for day in ["07-12", "08-12"] {
        rig.work_at(&format!("2008-{day}T20:00:00Z")).await;
        assert_eq!(rig.mails().await.len(), sent + 1);
    }

    rig.pay_by_card(&invoice).await;
    assert_eq!(rig.open_minor(&invoice).await, 0);
    rig.assert_ledger_agrees().await;
}

#[tokio::test]
async fn each_decision_of_the_bank_reaches_the_newest_replacement() {
    let rig = InvoiceRig::start().await;
    let first = rig.invoice(1).await;
    rig.pay_by_card(&first).await;
    let dispute = rig.dispute().await;
    let second = rig.move_and_correct(&first).await;
    rig.decide(&dispute, "lost").await;
    assert_eq!(rig.open_minor(&first).await, 0);
    assert_eq!(rig.open_minor(&second).await, 2_000);
    rig.move_and_correct(&second).await;
    rig.decide(&dispute, "won").await;
    assert_eq!(rig.list(InvoiceState::Open).await, []);
    assert_eq!(rig.balance("processor").await, -2_000);
}
