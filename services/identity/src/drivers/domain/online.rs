//! Decides whether a driver may go online, and says why not.

use chrono::NaiveDate;
use hexcab_types::text_enum;

use super::{
    document::{Document, DocumentKind},
    driver::{Application, Driver, State},
    submitted::Submitted,
};

text_enum! {
    /// Why a driver may not go online.
    pub enum ObstacleReason {
        NotApplied = "DRIVER_NOT_APPLIED",
        /// They wait for approval.
        NotApproved = "DRIVER_NOT_APPROVED",
        Suspended = "DRIVER_SUSPENDED",
        /// They have no vehicle.
        VehicleMissing = "VEHICLE_MISSING",
        VehicleNotApproved = "VEHICLE_NOT_APPROVED",
        DocumentMissing = "DOCUMENT_MISSING",
        /// A required document waits for approval.
        DocumentNotApproved = "DOCUMENT_NOT_APPROVED",
        DocumentExpired = "DOCUMENT_EXPIRED",
    }
}

/// A reason why a driver may not go online, with a description for them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Obstacle {
    pub reason: ObstacleReason,
    pub detail: String,
}

impl Obstacle {
    fn new(reason: ObstacleReason, detail: impl Into<String>) -> Self {
        let detail = detail.into();
        Self { reason, detail }
    }
}

/// Everything that keeps a driver from going online on this day. The most important reason is the
/// first one.
pub fn obstacles(driver: &Driver, required: &[DocumentKind], today: NaiveDate) -> Vec<Obstacle> {
    let Some(application) = &driver.application else {
        let detail =
            "you have not applied as a driver yet; submit your name, vehicle and documents";
        return vec![Obstacle::new(ObstacleReason::NotApplied, detail)];
    };
    let documents = required
        .iter()
        .filter_map(|kind| document_obstacle(application, kind, today));
    let all = [
        state_obstacle(&application.state),
        vehicle_obstacle(application),
    ];
    all.into_iter().flatten().chain(documents).collect()
}

/// The required document whose validity ends first.
pub(crate) fn next_to_expire<'a>(
    driver: &'a Driver,
    required: &[DocumentKind],
) -> Option<&'a Submitted<Document>> {
    let application = driver.application.as_ref()?;
    application
        .documents
        .iter()
        .filter(|known| known.approved && required.contains(&known.item.kind))
        .filter(|known| known.item.expires_on.is_some())
        .min_by_key(|known| known.item.expires_on)
}

fn state_obstacle(state: &State) -> Option<Obstacle> {
    match state {
        State::Approved => None,
        State::Applied => Some(Obstacle::new(
            ObstacleReason::NotApproved,
            "your application waits for approval",
        )),
        State::Suspended { reason } => Some(Obstacle::new(
            ObstacleReason::Suspended,
            format!("you are suspended: {reason}"),
        )),
    }
}

/// Whether a submission counts. Before the first approval all do, because that approves all of
/// them.
fn counts<T>(application: &Application, known: &Submitted<T>) -> bool {
    known.approved || application.state == State::Applied
}

fn vehicle_obstacle(application: &Application) -> Option<Obstacle> {
    let plate = application.vehicle_in_use.as_ref();
    let mut versions = application
        .vehicles
        .iter()
        .filter(|known| Some(&known.item.plate) == plate)
        .peekable();
    let Some(first) = versions.peek() else {
        let detail = "you have no vehicle; add one";
        return Some(Obstacle::new(ObstacleReason::VehicleMissing, detail));
    };
    let detail = format!("the vehicle {} waits for approval", first.item.plate);
    let is_usable = versions.any(|known| counts(application, known));
    (!is_usable).then(|| Obstacle::new(ObstacleReason::VehicleNotApproved, detail))
}

fn document_obstacle(
    application: &Application,
    kind: &DocumentKind,
    today: NaiveDate,
) -> Option<Obstacle> {
    let versions = || {
        application
            .documents
            .iter()
            .filter(|known| known.item.kind == *kind)
    };
    let is_valid = |known: &&Submitted<Document>| !known.item.is_expired(today);
    if versions()
        .filter(is_valid)
        .any(|known| counts(application, known))
    {
        return None;
    }
    let (reason, detail) = if versions().any(|known| is_valid(&known)) {
        let detail = format!("the {kind} waits for approval");
        (ObstacleReason::DocumentNotApproved, detail)
    } else if let Some(last) = versions().filter_map(|known| known.item.expires_on).max() {
        let detail = format!("the {kind} expired on {last}; submit the new one");
        (ObstacleReason::DocumentExpired, detail)
    } else {
        let detail = format!("the {kind} is missing; submit it");
        (ObstacleReason::DocumentMissing, detail)
    };
    Some(Obstacle::new(reason, detail))
}

#[cfg(test)]
mod tests {
    use hexcab_types::Timestamp;

    use super::{
        super::driver::{
            Changes,
            tests::{applicant, document, operator, signed_in, vehicle},
        },
        ObstacleReason::{
            DocumentExpired, DocumentMissing, DocumentNotApproved, NotApplied, NotApproved,
            Suspended, VehicleMissing, VehicleNotApproved,
        },
        *,
    };

    /// The reasons in a year. A driving licence is required.
    fn reasons(driver: &Driver, year: i32) -> Vec<ObstacleReason> {
        let required = ["driving_licence".parse().unwrap()];
        let today = NaiveDate::from_ymd_opt(year, 1, 1).unwrap();
        let all = obstacles(driver, &required, today);
        all.iter().map(|obstacle| obstacle.reason).collect()
    }

    #[test]
    fn a_driver_goes_online_between_approval_and_suspension() {
        assert_eq!(reasons(&signed_in(), 2027), [NotApplied]);
        let mut driver = applicant();
        assert_eq!(reasons(&driver, 2027), [NotApproved]);
        driver.approve(Some(operator()), None).unwrap();
        assert_eq!(reasons(&driver, 2027), []);
        driver.suspend(operator(), "fraud".to_owned()).unwrap();
        assert_eq!(reasons(&driver, 2027), [Suspended]);
        driver.approve(Some(operator()), None).unwrap();
        assert_eq!(reasons(&driver, 2027), []);
    }

    #[test]
    fn a_new_document_counts_when_it_is_approved() {
        let mut driver = applicant();
        driver.approve(None, None).unwrap();
        assert_eq!(reasons(&driver, 2028), [DocumentExpired]);
        let submit = |driver: &mut Driver, year| {
            let changes = Changes {
                documents: vec![document("driving_licence", year)],
                ..Changes::default()
            };
            driver.submit(changes, Timestamp::UNIX_EPOCH).unwrap();
        };
        submit(&mut driver, 2029);
        assert_eq!(reasons(&driver, 2027), [], "the approved one is valid");
        assert_eq!(reasons(&driver, 2028), [DocumentNotApproved]);
        driver.approve(None, None).unwrap();
        assert_eq!(reasons(&driver, 2028), []);
        driver.application.as_mut().unwrap().documents.clear();
        assert_eq!(reasons(&driver, 2028), [DocumentMissing]);
    }

    #[test]
    fn the_vehicle_in_use_must_be_approved() {
        let mut driver = applicant();
        driver.approve(None, None).unwrap();
        let submit = |driver: &mut Driver, plate: &str, colour: &str| {
            let changes = Changes {
                vehicles: vec![vehicle(plate, colour)],
                vehicle_in_use: plate.parse().ok(),
                ..Changes::default()
            };
            driver.submit(changes, Timestamp::UNIX_EPOCH).unwrap();
        };
        submit(&mut driver, "7ABC123", "red");
        assert_eq!(reasons(&driver, 2027), [], "the earlier version is valid");
        submit(&mut driver, "8XYZ999", "red");
        assert_eq!(reasons(&driver, 2027), [VehicleNotApproved]);
        driver.application.as_mut().unwrap().vehicles.clear();
        assert_eq!(reasons(&driver, 2027), [VehicleMissing]);
    }
}
