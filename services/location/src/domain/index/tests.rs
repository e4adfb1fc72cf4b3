//! Updates, removals and counts: every driver is in exactly one place.

use hexcab_types::{Cell, Point};
use uuid::Uuid;

use super::*;
use crate::domain::{FeaturesNumber, ProductNumber, Status};

fn now() -> Timestamp {
    Timestamp::from_timestamp(1_200_000_000, 0).unwrap()
}

fn driver(number: u128) -> DriverId {
    DriverId::from(Uuid::from_u128(number))
}

fn position(number: u128, lat: f64, age_ms: i64) -> Position {
    Position {
        driver: driver(number),
        point: Point::from_degrees(lat, -122.42).unwrap(),
        recorded_ms: now().timestamp_millis() - age_ms,
        status: Status::Available,
        product: ProductNumber(0),
        features: FeaturesNumber::NONE,
        heading_deg: 0,
        moving: false,
        inaccurate: false,
    }
}

fn index() -> FleetIndex {
    FleetIndex::new(
        ["sf", "nyc"].map(|id| (id.to_owned(), vec![ProductId::new("standard").unwrap()])),
    )
}

const SF: CityNumber = CityNumber(0);
const NYC: CityNumber = CityNumber(1);

/// All positions in the tiles of a city, which are those that a search can find.
fn indexed(index: &FleetIndex, city: CityNumber) -> Vec<Position> {
    let center = Point::from_degrees(38.0, -122.42).unwrap();
    let area = grid::Area::around(center, 0.1);
    let mut slots = Vec::new();
    index
        .indexed_city(city)
        .blocks()
        .for_each_in(&area, |block| {
            block.for_each_tile(block.occupied_in(&area), |key, tile| {
                tile.read(key, &area, None, &mut slots);
            });
        });
    let mut all: Vec<Position> = slots
        .iter()
        .filter_map(|slot| index.records.get(*slot).read())
        .map(|(of, position)| {
            assert_eq!(of, city, "the driver is in a tile of another city");
            position
        })
        .collect();
    all.sort_by_key(|position| position.driver);
    all
}

fn evict(index: &FleetIndex, now: Timestamp) -> usize {
    (0..SHARDS)
        .map(|shard| index.evict_silent(shard, now))
        .sum()
}

fn counted(index: &FleetIndex, city: CityNumber) -> Vec<(Cell, u32)> {
    let mut counter = index.supply_counter(city, 15_000, now());
    while counter.step() {}
    counter.counts()
}

#[test]
fn the_newest_position_wins_in_any_order() {
    let index = index();
    assert_eq!(
        index.report(SF, position(1, 37.77, 2_000), now()),
        UpdateOutcome::Accepted
    );
    assert_eq!(
        index.report(SF, position(1, 37.78, 1_000), now()),
        UpdateOutcome::Accepted
    );
    assert_eq!(
        index.report(SF, position(1, 37.79, 3_000), now()),
        UpdateOutcome::Stale,
        "late"
    );
    assert_eq!(
        index.report(SF, position(1, 37.80, 1_000), now()),
        UpdateOutcome::Stale,
        "a duplicate has the same time"
    );
    assert_eq!(indexed(&index, SF), [position(1, 37.78, 1_000)]);
    assert_eq!(
        index.newest_position(driver(1), now()),
        Some((SF, position(1, 37.78, 1_000)))
    );
}

#[test]
fn a_driver_who_moves_leaves_the_old_tile() {
    let index = index();
    for (step, lat) in [37.70, 37.72, 37.72, 37.71, 37.70].into_iter().enumerate() {
        index.report(SF, position(1, lat, 9_000 - step as i64), now());
        assert_eq!(indexed(&index, SF).len(), 1, "step {step}");
    }
}

#[test]
fn a_driver_who_changes_the_city_leaves_the_old_city() {
    let index = index();
    index.report(SF, position(1, 37.77, 2_000), now());
    index.report(NYC, position(1, 40.75, 1_000), now());
    assert!(indexed(&index, SF).is_empty());
    assert_eq!(indexed(&index, NYC).len(), 1);
    assert_eq!(index.len(), 1);
}

#[test]
fn a_driver_who_is_silent_for_180_seconds_is_removed() {
    let index = index();
    index.report(SF, position(1, 37.77, 100_000), now());
    index.report(SF, position(2, 37.77, 0), now());
    let later = now() + chrono::TimeDelta::seconds(80);
    assert_eq!(evict(&index, later), 0);
    assert!(index.newest_position(driver(1), later).is_some());
    let later = later + chrono::TimeDelta::milliseconds(1);
    assert!(
        index.newest_position(driver(1), later).is_none(),
        "silent drivers are hidden before they are removed"
    );
    assert_eq!(evict(&index, later), 1);
    assert_eq!(indexed(&index, SF), [position(2, 37.77, 0)]);
    assert_eq!(
        index.report(SF, position(3, 37.77, 180_001), now()),
        UpdateOutcome::Stale,
        "it is older than 180 s"
    );
}

#[test]
fn only_available_drivers_with_a_recent_position_are_counted() {
    let index = index();
    for number in 1..=3 {
        index.report(SF, position(number, 37.77, 0), now());
    }
    index.report(
        SF,
        Position {
            status: Status::OnTrip,
            ..position(4, 37.77, 0)
        },
        now(),
    );
    index.report(SF, position(5, 37.77, 15_001), now());
    let counts = counted(&index, SF);
    assert_eq!(counts.len(), 1);
    assert_eq!((counts[0].0.resolution(), counts[0].1), (8, 3));
    assert!(counted(&index, NYC).is_empty());
}

/// Four threads report all drivers at different places and times, while silent drivers are removed.
#[test]
fn concurrent_updates_keep_every_driver_in_one_place() {
    const DRIVERS: u128 = 100;
    const STEPS: i64 = 400;
    let index = index();
    std::thread::scope(|scope| {
        for thread in 0..4_i64 {
            let index = &index;
            scope.spawn(move || {
                for step in 0..STEPS {
                    for number in 1..=DRIVERS {
                        let at = 4 * step + (thread + number as i64) % 4;
                        let lat = 37.70 + (at % 50) as f64 * 0.002;
                        index.report(SF, position(number, lat, 100_000 - at), now());
                    }
                    if step % 100 == 0 {
                        evict(index, now());
                    }
                }
            });
        }
    });
    let mut found = indexed(&index, SF);
    found.sort_by_key(|position| position.driver);
    let newest = 4 * (STEPS - 1) + 3;
    let expected: Vec<Position> = (1..=DRIVERS)
        .map(|number| {
            position(
                number,
                37.70 + (newest % 50) as f64 * 0.002,
                100_000 - newest,
            )
        })
        .collect();
    assert_eq!(found, expected);
    assert_eq!(index.len(), DRIVERS as usize);
}

#[test]
fn a_batch_has_the_same_result_as_single_updates() {
    let one = index();
    let whole = index();
    let mut batch = ingest::PositionBatch::default();
    let mut expected = ingest::BatchOutcome::default();
    for step in 0..3_000_u32 {
        // A mix of duplicates, late positions, new drivers and long moves.
        let number = u128::from(step * 7 % 400) + 1;
        let lat = 37.0 + f64::from(step * 13 % 97) * 0.01;
        let position = position(number, lat, i64::from(step * 31 % 500) * 400);
        batch.push(step, position);
        match one.report(SF, position, now()) {
            UpdateOutcome::Accepted => expected.accepted += 1,
            UpdateOutcome::Stale => expected.stale += 1,
            UpdateOutcome::OtherPhone | UpdateOutcome::Full => panic!("{step}"),
        }
    }
    assert_eq!(whole.ingest(SF, &mut batch, now()), expected);
    assert_eq!(indexed(&whole, SF), indexed(&one, SF));
    assert!(
        expected.stale > 500 && expected.accepted > 500,
        "{expected:?}"
    );
}

#[test]
fn each_changed_driver_is_returned_once_per_change() {
    let index = index();
    let changed = |index: &FleetIndex| {
        let mut all = Vec::new();
        for shard in 0..SHARDS {
            index.take_changes(shard, |city, position| all.push((city.0, *position)));
        }
        all.sort_by_key(|(_, position)| position.driver);
        all
    };
    for age_ms in [3_000, 2_000, 1_000] {
        index.report(SF, position(1, 37.77, age_ms), now());
    }
    index.report(NYC, position(2, 40.7, 500), now());
    assert_eq!(
        changed(&index),
        [(0, position(1, 37.77, 1_000)), (1, position(2, 40.7, 500))]
    );
    assert_eq!(changed(&index), []);
    index.report(SF, position(1, 37.77, 1_500), now());
    assert_eq!(changed(&index), [], "a late ping changes nothing");
    index.report(SF, position(1, 37.77, 900), now());
    index.report(SF, position(3, 37.77, 900), now());
    let later = now() + chrono::TimeDelta::milliseconds(180_000);
    index.report(SF, position(1, 37.77, -100), later);
    evict(&index, later);
    assert_eq!(
        changed(&index),
        [(0, position(1, 37.77, -100))],
        "driver 3 was removed in the meantime"
    );
}

#[test]
fn records_of_removed_drivers_are_reused() {
    let index = index();
    for round in 0..50_u128 {
        let later = now() + chrono::TimeDelta::seconds(200 * round as i64);
        for number in 0..100 {
            let position = Position {
                recorded_ms: later.timestamp_millis(),
                ..position(round * 100 + number + 1, 37.77, 0)
            };
            assert_eq!(index.report(SF, position, later), UpdateOutcome::Accepted);
        }
        assert_eq!(evict(&index, later), if round == 0 { 0 } else { 100 });
        assert_eq!((index.len(), indexed(&index, SF).len()), (100, 100));
    }
    let allocated = index.allocated.load(Ordering::Relaxed);
    assert!(
        allocated <= SLOTS_PER_ALLOCATION * SHARDS as u32 * 2,
        "{allocated}"
    );
}

/// Other threads read all records below `allocated`, so the last of them must exist by then.
#[test]
fn records_are_allocated_before_they_are_counted() {
    let index = index();
    std::thread::scope(|scope| {
        let making = scope.spawn(|| {
            let mut shard = Shard::default();
            for _ in 0..500_000 {
                index.new_slot(&mut shard).unwrap();
            }
        });
        while !making.is_finished() {
            if let Some(last) = index.allocated.load(Ordering::Acquire).checked_sub(1) {
                assert_eq!(index.records.get(Slot(last)).read(), None);
            }
        }
    });
    assert!(index.allocated.load(Ordering::Acquire) >= 500_000);
}

#[test]
fn positions_from_the_store_are_not_saved_again() {
    let index = index();
    let changes = || {
        let mut all = Vec::new();
        (0..SHARDS).for_each(|shard| {
            index.take_changes(shard, |_, position| all.push(position.recorded_ms));
        });
        all
    };
    let take = |source, age_ms| {
        let mut batch = ingest::PositionBatch::default();
        let on_trip = Status::OnTrip;
        let position = Position {
            status: on_trip,
            ..position(1, 37.77, age_ms)
        };
        batch.push(0, position);
        index.ingest_from(source, SF, &mut batch, now()).accepted
    };
    assert_eq!(take(ingest::Source::Store, 5_000), 1);
    assert!(index.newest_position(driver(1), now()).is_some());
    assert!(changes().is_empty());
    // The newest position counts, whether it comes from a ping or from the store.
    assert_eq!(take(ingest::Source::Ping, 6_000), 0);
    assert_eq!(take(ingest::Source::Ping, 4_000), 1);
    assert_eq!(take(ingest::Source::Store, 3_000), 1);
    // The driver sent a ping after the last flush, so the newest position is saved, although it
    // came from the store.
    let newest_ms = now().timestamp_millis() - 3_000;
    assert_eq!(changes(), [newest_ms]);
}

#[test]
fn a_track_is_whole_when_the_pings_move_between_replicas() {
    use ingest::Source::{Ping, Store};
    let index = index();
    let ride = [
        (Store, Status::Available, 37.770, 20_000),
        (Store, Status::OnTrip, 37.770, 16_000),
        (Store, Status::OnTrip, 37.771, 12_000),
        (Ping, Status::OnTrip, 37.772, 8_000),
        // The replica reads its own position again.
        (Store, Status::OnTrip, 37.772, 8_000),
        (Store, Status::OnTrip, 37.773, 4_000),
    ];
    for (source, status, lat, age_ms) in ride {
        let mut batch = ingest::PositionBatch::default();
        let position = Position {
            status,
            ..position(1, lat, age_ms)
        };
        batch.push(0, position);
        index.ingest_from(source, SF, &mut batch, now());
    }
    let legs = index
        .track_history(driver(1), Vec::new())
        .into_latest_track(now().timestamp_millis())
        .unwrap()
        .into_legs();
    assert_eq!(legs.len(), 1);
    assert_eq!(legs[0].end_ms - legs[0].start_ms, 12_000);
    assert!((330.0..337.0).contains(&legs[0].distance_m), "{legs:?}");
}

#[test]
fn a_driver_whose_position_was_not_saved_is_returned_again_once() {
    let index = index();
    index.report(SF, position(1, 37.77, 5_000), now());
    let changes = || {
        let mut all = Vec::new();
        (0..SHARDS).for_each(|shard| {
            index.take_changes(shard, |_, position| all.push(position.driver));
        });
        all
    };
    assert_eq!(changes(), [driver(1)]);
    index.mark_unsaved(driver(1));
    index.mark_unsaved(driver(1));
    index.report(SF, position(1, 37.77, 4_000), now());
    assert_eq!(changes(), [driver(1)]);
    index.mark_unsaved(driver(2));
    assert!(changes().is_empty());
}

#[test]
fn a_second_phone_is_detected_by_an_impossible_distance_during_a_trip() {
    let on_trip = |lat, age_ms| Position {
        status: Status::OnTrip,
        ..position(1, lat, age_ms)
    };
    // 0.1 degrees are 11 km.
    for (before, after, outcome) in [
        (
            on_trip(37.7, 9_000),
            position(1, 37.8, 1_000),
            UpdateOutcome::OtherPhone,
        ),
        (
            on_trip(37.7, 9_000),
            position(1, 37.704, 8_000),
            UpdateOutcome::Accepted,
        ),
        (
            on_trip(37.7, 9_000),
            on_trip(37.8, 1_000),
            UpdateOutcome::Accepted,
        ),
        (
            position(1, 37.7, 9_000),
            position(1, 37.8, 1_000),
            UpdateOutcome::Accepted,
        ),
        (
            position(1, 37.7, 9_000),
            on_trip(37.8, 1_000),
            UpdateOutcome::Accepted,
        ),
        // After 170 seconds the driver may have reached the other place.
        (
            on_trip(37.7, 170_000),
            position(1, 37.76, 0),
            UpdateOutcome::Accepted,
        ),
    ] {
        let index = index();
        assert_eq!(index.report(SF, before, now()), UpdateOutcome::Accepted);
        assert_eq!(
            index.report(SF, after, now()),
            outcome,
            "{before:?} {after:?}"
        );
    }
}

#[test]
fn a_driver_who_goes_offline_counts_as_recent_for_three_minutes() {
    let index = index();
    let mut last_available = supply_counter::LastAvailable::default();
    let mut count_after = |seconds| {
        let at = now() + chrono::TimeDelta::seconds(seconds);
        let mut counter = index
            .supply_counter(SF, 15_000, at)
            .remembering(&mut last_available, at);
        while counter.step() {}
        [counter.recent_counts(), counter.counts()]
            .map(|counts| counts.iter().map(|(_, count)| count).sum::<u32>())
    };
    for number in 1..=3 {
        index.report(SF, position(number, 37.77, 1_000), now());
    }
    assert_eq!(count_after(0), [0, 3]);
    // The third driver falls silent.
    for (number, status) in [(1, Status::Offline), (2, Status::EnRoute)] {
        let changed = Position {
            status,
            ..position(number, 37.77, 0)
        };
        index.report(SF, changed, now());
    }
    assert_eq!([5, 170, 181].map(count_after), [[1, 1], [2, 0], [0, 0]]);
}
