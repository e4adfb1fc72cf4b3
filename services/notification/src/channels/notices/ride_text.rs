//! The words of a text message to a rider or to their passenger.

use hexcab_proto::{
    convert::money,
    identity::v1::Driver,
    trip::v1::{Place, Trip},
};
use hexcab_text::joined;

use crate::{
    domain::{
        channel::Channel,
        message::{EXCHANGED, Kind, PART_SEPARATOR},
        text::{self, CAR_CHANGED, FOR_PASSENGER},
    },
    store::notices::Notice,
    texts::Language,
};

/// What other services know about the ride. What they did not answer is empty.
#[derive(Debug, Default)]
pub struct RideFacts {
    pub trip: Trip,
    pub driver: Driver,
    /// The link to follow the car.
    pub link: String,
    /// By the city's clocks.
    pub pickup_time: String,
}

pub fn for_rider(notice: &Notice, facts: &RideFacts, language: &Language) -> String {
    let trip = &facts.trip;
    let passenger = trip
        .passenger
        .as_ref()
        .map_or("", |passenger| &passenger.name);
    let has_code = Channel::follows_car(notice.kind) && !trip.starts_without_code;
    let values = [
        ("car", &*car(&facts.driver)),
        ("driver", &*facts.driver.first_name),
        ("code", if has_code { &*trip.start_code } else { "" }),
        ("link", &*facts.link),
        ("passenger", passenger),
        ("pickup", &*place(trip.pickup_place.as_ref())),
        ("destination", &*place(trip.dropoff_place.as_ref())),
        ("minutes", &*minutes(notice.pickup_eta_s)),
        ("price", &*price(trip)),
        ("text", &*line(notice, language)),
        ("time", &*facts.pickup_time),
    ];
    let template = if notice.kind == Kind::DriverFound && notice.reason == EXCHANGED {
        language.text(CAR_CHANGED)
    } else {
        language.text(&format!("sms.{}", notice.kind.as_str()))
    };
    let message = text::message(template, &values);
    if notice.is_to_passenger || passenger.is_empty() {
        return message;
    }
    // Who orders for others can have several trips at once.
    let beginning = text::message(language.text(FOR_PASSENGER), &values);
    joined([beginning, message], " ")
}

/// What the other side wrote, with a ready sentence in the reader's language, or what an edit has
/// changed. It is empty in other messages.
pub fn line(notice: &Notice, language: &Language) -> String {
    if notice.kind != Kind::RideEdited {
        return language
            .find(&format!("sentence.{}", notice.reason))
            .unwrap_or(&notice.text)
            .to_owned();
    }
    let parts: Vec<&str> = notice
        .reason
        .split(PART_SEPARATOR)
        .filter_map(|part| language.find(&format!("edited.{part}")))
        .collect();
    parts.join(", ")
}

/// The note of a place is for the driver.
fn place(place: Option<&Place>) -> String {
    place.map_or_else(String::new, |place| {
        text::place([&place.name, &place.address, &place.entrance])
    })
}

fn minutes(seconds: i32) -> String {
    if seconds > 0 {
        seconds.unsigned_abs().div_ceil(60).to_string()
    } else {
        String::new()
    }
}

/// The fare, unless it is only an estimate of what the taximeter will show.
fn price(trip: &Trip) -> String {
    let fare = trip.fare.clone().filter(|_| trip.meter.is_none());
    money(fare, "fare").map_or_else(|_| String::new(), |fare| fare.to_string())
}

/// The approved vehicle that a driver uses, so that its rider finds it.
pub fn car(driver: &Driver) -> String {
    let vehicle = driver
        .vehicles
        .iter()
        .find(|vehicle| vehicle.approved && vehicle.plate == driver.vehicle_in_use);
    vehicle.map_or_else(String::new, |vehicle| {
        let words = joined([&vehicle.colour, &vehicle.make, &vehicle.model], " ");
        joined([&words, &vehicle.plate], ", ")
    })
}

#[cfg(test)]
mod tests {
    use hexcab_proto::{
        common::v1::Money,
        identity::v1::Vehicle,
        trip::v1::{Meter, Passenger},
    };
    use uuid::Uuid;

    use super::*;
    use crate::{
        domain::{preferences::Preferences, user::User},
        texts::Texts,
    };

    fn notice(kind: Kind, reason: &str) -> Notice {
        Notice {
            id: Uuid::nil(),
            user: User::Rider(Uuid::nil().into()),
            is_to_passenger: false,
            kind,
            reason: reason.to_owned(),
            text: String::new(),
            pickup_eta_s: 330,
            city: String::new(),
            trip: Uuid::nil().into(),
            about: String::new(),
            attempt: 1,
            was_handed_over: false,
            preferences: Preferences::default(),
            email: None,
        }
    }

    fn facts() -> RideFacts {
        let place = |name: &str| Place {
            name: name.to_owned(),
            note: "ring twice".to_owned(),
            ..Place::default()
        };
        let vehicle = Vehicle {
            plate: "CAB00054".to_owned(),
            make: "Dodge".to_owned(),
            model: "Caravan".to_owned(),
            colour: "red".to_owned(),
            approved: true,
            ..Vehicle::default()
        };
        RideFacts {
            trip: Trip {
                start_code: "4711".to_owned(),
                pickup_place: Some(place("Hotel Post")),
                dropoff_place: Some(place("Airport")),
                fare: Some(Money {
                    currency_code: "USD".to_owned(),
                    amount_minor: 2_000,
                }),
                ..Trip::default()
            },
            driver: Driver {
                vehicle_in_use: vehicle.plate.clone(),
                vehicles: vec![vehicle],
                ..Driver::default()
            },
            link: String::new(),
            pickup_time: String::new(),
        }
    }

    fn words(notice: &Notice, facts: &RideFacts, language: &str) -> String {
        let texts = Texts::new("en").unwrap();
        for_rider(notice, facts, texts.language("", language))
    }

    #[test]
    fn a_text_has_the_car_the_chosen_places_and_the_price() {
        for (kind, reason, language, expected) in [
            (
                Kind::DriverFound,
                "",
                "en",
                "Your driver is on the way. red Dodge Caravan, CAB00054. Pickup: Hotel Post. Code for the driver: 4711.",
            ),
            (
                Kind::DriverFound,
                EXCHANGED,
                "en",
                "Your car has changed: red Dodge Caravan, CAB00054, 6 min. Code for the driver: 4711.",
            ),
            (
                Kind::DestinationChanged,
                "",
                "en",
                "Your destination has changed. To: Airport. New price: 20.00 USD.",
            ),
            (
                Kind::LineWritten,
                "HERE",
                "de",
                "Ihr Fahrer schreibt: Ich bin da. (Antworten an diese Nummer werden nicht gelesen.)",
            ),
        ] {
            assert_eq!(words(&notice(kind, reason), &facts(), language), expected);
        }
    }

    #[test]
    fn a_code_that_is_not_needed_and_an_estimated_price_are_left_out() {
        let mut facts = facts();
        facts.trip.starts_without_code = true;
        facts.trip.meter = Some(Meter::default());
        for (kind, left_out) in [
            (Kind::DriverFound, "Code"),
            (Kind::DestinationChanged, "price"),
        ] {
            let text = words(&notice(kind, ""), &facts, "en");
            assert!(!text.contains(left_out), "{text}");
        }
    }

    #[test]
    fn only_the_orderer_is_told_whose_trip_it_is() {
        let mut facts = facts();
        facts.trip.passenger = Some(Passenger {
            name: "Anna Huber".to_owned(),
            phone: String::new(),
        });
        let mut notice = notice(Kind::TripCancelled, "OPERATOR");
        let text = words(&notice, &facts, "en");
        assert_eq!(text, "For Anna Huber: Your trip was cancelled.");
        notice.is_to_passenger = true;
        assert_eq!(words(&notice, &facts, "en"), "Your trip was cancelled.");
    }
}
