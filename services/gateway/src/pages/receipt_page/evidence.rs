//! The evidence against a chargeback: the receipt, when each side did what, and where the car was.
//! It is in English, because card networks accept it everywhere.

use std::fmt::Write as _;

use hexcab_cities::{Tz, messages::ReceiptLanguages};
use hexcab_proto::payment::v1::Receipt;
use hexcab_text::escaped;
use hexcab_types::Timestamp;

use super::{Addresses, Locale, document, receipt_content};
use crate::pages::language::PreferredLanguages;

/// What shows that the ride took place.
pub struct RideFacts {
    pub times: Vec<(&'static str, Timestamp)>,
    /// Whether the ride began with the code that only the rider's side knew.
    pub began_with_code: bool,
    pub legs: Vec<DrivenLeg>,
    /// The distance between the pickup and the car when the ride began, in metres.
    pub start_distance_m: Option<f64>,
    /// The city's country, which decides the units.
    pub country: Option<String>,
}

/// A part of the car's way.
pub struct DrivenLeg {
    pub with_rider: bool,
    pub distance_m: f64,
    pub from: CarPosition,
    pub to: CarPosition,
}

pub struct CarPosition {
    pub at: Timestamp,
    /// Longitude and latitude, in degrees.
    pub place: [f64; 2],
}

/// The page, for printing as PDF.
pub fn render(
    receipt: &Receipt,
    addresses: &Addresses,
    ride: &RideFacts,
    languages: &ReceiptLanguages,
) -> String {
    let english =
        Locale::new(languages, &PreferredLanguages::default()).in_country(ride.country.as_deref());
    let zone = receipt.time_zone.parse().unwrap_or(Tz::UTC);
    let time = |at: Timestamp| {
        let text = at.with_timezone(&zone).format("%Y-%m-%d %H:%M:%S %Z");
        escaped(&text.to_string())
    };
    let mut content = receipt_content(receipt, addresses, &english);
    content += "<section><h2>Times</h2><table><tbody>";
    for (name, at) in &ride.times {
        let _ = write!(
            content,
            "<tr><th scope=\"row\">{name}</th><td>{}</td></tr>",
            time(*at)
        );
    }
    content += "</tbody></table>";
    if ride.began_with_code {
        content += "<p>The ride began only after the driver had entered the four digits that the rider got for this trip. \
                    So the person who ordered the ride, or somebody to whom they gave the digits, was at the car.</p>";
    }
    content += "</section>";
    if !ride.legs.is_empty() {
        content += "<section><h2>Positions of the car</h2><table><thead><tr><th scope=\"col\">Part</th><th scope=\"col\">From</th>\
                    <th scope=\"col\">To</th><th scope=\"col\">Distance</th></tr></thead><tbody>";
        let position = |position: &CarPosition| {
            let [lon, lat] = position.place;
            format!("{}<br>{lat:.5}, {lon:.5}", time(position.at))
        };
        for leg in &ride.legs {
            let name = if leg.with_rider {
                "With the rider"
            } else {
                "To the pickup"
            };
            let _ = write!(
                content,
                "<tr><th scope=\"row\">{name}</th><td>{}</td><td>{}</td><td>{}</td></tr>",
                position(&leg.from),
                position(&leg.to),
                english.kilometres(leg.distance_m.round() as i32)
            );
        }
        content += "</tbody></table>";
        if let Some(metres) = ride.start_distance_m {
            let _ = write!(
                content,
                "<p>When the ride began, the car was {} from the pickup that the rider had chosen.</p>",
                english.short_distance(metres)
            );
        }
        content += "</section>";
    }
    let title = format!("Evidence for {}", escaped(&receipt.number));
    document(&english, &title, &content)
}
