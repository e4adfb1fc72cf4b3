//! Creates a trip, and ends it if no driver is found.

use hexcab_types::{
    Billing, CardId, OperatorId, QuoteClaims, RiderId, SeriesId, Timestamp, TripId,
};

use crate::domain::{
    Event, Order, Passenger, PaymentMethod, Places, Refusal, Rules, StartCode, StartCodeRule, Trip,
    booked::{call::CALL_WINDOW, schedule},
    reassignment::handover,
};

/// A request for a trip. The caller has verified the quote's signature and chosen the id and the
/// start code at random.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewTrip {
    pub id: TripId,
    /// The rider who sends the request.
    pub rider: RiderId,
    pub quote: QuoteClaims,
    /// The requested pickup time, or `None` for an immediate pickup.
    pub pickup_time: Option<Timestamp>,
    /// Whether the search begins only with a call. The pickup time is then an estimate.
    pub waits_for_call: bool,
    /// Who rides; `None` if the rider does.
    pub passenger: Option<Passenger>,
    pub places: Places,
    /// How the rider pays.
    pub payment_method: PaymentMethod,
    /// The card that the rider chose; `None` for their default card.
    pub card: Option<CardId>,
    /// Set exactly for [`PaymentMethod::Account`].
    pub billing: Option<Billing>,
    /// What the driver should know.
    pub note: Option<String>,
    /// The operator who books the trip for the rider; `None` if the rider does.
    pub booked_by: Option<OperatorId>,
    /// The series, if the trip is booked together with others.
    pub series: Option<SeriesId>,
    /// The code that the rider tells the driver at the pickup.
    pub start_code: StartCode,
    /// The W3C trace context of the request.
    pub traceparent: Option<String>,
}

/// Creates a trip and its first event. The database checks that the quote is used once, and the
/// rider's limit of one trip ([`Order::is_limited_to_one`]).
///
/// # Errors
/// `NOT_YOUR_QUOTE`, `QUOTE_EXPIRED`, `QUOTE_FOR_ANOTHER_RIDE`, `QUOTE_FOR_ANOTHER_PAYER`,
/// `PICKUP_TIME_NOT_QUOTED`, `CASH_NOT_TAKEN` or `TERMINAL_NOT_TAKEN`; for a booking also
/// `PICKUP_TIME_PASSED` or `SCHEDULE_TOO_FAR`.
pub fn request(new: NewTrip, rules: &Rules, now: Timestamp) -> Result<(Trip, Event), Refusal> {
    let NewTrip {
        id,
        rider,
        quote,
        pickup_time,
        waits_for_call,
        passenger,
        places,
        payment_method,
        card,
        billing,
        note,
        booked_by,
        series,
        start_code,
        traceparent,
    } = new;
    if quote.rider != rider {
        return Err(Refusal::NotYourQuote);
    }
    if now > quote.expires_at {
        return Err(Refusal::QuoteExpired);
    }
    if quote.replaces.is_some() {
        return Err(Refusal::QuoteForAnotherRide);
    }
    if quote.customer != billing.as_ref().map(|billing| billing.customer) {
        return Err(Refusal::QuoteForAnotherPayer);
    }
    let pickup_time = quoted_pickup_time(&quote, pickup_time)?;
    rules.check_payment_method(payment_method)?;
    let is_planned = series.is_some() || booked_by.is_some();
    let lead = schedule::lead(Some(&quote), rules);
    let search_begins_at = schedule::departs_at(pickup_time, lead, is_planned, rules, now)?;
    let activates_at = if waits_for_call {
        Some(pickup_time.ok_or(Refusal::PickupTimeNotQuoted)? + CALL_WINDOW)
    } else {
        search_begins_at
    };
    let starts_without_code = match rules.start_code {
        StartCodeRule::Always => false,
        StartCodeRule::App => booked_by.is_some() || passenger.is_some(),
        StartCodeRule::Never => true,
    };
    let (fleet, needs) = handover::split_needs(&quote.needs);
    let order = Order {
        rider,
        city: quote.city,
        product: quote.product,
        pickup: quote.pickup,
        dropoff: quote.dropoff,
        journey: quote.journey,
        places,
        passenger,
        quote: quote.quote,
        fare: quote.price,
        driver_pay: quote.driver_pay,
        tax: quote.tax,
        tax_rate: quote.tax_rate,
        cancellation_fee: quote.cancellation_fee,
        taxed_fees: quote.taxed_fees,
        duration_s: quote.duration_s,
        distance_m: quote.distance_m,
        start_code,
        pickup_time,
        starts_without_code,
        is_street_ride: false,
        waits_for_call,
        activates_at,
        payment_method,
        card,
        billing,
        note,
        booked_by,
        needs,
        series,
        waiting_free_s: quote.waiting_free_s,
        waiting: quote.waiting,
        meter: quote.meter,
        traceparent: traceparent.or(quote.traceparent),
    };
    let event = schedule::begin(&order, rules, now);
    let new = Trip {
        fleet,
        ..Trip::new(id, order, now)
    };
    Ok((new.apply(&event, now), event))
}

/// The pickup time of the trip. A price is valid for the pickup time of its quote only. Quotes for
/// clients that do not send the time have none. The gateway accepts them for a ride that is booked
/// ahead if it does not cost more at its pickup time.
fn quoted_pickup_time(
    quote: &QuoteClaims,
    wanted: Option<Timestamp>,
) -> Result<Option<Timestamp>, Refusal> {
    match (quote.pickup_at, wanted) {
        (None, wanted) => Ok(wanted),
        (Some(quoted), Some(wanted)) if quoted != wanted => Err(Refusal::PickupTimeNotQuoted),
        (quoted @ Some(_), _) => Ok(quoted),
    }
}

/// Ends the search if its time is over.
pub fn expire(trip: &Trip, now: Timestamp) -> Result<Event, Refusal> {
    if now > trip.request_expires_at {
        Ok(Event::Expired)
    } else {
        Err(Refusal::SearchNotOver)
    }
}
