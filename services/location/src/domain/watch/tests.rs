//! A watch reports every driver in its area, once per scan, and every driver who leaves.

use hexcab_types::{FeatureSet, Point, ProductId};
use proptest::prelude::*;
use uuid::Uuid;

use super::*;
use crate::domain::{DRIVER_CELL_RESOLUTION, FeaturesNumber, ProductNumber, Status};

fn at(ms: i64) -> Timestamp {
    Timestamp::from_timestamp_millis(1_200_000_000_000 + ms).unwrap()
}

fn driver(number: u8) -> DriverId {
    DriverId::from(Uuid::from_u128(u128::from(number) + 1))
}

fn position(number: u8, place: i32, ms: i64) -> Position {
    Position {
        driver: driver(number),
        point: Point::from_e7(377_700_000 + place * 4_000, -1_224_200_000).unwrap(),
        recorded_ms: at(ms).timestamp_millis(),
        status: Status::Available,
        product: ProductNumber(0),
        features: FeaturesNumber::NONE,
        heading_deg: 0,
        moving: false,
        inaccurate: false,
    }
}

fn index() -> (FleetIndex, CityNumber) {
    let index = FleetIndex::new([("sf".to_owned(), vec![ProductId::new("standard").unwrap()])]);
    let (city, _) = index.cities().next().unwrap();
    (index, city)
}

fn scan(watch: &mut Watch, index: &FleetIndex, ms: i64) -> Changes {
    let mut scan = watch.scan(index, at(ms));
    while scan.step() {}
    let mut changes = scan.changes();
    changes.drivers.sort_by_key(|position| position.driver);
    changes.left.sort();
    changes
}

fn changes(drivers: &[Position], left: &[DriverId]) -> Changes {
    Changes {
        drivers: drivers.to_vec(),
        left: left.to_vec(),
    }
}

#[test]
fn a_watch_with_needs_reports_only_suitable_drivers() {
    let (index, city) = index();
    let cell = position(1, 0, 0).point.cell(8).unwrap();
    let acme = FeatureSet::parse(["fleet:acme"]).unwrap();
    let mut watch = Watch::new(city, vec![cell], 60_000, acme.clone());
    index.report(city, position(1, 0, 0), at(0));
    assert_eq!(scan(&mut watch, &index, 0), changes(&[], &[]));
    // The set of features is new, so the watch must find it after it has begun.
    let own = Position {
        features: index.features().number(&acme),
        ..position(2, 0, 1_000)
    };
    index.report(city, own, at(1_000));
    assert_eq!(scan(&mut watch, &index, 1_000), changes(&[own], &[]));
    index.report(city, position(2, 0, 2_000), at(2_000));
    let left = scan(&mut watch, &index, 2_000);
    assert_eq!(
        left,
        changes(&[], &[driver(2)]),
        "the driver left the fleet"
    );
}

#[test]
fn a_watch_reports_drivers_who_enter_move_and_leave() {
    let (index, city) = index();
    let cell = position(1, 0, 0).point.cell(8).unwrap();
    let mut watch = Watch::new(city, vec![cell], 60_000, FeatureSet::EMPTY);
    for (number, place) in [(1, 0), (2, 1), (3, 2_000)] {
        index.report(city, position(number, place, 0), at(0));
    }
    assert_eq!(
        scan(&mut watch, &index, 0),
        changes(&[position(1, 0, 0), position(2, 1, 0)], &[])
    );
    assert!(
        scan(&mut watch, &index, 1_000).is_empty(),
        "nothing changed, so nothing is reported"
    );
    for ms in [1_000, 1_500, 2_000] {
        index.report(city, position(1, 1, ms), at(ms));
    }
    index.report(city, position(2, 2_000, 2_000), at(2_000));
    assert_eq!(
        scan(&mut watch, &index, 2_000),
        changes(&[position(1, 1, 2_000)], &[driver(2)])
    );
    assert_eq!(scan(&mut watch, &index, 62_000), Changes::default());
    assert_eq!(
        scan(&mut watch, &index, 62_001),
        changes(&[], &[driver(1)]),
        "driver 1 has been silent for too long"
    );
    assert!(scan(&mut watch, &index, 63_000).is_empty());
}

proptest! {
    /// Applying all reported changes gives the drivers who are in the area.
    #[test]
    fn the_reported_changes_add_up_to_the_current_drivers(
        moves in proptest::collection::vec((0..30_u8, 0..40_i32, any::<bool>()), 1..300), resolution in 6..=DRIVER_CELL_RESOLUTION,
    ) {
        let (index, city) = index();
        let center = position(0, 20, 0).point;
        let cells: Vec<Cell> = center.cell(resolution).unwrap().disk(1).collect();
        let mut watch = Watch::new(city, cells.clone(), 60_000, FeatureSet::EMPTY);
        let mut newest: HashMap<DriverId, Position> = HashMap::new();
        let mut view: HashMap<DriverId, Position> = HashMap::new();
        for (step, (number, place, look)) in (1..).zip(moves) {
            let position = position(number, place, step);
            index.report(city, position, at(step));
            newest.insert(position.driver, position);
            if look {
                let changes = scan(&mut watch, &index, step);
                for left in &changes.left {
                    prop_assert!(view.remove(left).is_some(), "a driver left who was never reported");
                }
                for position in changes.drivers {
                    prop_assert_ne!(view.insert(position.driver, position), Some(position), "a position was reported twice");
                }
                let expected: HashMap<DriverId, Position> = newest
                    .iter()
                    .filter(|(_, position)| {
                        let cell = position.point.cell(DRIVER_CELL_RESOLUTION).unwrap();
                        cells.contains(&cell.parent(resolution).unwrap())
                    })
                    .map(|(driver, position)| (*driver, *position))
                    .collect();
                prop_assert_eq!(&view, &expected);
            }
        }
    }
}
