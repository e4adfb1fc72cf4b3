//! The cities of this cell, as the apps get them.

use std::collections::BTreeMap;

use hexcab_cities::{Need, messages::ReceiptLanguages};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};

use crate::{
    gateway::Gateway,
    views::{MoneyView, console::live::ring},
};

/// A city in which riders can book trips.
#[derive(Serialize, JsonSchema)]
pub struct ServedCity {
    /// The id of the city.
    #[schemars(example = &"sf")]
    pub(crate) id: String,
    /// The cell that serves the city. Calls about the city begin with `/cells/` and this name. Null
    /// in an installation without cells.
    #[schemars(example = &"west")]
    pub(crate) cell: Option<String>,
    /// The name of the city.
    #[schemars(example = &"San Francisco")]
    pub(crate) name: String,
    /// The time zone, as an IANA name.
    #[schemars(example = &"America/Los_Angeles")]
    pub(crate) time_zone: String,
    /// The country of national phone numbers (ISO 3166 alpha-2); null if it is unknown.
    #[schemars(example = &"US")]
    pub(crate) country: Option<String>,
    /// The service area in degrees: west, south, east, north.
    #[schemars(example = [-122.512, 37.684, -122.366, 37.84])]
    pub(crate) area: [f64; 4],
    /// The products.
    pub(crate) products: Vec<ServedProduct>,
    /// What riders can ask of a vehicle. Vehicles have the same ids as features.
    pub(crate) needs: Vec<ServedNeed>,
    /// The names of the lines of quotes and receipts, and of their `total`. A line with another
    /// label is a tariff, whose label is its name.
    pub(crate) price_lines: Vec<PriceLineNames>,
    /// Whether drivers queue for rides at ranks or airports.
    pub(crate) has_queues: bool,
    /// Whether shifts and rests of drivers have limits.
    pub(crate) limits_shifts: bool,
    /// Whether riders can pay by card in the app.
    pub(crate) cards: bool,
    /// Whether riders can pay the driver in cash.
    pub(crate) cash: bool,
    /// Cash is rounded to a multiple of this amount, in the currency's minor unit.
    #[schemars(example = 1)]
    pub(crate) cash_step_minor: u32,
    /// Whether riders can pay by card in the car.
    pub(crate) terminal: bool,
    /// Whether drivers can begin a ride at the kerb or a rank.
    pub(crate) street_rides: bool,
    /// The costs that drivers can enter at the end of a ride.
    pub(crate) extras: Vec<ServedExtra>,
    /// How far ahead riders can book a trip, seconds.
    #[schemars(example = 604_800)]
    pub(crate) book_ahead_s: u32,
    /// The corners of the cells where rides begin, longitude first, with the first corner again at
    /// the end.
    #[schemars(example = [[[-122.42, 37.77], [-122.41, 37.78], [-122.42, 37.77]]])]
    pub(crate) cells: Vec<Vec<[f64; 2]>>,
    /// Whether the gateway has a map of the city, at `/map.pmtiles?city=` with its id.
    pub(crate) has_map: bool,
}

/// A kind of cost that drivers can enter.
#[derive(Serialize, JsonSchema)]
pub(crate) struct ServedExtra {
    /// The id.
    #[schemars(example = &"toll")]
    pub(crate) id: String,
    /// The name.
    #[schemars(example = &"Toll")]
    pub(crate) name: String,
    /// The highest amount for one ride.
    pub(crate) max: MoneyView,
}

/// A product that riders can book.
#[derive(Serialize, JsonSchema)]
pub(crate) struct ServedProduct {
    /// The id.
    #[schemars(example = &"standard")]
    pub(crate) id: String,
    /// The name. `price_lines` of the city has its translations, with the name as the label.
    #[schemars(example = &"Standard")]
    pub(crate) name: String,
    /// The highest number of passengers.
    #[schemars(example = 4)]
    pub(crate) seats: u8,
    /// What it costs to cancel late or not to appear.
    pub(crate) cancellation_fee: MoneyView,
    /// Cancelling is free until this many seconds after a driver accepted.
    #[schemars(example = 120)]
    pub(crate) free_cancellation_s: u32,
}

/// What a line of a price is called.
#[derive(Serialize, JsonSchema)]
pub struct PriceLineNames {
    /// The `label` of the line in quotes and receipts.
    #[schemars(example = &"base")]
    label: String,
    /// The names in English, German and the other languages of the city. What the city has not
    /// translated is in English.
    #[schemars(example = json!({"en": "Base fare", "de": "Grundpreis"}))]
    names: BTreeMap<String, String>,
}

pub fn price_lines(languages: &ReceiptLanguages) -> Vec<PriceLineNames> {
    let line = |label: &String| PriceLineNames {
        label: label.clone(),
        names: languages
            .iter()
            .filter_map(|(code, texts)| Some((code.to_owned(), texts.lines.get(label)?.clone())))
            .collect(),
    };
    languages.english().lines.keys().map(line).collect()
}

/// Something that only some vehicles offer.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ServedNeed {
    /// The id.
    #[schemars(example = &"child_seat")]
    pub(crate) id: String,
    /// The names, by language.
    #[schemars(example = json!({"en": "Child seat", "de": "Kindersitz"}))]
    pub(crate) names: BTreeMap<String, String>,
}

impl ServedNeed {
    /// A need that the city's rules do not have.
    pub const fn unknown(id: String) -> Self {
        Self {
            id,
            names: BTreeMap::new(),
        }
    }
}

impl From<&Need> for ServedNeed {
    fn from(need: &Need) -> Self {
        Self {
            id: need.id.to_string(),
            names: need.names.clone(),
        }
    }
}

pub fn served_cities(gateway: &Gateway) -> Vec<Value> {
    own_cities(gateway).map(|city| json!(city)).collect()
}

pub(crate) fn own_cities(gateway: &Gateway) -> impl Iterator<Item = ServedCity> {
    gateway.shown_cities.iter().map(|shown| {
        let city = shown.rules();
        let area = city.area;
        let products = city.products.iter().map(|product| ServedProduct {
            id: product.id.to_string(),
            name: product.name.clone(),
            seats: product.seats(),
            cancellation_fee: MoneyView {
                amount_minor: product.fare.cancellation_minor,
                currency: city.currency.to_string(),
            },
            free_cancellation_s: product.fare.free_cancellation_s,
        });
        let extras = city.extras.iter().map(|extra| ServedExtra {
            id: extra.id.clone(),
            name: extra.name.clone(),
            max: MoneyView {
                amount_minor: extra.max_minor,
                currency: city.currency.to_string(),
            },
        });
        ServedCity {
            id: shown.id(),
            cell: gateway.cells.name().map(str::to_owned),
            name: city.name.clone(),
            time_zone: city.time_zone.to_string(),
            country: city.country().map(str::to_owned),
            area: [area.west, area.south, area.east, area.north],
            products: products.collect(),
            needs: city.needs.iter().map(Into::into).collect(),
            price_lines: price_lines(shown.receipt_languages()),
            has_queues: !city.queues.is_empty(),
            limits_shifts: city.shifts.has_limits(),
            cards: gateway.config.takes_cards,
            cash: city.trip.cash,
            cash_step_minor: city.trip.cash_step_minor,
            terminal: city.trip.terminal,
            street_rides: city.trip.street_rides,
            extras: extras.collect(),
            book_ahead_s: city.trip.schedule_ahead_s,
            cells: shown
                .pickups()
                .iter()
                .map(|(cell, _)| ring(*cell))
                .collect(),
            has_map: gateway.street_map.file(Some(&shown.id())).is_some(),
        }
    })
}
