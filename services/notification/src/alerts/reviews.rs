//! Finds the trip events about which an operator should decide: a fee that was waived, a price that
//! the track does not fully support, a booked ride that is overdue or has no hold, and a trip in doubt.

use hexcab_proto::{
    convert::{name, timestamp},
    trip::v1::{State, TrackEvidence, TrackFinding, TripEvent, trip_event::Event},
};
use uuid::Uuid;

use crate::domain::alert::{AlertKind, Measured, NewAlert};

/// A gap below this length and this share of the ride is only on the receipt.
const UNCERTAIN_MIN_M: i32 = 300;
const UNCERTAIN_MIN_PERCENT: i32 = 3;
/// How far a car in town can have come in each second without positions, on whatever route.
const TOWN_SPEED_M_S: i32 = 8;

pub fn alert(event: &TripEvent) -> Option<NewAlert> {
    let trip = event.after.as_ref()?;
    let (kind, measured) = match (event.event.as_ref()?, &trip.evidence) {
        (Event::PaymentUnconfirmed(_), _) => (AlertKind::PaymentUnconfirmed, Measured::default()),
        (Event::Doubted(doubted), _) if doubted.may_be_driven => {
            (AlertKind::TripInDoubt, Measured::default())
        }
        // One alert is enough, unless the trip loses the driver on whom the office has counted.
        (Event::Overdue(overdue), _)
            if trip.is_in_doubt
                && !matches!(overdue.former_state(), State::EnRoute | State::Arrived) =>
        {
            (AlertKind::TripInDoubt, Measured::default())
        }
        (Event::Overdue(_), _) => (AlertKind::BookingOverdue, Measured::default()),
        (Event::Cancelled(_), Some(evidence)) if evidence.waived.is_some() => {
            (AlertKind::FeeWaived, Measured::default())
        }
        // The driver did wait, but the rider was told of it late.
        (Event::Started(_), Some(evidence))
            if evidence.waived.is_some() && evidence.away_s == 0 =>
        {
            (AlertKind::FeeWaived, Measured::default())
        }
        (Event::Completed(_), _) if trip.unpaid.is_some() && trip.completion.is_none() => {
            (AlertKind::FareUnpaid, Measured::default())
        }
        (Event::Completed(_), Some(evidence)) => ride_review(evidence, trip.trip_distance_m)?,
        _ => return None,
    };
    let at = timestamp(event.occur_time, "occur_time").ok()?;
    Some(NewAlert {
        trip: Some(name(&trip.name, "name").ok()?),
        driver: name(&trip.driver, "driver").ok(),
        rider: name(&trip.rider, "rider")
            .ok()
            .filter(|_| !trip.is_street_ride),
        measured,
        ..NewAlert::new(Uuid::now_v7().into(), kind, trip.city.clone(), at)
    })
}

fn ride_review(evidence: &TrackEvidence, quoted_m: i32) -> Option<(AlertKind, Measured)> {
    if evidence.finding() == TrackFinding::EndedFar {
        let measured = Measured {
            driven_m: evidence.driven_m,
            remaining_m: evidence.distance_m(),
            expected_m: quoted_m,
            ..Measured::default()
        };
        return Some((AlertKind::EndedFar, measured));
    }
    let measured = Measured {
        driven_m: evidence.driven_m - evidence.estimated_m,
        expected_m: evidence.driven_m,
        ..Measured::default()
    };
    let uncertain_m = evidence
        .estimated_m
        .max(evidence.missing_s.saturating_mul(TOWN_SPEED_M_S));
    let is_large =
        uncertain_m >= UNCERTAIN_MIN_M.min(evidence.driven_m / 100 * UNCERTAIN_MIN_PERCENT);
    // A fixed price can come from a new destination that was set while the position was frozen.
    let exceeds_quote = quoted_m > 0
        && evidence.estimated_m > 0
        && evidence.driven_m - quoted_m > quoted_m / 4 + UNCERTAIN_MIN_M;
    ((evidence.finding() == TrackFinding::Estimated || exceeds_quote) && is_large)
        .then_some((AlertKind::DistanceEstimated, measured))
}

#[cfg(test)]
mod tests {
    use hexcab_proto::{common::v1::Money, trip::v1::Trip};
    use hexcab_types::TripId;

    use super::*;

    #[test]
    fn operators_get_the_ends_of_trips_that_the_track_does_not_support() {
        use TrackFinding::{DidNotWait, EndedFar, Estimated, Measured, Waited};
        let completed = Event::Completed(Default::default());
        let cancelled = Event::Cancelled(Default::default());
        for (event, finding, estimated_m, expected) in [
            (&completed, Measured, 0, None),
            (&completed, Estimated, 149, None),
            (
                &completed,
                Estimated,
                150,
                Some(AlertKind::DistanceEstimated),
            ),
            (&completed, EndedFar, 0, Some(AlertKind::EndedFar)),
            (&cancelled, Waited, 0, None),
            (&cancelled, DidNotWait, 0, Some(AlertKind::FeeWaived)),
        ] {
            let evidence = TrackEvidence {
                finding: finding.into(),
                driven_m: 5_000,
                estimated_m,
                waived: (finding == DidNotWait).then(Money::default),
                ..TrackEvidence::default()
            };
            let event = TripEvent {
                occur_time: Some(Default::default()),
                after: Some(Trip {
                    name: TripId::from(Uuid::from_u128(7)).name(),
                    evidence: Some(evidence),
                    ..Trip::default()
                }),
                event: Some(event.clone()),
                ..TripEvent::default()
            };
            assert_eq!(alert(&event).map(|it| it.kind), expected, "{finding:?}");
        }
    }
}
