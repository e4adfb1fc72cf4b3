//! Finds the trip events about which an operator should decide: a fee that was waived, a price that
//! the track does not fully support, and a booked ride that is overdue or has no hold.

use hexcab_proto::{
    convert::{name, timestamp},
    trip::v1::{TrackEvidence, TrackFinding, TripEvent, trip_event::Event},
};
use uuid::Uuid;

use crate::domain::alert::{AlertKind, Measured, NewAlert};

/// Smaller gaps, such as a short tunnel, are only on the receipt.
const ESTIMATED_MIN_M: i32 = 300;
const MISSING_MIN_S: i32 = 120;

pub fn alert(event: &TripEvent) -> Option<NewAlert> {
    let trip = event.after.as_ref()?;
    let (kind, measured) = match (event.event.as_ref()?, &trip.evidence) {
        (Event::PaymentUnconfirmed(_), _) => (AlertKind::PaymentUnconfirmed, Measured::default()),
        (Event::Overdue(_), _) => (AlertKind::BookingOverdue, Measured::default()),
        (Event::Cancelled(_), Some(evidence)) if evidence.waived.is_some() => {
            (AlertKind::FeeWaived, Measured::default())
        }
        (Event::Completed(_), Some(evidence)) => ride_review(evidence, trip.trip_distance_m)?,
        _ => return None,
    };
    Some(NewAlert {
        id: Uuid::now_v7().into(),
        kind,
        city: trip.city.clone(),
        trip: Some(name(&trip.name, "name").ok()?),
        user: None,
        driver: name(&trip.driver, "driver").ok(),
        rider: name(&trip.rider, "rider")
            .ok()
            .filter(|_| !trip.is_street_ride),
        position: None,
        accuracy_m: 0,
        measured,
        at: timestamp(event.occur_time, "occur_time").ok()?,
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
    let is_large = evidence.estimated_m >= ESTIMATED_MIN_M || evidence.missing_s >= MISSING_MIN_S;
    (evidence.finding() == TrackFinding::Estimated && is_large)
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
            (&completed, Estimated, 299, None),
            (
                &completed,
                Estimated,
                300,
                Some(AlertKind::DistanceEstimated),
            ),
            (&completed, EndedFar, 0, Some(AlertKind::EndedFar)),
            (&cancelled, Waited, 0, None),
            (&cancelled, DidNotWait, 0, Some(AlertKind::FeeWaived)),
        ] {
            let evidence = TrackEvidence {
                finding: finding.into(),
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
