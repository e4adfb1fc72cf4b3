//! Checks an operator's edits with identity and payment, and sends them as one command.
//!
//! Invariant: each edit names the version that was checked, so the trip service refuses it if
//! anything came in between. Credit that a crash leaves reserved expires by itself.

use hexcab_proto::trip::v1::{EditTripsRequest, Passenger, PaymentMethod, Trip, TripEdit};
use hexcab_types::{CardId, OperatorId, RequestId};

use super::{edit_request::EditBody, replace::too_late_as_not_editable};
use crate::{
    api::{billing::BillingBody, problem::Problem},
    call,
    gateway::Gateway,
    views::instant,
    workflows::{
        on_account::{
            self, AccountOrder,
            check::check_rider,
            correction::check_correction,
            credit::{self, Reservation},
            ordered_ride::OrderedRide,
        },
        phone_rider::for_operator,
        trip_payment,
    },
};

/// Returns the trips after their edits.
///
/// # Errors
/// The first refusal, after which no trip has changed, or the error of a service.
pub async fn edit(
    gateway: &Gateway,
    operator: OperatorId,
    request_id: RequestId,
    edits: Vec<(Trip, EditBody)>,
) -> Result<Vec<Trip>, Problem> {
    let mut request = EditTripsRequest {
        request_id: request_id.to_string(),
        operator: operator.name(),
        edits: Vec::new(),
    };
    let mut reservations = Vec::new();
    let edited = async {
        for (trip, body) in edits {
            let billing = body.billing.clone();
            let mut edit = trip_edit(gateway, &trip, body)?;
            if billing.is_some() || has_new_price_on_account(&trip, &edit) {
                let quote = gateway.quote_verifier.verify(&edit.quote_token).await.ok();
                let claims = quote.as_ref().map(|quote| quote.claims());
                on_account::addresses::add_to_edit(gateway, &mut edit, &trip, claims).await;
            }
            // With an older version, this is a retry or will be refused. Neither needs a check.
            if edit.version == trip.version {
                reservations
                    .push(check(gateway, &request.request_id, &trip, &mut edit, billing).await?);
            }
            request.edits.push(edit);
        }
        call!(gateway.peers.bookings, edit_trips(request)).await
    }
    .await;
    // Without an answer the trips may have changed, so the increases stay reserved.
    if edited.as_ref().is_err_and(credit::has_no_trip) {
        for reservation in reservations {
            reservation.release(&gateway.peers).await;
        }
    }
    Ok(edited.map_err(too_late_as_not_editable)?.trips)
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
    })
}

/// Checks that the corrected ride will be paid, and sets the edit's `billing` if that changes.
async fn check(
    gateway: &Gateway,
    request_id: &str,
    trip: &Trip,
    edit: &mut TripEdit,
    billing: Option<BillingBody>,
) -> Result<Reservation, Problem> {
    if edit.payment_method() == PaymentMethod::Card {
        trip_payment::check_card(gateway, &trip.rider, &edit.card)
            .await
            .map_err(for_operator)?;
    }
    let has_new_billing = billing.is_some();
    if !(has_new_billing || has_new_price_on_account(trip, edit)) {
        return Ok(Reservation::default());
    }
    let mut ride = edited_ride(gateway, trip, &edit.quote_token).await?;
    if has_new_billing {
        ride = ride.with_new_billing();
    }
    let order = AccountOrder::edited(&gateway.peers, trip, billing).await?;
    let (billing, reservation) = check_correction(gateway, &order, request_id, trip, ride).await?;
    edit.billing = has_new_billing.then_some(billing);
    Ok(reservation)
}

fn has_new_price_on_account(trip: &Trip, edit: &TripEdit) -> bool {
    trip.billing.is_some()
        && edit.payment_method() == PaymentMethod::Unspecified
        && !edit.quote_token.is_empty()
}

async fn edited_ride(
    gateway: &Gateway,
    trip: &Trip,
    quote_token: &str,
) -> Result<OrderedRide, Problem> {
    let now = gateway.clock.now();
    if quote_token.is_empty() {
        let pickup_at = instant(trip.pickup_time.or(trip.create_time)).unwrap_or(now);
        return Ok(OrderedRide::changed(trip, None, pickup_at));
    }
    let quote = gateway
        .quote_verifier
        .verify(&quote_token.to_owned())
        .await?;
    check_rider(&quote, &trip.rider)?;
    Ok(OrderedRide::changed(
        trip,
        Some(&quote),
        quote.claims().pickup_at.unwrap_or(now),
    ))
}
