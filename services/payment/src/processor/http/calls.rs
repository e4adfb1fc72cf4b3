//! The HTTP request for each method of [`Processor`], with Stripe's field names.
//!
//! Invariant: each created object carries its intent and idempotency key as metadata, so that it
//! can be found and reconciled.

use async_trait::async_trait;
use hexcab_stripe::card;
use hexcab_types::{Money, Timestamp, TripId};
use reqwest::Method;
use serde::de::DeserializeOwned;

use super::{ApiRequest, Fields, HttpProcessor, SharedMethod};
use crate::{
    cards::domain::card::ChargedCard,
    intents::domain::{ProcessorId, Purpose},
    processor::{
        Dispute, Failure, Page, Payment, PaymentRequest, Processor, Refund, RefundRequest,
        TimeRange, balance_change::BalanceChange, lists, wire,
    },
};

/// The decline code for riders who have no card of their own, if the configuration has no payment
/// method for them.
const NO_CARD: &str = "no_card";
/// The decline code for a card that does not belong to its customer at the processor.
const CARD_UNAVAILABLE: &str = "card_unavailable";
const CANCEL: &str = "cancel";
const PAYMENTS: &str = "/v1/payment_intents";
const PAYMENT: &str = "/v1/payment_intents/{id}";
const REFUNDS: &str = "/v1/refunds";
const DISPUTES: &str = "/v1/disputes";
const BALANCE_CHANGES: &str = "/v1/balance_transactions";
/// Page size: the maximum of Stripe's API.
const PAGE: &str = "100";
/// How many further idempotency keys are tried for a step when the processor repeats a failure for
/// the previous key.
const FURTHER_KEYS: u32 = 3;
/// How many further idempotency keys are tried for releasing a hold, which must succeed eventually.
/// The limit is higher than the number of keys that fail within ten minutes of retries.
const FURTHER_KEYS_OF_VOID: u32 = 40;

impl HttpProcessor {
    async fn create(
        &self,
        key: &str,
        request: &PaymentRequest,
        kind: Fields,
    ) -> Result<Payment, Failure> {
        if self.base.is_none() {
            let code = NO_CARD.to_owned();
            return Err(Failure::Declined { code });
        }
        let (payment_method, customer) = match (&request.card, &self.shared_method) {
            (Some(card), _) => (&card.payment_method, &card.customer),
            (
                None,
                Some(SharedMethod {
                    payment_method,
                    customer,
                }),
            ) => (payment_method, customer),
            (None, None) => {
                let code = NO_CARD.to_owned();
                return Err(Failure::Declined { code });
            }
        };
        let mut fields = vec![
            ("amount", api_amount(request.amount)),
            ("currency", currency(request.amount)),
            ("confirm", "true".to_owned()),
            ("payment_method", payment_method.clone()),
            self.api_version.only_cards(),
            ("metadata[trip]", request.trip.to_string()),
            ("metadata[rider]", request.rider.to_string()),
        ];
        if !customer.is_empty() {
            fields.push(("customer", customer.clone()));
        }
        fields.extend(kind);
        match &request.card {
            Some(card) if request.is_rider_present => {
                fields.push(("return_url", card.return_url.clone()));
            }
            // Nobody can confirm a payment with the shared method.
            Some(_) | None => fields.extend(self.api_version.without_cardholder()),
        }
        // The label lets a later attempt find the payment if this response is lost.
        fields.extend(label(Purpose::Trip(request.intent), key));
        let created = self
            .post::<wire::PaymentIntent>(key, PAYMENTS, PAYMENTS.to_owned(), &fields)
            .await;
        match (created, &request.card) {
            // Somebody may have removed the card at the processor. Then the request can never
            // succeed.
            (Err(Failure::Rejected(why)), Some(card)) if !self.is_attached(card).await? => {
                tracing::warn!(why, "a rider's card does not exist at the processor");
                let code = CARD_UNAVAILABLE.to_owned();
                Err(Failure::Declined { code })
            }
            (created, _) => created?.try_into(),
        }
    }

    /// Repeats a payment that the bank has declined without the rider. The rider can then confirm
    /// it.
    async fn ask_rider(
        &self,
        key: &str,
        payment: &ProcessorId,
        card: &ChargedCard,
    ) -> Result<Payment, Failure> {
        let route = "/v1/payment_intents/{id}/confirm";
        let fields = vec![
            ("payment_method", card.payment_method.clone()),
            ("return_url", card.return_url.clone()),
        ];
        self.post::<wire::PaymentIntent>(
            key,
            route,
            format!("{PAYMENTS}/{payment}/confirm"),
            &fields,
        )
        .await?
        .try_into()
    }

    /// Sends a request that changes an existing payment. The payment's state allows each of these
    /// changes only once. So if the processor repeats a failure for the key, sending the request
    /// with another key is safe. The choice of the key depends only on the processor's responses
    /// and never on the attempt.
    async fn once(
        &self,
        key: &str,
        id: &ProcessorId,
        step: (&'static str, &'static str),
        fields: Fields,
    ) -> Result<Payment, Failure> {
        let (verb, route) = step;
        let mut again = 0;
        loop {
            let further = (again > 0).then(|| format!("{key}.{again}"));
            let path = format!("{PAYMENTS}/{id}/{verb}");
            let key = further.as_deref().unwrap_or(key);
            let keys = if verb == CANCEL {
                FURTHER_KEYS_OF_VOID
            } else {
                FURTHER_KEYS
            };
            match self
                .post::<wire::PaymentIntent>(key, route, path, &fields)
                .await
            {
                Err(Failure::Spent(_)) if again < keys => again += 1,
                answer => return answer?.try_into(),
            }
        }
    }

    pub(super) async fn post<T: DeserializeOwned>(
        &self,
        key: &str,
        route: &'static str,
        path: String,
        fields: &Fields,
    ) -> Result<T, Failure> {
        let call = ApiRequest {
            method: Method::POST,
            path,
            route,
            key: Some(key),
            fields,
        };
        self.send(call).await
    }

    pub(super) async fn read<T: DeserializeOwned>(
        &self,
        route: &'static str,
        path: String,
        fields: &Fields,
    ) -> Result<T, Failure> {
        let call = ApiRequest {
            method: Method::GET,
            path,
            route,
            key: None,
            fields,
        };
        self.send(call).await
    }

    /// Lists the changes of our balance, newest first. `after` is the `next` of the page before.
    pub async fn balance_changes(
        &self,
        within: TimeRange,
        after: Option<&str>,
    ) -> Result<Page<BalanceChange>, Failure> {
        self.page::<wire::BalanceTransaction, _>(BALANCE_CHANGES, within, after)
            .await
    }

    /// Reads a page of the list at `route`, filtered by creation time.
    async fn page<W, T>(
        &self,
        route: &'static str,
        within: TimeRange,
        after: Option<&str>,
    ) -> Result<Page<T>, Failure>
    where
        W: DeserializeOwned + wire::Listed<T>,
    {
        // The reconciler still compares the intents with the ledger.
        if self.base.is_none() {
            return Ok(Page {
                items: Vec::new(),
                next: None,
            });
        }
        let mut fields = vec![
            ("limit", PAGE.to_owned()),
            ("created[gte]", within.from.timestamp().to_string()),
            ("created[lt]", within.until.timestamp().to_string()),
        ];
        fields.extend(after.map(|after| ("starting_after", after.to_owned())));
        let page: wire::List<W> = self.read(route, route.to_owned(), &fields).await?;
        Ok(page.into())
    }
}

#[async_trait]
impl Processor for HttpProcessor {
    async fn hold(&self, key: &str, request: &PaymentRequest) -> Result<Payment, Failure> {
        let mut kind = vec![("capture_method", "manual".to_owned())];
        // `if_available` tolerates a card without the feature, but not an account without it.
        if self.incremental_authorization {
            let name = "payment_method_options[card][request_incremental_authorization]";
            kind.push((name, "if_available".to_owned()));
        }
        let held = self.create(key, request, kind).await;
        match (held, &request.card) {
            (Err(Failure::ConfirmationRequired { payment }), Some(card)) => {
                // The request has other parameters, so it needs its own idempotency key.
                self.ask_rider(&format!("{key}.confirm"), &payment, card)
                    .await
            }
            (Err(Failure::Rejected(why)), _)
                if self.incremental_authorization && why.contains(wire::INVALID_PARAMETER) =>
            {
                Err(Failure::Rejected(format!(
                    "{why}; unless the account has incremental authorization, set \
                     processor.incremental_authorization to false"
                )))
            }
            (held, _) => held,
        }
    }

    async fn charge(&self, key: &str, request: &PaymentRequest) -> Result<Payment, Failure> {
        let kind = vec![("capture_method", "automatic".to_owned())];
        self.create(key, request, kind).await
    }

    async fn increment_authorization(
        &self,
        key: &str,
        id: &ProcessorId,
        total: Money,
    ) -> Result<Payment, Failure> {
        let step = (
            "increment_authorization",
            "/v1/payment_intents/{id}/increment_authorization",
        );
        let raised = self
            .once(key, id, step, vec![("amount", api_amount(total))])
            .await;
        match raised {
            // The card, its bank or its network does not support increases. The hold is unchanged.
            Err(Failure::Rejected(why)) => {
                tracing::info!(why, "the hold cannot be increased");
                let code = "raise_unavailable".to_owned();
                Err(Failure::Declined { code })
            }
            answer => answer,
        }
    }

    async fn capture(
        &self,
        key: &str,
        id: &ProcessorId,
        amount: Money,
    ) -> Result<Payment, Failure> {
        let fields = vec![("amount_to_capture", api_amount(amount))];
        let step = ("capture", "/v1/payment_intents/{id}/capture");
        match self.once(key, id, step, fields).await {
            // Instead of an amount that is too small to capture, the hold is released, so that the
            // rider's money is not blocked for days.
            Err(Failure::Declined { code }) if code == card::TOO_SMALL => {
                self.cancel(&format!("{key}.void"), id).await
            }
            answer => answer,
        }
    }

    async fn cancel(&self, key: &str, id: &ProcessorId) -> Result<Payment, Failure> {
        let step = (CANCEL, "/v1/payment_intents/{id}/cancel");
        self.once(key, id, step, Vec::new()).await
    }

    async fn refund(&self, key: &str, request: &RefundRequest) -> Result<Refund, Failure> {
        let mut fields = vec![
            ("payment_intent", request.payment.to_string()),
            ("amount", api_amount(request.amount)),
        ];
        fields.extend(label(request.purpose, key));
        self.post::<wire::Refund>(key, REFUNDS, REFUNDS.to_owned(), &fields)
            .await?
            .try_into()
    }

    async fn get(&self, id: &ProcessorId) -> Result<Payment, Failure> {
        self.read::<wire::PaymentIntent>(PAYMENT, format!("{PAYMENTS}/{id}"), &Vec::new())
            .await?
            .try_into()
    }

    /// Reads the list of payments, because Stripe's search can miss a payment for up to an hour
    /// after its creation. The list is limited to the card's customer: a fleet of 50,000 cars adds
    /// 14 pages per minute, and after an outage thousands of steps would read them all.
    async fn find(
        &self,
        key: &str,
        since: Timestamp,
        card: Option<&ChargedCard>,
    ) -> Result<Option<Payment>, Failure> {
        // The id is empty after the rider was erased.
        let customer = card.map(|card| &card.customer).filter(|id| !id.is_empty());
        let mut after: Option<String> = None;
        loop {
            let mut fields = vec![
                ("limit", PAGE.to_owned()),
                ("created[gte]", since.timestamp().to_string()),
            ];
            fields.extend(customer.map(|id| ("customer", id.clone())));
            fields.extend(after.take().map(|after| ("starting_after", after)));
            let page: wire::List<wire::PaymentIntent> =
                self.read(PAYMENTS, PAYMENTS.to_owned(), &fields).await?;
            let page: Page<Payment> = page.into();
            let made_under =
                |payment: &Payment| payment.label.as_ref().is_some_and(|label| label.key == key);
            match (page.items.into_iter().find(made_under), page.next) {
                (None, Some(next)) => after = Some(next),
                (found, _) => return Ok(found),
            }
        }
    }

    async fn find_refund(
        &self,
        payment: &ProcessorId,
        key: &str,
    ) -> Result<Option<Refund>, Failure> {
        let made_under =
            |refund: &Refund| refund.label.as_ref().is_some_and(|label| label.key == key);
        Ok(self.refunds_of(payment).await?.into_iter().find(made_under))
    }

    async fn refunds_of(&self, payment: &ProcessorId) -> Result<Vec<Refund>, Failure> {
        lists::all(|after| async move {
            let mut fields = vec![
                ("limit", PAGE.to_owned()),
                ("payment_intent", payment.to_string()),
            ];
            fields.extend(after.map(|after| ("starting_after", after)));
            let page: wire::List<wire::Refund> =
                self.read(REFUNDS, REFUNDS.to_owned(), &fields).await?;
            Ok(page.into())
        })
        .await
    }

    async fn dispute(&self, id: &str) -> Result<Dispute, Failure> {
        self.read::<wire::Dispute>("/v1/disputes/{id}", format!("{DISPUTES}/{id}"), &Vec::new())
            .await?
            .try_into()
    }

    async fn payments(
        &self,
        within: TimeRange,
        after: Option<&str>,
    ) -> Result<Page<Payment>, Failure> {
        self.page::<wire::PaymentIntent, _>(PAYMENTS, within, after)
            .await
    }

    async fn trip_payments(
        &self,
        within: TimeRange,
        after: Option<&str>,
    ) -> Result<Page<(TripId, Payment)>, Failure> {
        self.page::<wire::TripPayment, _>(PAYMENTS, within, after)
            .await
    }

    async fn refunds(
        &self,
        within: TimeRange,
        after: Option<&str>,
    ) -> Result<Page<Refund>, Failure> {
        self.page::<wire::Refund, _>(REFUNDS, within, after).await
    }

    async fn disputes(
        &self,
        within: TimeRange,
        after: Option<&str>,
    ) -> Result<Page<Dispute>, Failure> {
        self.page::<wire::Dispute, _>(DISPUTES, within, after).await
    }
}

pub(super) fn currency(amount: Money) -> String {
    amount.currency.code().to_ascii_lowercase()
}

fn api_amount(amount: Money) -> String {
    card::to_api(amount).to_string()
}

/// The metadata of a payment or refund. The key has no suffix for rejected requests, so that the
/// object can be found by it.
fn label(purpose: Purpose, key: &str) -> [(&'static str, String); 2] {
    let key = key.split_once('/').map_or(key, |(key, _)| key);
    let name = match purpose {
        Purpose::Trip(_) => "metadata[intent]",
        Purpose::Debt(_) => "metadata[debt]",
    };
    [
        (name, purpose.uuid().to_string()),
        ("metadata[key]", key.to_owned()),
    ]
}
