//! Offers. A trip has one open offer at a time, and an answer counts only for this offer and before
//! its deadline (I4).

use hexcab_types::{DriverId, Timestamp};

use super::{
    ACCEPTANCE_GRACE, Acceptance, Event, ExclusionReason, NewOffer, Offer, OfferRef, Refusal,
    Rules, Trip,
    booked::booking,
    reassignment::{exchange, release},
};

/// Offers the trip to a driver, unless they declined or lost it (I8) or the search has ended.
pub fn make(
    trip: &Trip,
    offer: &NewOffer,
    rules: &Rules,
    now: Timestamp,
) -> Result<Event, Refusal> {
    make_unless(trip.is_barred(offer.driver), trip, offer, rules, now)
}

/// Like [`make`], for a caller that decides whether the driver is barred.
pub fn make_unless(
    is_barred: bool,
    trip: &Trip,
    offer: &NewOffer,
    rules: &Rules,
    now: Timestamp,
) -> Result<Event, Refusal> {
    if offer.version.is_some_and(|version| version != trip.version) {
        return Err(Refusal::TripChanged);
    }
    if is_barred {
        return Err(Refusal::DriverExcluded);
    }
    if now > trip.request_expires_at {
        return Err(Refusal::SearchEnded);
    }
    let offer = Offer {
        driver: offer.driver,
        offer_number: trip.offer_number + 1,
        expires_at: booking::offer_deadline(trip, offer, rules, now),
        decision: offer.decision,
        pickup_eta_s: offer.pickup_eta_s,
        pickup_distance_m: offer.pickup_distance_m,
    };
    Ok(Event::OfferMade {
        offer,
        chosen_by: None,
    })
}

/// Accepts the offer, until [`ACCEPTANCE_GRACE`] after its deadline.
pub fn accept(
    trip: &Trip,
    open: &Offer,
    answer: &OfferRef,
    rules: &Rules,
    now: Timestamp,
) -> Result<Event, Refusal> {
    check_current(trip, open, answer)?;
    if is_expired(open, now) {
        return Err(Refusal::OfferExpired);
    }
    Ok(Event::OfferAccepted {
        driver: answer.driver,
        offer_number: answer.offer_number,
        state_deadline: release::pickup_deadline(trip, open.pickup_eta_s, rules, now),
        exchange_until: exchange::last_exchange_at(open.pickup_eta_s, rules, now),
        // Every offer of dispatch names its decision.
        is_kept: open.decision.is_none() || exchange::is_limit_reached(trip.exchanges(), rules),
    })
}

/// Declines the offer. This also works after the deadline, because the result is the same.
pub fn decline(trip: &Trip, open: &Offer, answer: &OfferRef) -> Result<Event, Refusal> {
    check_current(trip, open, answer)?;
    Ok(Event::OfferDeclined {
        driver: answer.driver,
        offer_number: answer.offer_number,
    })
}

/// Ends an offer whose deadline has passed.
pub fn expire(open: &Offer, offer_number: i32, now: Timestamp) -> Result<Event, Refusal> {
    if offer_number != open.offer_number {
        return Err(Refusal::OfferSuperseded);
    }
    if !is_expired(open, now) {
        return Err(Refusal::OfferStillOpen);
    }
    Ok(Event::OfferExpired {
        driver: open.driver,
        offer_number,
        withdrawn_by: None,
    })
}

/// The refusal for a driver who sends a command before an offer was accepted.
pub fn refusal_before_acceptance(trip: &Trip, open: &Offer, driver: DriverId) -> Refusal {
    if driver == open.driver {
        Refusal::OfferNotAccepted
    } else {
        release::refusal_without_trip(trip, driver)
    }
}

/// The refusal for an answer that arrives after a driver accepted.
pub fn refusal_after_acceptance(
    trip: &Trip,
    acceptance: &Acceptance,
    answer: &OfferRef,
) -> Refusal {
    if answer.offer_number != acceptance.offer_number {
        return superseded_or_unknown(trip, answer);
    }
    if answer.driver == acceptance.driver {
        Refusal::OfferTaken
    } else if trip.is_barred(acceptance.driver) || trip.was_taken_from(acceptance.driver) {
        // A late start has no offer of its own.
        Refusal::OfferSuperseded
    } else {
        Refusal::NotYourOffer
    }
}

/// The refusal for an answer that arrives after the search began again. It says how that offer
/// ended (I5).
pub fn refusal_after_end(trip: &Trip, answer: &OfferRef) -> Refusal {
    let Some(ended) = trip
        .excluded
        .iter()
        .find(|exclusion| exclusion.offer_number == answer.offer_number)
    else {
        return Refusal::NoOpenOffer;
    };
    if ended.driver != answer.driver {
        return Refusal::NotYourOffer;
    }
    match ended.reason {
        ExclusionReason::Declined => Refusal::OfferDeclined,
        ExclusionReason::TimedOut => Refusal::OfferExpired,
        ExclusionReason::Released => Refusal::TripReleased,
        ExclusionReason::PickupTimeout => Refusal::TripStalled,
        ExclusionReason::Reassigned | ExclusionReason::Withdrawn => Refusal::TripReassigned,
        ExclusionReason::Exchanged => Refusal::TripExchanged,
    }
}

fn check_current(trip: &Trip, open: &Offer, answer: &OfferRef) -> Result<(), Refusal> {
    if answer.offer_number != open.offer_number {
        return Err(superseded_or_unknown(trip, answer));
    }
    if answer.driver != open.driver {
        return Err(Refusal::NotYourOffer);
    }
    Ok(())
}

fn superseded_or_unknown(trip: &Trip, answer: &OfferRef) -> Refusal {
    if (1..trip.offer_number).contains(&answer.offer_number) {
        Refusal::OfferSuperseded
    } else {
        Refusal::NoOpenOffer
    }
}

fn is_expired(open: &Offer, now: Timestamp) -> bool {
    now > open.expires_at + ACCEPTANCE_GRACE
}
