//! The routes for a rider's cards and debts. Card numbers never come here: riders enter them on a
//! page of the processor. The rules are in the payment service.

use axum::{Json, extract::State, response::NoContent};
use hexcab_proto::payment::v1::{
    AddCardRequest, ListCardsRequest, PayDebtRequest, RemoveCardRequest, SetDefaultCardRequest,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::{
        problem::Problem,
        text::{FreeText, Label},
    },
    call,
    callers::access::Access,
    lookups::debts::{Debts, debts_of},
    rest::{
        Shared,
        input::{Body, Card, IdempotencyKey, Rider},
        output::Created,
        route::{Route, delete, get, post},
    },
    views::payments::card::{CardView, DebtPageView, PageView},
    workflows::trip_payment::{CARDS_NOT_TAKEN, check_cards_taken},
};

pub fn routes() -> Vec<Route> {
    vec![
        get("/v1/cards", Access::Rider, list, "List own cards")
            .details("The oldest first. A new card is in the list as soon as the rider has entered it.")
            .calls(&["PaymentMethodService/ListCards"]),
        post("/v1/cards", Access::Rider, add, "Start adding a card")
            .details("The app opens the page at `url`. The rider enters the card there and then comes to `return_url`.")
            .calls(&["PaymentMethodService/AddCard"])
            .fails(&[CARDS_NOT_TAKEN]),
        post("/v1/cards/{id}/default", Access::Rider, set_default, "Choose the card for the next trips")
            .details("Trips that are already requested keep their card.")
            .calls(&["PaymentMethodService/SetDefaultCard"]),
        delete("/v1/cards/{id}", Access::Rider, remove, "Remove a card")
            .details("It still pays for the trips that were requested with it.")
            .calls(&["PaymentMethodService/RemoveCard"]),
        get("/v1/debts", Access::Rider, debts, "List what the rider owes")
            .details("A rider owes money when a card was declined after the ride.")
            .calls(&["DebtService/ListDebts"]),
        post("/v1/debts/pay", Access::Rider, pay, "Start paying a debt")
            .details("The app opens the page at `url`. The rider pays there with any card and then comes to `return_url`.")
            .calls(&["DebtService/PayDebt"])
            .fails(&[CARDS_NOT_TAKEN]),
    ]
}

#[derive(Serialize, JsonSchema)]
pub struct Cards {
    /// The cards, at most 20.
    pub(crate) cards: Vec<CardView>,
}

/// `GET /v1/cards`
pub async fn list(State(gateway): Shared, Rider(rider): Rider) -> Result<Json<Cards>, Problem> {
    let request = ListCardsRequest {
        rider: rider.name(),
    };
    let response = call!(gateway.peers.cards, list_cards(request)).await?;
    let cards = response.cards.into_iter().map(Into::into).collect();
    Ok(Json(Cards { cards }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewCard {
    /// Where the rider continues after the page: an address with https or http, such as a link into
    /// the app.
    #[schemars(example = &"https://rides.example/cards")]
    pub(crate) return_url: FreeText,
}

/// `POST /v1/cards`
pub async fn add(
    State(gateway): Shared,
    Rider(rider): Rider,
    key: IdempotencyKey,
    Body(body): Body<NewCard>,
) -> Result<Created<PageView>, Problem> {
    check_cards_taken(&gateway)?;
    let request = AddCardRequest {
        request_id: key.or_generate().to_string(),
        rider: rider.name(),
        return_url: body.return_url.into(),
    };
    let response = call!(gateway.peers.cards, add_card(request)).await?;
    Ok(Created(PageView { url: response.url }))
}

/// `POST /v1/cards/{id}/default`
pub async fn set_default(
    State(gateway): Shared,
    Rider(rider): Rider,
    Card(card): Card,
    key: IdempotencyKey,
) -> Result<Json<CardView>, Problem> {
    let request = SetDefaultCardRequest {
        request_id: key.or_generate().to_string(),
        rider: rider.name(),
        card: card.name(),
    };
    let response = call!(gateway.peers.cards, set_default_card(request)).await?;
    Ok(Json(response.card.ok_or_else(Problem::internal)?.into()))
}

/// `DELETE /v1/cards/{id}`
pub async fn remove(
    State(gateway): Shared,
    Rider(rider): Rider,
    Card(card): Card,
    key: IdempotencyKey,
) -> Result<NoContent, Problem> {
    let request = RemoveCardRequest {
        request_id: key.or_generate().to_string(),
        rider: rider.name(),
        card: card.name(),
    };
    call!(gateway.peers.cards, remove_card(request)).await?;
    Ok(NoContent)
}

/// `GET /v1/debts`
pub async fn debts(State(gateway): Shared, Rider(rider): Rider) -> Result<Json<Debts>, Problem> {
    debts_of(&gateway, rider).await
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DebtPayment {
    /// The currency of the debt, as an ISO 4217 code.
    #[schemars(example = &"USD")]
    pub(crate) currency: Label,
    /// Where the rider continues after the page: an address with https or http, such as a link into
    /// the app.
    #[schemars(example = &"https://rides.example/debts")]
    pub(crate) return_url: FreeText,
}

/// `POST /v1/debts/pay`
pub async fn pay(
    State(gateway): Shared,
    Rider(rider): Rider,
    key: IdempotencyKey,
    Body(body): Body<DebtPayment>,
) -> Result<Created<DebtPageView>, Problem> {
    check_cards_taken(&gateway)?;
    let request = PayDebtRequest {
        request_id: key.or_generate().to_string(),
        rider: rider.name(),
        currency_code: body.currency.into(),
        return_url: body.return_url.into(),
    };
    let response = call!(gateway.peers.debts, pay_debt(request)).await?;
    Ok(Created(response.into()))
}
