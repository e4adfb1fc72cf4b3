//! Tests of the repositioning plan in a city with three zones in a line.

use chrono::NaiveDate;
use hexcab_cities::{Forecast, Zone};
use hexcab_matching::reposition::{FlowOptions, reposition};
use uuid::Uuid;

use super::*;

fn now() -> Timestamp {
    Timestamp::from_timestamp(1_212_192_000, 0).unwrap()
}

fn driver(n: u128) -> DriverId {
    Uuid::from_u128(n).into()
}

/// The waiting point of a zone. The zones are 2 km apart, from south to north.
fn spot(zone: u32) -> Point {
    Point::from_degrees(37.75 + f64::from(zone) * 0.018, -122.41).unwrap()
}

fn zone_map() -> ZoneMap {
    let zones = (0..3).map(|zone| Zone {
        cell: spot(zone).cell(9).unwrap(),
        at: spot(zone),
    });
    let day = NaiveDate::from_ymd_opt(2008, 5, 20).unwrap();
    let city = "sf".parse().unwrap();
    ZoneMap::new(Forecast::new(
        city,
        String::new(),
        vec![day],
        zones.collect(),
    ))
}

/// Creates a plan for these idle drivers, busy drivers and rides. One request is expected in the
/// last zone within twenty minutes.
fn planned(
    idle: &[(u128, u32, RepositionStatus)],
    busy: &[u128],
    rides: &[Ride],
) -> SuggestionPlan {
    let seconds = (0..9).map(|at| (at / 3_usize).abs_diff(at % 3) as f32 * 240.0);
    let travel = Travel::new(3, seconds.collect()).unwrap();
    let policy = reposition("flow", FlowOptions::default()).unwrap();
    let busy = busy.iter().map(|n| driver(*n)).collect();
    let idle = idle
        .iter()
        .map(|(n, zone, reposition_status)| (driver(*n), (spot(*zone), *reposition_status)));
    let input = PlanInput {
        policy: policy.as_ref(),
        zone_map: &zone_map(),
        travel: &travel,
        rates: &[0.0, 0.0, 1.0 / 1_200.0],
        idle: idle.collect(),
        busy: &busy,
        rides,
        boarding: TimeDelta::seconds(60),
    };
    plan(&input, now())
}

fn told(moves: &SuggestionPlan) -> Vec<(DriverId, u32)> {
    moves
        .drafts
        .iter()
        .map(|draft| (draft.driver, draft.zone))
        .collect()
}

#[test]
fn an_idle_driver_gets_a_suggestion_to_the_zone_with_expected_requests() {
    let moves = planned(&[(1, 0, RepositionStatus::Open)], &[], &[]);
    assert_eq!(told(&moves), [(driver(1), 2)]);
    let draft = &moves.drafts[0];
    assert_eq!((draft.from, draft.there.at), (spot(0), spot(2)));
    assert_eq!((draft.there.cabs, draft.there.drive_s), (0, 480.0));
    assert!((draft.there.expected - 1.0).abs() < 1e-5 && draft.here.expected == 0.0);
    assert!(draft.there.worth > draft.here.worth);
    assert!(
        (draft.there.chance - 0.632).abs() < 0.01,
        "{:?}",
        draft.there
    );
    let others: Vec<Point> = draft.others.iter().map(|place| place.at).collect();
    assert_eq!(others.len(), 2, "{others:?}");
}

#[test]
fn drivers_who_are_busy_or_have_not_replied_get_no_suggestion() {
    assert_eq!(
        told(&planned(&[(1, 0, RepositionStatus::Open)], &[1], &[])),
        []
    );
    for reposition_status in [RepositionStatus::Stays, RepositionStatus::AssumedBound(1)] {
        assert_eq!(told(&planned(&[(1, 0, reposition_status)], &[], &[])), []);
    }
}

#[test]
fn a_driver_who_follows_a_suggestion_gets_only_a_better_one() {
    assert_eq!(
        told(&planned(&[(1, 0, RepositionStatus::Bound(2))], &[], &[])),
        []
    );
    let moves = planned(&[(1, 0, RepositionStatus::Bound(1))], &[], &[]);
    assert_eq!(told(&moves), [(driver(1), 2)]);
}

#[test]
fn a_driver_assumed_to_follow_counts_in_the_destination_zone() {
    let idle = |reposition_status| [(1, 0, reposition_status), (2, 1, RepositionStatus::Open)];
    assert_eq!(
        told(&planned(&idle(RepositionStatus::Stays), &[], &[])),
        [(driver(2), 2)]
    );
    let both = planned(&idle(RepositionStatus::AssumedBound(2)), &[], &[]);
    assert_eq!(
        told(&both),
        [(driver(2), 2)],
        "a second request is likely enough"
    );
    let three = [
        (1, 0, RepositionStatus::AssumedBound(2)),
        (2, 0, RepositionStatus::AssumedBound(2)),
        (3, 1, RepositionStatus::Open),
    ];
    assert_eq!(
        told(&planned(&three, &[], &[])),
        [],
        "a third request is not likely enough"
    );
}

#[test]
fn drivers_who_become_free_in_a_zone_replace_a_suggestion() {
    let ride = |n, phase, in_s| Ride {
        driver: driver(n),
        end: Some(spot(2)),
        free_at: now() + TimeDelta::seconds(in_s),
        phase,
    };
    let idle = [(1, 0, RepositionStatus::Open)];
    let soon = [ride(8, Phase::Riding, 60), ride(9, Phase::Riding, -100)];
    assert_eq!(told(&planned(&idle, &[8, 9], &soon)), []);
    let late = [ride(8, Phase::Riding, 700), ride(9, Phase::Waiting, 545)];
    assert_eq!(told(&planned(&idle, &[8, 9], &late)), [(driver(1), 2)]);
    let nowhere = soon.map(|ride| Ride { end: None, ..ride });
    assert_eq!(told(&planned(&idle, &[8, 9], &nowhere)), [(driver(1), 2)]);
}

#[test]
fn the_cost_of_a_zone_is_the_drive_to_the_expected_requests() {
    let costs = planned(&[], &[], &[]).place_cost_s;
    for (cost, seconds) in costs.iter().zip([480.0, 240.0, 0.0]) {
        assert!((cost - seconds).abs() < 1.0, "{costs:?}");
    }
}
