//! The tasks of accountants: refunds, corrections, disputes, invoices and bank files.

use futures::future::join;
use hexcab_client::{Request, Role, ride};
use hexcab_types::Money;
use serde_json::{Value, json};
use uuid::Uuid;

use super::{Office, path, repeat};

const SMALL_MINOR: i64 = 100;
/// The invoices of the first customer are issued by hand, those of the second by payment.
const INVOICE_PERIODS: [&str; 2] = ["MONTHLY", "BY_RIDE"];
/// A run of three minutes comes close to it.
const CREDIT_LIMIT_MINOR: i64 = 100_000;

const CUSTOMERS: &str = "SELECT customer_id AS id FROM customers ORDER BY random()";
const PAID_RIDE: &str = "SELECT trip AS id, rider, currency, captured_minor - refunded_minor AS paid_minor FROM intents
    WHERE state IN ('CAPTURED', 'PARTLY_REFUNDED') AND captured_minor - refunded_minor > 500 ORDER BY random() LIMIT 1";
const TO_INVOICE: &str = "SELECT customer AS id FROM account_rides WHERE invoice IS NULL AND charge_minor > 0 ORDER BY ended_at LIMIT 1";

impl Office {
    pub(super) async fn keep_books(&self) {
        tokio::join!(
            repeat(async || self.add_customer().await),
            repeat(async || self.refund().await),
            repeat(async || self.correct_fare().await),
            repeat(async || self.decide_dispute().await),
            repeat(async || self.issue_invoice().await),
            repeat(async || self.import_payment_and_return().await),
        );
    }

    pub(super) async fn customer(&self) -> Option<Value> {
        self.find("identity", CUSTOMERS).await
    }

    async fn add_customer(&self) -> Option<Value> {
        let period = INVOICE_PERIODS.get(self.rows("identity", CUSTOMERS).await.ok()?.len())?;
        let city = self
            .find("pricing", "SELECT city FROM fare_policies LIMIT 1")
            .await?["city"]
            .take();
        let customer = json!({
            "city": city, "title": format!("Hotel {period}"), "invoice_period": period, "credit_limit_minor": CREDIT_LIMIT_MINOR,
            "address": { "street": "1 Example Street", "post_code": "12345", "town": "Exampletown", "country": "US" },
        });
        self.patient
            .post("customer", "operator/customers", customer)
            .await
    }

    async fn refund(&self) -> Option<Value> {
        let ride = self.find("payment", PAID_RIDE).await?;
        let refund = json!({ "amount": amount(SMALL_MINOR, &ride["currency"]), "reason": "chaos", "clawback": true });
        self.patient
            .post("refund", &path("trips", &ride, "refund"), refund)
            .await
    }

    /// Both enter the same lower fare, and the difference is refunded once.
    async fn correct_fare(&self) -> Option<Value> {
        let ride = self.find("payment", PAID_RIDE).await?;
        let fare = amount(
            ride["paid_minor"].as_i64()? - SMALL_MINOR,
            &ride["currency"],
        );
        let correction = json!({ "fare": fare, "is_amount_confirmed": true, "note": "chaos" });
        self.both(async |operator| {
            operator
                .post(
                    "correct a fare",
                    &path("trips", &ride, "settle"),
                    correction.clone(),
                )
                .await
        })
        .await
    }

    /// Nobody repeats the decision.
    async fn decide_dispute(&self) -> Option<Value> {
        let ride = self.find("payment", PAID_RIDE).await?;
        let rider = ride["rider"].as_str()?.parse().ok()?;
        let complaint = ride::command(
            ride["id"].as_str()?,
            "objection",
            json!({ "text": "The driver took a detour." }),
        );
        let dispute = self
            .patient
            .send_as(Role::Rider, rider, "dispute", complaint)
            .await?;
        let decision =
            json!({ "answer": dispute["id"], "amount": amount(SMALL_MINOR, &ride["currency"]) });
        self.hasty
            .post(
                "decide a dispute",
                &path("objections", &dispute, "decide"),
                decision,
            )
            .await
    }

    async fn issue_invoice(&self) -> Option<Value> {
        let invoices = path(
            "customers",
            &self.find("payment", TO_INVOICE).await?,
            "invoices",
        );
        self.both(async |operator| {
            operator
                .post("issue an invoice", &invoices, json!({}))
                .await
        })
        .await
    }

    /// Both import the same payment. Then one imports its return while the other enters it by hand.
    async fn import_payment_and_return(&self) -> Option<Value> {
        let list = Request::get("/v1/operator/invoices");
        let listed = self.patient.send("list invoices", list).await?;
        let invoice = listed["invoices"]
            .as_array()?
            .iter()
            .find(|it| it["open"] == it["total"])?;
        let transfer = Uuid::now_v7();
        let paid = statement(invoice, transfer, Booking::Payment)?;
        self.both(async |operator| {
            let import = import_request(paid.clone());
            operator.send("import a bank file", import).await
        })
        .await?;
        let import = import_request(statement(invoice, transfer, Booking::Return)?);
        let by_hand = json!({ "amount": amount(-invoice["total"]["amount_minor"].as_i64()?, &invoice["total"]["currency"]), "note": "returned" });
        let (imported, entered) = join(
            self.hasty.send("import a bank file", import),
            self.patient.post(
                "enter a return",
                &path("invoices", invoice, "payments"),
                by_hand,
            ),
        )
        .await;
        imported.or(entered)
    }
}

#[derive(Debug, Clone, Copy)]
enum Booking {
    Payment,
    Return,
}

fn amount(minor: i64, currency: &Value) -> Value {
    json!({ "amount_minor": minor, "currency": currency })
}

fn import_request(statement: String) -> Request {
    Request::post_text("/v1/operator/bank-statements", "application/xml", statement)
}

/// A camt.053 file with one entry for the invoice's total.
fn statement(invoice: &Value, transfer: Uuid, booking: Booking) -> Option<String> {
    let money = Money::new(
        invoice["total"]["amount_minor"].as_i64()?,
        invoice["total"]["currency"].as_str()?.parse().ok()?,
    )
    .to_string();
    let (amount, currency) = money.split_once(' ')?;
    let number = invoice["number"].as_str()?;
    let (date, _) = invoice["issued_at"].as_str()?.split_once('T')?;
    let side = match booking {
        Booking::Payment => "<CdtDbtInd>CRDT</CdtDbtInd>",
        Booking::Return => "<CdtDbtInd>DBIT</CdtDbtInd><RvslInd>true</RvslInd>",
    };
    let transfer = transfer.simple();
    let entry = Uuid::now_v7().simple();
    Some(format!(
        r#"<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.053.001.08"><BkToCstmrStmt>
  <GrpHdr><MsgId>{entry}</MsgId></GrpHdr>
  <Stmt><Id>{entry}</Id><Acct><Id><Othr><Id>1</Id></Othr></Id></Acct>
    <Ntry><Amt Ccy="{currency}">{amount}</Amt>{side}<Sts><Cd>BOOK</Cd></Sts>
      <BookgDt><Dt>{date}</Dt></BookgDt><AcctSvcrRef>{entry}</AcctSvcrRef>
      <NtryDtls><TxDtls><Refs><EndToEndId>{transfer}</EndToEndId></Refs>
        <RmtInf><Ustrd>{number}</Ustrd></RmtInf></TxDtls></NtryDtls></Ntry>
  </Stmt></BkToCstmrStmt></Document>"#
    ))
}
