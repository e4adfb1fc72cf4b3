//! A month of a fleet whose customers pay by invoice: a clinic with 300 rides, a hotel and a school.
//! Simulated drivers serve them through the public API, and the clock jumps over the time between
//! the rides. Payment is killed during rides and at the end of the month.
//!
//! - [`customers`]: the three customers, and how each of them orders
//! - [`fleet`]: the drivers; [`rides`]: the rides of November
//! - [`billing`]: December, in which the invoices are paid
//! - [`files`]: saves the invoices, e-mails and books

mod billing;
mod customers;
mod files;
mod fleet;
mod rides;

use std::path::Path;

use chrono::{FixedOffset, TimeZone as _};
use hexcab_chassis::Tasks;
use hexcab_e2e::{City, binary, embedded_settings, month_folder};
use hexcab_testkit::{SmtpAnswer, SmtpServer};

use self::{customers::Customers, fleet::Fleet};
use crate::customers::Office;

const CITY_ID: &str = "musterstadt";
const YEAR: i32 = 2026;
/// Germany is one hour ahead of UTC in November and December.
const UTC_OFFSET_S: i32 = 3_600;

pub async fn of_a_clinic_a_hotel_and_a_school() {
    let folder = month_folder();
    let tasks = Tasks::new();
    let mail = SmtpServer::start(&tasks, false, SmtpAnswer::Accept).await;
    let city = start_city(&folder, &mail).await;
    let office = Office::new(&city).await;
    let customers = Customers::create(&office).await;
    let fleet = Fleet::new(&office).await;

    rides::play_november(&office, &customers, &fleet).await;
    drop(fleet);
    billing::play_december(&office, &customers, &mail, &folder).await;
    files::save_all(&office, &mail, &folder).await;

    let (exit, checks) = city.hexcab(&["verify", "--settle", "15m"]).await;
    files::save(&folder.join("verify.txt"), checks.as_bytes());
    assert_eq!(exit, 0, "{checks}");
    let (_, balance) = city.hexcab(&["ledger", "balance"]).await;
    println!("{balance}\nThe files are in {}", folder.display());
    city.stop().await;
    tasks.shutdown().cancel();
}

async fn start_city(folder: &Path, mail: &SmtpServer) -> City {
    let rules = folder.join(CITY_ID);
    files::save(&rules.join("city.toml"), include_bytes!("month/city.toml"));
    let rules = rules.display().to_string();
    let mut settings = embedded_settings();
    settings.extend([
        format!("notification.mail.url=smtp://{}", mail.addr),
        "notification.mail.tls=off".to_owned(),
        "notification.mail.from=rechnung@taxi.example".to_owned(),
    ]);
    let mut arguments = vec!["--city", &rules, "--from", "2026-11-01T20:00"];
    arguments.extend(["--speed", "2", "--no-fsync", "--faults"]);
    arguments.extend(settings.iter().flat_map(|setting| ["--set", setting]));
    let mut city = City::start_in(&folder.join("city"), &binary("hexcab"), &arguments).await;
    CITY_ID.clone_into(&mut city.id);
    city
}

/// Sets the clock forward to the beginning of this local hour.
async fn advance_to(city: &City, month: u32, day: u32, hour: u32) {
    let zone = FixedOffset::east_opt(UTC_OFFSET_S).expect("a valid offset");
    let time = zone.with_ymd_and_hms(YEAR, month, day, hour, 0, 0).unwrap();
    city.advance_clock_to(time.to_utc()).await;
}
