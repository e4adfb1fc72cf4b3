//! Who sees what of a trip.

use hexcab_proto::{
    common::v1::{LatLng, Money},
    trip::v1::{Exclusion, Extra, Passenger, Place, Stop},
};

use super::*;

fn trip() -> Trip {
    Trip {
        name: "trips/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f".to_owned(),
        state: State::EnRoute.into(),
        start_code: "1234".to_owned(),
        excluded_drivers: vec!["drivers/a".to_owned()],
        traceparent: "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01".to_owned(),
        ..Trip::default()
    }
}

#[test]
fn only_the_rider_and_the_operator_who_booked_see_the_start_code() {
    let json = |view: TripView| serde_json::to_value(view).unwrap();
    assert_eq!(json(TripView::for_rider(&trip()))["start_code"], "1234");
    assert!(
        json(TripView::for_driver(&trip()))
            .get("start_code")
            .is_none()
    );
    let operator = serde_json::to_value(OperatorTripView::from(&trip())).unwrap();
    assert!(operator.get("start_code").is_none());
    let booked = Trip {
        booked_by: "operators/b".to_owned(),
        ..trip()
    };
    let operator = serde_json::to_value(OperatorTripView::from(&booked)).unwrap();
    assert_eq!(operator["start_code"], "1234");
    assert_eq!(operator["excluded_drivers"][0], "a");
}

#[test]
fn missing_values_are_null_and_ids_have_no_collection() {
    let json = serde_json::to_value(TripView::for_rider(&trip())).unwrap();
    assert_eq!(json["id"], "7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f");
    assert_eq!(json["state"], "EN_ROUTE");
    assert_eq!(json["trace_id"], "0af7651916cd43dd8448eb211c80319c");
    for absent in [
        "driver",
        "charge",
        "cancellation",
        "driver_position",
        "ended_at",
    ] {
        assert!(
            json[absent].is_null() && json.get(absent).is_some(),
            "{absent}"
        );
    }
}

fn for_patient() -> Trip {
    let place = Place {
        name: "Clinic".to_owned(),
        entrance: "Dialysis".to_owned(),
        note: "ring twice".to_owned(),
        ..Place::default()
    };
    Trip {
        passenger: Some(Passenger {
            name: "Maria Gruber".to_owned(),
            phone: "+436647654321".to_owned(),
        }),
        pickup_place: Some(place.clone()),
        dropoff_place: Some(place.clone()),
        stops: vec![Stop {
            place: Some(place),
            ..Stop::default()
        }],
        ..trip()
    }
}

#[test]
fn names_notes_and_phone_numbers_reach_only_those_who_need_them() {
    let open = for_patient();
    let taken = Trip {
        driver: "drivers/a".to_owned(),
        ..for_patient()
    };
    let promised = Trip {
        promise: Some(Promise::default()),
        ..for_patient()
    };
    for (who, view, expected) in [
        ("rider", TripView::for_rider(&open), [true, true, true]),
        (
            "house",
            OperatorTripView::with_phone(&open).trip,
            [true, true, true],
        ),
        (
            "fleet",
            OperatorTripView::from(&open).trip,
            [true, true, false],
        ),
        ("driver", TripView::for_driver(&taken), [true, true, false]),
        (
            "promised",
            TripView::for_driver(&promised),
            [true, true, false],
        ),
        ("asked", TripView::for_driver(&open), [false, false, false]),
        (
            "former",
            TripView::for_other_driver(&taken),
            [false, false, false],
        ),
    ] {
        let json = serde_json::to_string(&view).unwrap();
        let seen = ["Gruber", "ring twice", "7654321"].map(|secret| json.contains(secret));
        assert_eq!(seen, expected, "{who}");
        assert_eq!(
            json.contains("Dialysis"),
            json.contains("ring twice"),
            "{who}"
        );
        assert_eq!(json.matches("Clinic").count(), 3, "{who}");
    }
}

#[test]
fn an_open_order_has_no_dropoff() {
    let open = Trip {
        dropoff: Some(LatLng::default()),
        has_no_destination: true,
        ..trip()
    };
    assert_eq!(TripView::for_rider(&open).dropoff, None);
}

#[test]
fn the_car_has_changed_only_if_its_driver_came_by_an_exchange_or_a_reassignment() {
    use ExclusionReason::{Declined, Exchanged, Reassigned, Released};
    for (reasons, expected) in [
        (&[Declined][..], false),
        (&[Declined, Exchanged], true),
        (&[Exchanged, Released], false),
        (&[Reassigned, Declined], true),
    ] {
        let lost = |reason: &ExclusionReason| Exclusion {
            reason: (*reason).into(),
            ..Exclusion::default()
        };
        let trip = Trip {
            driver: "drivers/b".to_owned(),
            exclusions: reasons.iter().map(lost).collect(),
            ..trip()
        };
        assert_eq!(TripView::for_rider(&trip).car_changed, expected);
    }
}

#[test]
fn the_pay_of_the_driver_includes_their_toll() {
    let cents = |amount_minor| {
        Some(Money {
            amount_minor,
            currency_code: "USD".to_owned(),
        })
    };
    let trip = Trip {
        driver_pay: cents(1_000),
        extras: vec![Extra {
            amount: cents(875),
            ..Extra::default()
        }],
        ..trip()
    };
    let pay = OperatorTripView::from(&trip).driver_pay.unwrap();
    assert_eq!(pay.amount_minor, 1_875);
}
