//! Builds the route of a receipt from the trip and from the track of its driver.

use hexcab_proto::{
    common::v1::TrackPosition,
    convert::{FieldError, point, to_timestamp},
    location::v1::{DriverStatus, TrackLeg},
    track::fixes,
    trip::v1::{self as trip, Trip},
};
use hexcab_track::{Track, TrackPoint};
use hexcab_types::{Point, Timestamp};

use crate::receipts::domain::{Place, Route, Stop};

/// A position that is older than this at the end of the trip does not tell where the ride ended,
/// for example because the driver's phone died on the way.
const LAST_POSITION_AGE_MAX_S: i64 = 120;

/// The route of a trip that was driven. `legs` is the driver's track, and may be empty.
pub(super) fn route(trip: &Trip, legs: Vec<TrackLeg>) -> Result<Route, FieldError> {
    let leg = leg_of_ride(trip, legs).unwrap_or_default();
    let line: Vec<Point> = leg
        .line
        .iter()
        .filter_map(|at| point(Some(*at), "line").ok())
        .collect();
    let dropoff = if trip.has_no_destination {
        end_of_way(&line).filter(|_| reaches_end(trip, &leg))
    } else {
        Some(point(trip.dropoff, "dropoff")?)
    };
    let stops = trip.stops.iter().map(|stop| {
        Ok::<_, FieldError>(Stop {
            point: point(stop.point, "stops.point")?,
            place: place(stop.place.as_ref()),
        })
    });
    let passenger = trip.passenger.clone().unwrap_or_default();
    Ok(Route {
        pickup: point(trip.pickup, "pickup")?,
        dropoff,
        line,
        pickup_place: place(trip.pickup_place.as_ref()),
        dropoff_place: place(trip.dropoff_place.as_ref()).filter(|_| !trip.has_no_destination),
        stops: stops.collect::<Result<_, _>>()?,
        passenger_name: passenger.name,
        driver: None,
    })
}

/// The leg of the positions that were saved during a ride, if there are some.
pub(super) fn saved_leg(positions: Vec<TrackPosition>) -> Option<TrackLeg> {
    let track = Track::new(fixes(positions));
    let time = |at: &TrackPoint| Timestamp::from_timestamp_millis(at.recorded_ms).map(to_timestamp);
    Some(TrackLeg {
        status: DriverStatus::OnTrip.into(),
        start_time: time(track.points.first()?),
        end_time: time(track.points.last()?),
        line: track.line().points.into_iter().map(Into::into).collect(),
        ..TrackLeg::default()
    })
}

/// The leg with the rider. Location has the driver's newest trip, which may already be another one.
fn leg_of_ride(trip: &Trip, legs: Vec<TrackLeg>) -> Option<TrackLeg> {
    let seconds = |at: Option<prost_types::Timestamp>| at.map(|at| (at.seconds, at.nanos));
    let began = seconds(trip.start_time);
    let ended = seconds(trip.end_time);
    legs.into_iter().rev().find(|leg| {
        leg.status() == DriverStatus::OnTrip
            && seconds(leg.start_time) < ended
            && seconds(leg.end_time) > began
    })
}

/// The last point of a way, unless the car was only seen where the ride began.
fn end_of_way(line: &[Point]) -> Option<Point> {
    let last = *line.last()?;
    line.iter().any(|at| *at != last).then_some(last)
}

fn reaches_end(trip: &Trip, leg: &TrackLeg) -> bool {
    trip.end_time
        .zip(leg.end_time)
        .is_some_and(|(ended, seen)| ended.seconds - seen.seconds <= LAST_POSITION_AGE_MAX_S)
}

fn place(chosen: Option<&trip::Place>) -> Option<Place> {
    let chosen = chosen?;
    let place = Place {
        name: chosen.name.clone(),
        address: chosen.address.clone(),
        entrance: chosen.entrance.clone(),
    };
    (place != Place::default()).then_some(place)
}

#[cfg(test)]
mod tests {
    use hexcab_proto::common::v1::LatLng;

    use super::*;

    fn at(seconds: i64) -> Option<prost_types::Timestamp> {
        Some(prost_types::Timestamp { seconds, nanos: 0 })
    }

    const fn north(lat_e7: i32) -> LatLng {
        LatLng { lat_e7, lon_e7: 1 }
    }

    fn leg(status: DriverStatus, from: i64, to: i64, way: &[i32]) -> TrackLeg {
        TrackLeg {
            status: status.into(),
            start_time: at(from),
            end_time: at(to),
            line: way.iter().copied().map(north).collect(),
            ..TrackLeg::default()
        }
    }

    fn ride() -> Trip {
        Trip {
            pickup: Some(north(1)),
            dropoff: Some(north(9)),
            start_time: at(100),
            end_time: at(700),
            ..Trip::default()
        }
    }

    #[test]
    fn the_way_to_the_rider_and_other_rides_are_not_shown() {
        let to_rider = leg(DriverStatus::EnRoute, 50, 100, &[1]);
        let with_rider = leg(DriverStatus::OnTrip, 101, 699, &[2]);
        let way = route(&ride(), vec![to_rider, with_rider]).unwrap().line;
        assert_eq!(way, [Point::from_e7(2, 1).unwrap()]);
        let next_ride = leg(DriverStatus::OnTrip, 710, 750, &[3]);
        assert_eq!(route(&ride(), vec![next_ride]).unwrap().line, []);
    }

    #[test]
    fn a_ride_without_a_destination_ends_where_the_track_ends() {
        let open = Trip {
            dropoff: Some(north(1)),
            has_no_destination: true,
            ..ride()
        };
        let driven = |until, way| vec![leg(DriverStatus::OnTrip, 101, until, way)];
        for (case, legs, expected) in [
            ("a whole track", driven(699, &[1, 4, 7]), Some(7)),
            ("no track", vec![], None),
            ("only the pickup", driven(699, &[1, 1]), None),
            ("a phone that died", driven(300, &[1, 4]), None),
        ] {
            let expected = expected.map(|lat_e7| Point::from_e7(lat_e7, 1).unwrap());
            assert_eq!(route(&open, legs).unwrap().dropoff, expected, "{case}");
        }
    }

    #[test]
    fn a_route_has_the_chosen_places_and_the_passenger_but_no_note_or_phone() {
        let chosen = |name: &str| {
            Some(trip::Place {
                name: name.to_owned(),
                note: "the door code is 4711".to_owned(),
                ..trip::Place::default()
            })
        };
        let ordered = Trip {
            pickup_place: chosen("Hotel Post"),
            dropoff_place: chosen(""),
            stops: vec![trip::Stop {
                point: Some(north(5)),
                wait_s: 60,
                place: chosen("Pharmacy"),
                arrive_time: None,
                leave_time: None,
            }],
            passenger: Some(trip::Passenger {
                name: "Ada Berger".to_owned(),
                phone: "+436647654321".to_owned(),
            }),
            ..ride()
        };
        let route = route(&ordered, vec![]).unwrap();
        let stored = serde_json::to_string(&route).unwrap();
        assert!(
            !stored.contains("4711") && !stored.contains("+43"),
            "{stored}"
        );
        assert_eq!(route.pickup_place.unwrap().name, "Hotel Post");
        assert_eq!(route.stops[0].place.as_ref().unwrap().name, "Pharmacy");
        assert_eq!(route.dropoff_place, None);
        assert_eq!(route.passenger_name, "Ada Berger");
    }
}
