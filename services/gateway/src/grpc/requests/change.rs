//! Reads the requests that change a trip.

use hexcab_proto::{common::v1::LatLng, gateway::v1 as proto};

use super::{
    choice, each, optional_text,
    order::{
        amount, billing, count, named_place, optional_name, passenger_or_caller, pickup_time,
        place, stop,
    },
    point, required_text, text,
};
use crate::{
    api::problem::Problem,
    routes::{
        booking::pickup::CorrectedPickup,
        ride::destination::{DestinationQuoteRequest, DestinationRequest},
    },
    views::quote::QuotedStop,
    workflows::order::edit_request::{EditBody, RideChanges},
};

pub(crate) fn pickup(sent: proto::CorrectPickupRequest) -> Result<CorrectedPickup, Problem> {
    Ok(CorrectedPickup {
        pickup: point(sent.pickup, "pickup")?,
        pickup_place: place(sent.pickup_place.unwrap_or_default(), "pickup_place")?,
    })
}

pub(crate) fn destination_quote(
    sent: proto::QuoteDestinationRequest,
) -> Result<DestinationQuoteRequest, Problem> {
    Ok(DestinationQuoteRequest {
        dropoff: point(sent.dropoff, "dropoff")?,
        stops: stops(sent.stops)?,
    })
}

pub(crate) fn destination(
    sent: proto::SetDestinationRequest,
) -> Result<DestinationRequest, Problem> {
    Ok(DestinationRequest {
        quote_token: required_text(sent.quote_token, "quote_token")?,
        dropoff_place: place(sent.dropoff_place.unwrap_or_default(), "dropoff_place")?,
    })
}

pub(crate) fn edit_quote(sent: proto::QuoteCallerEditRequest) -> Result<RideChanges, Problem> {
    let moved = |at: Option<LatLng>, field| at.map(|at| point(Some(at), field)).transpose();
    let luggage = sent
        .luggage_count
        .map(|pieces| count(pieces, "luggage_count"))
        .transpose()?;
    if sent.is_for_now && sent.pickup_time.is_some() {
        return Err(Problem::field(
            "is_for_now",
            "cannot be set with pickup_time",
        ));
    }
    let payer = |sent: proto::Payer| {
        (sent != proto::Payer::default())
            .then(|| billing(sent))
            .transpose()
    };
    let pickup_at = pickup_time(sent.pickup_time)?;
    Ok(RideChanges {
        product: optional_text(sent.product, "product")?,
        pickup: moved(sent.pickup, "pickup")?,
        dropoff: moved(sent.dropoff, "dropoff")?.map(Some),
        stops: stops(sent.stops)?,
        passengers: count(sent.passenger_count, "passenger_count")?,
        luggage: luggage.map(Option::unwrap_or_default),
        needs: sent
            .needs
            .map(|next| each(next.needs, "needs", text))
            .transpose()?,
        pickup_at: (sent.is_for_now || pickup_at.is_some()).then_some(pickup_at),
        billing: sent.billing.map(payer).transpose()?,
        agreed_price: sent
            .agreed_price
            .map(|price| amount(price, "agreed_price"))
            .transpose()?
            .map(Some),
    })
}

pub(crate) fn edit(sent: proto::EditCallerTripRequest) -> Result<EditBody, Problem> {
    Ok(EditBody {
        version: sent.version,
        quote_token: optional_text(sent.quote_token, "quote_token")?,
        is_for_now: sent.is_for_now,
        waits_for_call: sent.waits_for_call,
        note: sent.note.map(Into::into),
        passenger: sent.passenger.map(passenger_or_caller).transpose()?,
        pickup_place: named_place(sent.pickup_place, "pickup_place")?,
        dropoff_place: named_place(sent.dropoff_place, "dropoff_place")?,
        stop_places: each(sent.stop_places, "stop_places", place)?,
        payment_method: choice(sent.payment_method, "payment_method")?,
        card: optional_name(&sent.card, "card")?,
        billing: sent.billing.map(billing).transpose()?,
    })
}

fn stops(sent: Option<proto::NextStops>) -> Result<Option<Vec<QuotedStop>>, Problem> {
    sent.map(|next| each(next.stops, "stops", stop)).transpose()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_edit_tells_what_is_removed_from_what_stays() {
        let kept = edit_quote(proto::QuoteCallerEditRequest::default()).unwrap();
        assert!(kept.needs.is_none() && kept.billing.is_none() && kept.pickup_at.is_none());

        let mut sent = proto::QuoteCallerEditRequest {
            needs: Some(proto::NextNeeds::default()),
            billing: Some(proto::Payer::default()),
            is_for_now: true,
            ..proto::QuoteCallerEditRequest::default()
        };
        let removed = edit_quote(sent.clone()).unwrap();
        assert!(removed.needs.is_some_and(|needs| needs.is_empty()));
        assert!(matches!(removed.billing, Some(None)));
        assert_eq!(removed.pickup_at, Some(None));

        sent.pickup_time = Some(prost_types::Timestamp::default());
        assert!(edit_quote(sent).is_err());
    }
}
