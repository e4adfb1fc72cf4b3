//! The rides of November.

use chrono::{Datelike as _, NaiveDate, TimeDelta, Weekday};
use futures::future::join_all;
use hexcab_e2e::{LatLon, Rider, eventually};
use serde_json::json;

use super::{
    CITY_ID, YEAR, advance_to,
    customers::{Customers, Place, VOUCHER_USES, Way, order_in_app},
    fleet::{Fleet, STATION},
};
use crate::{
    customers::{Office, id},
    payments::minor,
};

pub const CLINIC_RIDES: usize = 300;
const NOVEMBER: u32 = 11;
/// The days on which something unusual happens.
const CRASH_DAY: u32 = 11;
const CONFERENCE_DAY: u32 = 18;
const NO_SHOW_DAY: u32 = 24;
/// A little more than `no_show_after_s` of the city.
const NO_SHOW_AFTER: TimeDelta = TimeDelta::minutes(6);

struct Month<'a> {
    office: &'a Office<'a>,
    customers: &'a Customers,
    fleet: &'a Fleet,
}

pub async fn play_november(office: &Office<'_>, customers: &Customers, fleet: &Fleet) {
    let month = Month {
        office,
        customers,
        fleet,
    };
    let days: Vec<u32> = (1..=30).filter(|day| is_working_day(*day)).collect();
    // Each patient rides there and back.
    let visits_before = |nth: usize| (CLINIC_RIDES / 2 * nth / days.len()) as u32;
    for (nth, day) in days.iter().enumerate() {
        let patients = visits_before(nth + 1) - visits_before(nth);
        month.play_day(*day, patients).await;
        println!("{day} November: {patients} patients");
    }
}

fn is_working_day(day: u32) -> bool {
    let date = NaiveDate::from_ymd_opt(YEAR, NOVEMBER, day).expect("a date");
    !matches!(date.weekday(), Weekday::Sat | Weekday::Sun)
}

fn place(name: &str, north_m: f64, east_degrees: f64) -> Place {
    let point = LatLon {
        lon: STATION.lon + east_degrees,
        ..STATION.north(north_m)
    };
    let name = name.to_owned();
    Place { name, point }
}

fn station() -> Place {
    place("Bahnhof", 0.0, 0.0)
}

fn hotel() -> Place {
    place("Hotel am Markt", 1_400.0, 0.012)
}

/// The way there in the morning, and back at noon.
fn there_or_back(home: Place, destination: Place, is_morning: bool) -> Way {
    if is_morning {
        Way::new(home, destination)
    } else {
        Way::new(destination, home)
    }
}

impl Month<'_> {
    async fn play_day(&self, day: u32, patients: u32) {
        let city = self.office.city;
        advance_to(city, NOVEMBER, day, 7).await;
        let crash = async {
            if day == CRASH_DAY {
                city.kill("payment").await;
            }
        };
        tokio::join!(self.serve_all(day, patients, true), crash);
        advance_to(city, NOVEMBER, day, 13).await;
        self.serve_all(day, patients, false).await;
        match day {
            CONFERENCE_DAY => self.use_up_voucher().await,
            NO_SHOW_DAY => self.wait_for_guest_in_vain().await,
            _ => {}
        }
        self.wait_until_billed().await;
    }

    async fn serve_all(&self, day: u32, patients: u32, is_morning: bool) {
        self.fleet.return_to_station();
        let patients = (1..=patients).map(|patient| self.serve_patient(patient, is_morning));
        tokio::join!(
            join_all(patients),
            self.serve_pupil(is_morning),
            self.serve_guest(day, is_morning),
            self.serve_private_rider(is_morning),
        );
        self.wait_for_plates().await;
    }

    async fn serve_patient(&self, patient: u32, is_morning: bool) {
        let street = format!("Lindenstraße {}", 3 * patient);
        let home = place(&street, -430.0 * f64::from(patient), -0.01);
        let clinic = place("Nierenzentrum", 2_100.0, 0.02);
        let way = there_or_back(home, clinic, is_morning);
        let trip = self.customers.order_for_patient(self.office, patient, &way);
        self.fleet.drive(&trip.await, &way).await;
    }

    async fn serve_pupil(&self, is_morning: bool) {
        let home = place("Am Mühlbach 4", 3_200.0, -0.025);
        let school = place("Grundschule am Park", 600.0, 0.015);
        let way = there_or_back(home, school, is_morning);
        let trip = self.customers.order_for_pupil(&way).await;
        self.fleet.drive(&trip, &way).await;
    }

    /// On every fifth day a guest goes to the airport. So far away, the VAT has the higher rate.
    async fn serve_guest(&self, day: u32, is_morning: bool) {
        let way = if is_morning && day.is_multiple_of(5) {
            Way {
                parking_minor: 350,
                ..Way::new(hotel(), place("Flughafen", 48_000.0, 0.1))
            }
        } else {
            there_or_back(hotel(), station(), is_morning)
        };
        let trip = self.customers.order_at_desk(self.office, 100 + day, &way);
        self.fleet.drive(&trip.await, &way).await;
    }

    /// The books also have rides that are paid by card and in cash.
    async fn serve_private_rider(&self, is_morning: bool) {
        let rider = Rider::new(&self.office.city.api).await;
        let way = there_or_back(station(), place("Rathaus", 2_500.0, 0.0), is_morning);
        let method = json!({"payment_method": if is_morning { "card" } else { "cash" }});
        let trip = order_in_app(&rider, &way, &json!({}), &method).await.ok();
        self.fleet.drive(&trip, &way).await;
    }

    async fn use_up_voucher(&self) {
        let guest = Rider::new(&self.office.city.api).await;
        let way = Way::new(station(), hotel());
        for _ in 0..VOUCHER_USES {
            let trip = self.customers.order_with_voucher(&guest, &way).await.ok();
            self.fleet.drive(&trip, &way).await;
        }
        let refused = self.customers.order_with_voucher(&guest, &way).await;
        refused.expect_error(409, "VOUCHER_USED_UP");
        self.wait_for_plates().await;
    }

    async fn wait_for_guest_in_vain(&self) {
        let city = self.office.city;
        let way = Way::new(hotel(), station());
        let trip = self.customers.order_at_desk(self.office, 201, &way).await;
        self.fleet.send_driver(&trip, &way).await;
        let later = city.clock().now() + NO_SHOW_AFTER;
        city.advance_clock_to(later).await;
        // The clock has jumped, so no positions support the fee.
        let path = format!("trips/{}/no-show", id(&trip));
        self.office
            .post(&path, json!({"note": "the porter saw the cab wait"}))
            .await;
    }

    /// Payment finds the car of a ride only in the minutes after it, so the clock must not jump yet.
    async fn wait_for_plates(&self) {
        let path = format!("books/sales?city={CITY_ID}&from={YEAR}-11-01&to={YEAR}-11-30");
        eventually("the books have the car of each ride", || async {
            let sales = self.office.get(&path).await;
            let with_plate: u64 = sales["rows"]
                .as_array()?
                .iter()
                .filter(|row| row["plate"].is_string())
                .filter_map(|row| row["rides"].as_u64())
                .sum();
            (with_plate >= self.fleet.driven_rides()).then_some(())
        })
        .await;
    }

    /// A night in the city takes only a moment, in which payment may not have caught up.
    async fn wait_until_billed(&self) {
        let Customers {
            clinic,
            hotel,
            school,
            ..
        } = self.customers;
        for customer in [clinic, hotel, school] {
            let path = format!("customers/{customer}/balance");
            eventually("the rides of the day are billed", || async {
                let balance = self.office.get(&path).await;
                (minor(&balance["ordered"]) == 0).then_some(())
            })
            .await;
        }
    }
}
