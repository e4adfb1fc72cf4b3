//! Turns the body of an operator's edit into a [`Change`].

use hexcab_proto::trip::v1::{Passenger, PaymentMethod, Trip, TripEdit};
use hexcab_types::CardId;

use super::{
    change::{Change, Edit},
    edit_request::EditBody,
};
use crate::{
    api::problem::Problem,
    gateway::Gateway,
    workflows::on_account::{self, addresses},
};

/// # Errors
/// 400 for an invalid field or quote.
pub async fn read_edit(gateway: &Gateway, trip: &Trip, body: EditBody) -> Result<Change, Problem> {
    let billing = body.billing.clone();
    let mut sent = trip_edit(gateway, trip, body)?;
    let quote = if sent.quote_token.is_empty() {
        None
    } else {
        Some(gateway.quote_verifier.verify(&sent.quote_token).await?)
    };
    let stays_on_account =
        trip.billing.is_some() && sent.payment_method() == PaymentMethod::Unspecified;
    if billing.is_some() || (stays_on_account && quote.is_some()) {
        addresses::add_to_edit(
            gateway,
            &mut sent,
            trip,
            quote.as_ref().map(|quote| quote.claims()),
        )
        .await;
    }
    Ok(Change::Edit(Box::new(Edit {
        sent,
        quote,
        billing,
    })))
}

fn trip_edit(gateway: &Gateway, trip: &Trip, body: EditBody) -> Result<TripEdit, Problem> {
    if body.version > trip.version {
        return Err(Problem::field(
            "version",
            "is higher than that of the trip; send the one that you have read",
        ));
    }
    let method = if body.payment_method.is_some() || body.card.is_some() || body.billing.is_some() {
        on_account::payment_method(body.payment_method, body.card, body.billing.as_ref())?
    } else {
        PaymentMethod::Unspecified
    };
    let country = gateway.shown_cities.country(Some(&trip.city));
    let passenger = match body.passenger {
        Some(Some(passenger)) => Some(passenger.passenger(country.as_deref())?),
        Some(None) => Some(Passenger::default()),
        None => None,
    };
    Ok(TripEdit {
        name: trip.name.clone(),
        version: body.version,
        quote_token: body.quote_token.unwrap_or_default(),
        is_for_now: body.is_for_now,
        waits_for_call: body.waits_for_call,
        note: body.note.map(Into::into),
        passenger,
        pickup_place: body.pickup_place.map(Into::into),
        dropoff_place: body.dropoff_place.map(Into::into),
        stop_places: body
            .stop_places
            .into_iter()
            .map(|place| place.unwrap_or_default().into())
            .collect(),
        payment_method: method.into(),
        card: body.card.map(CardId::name).unwrap_or_default(),
        billing: None,
        releases_hold: method != PaymentMethod::Unspecified,
    })
}
