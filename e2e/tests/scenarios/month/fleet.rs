//! The drivers of the month. They accept what dispatch offers them.

use std::sync::atomic::{AtomicU64, Ordering};

use hexcab_e2e::{Driver, LatLon, eventually};
use serde_json::{Value, json};

use super::{CITY_ID, customers::Way};
use crate::{
    backups::sign_in_again,
    customers::{Office, id},
    start_code,
};

const CARS: u32 = 6;
/// Where the drivers wait between rides.
pub const STATION: LatLon = LatLon {
    lat: 51.3150,
    lon: 9.4900,
};

pub struct Fleet {
    drivers: Vec<Driver>,
    driven_rides: AtomicU64,
}

impl Fleet {
    pub async fn new(office: &Office<'_>) -> Self {
        let profiles: Vec<Value> = (1..=CARS).map(profile).collect();
        let body = json!({"drivers": profiles, "city": CITY_ID});
        let imported = office.post("drivers", body).await;
        let mut drivers = Vec::new();
        for result in imported["drivers"].as_array().expect("drivers") {
            assert!(result["problem"].is_null(), "{result}");
            let id = id(&result["driver"]).to_owned();
            let token = sign_in_again(office.city, "driver", &id).await;
            drivers.push(Driver::with_token(office.city, STATION, token, id));
        }
        Self {
            drivers,
            driven_rides: AtomicU64::new(0),
        }
    }

    pub fn driven_rides(&self) -> u64 {
        self.driven_rides.load(Ordering::Relaxed)
    }

    /// Reports the positions at once. After a jump of the clock, the last ones are too old for
    /// dispatch.
    pub fn return_to_station(&self) {
        for driver in &self.drivers {
            driver.move_to(STATION);
        }
    }

    /// Waits until a driver has the offer of this trip, and has come to the pickup.
    pub async fn send_driver(&self, trip: &Value, way: &Way) -> &Driver {
        let trip = id(trip);
        let driver = eventually(&format!("trip {trip} is offered"), || async {
            self.drivers
                .iter()
                .find(|driver| driver.was_offered(trip, 0))
        })
        .await;
        driver.take(trip).await;
        driver.arrive(trip, way.from.point).await.ok();
        driver
    }

    pub async fn drive(&self, trip: &Value, way: &Way) {
        let driver = self.send_driver(trip, way).await;
        driver.start(id(trip), &start_code(trip)).await.ok();
        let mut end = json!({"position": way.to.point.json()});
        if way.parking_minor > 0 {
            let fee = json!({"amount_minor": way.parking_minor, "currency": "EUR"});
            end["costs"] = json!([{"kind": "parking", "amount": fee}]);
        }
        driver.command(id(trip), "complete", end).await.ok();
        self.driven_rides.fetch_add(1, Ordering::Relaxed);
        driver.move_to(STATION);
    }
}

fn profile(number: u32) -> Value {
    json!({
        "phone": format!("+4917139200{number:02}"), "first_name": format!("Fahrer {number}"),
        "vehicles": [{"plate": format!("MU-TX {number}"), "make": "Toyota", "model": "Corolla", "colour": "ivory", "seats": 4}],
        "documents": [{"kind": "driving_licence", "number": format!("D{number}")}, {"kind": "insurance", "number": format!("P{number}")}],
    })
}
