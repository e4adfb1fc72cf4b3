//! Until when the links of a trip work (`store::links`).

use chrono::TimeDelta;
use hexcab_types::{DriverId, Timestamp};

use crate::domain::{State, Trip};

/// How long after the end of a trip people can look at it. A rider may have left something in the
/// car.
const FOLLOWED_FOR: TimeDelta = TimeDelta::minutes(30);
/// How long after the end of a trip its driver can look at what they earned. No link works longer.
pub const DRIVEN_FOR: TimeDelta = TimeDelta::hours(1);

/// Who can use a link.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LinkKind {
    /// Everybody who follows the trip.
    Follow,
    /// The driver who got this offer, or the trip by an exchange with this number.
    Offer {
        driver: DriverId,
        /// The number of the offer or exchange.
        offer_number: i32,
    },
}

/// Until when a link works.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LinkEnd {
    Open,
    /// It works until this time.
    At(Timestamp),
    /// The driver does not have the trip.
    Over,
}

impl LinkEnd {
    pub fn is_over(self, now: Timestamp) -> bool {
        match self {
            Self::Open => false,
            Self::At(end) => end <= now,
            Self::Over => true,
        }
    }
}

/// Until when a link of this kind works.
pub fn end(trip: &Trip, kind: LinkKind) -> LinkEnd {
    let ended = |kept| {
        let ended_at = trip.state.ended_at();
        ended_at.map_or(LinkEnd::Open, |at| LinkEnd::At(at + kept))
    };
    let LinkKind::Offer {
        driver,
        offer_number,
    } = kind
    else {
        return ended(FOLLOWED_FOR);
    };
    let has_offer = matches!(&trip.state, State::Offered(offer)
        if offer.driver == driver && offer.offer_number == offer_number);
    let progress = trip.state.progress();
    let has_trip = progress.acceptance().is_some_and(|acceptance| {
        acceptance.driver == driver && acceptance.offer_number == offer_number
    });
    if has_offer || has_trip {
        ended(DRIVEN_FOR)
    } else {
        LinkEnd::Over
    }
}
