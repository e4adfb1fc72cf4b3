//! A driver's application, and the decisions of operators about it.
//!
//! A driver applies, an operator approves or suspends them, and can end a suspension by another
//! approval. An approval covers everything that the driver has submitted until then.

use hexcab_phone::Phone;
use hexcab_types::{DriverId, OperatorId, Timestamp, id::FleetId};

use super::{
    document::Document,
    photo::{PHOTOS_MAX, Photo},
    submitted::{self, Submitted},
    vehicle::{Plate, Vehicle},
};
use crate::domain::line::Line;

/// Maximum number of vehicles of one driver. An approved one and its new version count as two.
const VEHICLES_MAX: usize = 10;
/// Maximum number of documents of one driver, counted in the same way.
const DOCUMENTS_MAX: usize = 40;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Driver {
    pub id: DriverId,
    /// The phone of the account; none if the number belongs to another person now.
    pub phone: Option<Phone>,
    /// The partner fleet for which they drive; none for the house.
    pub fleet: Option<FleetId>,
    /// What they have submitted; none if they have only signed in.
    pub application: Option<Application>,
}

/// What a driver has submitted, and what operators have decided.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Application {
    /// The number of changes.
    pub version: i32,
    /// The last decision.
    pub state: State,
    /// Who made it. None after an import.
    pub decided_by: Option<OperatorId>,
    pub name: Name,
    /// A new name that waits for approval.
    pub new_name: Option<Name>,
    pub vehicles: Vec<Submitted<Vehicle>>,
    pub vehicle_in_use: Option<Plate>,
    pub documents: Vec<Submitted<Document>>,
    /// The oldest first.
    pub photos: Vec<Photo>,
    pub created_at: Timestamp,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum State {
    Applied,
    /// The driver may drive, if their documents and their vehicle allow it.
    Approved,
    /// The driver may not drive.
    Suspended {
        /// Why. The driver sees it.
        reason: String,
    },
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Name {
    /// The name that riders see.
    pub first: Line,
    /// The rest of the name, if there is one.
    pub last: Option<Line>,
}

#[derive(Debug, Clone, Default)]
pub struct Changes {
    pub name: Option<Name>,
    pub vehicles: Vec<Vehicle>,
    pub documents: Vec<Document>,
    /// The vehicle to use from now on.
    pub vehicle_in_use: Option<Plate>,
}

/// Why a change is refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// The first application has no name.
    #[error("is required in the first application")]
    NameMissing,
    #[error("a driver can have at most {VEHICLES_MAX} vehicles; remove one")]
    TooManyVehicles,
    #[error("a driver can have at most {DOCUMENTS_MAX} documents")]
    TooManyDocuments,
    /// The driver has no vehicle with this plate.
    #[error("is the plate of none of the driver's vehicles")]
    VehicleUnknown,
    /// The driver has not applied, so there is nothing to decide.
    #[error("the driver has not applied yet")]
    NotApplied,
    /// The driver has changed since the operator has read the application.
    #[error("the driver has submitted changes in the meantime; check them and approve again")]
    Changed,
    #[error("a driver can have at most {PHOTOS_MAX} photos; delete one")]
    TooManyPhotos,
    #[error("is the kind of none of the driver's documents; submit the document first")]
    PhotoOfUnknownDocument,
    #[error("is the plate of none of the driver's vehicles; submit the vehicle first")]
    PhotoOfUnknownVehicle,
    #[error("the driver has no such photo; it may have been replaced or deleted")]
    PhotoUnknown,
    #[error("the photo is approved; upload a new one, or let an operator delete it")]
    PhotoApproved,
}

impl Driver {
    /// Adds what the driver submits to their application, or creates the application.
    ///
    /// # Errors
    /// If the name is missing in the first application, there is too much of something, or the
    /// vehicle to use is unknown.
    pub fn submit(&mut self, changes: Changes, now: Timestamp) -> Result<(), Refusal> {
        let application = match &mut self.application {
            Some(application) => application,
            none => none.insert(Application {
                version: 0,
                state: State::Applied,
                decided_by: None,
                name: changes.name.clone().ok_or(Refusal::NameMissing)?,
                new_name: None,
                vehicles: Vec::new(),
                vehicle_in_use: None,
                documents: Vec::new(),
                photos: Vec::new(),
                created_at: now,
            }),
        };
        application.submit(changes)
    }

    pub fn remove_vehicle(&mut self, plate: &Plate) {
        let Some(application) = &mut self.application else {
            return;
        };
        application
            .vehicles
            .retain(|known| known.item.plate != *plate);
        application
            .photos
            .retain(|photo| photo.subject.plate() != Some(plate));
        if application.vehicle_in_use.as_ref() == Some(plate) {
            application.vehicle_in_use = None;
        }
        application.choose_vehicle();
    }

    /// Approves the name, vehicles and documents that the driver has submitted. With `version`,
    /// only if that is the current one.
    ///
    /// # Errors
    /// If the driver has not applied, or the version is another one.
    pub fn approve(&mut self, by: Option<OperatorId>, version: Option<i32>) -> Result<(), Refusal> {
        let application = self.application.as_mut().ok_or(Refusal::NotApplied)?;
        if version.is_some_and(|version| version != application.version) {
            return Err(Refusal::Changed);
        }
        application.state = State::Approved;
        application.decided_by = by;
        if let Some(name) = application.new_name.take() {
            application.name = name;
        }
        submitted::approve(&mut application.vehicles);
        submitted::approve(&mut application.documents);
        Ok(())
    }

    /// What a second import adds: a first vehicle, and documents of other kinds. `None` also if an
    /// operator has decided about the driver, or has something of theirs to approve.
    pub(crate) fn missing_since_import(&self, imported: &Changes) -> Option<Changes> {
        let known = self.application.as_ref()?;
        let is_as_imported = known.state == State::Approved
            && known.decided_by.is_none()
            && known.new_name.is_none()
            && known.vehicles.iter().all(|it| it.approved)
            && known.documents.iter().all(|it| it.approved);
        let mut missing = Changes {
            name: None,
            ..imported.clone()
        };
        if !known.vehicles.is_empty() {
            missing.vehicles.clear();
        }
        missing
            .documents
            .retain(|new| known.documents.iter().all(|it| it.item.kind != new.kind));
        (is_as_imported && !(missing.vehicles.is_empty() && missing.documents.is_empty()))
            .then_some(missing)
    }

    /// Suspends the driver, or rejects the application.
    ///
    /// # Errors
    /// If the driver has not applied.
    pub fn suspend(&mut self, by: OperatorId, reason: String) -> Result<(), Refusal> {
        let application = self.application.as_mut().ok_or(Refusal::NotApplied)?;
        application.state = State::Suspended { reason };
        application.decided_by = Some(by);
        Ok(())
    }
}

impl Application {
    fn submit(&mut self, changes: Changes) -> Result<(), Refusal> {
        if let Some(name) = changes.name {
            match self.state {
                State::Applied => self.name = name,
                State::Approved | State::Suspended { .. } => {
                    self.new_name = Some(name).filter(|name| *name != self.name);
                }
            }
        }
        for vehicle in changes.vehicles {
            submitted::submit(&mut self.vehicles, vehicle);
        }
        if self.vehicles.len() > VEHICLES_MAX {
            return Err(Refusal::TooManyVehicles);
        }
        for document in changes.documents {
            submitted::submit(&mut self.documents, document);
        }
        if self.documents.len() > DOCUMENTS_MAX {
            return Err(Refusal::TooManyDocuments);
        }
        if let Some(plate) = changes.vehicle_in_use {
            if self.vehicles.iter().all(|known| known.item.plate != plate) {
                return Err(Refusal::VehicleUnknown);
            }
            self.vehicle_in_use = Some(plate);
        }
        self.choose_vehicle();
        Ok(())
    }

    /// The plate of the vehicle in use, written as in its approved version. People write a plate in
    /// several ways, and other services look for this text among the vehicles.
    pub fn plate_in_use(&self) -> Option<&Plate> {
        let in_use = self.vehicle_in_use.as_ref()?;
        let plates = |approved| {
            self.vehicles
                .iter()
                .filter(move |known| known.approved == approved)
                .map(|known| &known.item.plate)
        };
        plates(true)
            .chain(plates(false))
            .find(|plate| *plate == in_use)
    }

    /// Chooses a vehicle if the driver uses none: an approved one, with which they can drive at
    /// once, or else the first.
    fn choose_vehicle(&mut self) {
        if self.vehicle_in_use.is_none() {
            let approved = self.vehicles.iter().find(|known| known.approved);
            let chosen = approved.or(self.vehicles.first());
            self.vehicle_in_use = chosen.map(|chosen| chosen.item.plate.clone());
        }
    }
}

#[cfg(test)]
pub(super) mod tests {
    use chrono::NaiveDate;
    use hexcab_types::FeatureSet;
    use uuid::Uuid;

    use super::*;

    pub fn name(first: &str) -> Name {
        Name {
            first: first.parse().unwrap(),
            last: None,
        }
    }

    pub fn vehicle(plate: &str, colour: &str) -> Vehicle {
        Vehicle {
            plate: plate.parse().unwrap(),
            make: "Toyota".parse().unwrap(),
            model: "Prius".parse().unwrap(),
            colour: colour.parse().unwrap(),
            seats: 4,
            products: vec!["standard".parse().unwrap()],
            features: FeatureSet::EMPTY,
        }
    }

    pub fn document(kind: &str, year: i32) -> Document {
        Document {
            kind: kind.parse().unwrap(),
            number: "7".parse().unwrap(),
            expires_on: NaiveDate::from_ymd_opt(year, 5, 30),
        }
    }

    pub fn signed_in() -> Driver {
        Driver {
            id: Uuid::from_u128(1).into(),
            phone: "+14155550100".parse().ok(),
            fleet: None,
            application: None,
        }
    }

    /// Ana with a white car and a licence, who waits for approval.
    pub fn applicant() -> Driver {
        let mut driver = signed_in();
        let changes = Changes {
            name: Some(name("Ana")),
            vehicles: vec![vehicle("7ABC123", "white")],
            documents: vec![document("driving_licence", 2027)],
            vehicle_in_use: None,
        };
        driver.submit(changes, Timestamp::UNIX_EPOCH).unwrap();
        driver
    }

    pub fn operator() -> OperatorId {
        Uuid::from_u128(9).into()
    }

    fn application(driver: &Driver) -> &Application {
        driver.application.as_ref().unwrap()
    }

    /// The colours of the vehicles, and whether they are approved.
    fn colours(driver: &Driver) -> Vec<(&str, bool)> {
        application(driver)
            .vehicles
            .iter()
            .map(|known| (known.item.colour.as_str(), known.approved))
            .collect()
    }

    #[test]
    fn an_application_begins_with_a_name() {
        let mut driver = signed_in();
        let without = driver.submit(Changes::default(), Timestamp::UNIX_EPOCH);
        assert_eq!(without, Err(Refusal::NameMissing));
        assert_eq!(driver.approve(None, None), Err(Refusal::NotApplied));
        let suspended = driver.suspend(operator(), "why".to_owned());
        assert_eq!(suspended, Err(Refusal::NotApplied));
        assert_eq!(application(&applicant()).state, State::Applied);
    }

    #[test]
    fn what_was_approved_stays_valid_until_its_successor_is_approved() {
        let mut driver = applicant();
        let submit = |driver: &mut Driver, colour: &str| {
            let changes = Changes {
                name: Some(name(colour)),
                vehicles: vec![vehicle("7abc-123", colour)],
                ..Changes::default()
            };
            driver.submit(changes, Timestamp::UNIX_EPOCH).unwrap();
        };
        submit(&mut driver, "red");
        assert_eq!(colours(&driver), [("red", false)]);
        driver.approve(Some(operator()), None).unwrap();
        submit(&mut driver, "blue");
        submit(&mut driver, "green");
        assert_eq!(colours(&driver), [("red", true), ("green", false)]);
        assert_eq!(application(&driver).name, name("red"));
        driver.approve(Some(operator()), None).unwrap();
        assert_eq!(colours(&driver), [("green", true)]);
        assert_eq!(application(&driver).name, name("green"));
        assert_eq!(application(&driver).new_name, None);
    }

    #[test]
    fn submitting_what_is_approved_withdraws_the_change() {
        let mut driver = applicant();
        driver.approve(None, None).unwrap();
        for colour in ["blue", "white"] {
            let changes = Changes {
                vehicles: vec![vehicle("7ABC123", colour)],
                ..Changes::default()
            };
            driver.submit(changes, Timestamp::UNIX_EPOCH).unwrap();
        }
        assert_eq!(colours(&driver), [("white", true)]);
    }

    #[test]
    fn an_operator_approves_only_the_version_that_they_have_checked() {
        let mut driver = applicant();
        assert_eq!(driver.approve(None, Some(7)), Err(Refusal::Changed));
        assert_eq!(application(&driver).state, State::Applied);
        assert_eq!(driver.approve(None, Some(0)), Ok(()));
    }

    #[test]
    fn a_driver_uses_one_of_their_vehicles() {
        let mut driver = applicant();
        let mut use_vehicle = |plate: &str, vehicles| {
            let changes = Changes {
                vehicles,
                vehicle_in_use: Some(plate.parse().unwrap()),
                ..Changes::default()
            };
            let done = driver.submit(changes, Timestamp::UNIX_EPOCH);
            (done, application(&driver).vehicle_in_use.clone())
        };
        let plate = |text: &str| text.parse::<Plate>().ok();
        assert_eq!(
            use_vehicle("8XYZ999", vec![]),
            (Err(Refusal::VehicleUnknown), plate("7ABC123"))
        );
        assert_eq!(
            use_vehicle("8XYZ999", vec![vehicle("8XYZ999", "red")]),
            (Ok(()), plate("8XYZ999"))
        );
        driver.remove_vehicle(&plate("8XYZ999").unwrap());
        assert_eq!(application(&driver).vehicle_in_use, plate("7ABC123"));
        driver.remove_vehicle(&plate("7ABC123").unwrap());
        assert_eq!(application(&driver).vehicle_in_use, None);
    }

    #[test]
    fn a_driver_who_removes_their_vehicle_continues_with_an_approved_one() {
        let mut driver = applicant();
        let mut submit = |plate: &str, is_approved| {
            let changes = Changes {
                vehicles: vec![vehicle(plate, "red")],
                ..Changes::default()
            };
            driver.submit(changes, Timestamp::UNIX_EPOCH).unwrap();
            if is_approved {
                driver.approve(None, None).unwrap();
            }
        };
        submit("8XYZ999", true);
        submit("1NEW111", false);
        // The database returns them in the order of their plates.
        let known = driver.application.as_mut().unwrap();
        known.vehicles.rotate_right(1);
        driver.remove_vehicle(&"7ABC123".parse().unwrap());
        let in_use = application(&driver).vehicle_in_use.as_ref();
        assert_eq!(in_use, "8XYZ999".parse().ok().as_ref());
    }

    #[test]
    fn the_plate_in_use_is_written_as_that_of_the_approved_vehicle() {
        let mut driver = applicant();
        let written = |driver: &Driver| application(driver).plate_in_use().unwrap().to_string();
        let mut all = vec![written(&driver)];
        let changes = Changes {
            vehicles: vec![vehicle("7-ABC 123", "red")],
            ..Changes::default()
        };
        driver.approve(None, None).unwrap();
        driver.submit(changes, Timestamp::UNIX_EPOCH).unwrap();
        all.push(written(&driver));
        driver.approve(None, None).unwrap();
        all.push(written(&driver));
        assert_eq!(all, ["7ABC123", "7ABC123", "7-ABC 123"]);
    }

    #[test]
    fn the_number_of_vehicles_and_documents_is_limited() {
        let submit = |vehicles, documents| {
            let changes = Changes {
                vehicles: (0..vehicles)
                    .map(|number| vehicle(&format!("CAB{number}"), "red"))
                    .collect(),
                documents: (0..documents)
                    .map(|number| document(&format!("kind_{number}"), 2027))
                    .collect(),
                ..Changes::default()
            };
            applicant().submit(changes, Timestamp::UNIX_EPOCH)
        };
        assert_eq!(submit(9, 39), Ok(()));
        assert_eq!(submit(10, 0), Err(Refusal::TooManyVehicles));
        assert_eq!(submit(0, 40), Err(Refusal::TooManyDocuments));
    }
}
