//! Tests of the routes for riders' cards and debts.

use hexcab_proto::{
    payment::v1::{
        self as payment, debt_service_server::DebtService,
        payment_method_service_server::PaymentMethodService,
    },
    trip::v1::{State, Trip},
};
use serde_json::{Value, json};
use tonic::{Code, Request, Response};
use uuid::Uuid;

use crate::{
    bookings::with_key,
    harness::{Harness, id, rider, trip, usd},
    peers::{FakeServer, GrpcResult, record_only, refuse, signed_quote},
};

const CARD: &str = "cards/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f";
const DEBT_PAYMENT: &str = "debtPayments/0198f1ea-0000-7f43-8e3a-1a2b3c4d5e6f";
const PAGE: &str = "https://processor.example/page";

fn card() -> payment::Card {
    payment::Card {
        name: CARD.to_owned(),
        brand: "visa".to_owned(),
        last4: "4242".to_owned(),
        expiry_month: 8,
        expiry_year: 2030,
        is_default: true,
    }
}

#[tonic::async_trait]
impl PaymentMethodService for FakeServer {
    record_only! {
        remove_card(payment::RemoveCardRequest) -> payment::RemoveCardResponse;
    }

    async fn add_card(
        &self,
        request: Request<payment::AddCardRequest>,
    ) -> GrpcResult<payment::AddCardResponse> {
        self.0.record("add_card", request)?;
        Ok(Response::new(payment::AddCardResponse {
            url: PAGE.to_owned(),
        }))
    }

    async fn list_cards(
        &self,
        request: Request<payment::ListCardsRequest>,
    ) -> GrpcResult<payment::ListCardsResponse> {
        let request = self.0.record("list_cards", request)?;
        let cards = if self.0.cardless.lock().contains(&request.rider) {
            Vec::new()
        } else {
            vec![card()]
        };
        Ok(Response::new(payment::ListCardsResponse { cards }))
    }

    async fn set_default_card(
        &self,
        request: Request<payment::SetDefaultCardRequest>,
    ) -> GrpcResult<payment::SetDefaultCardResponse> {
        self.0.record("set_default_card", request)?;
        Ok(Response::new(payment::SetDefaultCardResponse {
            card: Some(card()),
        }))
    }

    async fn check_trip_payment(
        &self,
        request: Request<payment::CheckTripPaymentRequest>,
    ) -> GrpcResult<payment::CheckTripPaymentResponse> {
        let request = self.0.record("check_trip_payment", request)?;
        let owes = request.debts_first && !self.0.debtless.lock().contains(&request.rider);
        Ok(Response::new(payment::CheckTripPaymentResponse {
            debts: if owes { vec![usd(250)] } else { Vec::new() },
            releases_holds: Default::default(),
        }))
    }
}

#[tonic::async_trait]
impl DebtService for FakeServer {
    async fn list_debts(
        &self,
        request: Request<payment::ListDebtsRequest>,
    ) -> GrpcResult<payment::ListDebtsResponse> {
        self.0.record("list_debts", request)?;
        Ok(Response::new(payment::ListDebtsResponse {
            debts: vec![usd(250)],
        }))
    }

    async fn pay_debt(
        &self,
        request: Request<payment::PayDebtRequest>,
    ) -> GrpcResult<payment::PayDebtResponse> {
        self.0.record("pay_debt", request)?;
        Ok(Response::new(payment::PayDebtResponse {
            url: PAGE.to_owned(),
            amount: Some(usd(250)),
        }))
    }

    async fn pay_invoice(
        &self,
        request: Request<payment::PayInvoiceRequest>,
    ) -> GrpcResult<payment::PayInvoiceResponse> {
        let request = self.0.record("pay_invoice", request)?;
        match request.page_key.as_str() {
            "paid" => Err(refuse(Code::FailedPrecondition, "INVOICE_ALREADY_PAID")),
            "tiny" => Err(refuse(Code::FailedPrecondition, "DEBT_TOO_SMALL")),
            "wrong" => Err(refuse(Code::NotFound, "INVOICE_NOT_FOUND")),
            _ => Ok(Response::new(payment::PayInvoiceResponse {
                url: PAGE.to_owned(),
                amount: Some(usd(250)),
            })),
        }
    }

    async fn list_debt_payments(
        &self,
        request: Request<payment::ListDebtPaymentsRequest>,
    ) -> GrpcResult<payment::ListDebtPaymentsResponse> {
        self.0.record("list_debt_payments", request)?;
        let payment = payment::DebtPayment {
            name: DEBT_PAYMENT.to_owned(),
            amount: Some(usd(250)),
            refunds: vec![debt_refund()],
            ..payment::DebtPayment::default()
        };
        Ok(Response::new(payment::ListDebtPaymentsResponse {
            payments: vec![payment],
            next_page_token: String::new(),
        }))
    }

    async fn refund_debt_payment(
        &self,
        request: Request<payment::RefundDebtPaymentRequest>,
    ) -> GrpcResult<payment::RefundDebtPaymentResponse> {
        self.0.record("refund_debt_payment", request)?;
        Ok(Response::new(payment::RefundDebtPaymentResponse {
            refund: Some(debt_refund()),
        }))
    }
}

fn debt_refund() -> payment::DebtRefund {
    payment::DebtRefund {
        name: "refunds/0198f1ea-6f3e-7f43-8e3a-1a2b3c4d5e6f".to_owned(),
        amount: Some(usd(100)),
        state: payment::AnswerState::Awaited.into(),
        reason: "our fault".to_owned(),
        ..payment::DebtRefund::default()
    }
}

#[tokio::test]
async fn a_rider_uses_only_own_cards_and_debts() {
    let harness = Harness::with_payment().await;
    let name = rider();
    let me = harness.user(&name);
    let shown = json!({
        "id": id(CARD), "brand": "visa", "last4": "4242", "expiry_month": 8, "expiry_year": 2030,
        "is_default": true,
    });
    let page = json!({"return_url": "https://rides.example/cards"});
    let debt = json!({"currency": "USD", "return_url": "https://rides.example/debts"});
    let amount = json!({"amount_minor": 250, "currency": "USD"});
    let of_card = format!("/v1/cards/{}", id(CARD));

    let added = me.post("/v1/cards", page).await;
    assert_eq!((added.status, added.body), (201, json!({"url": PAGE})));
    let listed = me.get("/v1/cards").await;
    assert_eq!(listed.status, 200);
    assert_eq!(listed.body, json!({"cards": [&shown]}));
    let chosen = me.post(&format!("{of_card}/default"), json!({})).await;
    assert_eq!((chosen.status, chosen.body), (200, shown));
    assert_eq!(me.delete(&of_card).await.status, 204);
    let debts = me.get("/v1/debts").await;
    assert_eq!(debts.status, 200);
    assert_eq!(debts.body, json!({"debts": [&amount]}));
    let paid = me.post("/v1/debts/pay", debt).await;
    let expected = json!({"url": PAGE, "amount": amount});
    assert_eq!((paid.status, paid.body), (201, expected));

    for (method, part) in [
        ("add_card", "https://rides.example/cards"),
        ("list_cards", ""),
        ("set_default_card", CARD),
        ("remove_card", CARD),
        ("list_debts", ""),
        ("pay_debt", "https://rides.example/debts"),
    ] {
        harness.assert_sent(method, &[&name, part]);
    }
}

#[tokio::test]
async fn a_repeated_request_for_a_page_has_the_same_request_id() {
    let harness = Harness::with_payment().await;
    let name = rider();
    let me = harness.user(&name);
    let key = Uuid::new_v4().to_string();
    let headers = [("idempotency-key", key.as_str())];
    let body = json!({"return_url": "https://rides.example/"});
    for _ in 0..2 {
        let added = me.post_with("/v1/cards", &headers, body.clone()).await;
        assert_eq!(added.status, 201, "{added:?}");
    }
    let calls = harness.peers.calls("add_card");
    assert_eq!(calls[0].request_id(), calls[1].request_id());
}

#[tokio::test]
async fn a_refused_request_about_cards_has_a_reason() {
    let harness = Harness::with_payment().await;
    let name = rider();
    let me = harness.user(&name);
    me.delete("/v1/cards/this")
        .await
        .refused(400, "FIELD_INVALID");
    let missing = refuse(Code::NotFound, "CARD_NOT_FOUND");
    harness.peers.fail_next("remove_card", missing);
    me.delete(&format!("/v1/cards/{}", id(CARD)))
        .await
        .refused(404, "CARD_NOT_FOUND");
    let body = json!({"currency": "USD", "return_url": "https://rides.example/"});
    let nothing = refuse(Code::FailedPrecondition, "NO_DEBT");
    harness.peers.fail_next("pay_debt", nothing);
    me.post("/v1/debts/pay", body).await.refused(409, "NO_DEBT");
}

/// A quote of a city, in which debts may have to be paid first.
fn quote(id: Uuid, debts_first: bool) -> String {
    signed_quote(&json!({"quote": id, "debts_first": debts_first}))
}

#[tokio::test]
async fn a_fleet_without_a_processor_takes_no_cards() {
    let harness = Harness::with(|config| config.takes_cards = false).await;
    let name = rider();
    let me = harness.user(&name);
    assert_eq!(me.get("/v1/cities").await.body["cities"][0]["cards"], false);
    let back = "https://rides.example/";
    let token = quote(Uuid::now_v7(), false);
    for (path, body) in [
        ("/v1/cards", json!({"return_url": back})),
        (
            "/v1/debts/pay",
            json!({"currency": "USD", "return_url": back}),
        ),
        ("/v1/trips", json!({"quote_token": token})),
    ] {
        let answer = with_key(&me, path, body).await;
        answer.refused(409, "CARDS_NOT_TAKEN");
    }
    let in_cash = json!({"quote_token": token, "payment_method": "CASH"});
    let answer = with_key(&me, "/v1/trips", in_cash).await;
    assert_eq!(answer.status, 201, "{answer:?}");
}

#[tokio::test]
async fn payment_is_asked_about_a_chosen_card_and_debts_before_a_trip() {
    let harness = Harness::with_payment().await;
    let name = rider();
    let me = harness.user(&name);
    let quoted = Uuid::now_v7();
    let request = async |body: Value| with_key(&me, "/v1/trips", body).await;
    let usual = json!({"quote_token": quote(quoted, false)});
    let with_card = json!({"quote_token": quote(quoted, false), "card": id(CARD)});
    let after_debts = json!({"quote_token": quote(quoted, true)});
    let in_cash = json!({"quote_token": quote(quoted, true), "payment_method": "cash"});

    for body in [usual, in_cash] {
        assert_eq!(request(body).await.status, 201);
    }
    assert!(harness.peers.calls("check_trip_payment").is_empty());
    let made = request(with_card.clone()).await;
    assert_eq!((made.status, &made.body["card"]), (201, &json!(id(CARD))));

    let expired = refuse(Code::FailedPrecondition, "CARD_EXPIRED");
    harness.peers.fail_next("check_trip_payment", expired);
    let refused = request(with_card.clone())
        .await
        .refused(409, "CARD_EXPIRED");
    assert_eq!(refused.body["field"], "card");
    let owes = request(after_debts.clone())
        .await
        .refused(409, "DEBTS_OPEN");
    let debts = json!([{"amount_minor": 250, "currency": "USD"}]);
    assert_eq!(owes.body["debts"], debts);
    assert!(owes.body["detail"].as_str().unwrap().contains("2.50 USD"));

    // Without payment, the hold decides later.
    let away = refuse(Code::Internal, "INTERNAL");
    harness.peers.fail_next("check_trip_payment", away);
    assert_eq!(request(with_card).await.status, 201);
    // A repeated request gets the answer of the first one.
    let requested = Trip {
        rider: name.clone(),
        quote: format!("quotes/{quoted}"),
        ..trip(State::Completed, 9)
    };
    harness.peers.put(&requested);
    assert_eq!(request(after_debts).await.status, 201);
}

#[tokio::test]
async fn an_operator_refunds_the_payment_of_a_debt() {
    let harness = Harness::with_payment().await;
    let name = rider();
    let operator = format!("operators/{}", Uuid::now_v7());
    let me = harness.user(&operator);
    let path = format!("/v1/operator/riders/{}/debt-payments", id(&name));
    let listed = me.get(&path).await;
    let payment = &listed.body["payments"][0];
    assert_eq!(listed.status, 200);
    assert_eq!(payment["id"], id(DEBT_PAYMENT));
    assert_eq!(payment["refunds"][0]["state"], "AWAITED");
    let path = format!("/v1/operator/debt-payments/{}/refund", id(DEBT_PAYMENT));
    let body = json!({"amount": {"amount_minor": 100, "currency": "USD"}, "reason": "our fault"});
    let refund = with_key(&me, &path, body).await;
    assert_eq!(refund.status, 201);
    assert_eq!(refund.body["reason"], "our fault");
    harness.assert_sent("refund_debt_payment", &[DEBT_PAYMENT, &operator]);
}

#[tokio::test]
async fn the_form_of_an_invoice_leads_to_the_processor_and_back() {
    let harness = Harness::with_payment().await;
    let headers = [("x-forwarded-proto", "https"), ("host", "taxi.example")];
    for (key, status, location) in [
        ("open", 303, Some(PAGE)),
        ("paid", 303, Some("/invoices/paid")),
        ("tiny", 409, None),
        ("wrong", 404, None),
    ] {
        let form = harness
            .client
            .post(harness.url(&format!("/invoices/{key}/pay")));
        let sent = headers
            .iter()
            .fold(form, |form, (name, value)| form.header(*name, *value));
        let answer = sent.send().await.unwrap();
        let next = answer
            .headers()
            .get("location")
            .map(|url| url.to_str().unwrap());
        assert_eq!(answer.status().as_u16(), status, "{key}");
        assert_eq!(next, location, "{key}");
    }
    harness.assert_sent("pay_invoice", &["https://taxi.example/invoices/open"]);
}

#[tokio::test]
async fn an_operator_reads_the_balance_of_a_customer_in_the_currency_of_its_city() {
    let harness = Harness::with_payment().await;
    let me = harness.user(&format!("operators/{}", Uuid::now_v7()));
    let path = format!("/v1/operator/customers/{}/balance", Uuid::now_v7());
    let balance = me.get(&path).await.body;
    for (part, minor) in [
        ("invoiced", 100),
        ("uninvoiced", 20),
        ("ordered", 3),
        ("total", 123),
    ] {
        assert_eq!(
            balance[part],
            json!({"amount_minor": minor, "currency": "USD"})
        );
    }
}
