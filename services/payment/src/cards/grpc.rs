//! The gRPC service `hexcab.payment.v1.PaymentMethodService`.

mod debts;

use hexcab_proto::{
    convert::{FieldError, name, optional_name, request_key},
    payment::v1::{
        self as proto, AddCardRequest, AddCardResponse, CheckTripPaymentRequest,
        CheckTripPaymentResponse, ListCardsRequest, ListCardsResponse, RemoveCardRequest,
        RemoveCardResponse, SetDefaultCardRequest, SetDefaultCardResponse,
        payment_method_service_server::PaymentMethodService,
    },
};
use hexcab_types::Money;
use reqwest::Url;
use tonic::{Request, Response, Status};

use super::{checkout::Checkout, domain::card::Card, store::CardStore};
use crate::database::Database;

/// The maximum length of an address in characters.
const URL_MAX: usize = 2_000;

/// The implementation of this service and of [`self::debts`].
#[derive(Debug, Clone)]
pub struct RiderPayments {
    pub(super) checkout: Checkout,
    pub(super) store: CardStore,
}

impl RiderPayments {
    pub const fn new(checkout: Checkout, store: Database) -> Self {
        Self {
            checkout,
            store: CardStore::new(store),
        }
    }
}

#[tonic::async_trait]
impl PaymentMethodService for RiderPayments {
    async fn add_card(
        &self,
        request: Request<AddCardRequest>,
    ) -> Result<Response<AddCardResponse>, Status> {
        let request = request.into_inner();
        let key = request_key("AddCard", &request.request_id, &request)?;
        let rider = name(&request.rider, "rider")?;
        let return_url = web_address(&request.return_url, "return_url")?;
        let url = self.checkout.add_card(&key, rider, &return_url).await?;
        Ok(Response::new(AddCardResponse { url }))
    }

    async fn list_cards(
        &self,
        request: Request<ListCardsRequest>,
    ) -> Result<Response<ListCardsResponse>, Status> {
        let rider = name(&request.into_inner().rider, "rider")?;
        let cards = self.checkout.cards(rider).await?;
        Ok(Response::new(ListCardsResponse {
            cards: cards.into_iter().map(proto::Card::from).collect(),
        }))
    }

    async fn set_default_card(
        &self,
        request: Request<SetDefaultCardRequest>,
    ) -> Result<Response<SetDefaultCardResponse>, Status> {
        let request = request.into_inner();
        let key = request_key("SetDefaultCard", &request.request_id, &request)?;
        let rider = name(&request.rider, "rider")?;
        let card = name(&request.card, "card")?;
        let card = self.store.set_default_card(&key, rider, card).await?;
        Ok(Response::new(SetDefaultCardResponse {
            card: Some(card.into()),
        }))
    }

    async fn check_trip_payment(
        &self,
        request: Request<CheckTripPaymentRequest>,
    ) -> Result<Response<CheckTripPaymentResponse>, Status> {
        let request = request.into_inner();
        let rider = name(&request.rider, "rider")?;
        if let Some(card) = optional_name(&request.card, "card")? {
            self.checkout.check_card(rider, card).await?;
        }
        let debts = if request.debts_first {
            self.checkout.debts_before_trip(rider).await?
        } else {
            Vec::new()
        };
        Ok(Response::new(CheckTripPaymentResponse {
            debts: debts.into_iter().map(Money::into).collect(),
            releases_holds: true,
        }))
    }

    async fn remove_card(
        &self,
        request: Request<RemoveCardRequest>,
    ) -> Result<Response<RemoveCardResponse>, Status> {
        let request = request.into_inner();
        let key = request_key("RemoveCard", &request.request_id, &request)?;
        let rider = name(&request.rider, "rider")?;
        let card = name(&request.card, "card")?;
        self.store.remove_card(&key, rider, card).await?;
        Ok(Response::new(RemoveCardResponse {}))
    }
}

impl From<Card> for proto::Card {
    fn from(card: Card) -> Self {
        Self {
            name: card.id.name(),
            brand: card.brand,
            last4: card.last4,
            expiry_month: card.expiry_month.into(),
            expiry_year: card.expiry_year.into(),
            is_default: card.is_default,
        }
    }
}

/// Checks the address to which the processor sends the rider.
pub(super) fn web_address(text: &str, field: &str) -> Result<String, FieldError> {
    if text.is_empty() {
        return Err(FieldError::new(field, "is required"));
    }
    let is_web = |url: &Url| {
        matches!(url.scheme(), "https" | "http")
            && url.username().is_empty()
            && url.password().is_none()
    };
    match Url::parse(text) {
        Ok(url) if is_web(&url) && text.len() <= URL_MAX => Ok(url.into()),
        Ok(_) | Err(_) => Err(FieldError::new(
            field,
            format!("must be an address with https or http and at most {URL_MAX} characters"),
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rider_returns_to_a_web_address() {
        for right in [
            "https://rides.example/cards?from=app",
            "http://127.0.0.1:8080/",
        ] {
            assert_eq!(web_address(right, "return_url").unwrap(), right);
        }
        let long = format!("https://rides.example/{}", "x".repeat(URL_MAX));
        for wrong in [
            "",
            "rides.example",
            "javascript:alert(1)",
            "https://user:secret@rides.example/",
            &long,
        ] {
            assert_eq!(
                web_address(wrong, "return_url").unwrap_err().field,
                "return_url"
            );
        }
    }
}
