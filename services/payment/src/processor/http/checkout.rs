//! The HTTP requests for customers, their cards, and the pages on which they enter a card or pay.

use hexcab_stripe::card;
use hexcab_types::RiderId;
use reqwest::Method;
use uuid::Uuid;

use super::{ApiRequest, HttpProcessor, calls::currency};
use crate::{
    cards::domain::card::ChargedCard,
    processor::{
        Failure,
        checkout::{EnteredCard, Session, SessionRequest},
        wire,
    },
};

const CUSTOMERS: &str = "/v1/customers";
const SESSIONS: &str = "/v1/checkout/sessions";

impl HttpProcessor {
    pub async fn create_customer(&self, key: &str, rider: RiderId) -> Result<String, Failure> {
        let fields = vec![("metadata[rider]", rider.to_string())];
        let created: wire::Id = self
            .post(key, CUSTOMERS, CUSTOMERS.to_owned(), &fields)
            .await?;
        Ok(created.id)
    }

    /// Deletes a customer for ever. One that the processor does not know counts as deleted.
    pub async fn delete_customer(&self, customer: &str) -> Result<(), Failure> {
        let call = ApiRequest {
            method: Method::DELETE,
            path: format!("{CUSTOMERS}/{customer}"),
            route: "/v1/customers/{id}",
            key: None,
            fields: &Vec::new(),
        };
        match self.send::<wire::Id>(call).await {
            Ok(_) | Err(Failure::Missing(_)) => Ok(()),
            Err(failure) => Err(failure),
        }
    }

    /// Creates a page on which a customer enters a card or pays.
    pub async fn create_session(
        &self,
        key: &str,
        request: &SessionRequest,
    ) -> Result<Session, Failure> {
        let mut fields = vec![
            self.api_version.only_cards(),
            ("success_url", request.return_url.clone()),
            ("cancel_url", request.return_url.clone()),
        ];
        fields.extend(request.customer.clone().map(|id| ("customer", id)));
        match request.price {
            // Stripe requires the currency unless the request has `payment_method_types`.
            None => fields.extend([
                ("mode", "setup".to_owned()),
                ("currency", self.setup_currency.code().to_ascii_lowercase()),
            ]),
            Some(price) => fields.extend([
                ("mode", "payment".to_owned()),
                ("line_items[0][quantity]", "1".to_owned()),
                ("line_items[0][price_data][currency]", currency(price)),
                (
                    "line_items[0][price_data][unit_amount]",
                    card::to_api(price).to_string(),
                ),
                (
                    "line_items[0][price_data][product_data][name]",
                    request.item.clone(),
                ),
            ]),
        }
        self.post::<wire::CheckoutSession>(key, SESSIONS, SESSIONS.to_owned(), &fields)
            .await?
            .try_into()
    }

    /// Reads a page, with the card that was entered on it.
    pub async fn session(&self, id: &str) -> Result<Session, Failure> {
        let expand = vec![("expand[]", "setup_intent.payment_method".to_owned())];
        let route = "/v1/checkout/sessions/{id}";
        self.read::<wire::CheckoutSession>(route, format!("{SESSIONS}/{id}"), &expand)
            .await?
            .try_into()
    }

    /// Closes a page. It fails as [`Failure::Rejected`] if the customer has used the page.
    pub async fn expire_session(&self, id: &str) -> Result<(), Failure> {
        let route = "/v1/checkout/sessions/{id}/expire";
        self.repeatable(route, format!("{SESSIONS}/{id}/expire"))
            .await
    }

    /// Removes a card from its customer for ever. A card that does not belong to the customer
    /// counts as removed.
    pub async fn detach(&self, card: &ChargedCard) -> Result<(), Failure> {
        let route = "/v1/payment_methods/{id}/detach";
        let path = format!("/v1/payment_methods/{}/detach", card.payment_method);
        match self.repeatable(route, path).await {
            Err(Failure::Missing(_)) => Ok(()),
            // The processor has no error code of its own for a card that is already detached.
            Err(Failure::Rejected(_)) if !self.is_attached(card).await? => Ok(()),
            answer => answer,
        }
    }

    /// Whether the card still belongs to its customer.
    pub async fn is_attached(&self, card: &ChargedCard) -> Result<bool, Failure> {
        match self.saved_card(card).await {
            Ok(_) => Ok(true),
            Err(Failure::Missing(_)) => Ok(false),
            Err(failure) => Err(failure),
        }
    }

    /// Reads a customer's card. Its number and expiry date change when the bank replaces the card
    /// and tells the processor.
    ///
    /// # Errors
    /// [`Failure::Missing`] if the card does not belong to the customer; see [`Failure`].
    pub async fn saved_card(&self, card: &ChargedCard) -> Result<EnteredCard, Failure> {
        let ChargedCard {
            customer,
            payment_method,
            ..
        } = card;
        let route = "/v1/customers/{customer}/payment_methods/{id}";
        let path = format!("{CUSTOMERS}/{customer}/payment_methods/{payment_method}");
        let method: wire::PaymentMethod = self.read(route, path, &Vec::new()).await?;
        let no_card = || Failure::Rejected(format!("{payment_method} is not a card"));
        method.entered_card().ok_or_else(no_card)
    }

    /// Sends a request that has the same effect however often it is sent, so that each attempt can
    /// have its own key.
    async fn repeatable(&self, route: &'static str, path: String) -> Result<(), Failure> {
        let key = format!("hexcab-{}", Uuid::now_v7());
        let changed: Result<wire::Id, Failure> = self.post(&key, route, path, &Vec::new()).await;
        changed.map(drop)
    }
}
