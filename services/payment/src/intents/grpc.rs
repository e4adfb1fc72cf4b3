//! The RPCs of `PaymentService` for the payment of a trip.

use hexcab_proto::{
    convert,
    payment::v1::{
        self as proto, GetIntentRequest, GetIntentResponse, ListIntentsRequest,
        ListIntentsResponse, RefundTripRequest, RefundTripResponse, TipTripRequest,
        TipTripResponse,
    },
};
use tonic::{Request, Response, Status};

use super::store::{IntentStore, IntentWithDetails};
use crate::{cards::hooks::card_of, wire::status};

pub(crate) mod corrections;
pub(crate) mod parse;
pub(crate) mod view;

pub async fn get_intent(
    store: &IntentStore,
    request: Request<GetIntentRequest>,
) -> Result<Response<GetIntentResponse>, Status> {
    let name = request.into_inner().trip;
    let trip = convert::name(&name, "trip")?;
    let (IntentWithDetails { intent, details }, corrections) = store
        .intent_with_details(trip)
        .await?
        .ok_or_else(|| status::intent_not_found(&name))?;
    // A ride goes back to cash if the card that an edit has chosen is declined.
    let card = card_of(store.database(), intent.id)
        .await?
        .filter(|_| !intent.method.is_in_car());
    Ok(Response::new(GetIntentResponse {
        intent: Some(proto::Intent {
            card: card.map(Into::into),
            ..corrections::intent_view(intent, &details, &corrections)
        }),
    }))
}

pub async fn list_intents(
    store: &IntentStore,
    request: Request<ListIntentsRequest>,
) -> Result<Response<ListIntentsResponse>, Status> {
    let request = request.into_inner();
    let (states, page) = parse::list_intents(&request)?;
    let rider = convert::optional_name(&request.rider, "rider")?;
    let (intents, next) = match rider {
        None => {
            let (intents, next) = store.list(&states, page).await?;
            (intents.into_iter().map(Into::into).collect(), next)
        }
        Some(rider) => {
            let (intents, next) = store.list_of_rider(rider, &states, page).await?;
            let whole = |it: IntentWithDetails| view::whole(it.intent, &it.details);
            (intents.into_iter().map(whole).collect(), next)
        }
    };
    Ok(Response::new(ListIntentsResponse {
        intents,
        next_page_token: next.map(|next| next.to_string()).unwrap_or_default(),
    }))
}

pub async fn refund_trip(
    store: &IntentStore,
    request: Request<RefundTripRequest>,
) -> Result<Response<RefundTripResponse>, Status> {
    let (key, trip, terms) = parse::refund_trip(request.into_inner())?;
    if terms.clawback {
        corrections::ensure_same_driver(store, trip).await?;
    }
    let refunds = store.refund(&key, trip, &terms).await?;
    Ok(Response::new(RefundTripResponse {
        refunds: refunds.iter().map(view::refund).collect(),
    }))
}

pub async fn tip_trip(
    store: &IntentStore,
    request: Request<TipTripRequest>,
) -> Result<Response<TipTripResponse>, Status> {
    let (key, trip, rider, amount) = parse::tip_trip(request.into_inner())?;
    let tip = store
        .tip(&key, trip, rider, amount)
        .await
        .map_err(|error| status::tip_error(error, amount.currency))?;
    Ok(Response::new(TipTripResponse {
        charge: Some(view::charge(&tip)),
    }))
}
