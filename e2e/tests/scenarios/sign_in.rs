//! Riders and drivers sign in by phone, as their apps do.

use std::sync::{
    Arc, LazyLock,
    atomic::{AtomicU32, Ordering},
};

use hexcab_client::Request;
use hexcab_e2e::{City, Driver, Response, Rider, eventually, new_key};
use serde_json::{Value, json};

use crate::{DROPOFF, OfferedTrip, PICKUP, privacy};

const SEND_CODE: &str = "/v1/sign-in/code";
const SIGN_IN: &str = "/v1/sign-in";
const REFRESH: &str = "/v1/sessions/refresh";
const PROFILE: &str = "/v1/driver/profile";
const PLATE: &str = "7ABC123";

/// Phone numbers begin with +1 415 555, and hardly any of those belongs to a real phone. The
/// examples in the docs and the browser scripts use lines before these.
const FIRST_LINE: u32 = 1_000;
const LINES: u32 = 9_000;
/// The end of the next phone number. The first one is random, because an existing city has the
/// accounts of earlier runs.
static NEXT_LINE: LazyLock<AtomicU32> =
    LazyLock::new(|| AtomicU32::new(uuid::Uuid::new_v4().as_fields().0 % LINES));

pub struct Phone {
    role: &'static str,
    pub number: String,
}

impl Phone {
    /// A phone with a number of San Francisco that no other scenario uses.
    pub fn new(role: &'static str) -> Self {
        let line = FIRST_LINE + NEXT_LINE.fetch_add(1, Ordering::Relaxed) % LINES;
        let number = format!("+1415555{line:04}");
        Self { role, number }
    }

    pub fn code_request(&self) -> Request {
        Request::post(SEND_CODE, self.owner()).key(new_key())
    }

    /// Requests a code, and waits until it is sent.
    pub async fn code(&self, city: &City) -> String {
        city.api.send(self.code_request()).await.ok();
        city.api.sign_in_code(&self.number).await
    }

    async fn enter(&self, city: &City, code: &str) -> Response {
        let mut body = self.owner();
        body["code"] = json!(code);
        body["device"] = json!("a test's phone");
        city.api.post_without_token(SIGN_IN, &body).await
    }

    /// Signs in with a new code. Returns the account and its tokens.
    pub async fn sign_in(&self, city: &City) -> Value {
        let code = self.code(city).await;
        self.enter(city, &code).await.ok()
    }

    fn owner(&self) -> Value {
        json!({"phone": self.number, "role": self.role})
    }
}

/// Exchanges the refresh token of a session for new tokens.
pub async fn refresh(city: &City, session: &Value) -> Response {
    city.api.send(refresh_request(session)).await
}

pub fn refresh_request(session: &Value) -> Request {
    Request::post(REFRESH, json!({"refresh_token": session["refresh_token"]})).key(new_key())
}

pub fn rider(city: &City, session: &Value) -> Rider {
    Rider {
        api: city.api.clone(),
        token: text(session, "access_token"),
        id: text(session, "id"),
    }
}

fn text(object: &Value, field: &str) -> String {
    let value = object[field].as_str();
    value
        .unwrap_or_else(|| panic!("{field} in {object}"))
        .to_owned()
}

/// A different code.
fn wrong(code: &str) -> &'static str {
    if code == "000000" { "111111" } else { "000000" }
}

pub async fn by_phone_is_enough_for_a_ride(city: Arc<City>) {
    let phone = Phone::new("rider");
    let driver_phone = Phone::new("driver");
    let code = phone.code(&city).await;
    let refused = phone.enter(&city, wrong(&code)).await;
    refused.expect_error(401, "CODE_WRONG");
    let rider_session = phone.enter(&city, &code).await.ok();
    assert_eq!(rider_session["role"], "RIDER");
    assert_eq!(rider_session["created"], true);
    let driver_session = driver_phone.sign_in(&city).await;
    let driver = become_driver(&city, &driver_session).await;

    let ride = complete_ride(&city, &rider_session, driver).await;
    let driver = ride.driver.id.clone();
    ride.driver.go_offline(&city).await;
    sign_out(&city, &rider_session, "/v1/sessions/current", &ride.trip).await;
    sign_out(&city, &driver_session, "/v1/sessions", &ride.trip).await;

    let again = phone.sign_in(&city).await;
    assert_eq!(again["id"], rider_session["id"]);
    assert_eq!(again["created"], false);
    privacy::export_and_erase(&city, &phone, &again, &ride.trip, &driver).await;
}

/// A fleet imports a file twice. The second time, its invalid line is corrected.
pub async fn by_phone_works_for_the_imported_drivers_of_a_fleet(city: Arc<City>) {
    let phone = Phone::new("driver");
    let other = Phone::new("driver");
    let path = city.scratch("drivers.csv");
    let file = path.display().to_string();
    let import = async |other: &str| {
        let csv = format!(
            "Mobile;First name;Plate;Make;Model;Colour;Seats;Driving licence number;Driving licence expires\n\
             {};Li;9CAB001;Ford;Transit;yellow;6;D1234567;30.05.2099\n{other};Eva;;;;;;;\n",
            phone.number
        );
        std::fs::write(&path, csv).unwrap();
        city.hexcab(&["drivers", "import", &file]).await
    };
    let (code, text) = import("555 0100").await;
    assert_eq!(code, 1, "{text}");
    for part in [
        "imported        1",
        r#"drivers.csv:3: field "Mobile" is "555 0100""#,
        "the insurance is missing",
    ] {
        assert!(text.contains(part), "{part}: {text}");
    }
    let (code, text) = import(&other.number).await;
    assert_eq!(code, 0, "{text}");
    for part in ["imported        1", "already there   1"] {
        assert!(text.contains(part), "{part}: {text}");
    }
    let session = phone.sign_in(&city).await;
    assert_eq!(session["created"], false);
    let token = self::text(&session, "access_token");
    let profile = city.api.get(&token, PROFILE).await.ok();
    assert_eq!(profile["state"], "APPROVED", "{profile}");
    assert_eq!(profile["vehicles"][0]["seats"], 6, "{profile}");
}

/// Applies as a driver, and is approved by an operator. Until then, the driver's app tries to go
/// online, and is refused with the reason.
pub async fn become_driver(city: &City, session: &Value) -> Driver {
    let token = text(session, "access_token");
    let id = text(session, "id");
    let driver = Driver::with_token(city, PICKUP, token, id);
    is_refused_online(&driver, "DRIVER_NOT_APPLIED").await;
    let application = json!({
        "first_name": "Ana",
        "last_name": "Silva",
        "vehicles": [{"plate": PLATE, "make": "Toyota", "model": "Prius", "colour": "white", "seats": 4}],
        "documents": [
            {"kind": "driving_licence", "number": "D1234567", "expires_on": "2099-05-30"},
            {"kind": "insurance", "number": "P-778", "expires_on": "2099-01-31"},
        ],
    });
    let profile = city.api.post(&driver.token, PROFILE, &application).await;
    assert_eq!(profile.ok()["state"], "APPLIED");
    is_refused_online(&driver, "DRIVER_NOT_APPROVED").await;

    let operator = city.api.sign_in("operator").await.0;
    let path = format!("/v1/operator/drivers/{}", driver.id);
    let applicant = city.api.get(&operator, &path).await.ok();
    let checked = json!({"version": applicant["version"]});
    let path = format!("{path}/approve");
    let approved = city.api.post(&operator, &path, &checked).await.ok();
    assert_eq!(approved["obstacles"], json!([]), "{approved}");
    driver
}

/// Waits until the driver's app was told that it cannot go online for this reason.
pub async fn is_refused_online(driver: &Driver, reason: &str) {
    let error = json!({"type": "error", "reason": reason});
    driver.wait_for_message(error).await;
}

async fn complete_ride(city: &City, rider: &Value, driver: Driver) -> OfferedTrip {
    let rider = self::rider(city, rider);
    let trip = rider.request(PICKUP, DROPOFF).await;
    let ride = OfferedTrip::accept(rider, driver, trip).await;
    // An answer of identity from before the approval can reach the gateway after it, and counts for
    // some seconds.
    let accepted = eventually("the rider sees the approved vehicle", || async {
        let accepted = ride.rider.trip(&ride.trip).await.ok();
        let has_vehicle = accepted["driver_profile"]["vehicle"].is_object();
        has_vehicle.then_some(accepted)
    })
    .await;
    let seen = &accepted["driver_profile"];
    assert_eq!(seen["first_name"], "Ana", "{seen}");
    assert_eq!(seen["vehicle"]["plate"], PLATE, "{seen}");
    ride.finish(city).await;
    ride
}

/// Refreshes a session, uses its new access token for their trip, and ends it with a DELETE request
/// to this path.
async fn sign_out(city: &City, session: &Value, path: &str, trip: &str) {
    let fresh = refresh(city, session).await.ok();
    // An app that has lost the response sends the old token again.
    let repeated = refresh(city, session).await.ok();
    assert_eq!(repeated["refresh_token"], fresh["refresh_token"]);
    let token = text(&fresh, "access_token");
    let trip = city
        .api
        .get(&token, &format!("/v1/trips/{trip}"))
        .await
        .ok();
    assert_eq!(trip["state"], "COMPLETED", "{trip}");
    let open = city.api.get(&token, "/v1/sessions").await.ok();
    assert_eq!(open["sessions"][0]["id"], session["session"], "{open}");

    let deleted = city.api.delete(&token, path).await;
    assert_eq!(deleted.status, 204, "{path}: {deleted:?}");
    refresh(city, &fresh)
        .await
        .expect_error(401, "SESSION_ENDED");
    eventually("the access token is rejected", || async {
        let refused = city.api.get(&token, "/v1/trips").await;
        (refused.reason() == "SESSION_ENDED").then_some(())
    })
    .await;
}
