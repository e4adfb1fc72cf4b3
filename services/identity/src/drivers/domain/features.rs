//! What a driver offers to riders. Dispatch gives a trip with needs only to drivers who have all of
//! them as features.

use hexcab_types::{Feature, FeatureSet};

use super::{driver::Driver, vehicle::Vehicle};

/// The feature of vehicles into which a wheelchair fits.
pub const WHEELCHAIR: &str = "wheelchair";

/// The approved version of the vehicle in use.
pub(crate) fn vehicle_in_use(driver: &Driver) -> Option<&Vehicle> {
    let application = driver.application.as_ref()?;
    let in_use = application.vehicle_in_use.as_ref();
    application
        .vehicles
        .iter()
        .find(|known| known.approved && Some(&known.item.plate) == in_use)
        .map(|known| &known.item)
}

/// The features of the approved vehicle in use, and the partner fleet of the driver, such as
/// `fleet:acme`.
pub fn features(driver: &Driver) -> FeatureSet {
    let of_vehicle = vehicle_in_use(driver).map(|vehicle| vehicle.features.clone());
    let mut features = of_vehicle.unwrap_or_default();
    let fleet = driver
        .fleet
        .as_ref()
        .map(|fleet| Feature::new(format!("fleet:{}", fleet.as_str())));
    if let Some(Ok(fleet)) = fleet {
        features.insert(fleet);
    }
    features
}

#[cfg(test)]
mod tests {
    use hexcab_types::Timestamp;

    use super::{
        super::driver::{
            Changes,
            tests::{applicant, vehicle},
        },
        *,
    };

    #[test]
    fn only_the_approved_vehicle_in_use_and_the_fleet_count() {
        let mut driver = applicant();
        let submit = |driver: &mut Driver, plate: &str, offers: &str| {
            let mut vehicle = vehicle(plate, "white");
            vehicle.features = FeatureSet::parse([offers]).unwrap();
            let changes = Changes {
                vehicles: vec![vehicle],
                ..Changes::default()
            };
            driver.submit(changes, Timestamp::UNIX_EPOCH).unwrap();
        };
        submit(&mut driver, "7ABC123", "pets");
        assert!(features(&driver).is_empty(), "nobody has approved it");
        driver.approve(None, None).unwrap();
        assert_eq!(features(&driver).names(), ["pets"]);
        submit(&mut driver, "7ABC123", WHEELCHAIR);
        submit(&mut driver, "8XYZ999", "child_seat");
        assert_eq!(features(&driver).names(), ["pets"]);
        driver.fleet = Some("acme".parse().unwrap());
        assert_eq!(features(&driver).names(), ["fleet:acme", "pets"]);
    }
}
