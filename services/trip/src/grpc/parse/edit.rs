//! Converts a request that edits trips.

use std::collections::HashSet;

use hexcab_chassis::token::Verifier;
use hexcab_proto::{
    billing::billing,
    convert::{FieldError, name, optional_name, request_key},
    trip::v1 as proto,
};
use hexcab_types::{RequestKey, TripId};
use tonic::Status;

use super::{details, driver_note, payment_method, quote};
use crate::domain::{Actor, Edit, PaymentMethod};

pub fn edits(
    mut request: proto::EditTripsRequest,
    quotes: &Verifier,
) -> Result<(RequestKey, Vec<(TripId, Edit)>), Status> {
    let by = match optional_name(&request.rider, "rider")? {
        Some(rider) => Actor::Rider(rider),
        None => Actor::Operator(name(&request.operator, "operator")?),
    };
    let mut trips = HashSet::new();
    let mut edits = Vec::new();
    for given in &mut request.edits {
        let trip = name(&given.name, "edits.name")?;
        if !trips.insert(trip) {
            return Err(FieldError::new("edits", "names a trip twice").into());
        }
        edits.push((trip, edit(given, by, quotes)?));
        // Identity may refuse the payer by the time of a retry, which must still get its result.
        given.billing = None;
        // The hashes of stored requests leave this field out, too.
        given.releases_hold = false;
    }
    let key = request_key("EditTrips", &request.request_id, &request)?;
    Ok((key, edits))
}

fn edit(given: &proto::TripEdit, by: Actor, quotes: &Verifier) -> Result<Edit, Status> {
    if given.version < 1 {
        return Err(FieldError::new("version", "is required").into());
    }
    let mut edit = Edit::new(by, given.version);
    edit.is_for_now = given.is_for_now;
    edit.waits_for_call = given.waits_for_call;
    edit.note = given.note.as_deref().map(driver_note).transpose()?;
    if !given.quote_token.is_empty() {
        edit.quote = Some(quote(&given.quote_token, quotes)?);
    }
    if let Some(passenger) = &given.passenger {
        edit.passenger = Some(details::passenger(Some(passenger))?);
    }
    set_places(&mut edit, given)?;
    set_payment(&mut edit, given)?;
    Ok(edit)
}

fn set_places(edit: &mut Edit, given: &proto::TripEdit) -> Result<(), FieldError> {
    if let Some(place) = &given.pickup_place {
        edit.pickup_place = Some(details::place(Some(place), "pickup_place")?);
    }
    if let Some(place) = &given.dropoff_place {
        edit.dropoff_place = Some(details::place(Some(place), "dropoff_place")?);
    }
    for place in &given.stop_places {
        edit.stop_places
            .get_or_insert_default()
            .push(details::place(Some(place), "stop_places")?);
    }
    Ok(())
}

fn set_payment(edit: &mut Edit, given: &proto::TripEdit) -> Result<(), FieldError> {
    if given.payment_method != 0 {
        edit.payment_method = Some(payment_method(given.payment_method)?);
    }
    edit.card = optional_name(&given.card, "card")?;
    edit.billing = given.billing.as_ref().map(billing).transpose()?;
    if edit.card.is_some() && edit.payment_method != Some(PaymentMethod::Card) {
        return Err(FieldError::new("card", "needs the payment method CARD"));
    }
    if edit.billing.is_some() && edit.payment_method != Some(PaymentMethod::Account) {
        return Err(FieldError::new(
            "billing",
            "needs the payment method ACCOUNT",
        ));
    }
    Ok(())
}
