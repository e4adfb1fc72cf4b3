//! What identity knows about drivers: whether they may go online, which products their vehicle
//! serves, and what their riders see.
//!
//! Identity reports changes immediately, and an answer is used for at most a minute. While identity
//! is unavailable or busy, the last answer counts, or else the approval in the driver's access token
//! (`tokens`). A driver with neither may not go online. Drivers without an account, whose tokens
//! come from another sign-in service, are never restricted.
//!
//! Invariant: no position waits for identity. A session asks in the background, and `refresh`
//! renews the answers about drivers who stay online.

use std::{sync::Arc, time::Duration};

use chrono::{NaiveDate, NaiveTime, TimeDelta};
use hexcab_chassis::{Clock, Tasks, status};
use hexcab_proto::{
    identity::v1::Driver,
    location::v1::{DriverStatus, Ping},
    trip::v1::Trip,
};
use hexcab_types::{DriverId, Timestamp};
use http::StatusCode;
use parking_lot::Mutex;
use tokio::{sync::Semaphore, time::Instant};
use tonic::{Code, Status};

use self::{expiry::Expiry, tokens::Tokens, vehicles::Vehicles};
use super::{attention::Attention, per_driver::PerDriver, shifts::Shifts, trip_state::is_driven};
use crate::{
    api::{
        problem::{DOMAIN, Problem},
        text::non_empty,
    },
    callers::auth::Login,
    peers::Peers,
    views::driver::DriverProfileView,
};
pub(crate) use refresh::REFRESH_INTERVAL;

mod expiry;
mod refresh;
mod tokens;
mod vehicles;

/// Age after which an answer is replaced. Positions arrive every few seconds, so no answer is used
/// for longer than a minute.
const REPLACED_AFTER: Duration = Duration::from_secs(55);
/// Age after which the answer that a driver may not go online is replaced. It is short, because the
/// driver waits for the decision of an operator.
const REFUSAL_REPLACED_AFTER: Duration = Duration::from_secs(5);
/// How long identity is not called after a failed call, so that not every driver waits for a
/// timeout.
const OUTAGE_PAUSE: Duration = Duration::from_secs(10);
/// With this many questions to identity in progress, answers are not replaced. After an outage all
/// of them are old at once. Asking for all would overload identity, and begin the next outage.
const QUESTIONS_MAX: usize = 12;
/// How long an unused answer is kept, in case identity is unavailable when its driver returns.
const KEPT_IDLE: Duration = Duration::from_secs(30 * 24 * 3_600);
/// The reason of an obstacle that does not end a shift.
const DOCUMENT_EXPIRED: &str = "DOCUMENT_EXPIRED";
/// The product of a position that names none.
const DEFAULT_PRODUCT: &str = "standard";

/// What the gateway needs to know about a driver. The default is a driver without an account.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Profile {
    /// Why the driver may not go online.
    refusal: Option<Problem>,
    /// The products of the vehicle in use. An empty list means no restriction.
    products: Vec<String>,
    /// The plate of the approved vehicle in use. None for a driver who may not drive at all, so
    /// that they cannot take a vehicle from a colleague.
    plate: Option<String>,
    /// What the driver offers, such as `wheelchair`; none for a driver without an account.
    features: Option<Arc<[String]>>,
    /// If the only reason for `refusal` is that documents have expired: when the last of them did.
    expired_at: Option<Timestamp>,
    next_expiry: Option<Expiry>,
    seen_by_riders: Option<DriverProfileView>,
    /// That of the driver's application; 0 without one.
    version: i32,
}

impl Profile {
    /// A driver of whose approval there is no evidence.
    fn unknown() -> Self {
        let detail = "the driver's approval cannot be checked at the moment; try again";
        Self {
            refusal: Some(status::unavailable(DOMAIN, detail).into()),
            ..Self::default()
        }
    }

    fn has_account(&self) -> bool {
        self.features.is_some()
    }

    /// Whether the vehicle serves the product, and offers everything that a trip needs.
    pub fn serves(&self, product: &str, needs: &[String]) -> bool {
        let has = |need: &String| {
            self.features
                .as_ref()
                .is_none_or(|features| features.contains(need))
        };
        (self.products.is_empty() || self.products.iter().any(|served| served == product))
            && needs.iter().all(has)
    }

    /// Checks that the driver may go online, now or later.
    ///
    /// # Errors
    /// 403 MAY_NOT_DRIVE, with all reasons in words, or 503 while the approval is unknown.
    pub fn check_approved(&self) -> Result<(), Problem> {
        match &self.refusal {
            Some(unknown) if unknown.status.is_server_error() => Err(unknown.clone()),
            Some(refusal) => Err(refused("MAY_NOT_DRIVE", refusal.detail.clone())),
            None => Ok(()),
        }
    }

    /// Like [`Self::check_approved`], but an expired document passes, because it ends no shift.
    pub(crate) fn check_may_get_offer(&self) -> Result<(), Problem> {
        if self.expired_at.is_some() {
            return Ok(());
        }
        self.check_approved()
    }

    /// What riders see of the driver; none without an account.
    pub fn seen_by_riders(&self) -> Option<&DriverProfileView> {
        self.seen_by_riders.as_ref()
    }

    pub fn features(&self) -> Arc<[String]> {
        self.features.clone().unwrap_or_default()
    }

    /// Checks a position of a driver who is available for requests. One without a product gets the
    /// first one of the vehicle. Other positions are always accepted, so that a suspended driver
    /// can finish their trip. A document that expires during a shift counts when the next one
    /// begins. `shift_start` returns when the current shift began.
    ///
    /// # Errors
    /// 403 with the reason why the driver may not go online, or PRODUCT_NOT_ALLOWED. 503 while the
    /// approval is unknown.
    pub fn check(
        &self,
        ping: &mut Ping,
        shift_start: impl FnOnce() -> Option<Timestamp>,
    ) -> Result<(), Problem> {
        if ping.status() != DriverStatus::Available {
            return Ok(());
        }
        if let Some(refusal) = &self.refusal {
            // While identity was down, the shift can have begun without a valid document.
            let was_valid = |at: &Timestamp| shift_start().is_some_and(|start| start < *at);
            if !self.expired_at.as_ref().is_some_and(was_valid) {
                return Err(refusal.clone());
            }
        }
        let asked = non_empty(ping.product.as_str());
        let product = asked.unwrap_or(DEFAULT_PRODUCT);
        let Some(first) = self.products.first() else {
            return Ok(());
        };
        if self.products.iter().any(|allowed| allowed == product) {
            return Ok(());
        }
        if asked.is_none() {
            ping.product.clone_from(first);
            return Ok(());
        }
        let allowed = self.products.join(", ");
        let detail = format!("your vehicle does not serve {product:?}; choose from {allowed}");
        Err(refused("PRODUCT_NOT_ALLOWED", detail))
    }
}

fn refused(reason: &str, detail: impl Into<String>) -> Problem {
    Problem::new(StatusCode::FORBIDDEN, reason, detail)
}

impl From<&Driver> for Profile {
    fn from(driver: &Driver) -> Self {
        let vehicle = driver
            .vehicles
            .iter()
            .filter(|vehicle| vehicle.plate == driver.vehicle_in_use)
            .find(|vehicle| vehicle.approved);
        let first = driver.obstacles.first();
        let details: Vec<&str> = driver
            .obstacles
            .iter()
            .map(|obstacle| &obstacle.detail[..])
            .collect();
        let expired_at = expired_at(driver);
        let may_drive = first.is_none() || expired_at.is_some();
        Self {
            refusal: first.map(|first| refused(&first.reason, details.join("; "))),
            expired_at,
            next_expiry: driver
                .next_to_expire
                .as_ref()
                .and_then(|document| Expiry::new(&document.kind, &document.expire_date)),
            version: driver.version,
            plate: vehicle
                .filter(|_| may_drive)
                .map(|vehicle| vehicle.plate.clone()),
            products: vehicle.map_or_else(Vec::new, |vehicle| vehicle.products.clone()),
            features: Some(driver.features.iter().cloned().collect()),
            seen_by_riders: DriverProfileView::new(driver, vehicle),
        }
    }
}

/// When the last document of a driver has expired. `None` if something else keeps them from going
/// online, too.
fn expired_at(driver: &Driver) -> Option<Timestamp> {
    let mut reasons = driver.obstacles.iter().map(|obstacle| &obstacle.reason);
    if !reasons.all(|reason| reason == DOCUMENT_EXPIRED) {
        return None;
    }
    let dates = driver
        .documents
        .iter()
        .filter_map(|document| document.expire_date.parse::<NaiveDate>().ok());
    // The last valid day has ended in all time zones at noon of the next one in UTC.
    let ends = dates.map(|last| last.and_time(NaiveTime::MIN).and_utc() + TimeDelta::hours(36));
    let now = Clock::system().now();
    ends.filter(|end| *end <= now).max()
}

#[derive(Debug)]
struct Answers {
    known: PerDriver<Known>,
    tokens: Tokens,
    /// Identity is not called before this time.
    unavailable_until: Mutex<Option<Instant>>,
    questions: Semaphore,
}

#[derive(Debug, Clone)]
struct Known {
    profile: Arc<Profile>,
    replace_at: Instant,
    /// Names this state of the profile for identity. Only a renewal has one.
    etag: Option<Arc<str>>,
}

/// When an answer that has just arrived must be replaced.
fn replace_at(profile: &Profile) -> Instant {
    let keep = match profile.refusal {
        Some(_) => REFUSAL_REPLACED_AFTER,
        None => REPLACED_AFTER,
    };
    Instant::now() + keep
}

impl Default for Answers {
    fn default() -> Self {
        Self {
            known: PerDriver::new(KEPT_IDLE),
            tokens: Tokens::default(),
            unavailable_until: Mutex::default(),
            questions: Semaphore::new(QUESTIONS_MAX),
        }
    }
}

impl Answers {
    /// The last answer about a driver, or the profile of a driver without an account.
    fn last(&self, driver: DriverId) -> Arc<Profile> {
        self.known
            .read(driver, |known| known.profile.clone())
            .unwrap_or_default()
    }

    /// The profile that decides whether a driver may work.
    fn current(&self, driver: DriverId) -> Arc<Profile> {
        match self.known.read(driver, |known| known.profile.clone()) {
            Some(answer) if answer.has_account() => answer,
            answer => self
                .tokens
                .profile(driver)
                .or(answer)
                .unwrap_or_else(|| Arc::new(Profile::unknown())),
        }
    }

    /// Does not postpone the next question, which also exchanges the driver's hours of work.
    fn update_from_stream(&self, driver: DriverId, profile: Profile) {
        let known = self.known.peek(driver);
        // The response to a later change can overtake the stream. An erased driver has version 0.
        if known
            .as_ref()
            .is_some_and(|known| (1..known.profile.version).contains(&profile.version))
        {
            return;
        }
        let due = known.map_or_else(Instant::now, |known| {
            known.replace_at.min(replace_at(&profile))
        });
        self.put(driver, Arc::new(profile), due);
    }

    fn store(&self, driver: DriverId, profile: Profile) {
        let replace_at = replace_at(&profile);
        self.put(driver, Arc::new(profile), replace_at);
    }

    /// Stores a renewal, unless another answer has replaced the one that it is based on.
    fn replace_unchanged(&self, driver: DriverId, before: &Known, renewed: Known) {
        let current = self.known.peek(driver);
        if current.is_some_and(|current| Arc::ptr_eq(&current.profile, &before.profile)) {
            self.known.insert(driver, renewed);
        }
    }

    /// Whether identity should be asked about this driver. The caller must then do so: until the
    /// answer arrives, others use the last one.
    fn is_due(&self, driver: DriverId) -> bool {
        let now = Instant::now();
        if self
            .unavailable_until
            .lock()
            .is_some_and(|until| now < until)
        {
            return false;
        }
        match self.known.read(driver, |known| known.replace_at) {
            Some(replace_at) if now < replace_at => false,
            // The driver's next position asks again.
            Some(_) if self.questions.available_permits() == 0 => false,
            Some(_) => {
                // The old answer counts as fresh while the question is open, so the next positions
                // do not ask, too.
                self.put(driver, self.last(driver), now + OUTAGE_PAUSE);
                true
            }
            None => true,
        }
    }

    /// Like [`Self::is_due`], for a caller who does not need the answer. If identity has never
    /// answered in time, every position of every driver would otherwise begin a question.
    fn is_due_in_background(&self, driver: DriverId) -> bool {
        self.questions.available_permits() > 0 && self.is_due(driver)
    }

    fn put(&self, driver: DriverId, profile: Arc<Profile>, replace_at: Instant) {
        let known = Known {
            profile,
            replace_at,
            etag: None,
        };
        self.known.insert(driver, known);
    }

    fn handle(&self, driver: DriverId, answer: Result<Driver, Status>) {
        match answer {
            Ok(known) => self.store(driver, (&known).into()),
            Err(status) if status.code() == Code::NotFound => {
                self.store(driver, Profile::default());
            }
            Err(status) => {
                let error = status.message();
                tracing::warn!(code = ?status.code(), error, "identity does not answer; its last answers and the approvals in tokens count");
                *self.unavailable_until.lock() = Some(Instant::now() + OUTAGE_PAUSE);
            }
        }
    }
}

/// The profiles of drivers. They are read from identity when they are needed.
pub struct Profiles {
    answers: Answers,
    peers: Arc<Peers>,
    shifts: Arc<Shifts>,
    vehicles: Arc<Vehicles>,
    pub(crate) attention: Attention,
}

impl Profiles {
    pub fn new(peers: Arc<Peers>, shifts: Arc<Shifts>, tasks: Tasks) -> Self {
        Self {
            attention: Attention::default(),
            answers: Answers::default(),
            vehicles: Arc::new(Vehicles::new(shifts.sessions(), peers.clone(), tasks)),
            peers,
            shifts,
        }
    }

    /// Stores a profile that has just been changed through this gateway.
    pub fn store(&self, driver: DriverId, profile: Profile) {
        self.answers.store(driver, profile);
    }

    /// Stores a profile that identity has reported.
    pub fn update_from_stream(&self, driver: DriverId, profile: Profile) {
        self.answers.update_from_stream(driver, profile);
    }

    /// Keeps what an access token says about its driver.
    pub fn note_token(&self, login: &Login) {
        self.answers.tokens.note(login);
    }

    /// Checks that a driver has not lost their approval since they got an offer. The offer shows
    /// that they had one, so no answer from identity is needed.
    ///
    /// # Errors
    /// 403 MAY_NOT_DRIVE.
    pub fn check_may_accept(&self, driver: DriverId) -> Result<(), Problem> {
        self.answers.last(driver).check_may_get_offer()
    }

    /// Checks a position of a driver, and counts it for their shift. Returns what the driver
    /// offers.
    ///
    /// # Errors
    /// 403 with the reason why the driver may not go online.
    pub fn admit_ping(
        &self,
        driver: DriverId,
        city: &str,
        ping: &mut Ping,
    ) -> Result<Arc<[String]>, Problem> {
        let profile = self.answers.current(driver);
        profile.check(ping, || self.shifts.start(driver, city))?;
        if ping.status() == DriverStatus::Available
            && let Some(expiry) = &profile.next_expiry
        {
            expiry.check(
                Clock::system().now(),
                || self.shifts.time_zone(city),
                || self.shifts.start(driver, city),
            )?;
        }
        self.attention
            .admit(driver, ping.status(), self.shifts.now())?;
        // Before the limits of the shift change the status: the end of a rest takes no vehicle.
        if let Some(plate) = &profile.plate {
            self.vehicles.admit(driver, plate, ping.status())?;
        }
        self.shifts.count_ping(driver, city, ping);
        Ok(profile.features())
    }

    /// Asks identity about a driver if the last answer is too old. Returns none if it is not, and
    /// otherwise what to wait for.
    pub fn update(&self, driver: DriverId) -> Option<impl Future<Output = ()>> {
        let is_due = self.answers.is_due_in_background(driver);
        is_due.then(|| self.ask(driver))
    }

    fn ask(&self, driver: DriverId) -> impl Future<Output = ()> {
        // A caller who needs the first answer about a driver also asks without a permit.
        let permit = self.answers.questions.try_acquire().ok();
        async move {
            let before = self.answers.last(driver).version;
            let asked = self.peers.driver(driver);
            // Work is reported as often as the profile is replaced, and so needs no timer.
            let (answer, ()) = tokio::join!(asked, self.shifts.report_work(driver));
            // A change that has arrived meanwhile can be newer than the answer.
            if answer.is_err() || self.answers.last(driver).version == before {
                self.answers.handle(driver, answer);
            }
            drop(permit);
        }
    }

    pub async fn get(&self, driver: DriverId) -> Arc<Profile> {
        if self.answers.is_due(driver) {
            self.ask(driver).await;
        }
        self.answers.current(driver)
    }

    /// Asks identity about the driver of a trip, so that [`Self::seen_driver`] has the answer.
    pub async fn load_driver_of(&self, trip: &Trip) {
        if let Some(driver) = driver_of(trip) {
            self.get(driver).await;
        }
    }

    /// What the rider of a trip sees of their driver, from the promise or the acceptance to the end
    /// of the ride.
    pub fn seen_driver(&self, trip: &Trip) -> Option<DriverProfileView> {
        let profile = self.answers.last(driver_of(trip)?);
        profile.seen_by_riders.clone()
    }
}

/// The driver who has promised the trip, is on the way or drives the rider.
fn driver_of(trip: &Trip) -> Option<DriverId> {
    if let Some(promise) = &trip.promise {
        return DriverId::from_name(&promise.driver).ok();
    }
    let driver = DriverId::from_name(&trip.driver).ok()?;
    is_driven(trip.state()).then_some(driver)
}

#[cfg(test)]
mod tests {
    use hexcab_proto::identity::v1::{Document, Obstacle, Vehicle};
    use uuid::Uuid;

    use super::*;

    fn vehicle(plate: &str, products: &[&str], approved: bool) -> Vehicle {
        Vehicle {
            plate: plate.to_owned(),
            products: products.iter().map(ToString::to_string).collect(),
            approved,
            ..Vehicle::default()
        }
    }

    fn driver(vehicles: Vec<Vehicle>) -> Driver {
        Driver {
            first_name: "Ana".to_owned(),
            vehicle_in_use: "7ABC123".to_owned(),
            vehicles,
            ..Driver::default()
        }
    }

    /// Checks a position. Returns its product or the reason of the refusal.
    fn check(profile: &Profile, status: DriverStatus, product: &str) -> Result<String, String> {
        let mut ping = Ping {
            status: status.into(),
            product: product.to_owned(),
            ..Ping::default()
        };
        let checked = profile.check(&mut ping, || None);
        checked.map(|()| ping.product).map_err(|it| it.reason)
    }

    #[test]
    fn the_approved_vehicle_in_use_limits_the_products() {
        let profile = Profile::from(&driver(vec![
            vehicle("7ABC123", &["xl", "premium"], true),
            vehicle("7ABC123", &["standard"], false),
            vehicle("8XYZ999", &["standard"], true),
        ]));
        let available = |product| check(&profile, DriverStatus::Available, product);
        assert_eq!(available(""), Ok("xl".to_owned()));
        assert_eq!(available("premium"), Ok("premium".to_owned()));
        let refused = Err("PRODUCT_NOT_ALLOWED".to_owned());
        assert_eq!(available("standard"), refused);
        let on_trip = check(&profile, DriverStatus::OnTrip, "standard");
        assert_eq!(on_trip, Ok("standard".to_owned()));
        let standard = Profile::from(&driver(vec![vehicle("7ABC123", &["xl", "standard"], true)]));
        assert_eq!(
            check(&standard, DriverStatus::Available, ""),
            Ok(String::new())
        );
    }

    #[test]
    fn a_refused_driver_can_finish_a_trip() {
        let suspended = Obstacle {
            reason: "DRIVER_SUSPENDED".to_owned(),
            detail: "you are suspended".to_owned(),
        };
        let profile = Profile::from(&Driver {
            obstacles: vec![suspended],
            ..driver(vec![vehicle("7ABC123", &["standard"], true)])
        });
        for (status, is_accepted) in [
            (DriverStatus::Available, false),
            (DriverStatus::EnRoute, true),
            (DriverStatus::OnTrip, true),
            (DriverStatus::Offline, true),
        ] {
            let checked = check(&profile, status, "");
            assert_eq!(checked.is_ok(), is_accepted, "{status:?}: {checked:?}");
        }
        assert_eq!(profile.plate, None);
        let account = check(&Profile::default(), DriverStatus::Available, "xl");
        assert_eq!(account, Ok("xl".to_owned()), "a driver without an account");
    }

    #[test]
    fn papers_that_expire_during_a_shift_stop_the_next_one() {
        let obstacles = |reasons: &[&str]| {
            let obstacle = |reason: &&str| Obstacle {
                reason: reason.to_string(),
                detail: String::new(),
            };
            let document = |last: &str| Document {
                expire_date: last.to_owned(),
                ..Document::default()
            };
            Profile::from(&Driver {
                obstacles: reasons.iter().map(obstacle).collect(),
                documents: ["2025-01-31", "2025-05-30", "", "2999-01-01"]
                    .map(document)
                    .to_vec(),
                ..driver(vec![])
            })
        };
        let may_drive = |profile: &Profile, shift_start: Option<&str>| {
            let mut ping = Ping {
                status: DriverStatus::Available.into(),
                ..Ping::default()
            };
            let start = shift_start.map(|start| start.parse().unwrap());
            profile.check(&mut ping, || start).is_ok()
        };
        let expired = obstacles(&[DOCUMENT_EXPIRED, DOCUMENT_EXPIRED]);
        assert!(may_drive(&expired, Some("2025-05-31T11:00:00Z")));
        assert!(!may_drive(&expired, None));
        // The driver went online without a valid document, while identity was down.
        assert!(!may_drive(&expired, Some("2025-05-31T13:00:00Z")));
        let suspended = obstacles(&["DRIVER_SUSPENDED", DOCUMENT_EXPIRED]);
        assert!(!may_drive(&suspended, Some("2025-05-31T11:00:00Z")));
    }

    #[tokio::test(start_paused = true)]
    async fn an_answer_is_replaced_within_a_minute_and_kept_during_an_outage() {
        let profiles = Answers::default();
        let id = DriverId::from(Uuid::from_u128(7));
        let pass = |seconds| tokio::time::advance(Duration::from_secs(seconds));
        assert!(profiles.is_due(id));
        profiles.handle(id, Ok(driver(vec![vehicle("7ABC123", &["xl"], true)])));
        assert!(!profiles.is_due(id));
        pass(55).await;
        assert!(profiles.is_due(id));
        assert!(!profiles.is_due(id), "the answer is already awaited");
        profiles.handle(id, Err(Status::unavailable("away")));
        assert_eq!(profiles.last(id).products, ["xl"]);
        let other = DriverId::from(Uuid::from_u128(8));
        assert!(
            !profiles.is_due(other),
            "identity is not called in an outage"
        );
        assert_eq!(*profiles.current(other), Profile::unknown());
        pass(10).await;
        assert!(profiles.is_due(id) && profiles.is_due(other));
        profiles.handle(id, Err(Status::not_found("no account")));
        assert_eq!(*profiles.last(id), Profile::default());
    }

    #[tokio::test(start_paused = true)]
    async fn old_answers_are_not_all_replaced_at_once() {
        let profiles = Answers::default();
        let known = DriverId::from(Uuid::from_u128(7));
        profiles.store(known, Profile::default());
        tokio::time::advance(REPLACED_AFTER).await;
        let in_progress = profiles.questions.try_acquire_many(QUESTIONS_MAX as u32);
        assert!(!profiles.is_due(known));
        assert!(profiles.is_due(Uuid::from_u128(8).into()), "a new driver");
        drop(in_progress);
        assert!(profiles.is_due(known));
    }

    #[test]
    fn positions_of_unknown_drivers_begin_a_limited_number_of_questions() {
        let profiles = Answers::default();
        let unknown = DriverId::from(Uuid::from_u128(7));
        let in_progress = profiles.questions.try_acquire_many(QUESTIONS_MAX as u32);
        assert!(!profiles.is_due_in_background(unknown));
        drop(in_progress);
        assert!(profiles.is_due_in_background(unknown));
    }
}
