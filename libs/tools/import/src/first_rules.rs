//! Writes a first `city.toml`. Its area, time zone and currency are those of the city. All rules
//! and fares are examples that the user must adapt.

use std::path::Path;

use hexcab_cities::{
    Area, City,
    city::{
        CITY_FILE, country_of_time_zone,
        setup::{EXAMPLE_FARE_CENTS, example_amount},
    },
};
use hexcab_types::CityId;

use crate::{ImportError, ImportRequest};

/// Writes `city.toml` into the output folder, unless the file exists already, because the user may
/// have edited it. Returns true if it was written.
///
/// # Errors
/// Fails if the file cannot be written, or if the existing one has an invalid rule.
pub(crate) fn write(
    request: &ImportRequest,
    area: Area,
    reach_km: Option<u32>,
) -> Result<bool, ImportError> {
    let path = request.out.join(CITY_FILE);
    if path.exists() {
        City::read(&request.out)?;
        return Ok(false);
    }
    let text = text(request, area, reach_km);
    City::parse(&path.display().to_string(), &text)?;
    std::fs::write(&path, text).map_err(|source| ImportError::Write {
        dir: request.out.display().to_string(),
        source,
    })?;
    Ok(true)
}

/// The city id from the name of the extract, such as `berlin` for `berlin-latest.osm.pbf`. Returns
/// `None` if the name has characters that an id cannot have, such as `Köln.osm`, because the city
/// would get a wrong name.
pub fn city_id(file: &Path) -> Option<CityId> {
    let file_name = file.file_name()?.to_str()?.to_ascii_lowercase();
    let stem = file_name.split('.').next().filter(|stem| stem.is_ascii())?;
    let name = stem.strip_suffix("-latest").unwrap_or(stem);
    let slug: String = name
        .chars()
        .map(|letter| {
            if letter.is_ascii_alphanumeric() {
                letter
            } else {
                '_'
            }
        })
        .take(32)
        .collect();
    CityId::new(slug.trim_matches('_')).ok()
}

/// The display name from a city id, such as `New york` for `new_york`.
pub fn city_name(id: &CityId) -> String {
    let words = id.as_str().replace('_', " ");
    let mut letters = words.chars();
    letters.next().map_or(words.clone(), |first| {
        first.to_uppercase().chain(letters).collect()
    })
}

fn text(request: &ImportRequest, area: Area, reach_km: Option<u32>) -> String {
    let Area {
        south,
        west,
        north,
        east,
    } = area;
    let amount = |cents| example_amount(cents, request.currency);
    let id = &request.id;
    let name = quoted(&request.name);
    let zone = request.time_zone.name();
    let country = match country_of_time_zone(zone) {
        Some(code) => format!("country = \"{code}\""),
        None => "# country = \"DE\"".to_owned(),
    };
    let reach = reach_km.map_or("# reach_km = 100".to_owned(), |km| {
        format!("reach_km = {km}")
    });
    let currency = request.currency.code();
    let extract = request
        .osm
        .file_name()
        .unwrap_or_default()
        .to_string_lossy();
    let source = quoted(&format!(
        "Streets: (c) OpenStreetMap contributors, ODbL 1.0, of {extract}"
    ));
    let [base, km, minute, least] = EXAMPLE_FARE_CENTS.map(amount);
    let [booking, cancelled, waiting, toll] = [150, 500, 40, 5_000].map(amount);
    let [lost, turned] = [250, 100].map(amount);
    format!(
        r#"# {id}: created by `hexcab city import`. Later imports do not change this file.
# Fares and rules are figures to begin with, no town's. Amounts are minor units of the currency, rates hundredths of a
# percent (10000 is the whole). docs/reference/city-toml.md of hexcab describes every field, and docs/fleet/tariffs.md has official tariffs.
id = "{id}"
name = {name}
time_zone = "{zone}"
{country}   # of phone numbers that are written without a country code
currency = "{currency}"
quote_ttl_s = 120
source = {source}
{reach}   # a ride can begin or end this far beyond the area

# Where the streets are.
[area]
south = {south:?}
west = {west:?}
north = {north:?}
east = {east:?}

# A real installation takes no orders at the example fare below, or without tax, unless you confirm that they are right.
[confirmed]
fares = false
no_tax = false

[[products]]
id = "standard"
name = "Standard"
seats = 4

[products.fare]
base_minor = {base}
per_km_minor = {km}
per_minute_minor = {minute}
minimum_minor = {least}
booking_fee_minor = {booking}
cancellation_minor = {cancelled}
free_cancellation_s = 120
waiting_free_s = 120
waiting_per_minute_minor = {waiting}
driver_share = 7500
tax = 0
# prices_include_tax = true   # the amounts above are what riders pay; otherwise the tax, such as "10 %", is added to them

[surge]
interval_s = 15
half_life_s = 60
cap = 10000   # fixed prices; with 25000, fares rise up to 2.5 times while cars are scarce
step = 1000
hysteresis = 700
stale_after_s = 120

[dispatch]
policy = "batched"
window_ms = 2000
offer_ttl_s = 15
request_ttl_s = 1800
max_candidates = 30
radius_m = 200000   # every car of the fleet, however far away
max_position_age_s = 15
waiting_credit = 0
ride_weight = 2500   # where cabs are scarce: short rides first, so that more riders are served; 0 treats all rides alike

# With this and policy = "swaps", a trip can go to another driver, once, if that saves its rider two minutes. Drivers are compensated.
[dispatch.exchange]
on = false
takeover = true
min_gain_s = 120
lost_minor = {lost}
turned_minor = {turned}

[trip]
pickup_geofence_m = 150
boarding_s = 60
cash = true
# terminal = true           # if your cars have card terminals
start_code = "app"          # people who order by phone need no code
# show_caller_number = true # the driver of an order by phone sees the number of the passenger or the caller

# What drivers can add to a ride, up to which amount. Without this list they can add a toll.
# [[extras]]
# id = "toll"
# name = "Toll"
# max_minor = {toll}

# Who issues the receipts. A real installation takes no orders without name and address.
# [company]
# name = "Example Cabs Ltd"
# address = ["1 Station Road", "12345 Exampletown"]
# tax_id = ""
# contact = ""
"#
    )
}

fn quoted(text: &str) -> String {
    toml::Value::from(text.replace(char::is_control, " ")).to_string()
}

#[cfg(test)]
mod tests {
    use hexcab_types::Currency;

    use super::*;

    fn request(name: &str, currency: Currency) -> ImportRequest {
        ImportRequest {
            osm: "/tmp/berlin-latest.osm.pbf".into(),
            trips: None,
            shifts: None,
            reading: crate::recording::Reading::default(),
            area: None,
            region_km: 0,
            id: CityId::new("berlin").unwrap(),
            name: name.to_owned(),
            time_zone: hexcab_cities::Tz::named("Europe/Berlin"),
            currency,
            times: crate::streets::Times::default(),
            out: "/nowhere".into(),
        }
    }

    const AREA: Area = Area {
        south: 52.0,
        west: 13.0,
        north: 53.0,
        east: 14.0,
    };

    #[test]
    fn the_first_rules_are_valid_in_every_currency() {
        for code in Currency::ALL {
            let request = request("Berlin \"Mitte\" \\ \n", *code);
            let city = City::parse("city.toml", &text(&request, AREA, None)).unwrap();
            assert_eq!(city.area, AREA);
            assert_eq!(city.advice(), [""; 0]);
            assert_eq!(city.currency, request.currency);
            assert_eq!(city.name, "Berlin \"Mitte\" \\  ");
            assert!(city.products[0].fare.minimum_minor > 0, "{code}");
            let missing = city.missing_setup(hexcab_types::Timestamp::UNIX_EPOCH);
            let names: Vec<_> = missing.iter().map(|missing| missing.name()).collect();
            assert_eq!(names, ["COMPANY", "FARES", "TAX"], "{code}");
        }
    }

    #[test]
    fn the_first_rules_allow_orders_by_phone() {
        let mut request = request("Berlin", Currency::Eur);
        let written = text(&request, AREA, None);
        let city = City::parse("city.toml", &written).unwrap();
        assert_eq!(city.country.as_deref(), Some("DE"));
        assert!(city.trip.cash && !city.trip.show_caller_number);
        assert_eq!(city.trip.start_code, hexcab_cities::StartCodeRule::App);

        let uncommented = [
            "prices_",
            "terminal",
            "[[extras",
            "id ",
            "name = \"Toll",
            "max_",
        ]
        .iter()
        .fold(written, |text, line| {
            text.replace(&format!("# {line}"), line)
        });
        let city = City::parse("city.toml", &uncommented).unwrap();
        assert!(city.trip.terminal && city.products[0].fare.prices_include_tax);

        request.time_zone = hexcab_cities::Tz::UTC;
        let city = City::parse("city.toml", &text(&request, AREA, None)).unwrap();
        assert_eq!(city.country(), None);
    }

    #[test]
    fn an_existing_file_is_not_overwritten() {
        let dir = tempfile::tempdir().unwrap();
        let mut request = request("Berlin", Currency::Eur);
        request.out = dir.path().to_owned();
        assert!(write(&request, AREA, None).unwrap());
        let path = dir.path().join(CITY_FILE);
        let edited = std::fs::read_to_string(&path)
            .unwrap()
            .replace("7500", "8000");
        std::fs::write(&path, &edited).unwrap();
        assert!(!write(&request, AREA, None).unwrap());
        assert_eq!(std::fs::read_to_string(&path).unwrap(), edited);
    }

    #[test]
    fn ids_and_names_come_from_the_file_name() {
        for (file, id, name) in [
            ("berlin-latest.osm.pbf", "berlin", "Berlin"),
            ("/x/New York.osm", "new_york", "New york"),
            (
                "planet_13.4,52.5_13.5,52.6.osm.pbf",
                "planet_13",
                "Planet 13",
            ),
        ] {
            let found = city_id(Path::new(file)).unwrap();
            assert_eq!((found.as_str(), city_name(&found).as_str()), (id, name));
        }
        assert_eq!(city_id(Path::new(".osm")), None);
        assert_eq!(city_id(Path::new("Köln.osm")), None);
    }
}
