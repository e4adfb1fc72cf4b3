//! Makes the corrected order from an edit, and finds the parts in which two orders differ.

use hexcab_types::{
    Billing, QuoteClaims, Timestamp,
    id::{CustomerId, VoucherId},
};

use crate::domain::{
    Edit, EditedPart, Order, PaymentMethod, Places, Refusal, Rules, State, Trip,
    booked::{call::CALL_WINDOW, new_time, schedule},
    reassignment::handover,
};

pub fn corrected(
    trip: &Trip,
    edit: &Edit,
    rules: &Rules,
    now: Timestamp,
) -> Result<Order, Refusal> {
    let mut order = match &edit.quote {
        Some(quote) => requoted(&trip.order, quote, now)?,
        None => trip.order.clone(),
    };
    set_time(&mut order, trip, edit, rules, now)?;
    set_payment(&mut order, trip, edit, rules)?;
    set(&mut order.note, edit.note.as_ref());
    set(&mut order.passenger, edit.passenger.as_ref());
    set(&mut order.places.pickup, edit.pickup_place.as_ref());
    set(&mut order.places.dropoff, edit.dropoff_place.as_ref());
    set(&mut order.places.stops, edit.stop_places.as_ref());
    if order.places.stops.len() > order.journey.stops.len() {
        return Err(Refusal::QuoteForAnotherRide);
    }
    Ok(order)
}

fn set<T: Clone>(field: &mut T, value: Option<&T>) {
    if let Some(value) = value {
        field.clone_from(value);
    }
}

fn requoted(order: &Order, quote: &QuoteClaims, now: Timestamp) -> Result<Order, Refusal> {
    order.check_new_quote(quote, now)?;
    if quote.city != order.city
        || quote.price.currency != order.fare.currency
        || quote.replaces.is_some()
    {
        return Err(Refusal::QuoteForAnotherRide);
    }
    // Only a hand-over gives a trip to another fleet.
    let (_, needs) = handover::split_needs(&quote.needs);
    Ok(Order {
        product: quote.product.clone(),
        pickup: quote.pickup,
        dropoff: quote.dropoff,
        journey: quote.journey.clone(),
        places: unmoved_places(order, quote),
        needs,
        ..order.clone().priced_by(quote)
    })
}

/// The words for a point that has moved would send the driver to the wrong door.
fn unmoved_places(order: &Order, quote: &QuoteClaims) -> Places {
    let mut places = order.places.clone();
    if quote.journey.stops != order.journey.stops {
        places = places.redirected(
            places.dropoff.clone(),
            &order.journey.stops,
            &quote.journey.stops,
        );
    }
    if quote.pickup != order.pickup {
        places.pickup = None;
    }
    if quote.dropoff != order.dropoff {
        places.dropoff = None;
    }
    places
}

fn set_time(
    order: &mut Order,
    trip: &Trip,
    edit: &Edit,
    rules: &Rules,
    now: Timestamp,
) -> Result<(), Refusal> {
    let before = &trip.order;
    order.pickup_time = pickup_time(before, edit, now)?;
    order.waits_for_call = edit
        .waits_for_call
        .unwrap_or(before.waits_for_call && !edit.is_for_now);
    let lead = schedule::lead(edit.quote.as_ref(), rules);
    if !has_other_time(before, order) {
        let has_departure = matches!(trip.state, State::Scheduled(_)) && !order.waits_for_call;
        if has_departure && order.pickup != before.pickup {
            order.activates_at = order.pickup_time.map(|wanted| wanted - lead);
        }
        return Ok(());
    }
    let wanted = order.pickup_time.ok_or(Refusal::PickupTimeNotQuoted)?;
    let search_begins_at = schedule::departs_at(Some(wanted), lead, true, rules, now)?;
    new_time::check_hold_lasts(trip, wanted)?;
    order.activates_at = Some(if order.waits_for_call {
        wanted + CALL_WINDOW
    } else {
        search_begins_at.unwrap_or(now)
    });
    Ok(())
}

/// Pricing quotes no time in the past, so a quote for now also fits a pickup time that has passed.
fn pickup_time(order: &Order, edit: &Edit, now: Timestamp) -> Result<Option<Timestamp>, Refusal> {
    let quoted = edit.quote.as_ref().map(|quote| quote.pickup_at);
    let is_due = order.pickup_time.is_none_or(|at| at <= now);
    match (quoted, edit.is_for_now) {
        (None, false) => Ok(order.pickup_time),
        (Some(Some(at)), false) => Ok(Some(at)),
        (Some(None), false) if is_due => Ok(order.pickup_time),
        (Some(None), true) => Ok(order.pickup_time.map(|_| now)),
        (Some(None), false) | (None | Some(Some(_)), true) => Err(Refusal::PickupTimeNotQuoted),
    }
}

fn set_payment(order: &mut Order, trip: &Trip, edit: &Edit, rules: &Rules) -> Result<(), Refusal> {
    let before = &trip.order;
    if let Some(method) = edit.payment_method {
        order.payment_method = method;
        order.card = edit.card;
        order.billing.clone_from(&edit.billing);
    }
    if (order.payment_method, order.card) != (before.payment_method, before.card) {
        rules.check_payment_method(order.payment_method)?;
    }
    let is_quoted = match &edit.quote {
        Some(quote) => quote.customer == order.customer(),
        None => payer(order) == payer(before),
    };
    if !is_quoted || order.billing.is_some() != (order.payment_method == PaymentMethod::Account) {
        return Err(Refusal::QuoteForAnotherPayer);
    }
    Ok(())
}

fn payer(order: &Order) -> Option<(CustomerId, Option<VoucherId>)> {
    order.billing.as_ref().map(
        |Billing {
             customer, voucher, ..
         }| (*customer, *voucher),
    )
}

fn has_other_time(a: &Order, b: &Order) -> bool {
    a.pickup_time != b.pickup_time || a.waits_for_call != b.waits_for_call
}

fn has_other_destination(a: &Order, b: &Order) -> bool {
    let destination = |order: &Order| (!order.journey.has_no_destination).then_some(order.dropoff);
    destination(a) != destination(b)
        || a.journey.stops != b.journey.stops
        || a.places.dropoff != b.places.dropoff
        || a.places.stops != b.places.stops
}

fn has_other_party(a: &Order, b: &Order) -> bool {
    a.passenger != b.passenger
        || a.journey.passenger_count != b.journey.passenger_count
        || a.journey.luggage_count != b.journey.luggage_count
}

pub fn differences(a: &Order, b: &Order) -> Vec<EditedPart> {
    use EditedPart::{
        Destination, Invoice, Note, Passenger, Payment, Pickup, Price, Time, Vehicle,
    };

    let has_other_payment =
        a.payment_method != b.payment_method || a.card != b.card || payer(a) != payer(b);
    [
        (Time, has_other_time(a, b)),
        (
            Pickup,
            a.pickup != b.pickup || a.places.pickup != b.places.pickup,
        ),
        (Destination, has_other_destination(a, b)),
        (Vehicle, a.product != b.product || a.needs != b.needs),
        (Payment, has_other_payment),
        (Price, a.fare != b.fare),
        (Passenger, has_other_party(a, b)),
        (Note, a.note != b.note),
        (Invoice, !has_other_payment && a.billing != b.billing),
    ]
    .into_iter()
    .filter_map(|(part, differs)| differs.then_some(part))
    .collect()
}
