//! The accounts of riders and drivers: their phone numbers, and the profiles of the drivers. The
//! drivers are imported before the simulation, as by a fleet that starts to use the platform.

use std::{collections::HashMap, ops::Range, time::Duration};

use anyhow::{Context as _, ensure};
use hexcab_client::{Patience, Request, new_key};
use serde::Deserialize;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::user::User;

/// The area codes of riders. In each area of North America, the numbers 555-0100 to 555-0199 are
/// reserved for fiction, so none of them belongs to a real phone.
pub const RIDER_AREAS: Range<u64> = 200..800;
pub const DRIVER_AREAS: Range<u64> = 800..1_000;
const NUMBERS_PER_AREA: u64 = 100;
/// The number of drivers in [`DRIVER_AREAS`]. Riders can be more: after 60,000, the first ones ride
/// again.
pub const DRIVERS_MAX: usize = 20_000;
/// Maximum number of drivers with an account. Further ones have the phone number of a rider, which
/// the platform allows.
pub(crate) const DRIVER_ACCOUNTS_MAX: usize = DRIVERS_MAX + 60_000;
/// Number of drivers in one request. The platform accepts 100, but a busy machine then needs too
/// long for the answer.
const BATCH: usize = 25;
/// How long a request is repeated while the platform is unavailable, in real time. Without drivers
/// there is no simulation.
const RETRY_FOR: Duration = Duration::from_secs(900);
const FIRST_NAMES: [&str; 8] = ["Ana", "Li", "Omar", "Zoë", "Ivan", "Mei", "Tom", "Aisha"];
/// Make, model, colour and seats.
const CARS: [(&str, &str, &str, u32); 5] = [
    ("Toyota", "Prius", "white", 4),
    ("Ford", "Crown Victoria", "yellow", 4),
    ("Honda", "Accord", "black", 4),
    ("Hyundai", "Ioniq", "silver", 4),
    ("Dodge", "Grand Caravan", "red", 6),
];

/// The phone number of a person: the `number`th after the `first` one of these areas. Simulations
/// with other seeds begin at another one, so that they can run in the same city.
pub fn phone(areas: &Range<u64>, first: u64, number: u64) -> String {
    let count = (areas.end - areas.start) * NUMBERS_PER_AREA;
    let nth = (first % count + number) % count;
    let area = areas.start + nth / NUMBERS_PER_AREA;
    let line = nth % NUMBERS_PER_AREA;
    format!("+1{area}55501{line:02}")
}

pub(crate) fn driver_areas(number: u64) -> Range<u64> {
    if number < DRIVERS_MAX as u64 {
        DRIVER_AREAS
    } else {
        RIDER_AREAS
    }
}

#[derive(Deserialize)]
struct Imported {
    drivers: Vec<ImportedDriver>,
}

#[derive(Deserialize)]
struct ImportedDriver {
    problem: Option<String>,
    driver: Option<Account>,
}

#[derive(Deserialize)]
struct Account {
    id: Uuid,
}

/// Imports drivers with these numbers and phones, and returns their ids by number.
///
/// # Errors
/// When the platform refuses a driver or is unavailable for too long.
pub async fn import_drivers(
    operator: &mut User,
    drivers: &[(u64, String)],
) -> anyhow::Result<HashMap<u64, Uuid>> {
    let mut ids = HashMap::new();
    for batch in drivers.chunks(BATCH) {
        let profiles: Vec<Value> = batch.iter().map(profile).collect();
        let request =
            Request::post("/v1/operator/drivers", json!({ "drivers": profiles })).key(new_key());
        let imported: Imported = operator
            .call_with_retries("operator.import", &request, Patience::lasting(RETRY_FOR))
            .await
            .context("cannot import the drivers")?;
        for ((number, _), result) in batch.iter().zip(imported.drivers) {
            let problem = result.problem;
            ensure!(problem.is_none(), "a driver was not imported: {problem:?}");
            ids.extend(result.driver.map(|account| (*number, account.id)));
        }
    }
    Ok(ids)
}

fn profile((number, phone): &(u64, String)) -> Value {
    let nth = *number as usize;
    let (make, model, colour, seats) = CARS[nth % CARS.len()];
    json!({
        "phone": phone,
        "first_name": FIRST_NAMES[nth % FIRST_NAMES.len()],
        "vehicles": [{ "plate": format!("CAB{number:05}"), "make": make, "model": model, "colour": colour, "seats": seats }],
        "documents": [
            { "kind": "driving_licence", "number": format!("D{number:07}") },
            { "kind": "insurance", "number": format!("P{number:07}") },
        ],
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn everybody_has_a_phone_number_that_is_reserved_for_fiction() {
        let drivers = (0..DRIVERS_MAX as u64).map(|nth| phone(&DRIVER_AREAS, u64::MAX, nth));
        let riders = (0..60_000).map(|nth| phone(&RIDER_AREAS, 7, nth));
        let phones: BTreeSet<String> = drivers.chain(riders).collect();
        assert_eq!(phones.len(), DRIVERS_MAX + 60_000);
        for phone in phones {
            assert!(
                phone.len() == 12 && phone[5..].starts_with("55501"),
                "{phone}"
            );
        }
        let drivers: BTreeSet<String> = (0..DRIVER_ACCOUNTS_MAX as u64)
            .map(|nth| phone(&driver_areas(nth), 7, nth))
            .collect();
        assert_eq!(drivers.len(), DRIVER_ACCOUNTS_MAX);
        assert_eq!(phone(&RIDER_AREAS, 0, 60_000), "+12005550100");
    }
}
