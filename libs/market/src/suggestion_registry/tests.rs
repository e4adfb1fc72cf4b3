//! Tests of all events in the life of a suggestion.

use hexcab_cities::{City, RepositionRules};
use hexcab_types::BasisPoints;
use uuid::Uuid;

use super::*;
use crate::suggestion::ZoneEstimate;

fn at(seconds: i64) -> Timestamp {
    Timestamp::from_timestamp(1_212_192_000 + seconds, 0).unwrap()
}

fn driver(n: u128) -> DriverId {
    Uuid::from_u128(n).into()
}

fn id(n: u128) -> SuggestionId {
    Uuid::from_u128(n).into()
}

fn request(n: u128) -> RequestId {
    Uuid::from_u128(n).into()
}

/// A point north of Union Square, in steps of 100 metres.
fn place(steps: f64) -> Point {
    Point::from_degrees(37.7879 + steps * 0.0009, -122.4075).unwrap()
}

fn rules() -> RepositionRules {
    let rules = City::built_in("sf").unwrap().reposition.unwrap();
    RepositionRules {
        answer_s: 120,
        dismissed_rest_s: 900,
        assumed_follow: BasisPoints(6_000),
        measured_from: 4,
        ..rules
    }
}

/// Suggestion `n` to driver 1: two kilometres north, a drive of five minutes.
fn suggestion(n: u128, made_at: Timestamp) -> Suggestion {
    let zone = |steps, drive_s| ZoneEstimate {
        cell: place(steps).cell(9).unwrap(),
        at: place(steps),
        expected: 3.0,
        cabs: 1,
        chance: 0.8,
        drive_s,
        worth: 0.7,
    };
    Suggestion {
        id: id(n),
        driver: driver(1),
        made_at,
        expires_at: made_at + TimeDelta::seconds(120),
        from: place(0.0),
        zone: 7,
        horizon_s: 1_200.0,
        here: zone(0.0, 0.0),
        there: zone(20.0, 300.0),
        others: Vec::new(),
        policy: "flow",
        policy_version: 1,
        assumed: false,
    }
}

fn registry() -> SuggestionRegistry {
    let mut registry = SuggestionRegistry::new(rules());
    assert!(registry.add(suggestion(1, at(0))));
    registry
}

fn outcome(registry: &SuggestionRegistry, n: u128) -> Option<(SuggestionOutcome, bool)> {
    let record = registry.record(id(n))?;
    record
        .ended
        .map(|(outcome, _)| (outcome, record.followed_at.is_some()))
}

#[test]
fn a_driver_has_one_suggestion_at_a_time() {
    let mut registry = registry();
    assert!(
        !registry.add(suggestion(2, at(10))),
        "the driver has not replied to the first one"
    );
    assert_eq!(registry.open(), 1);
    assert_eq!(
        registry.reposition_status(driver(1), at(10)),
        RepositionStatus::Stays
    );
    assert_eq!(
        registry.reposition_status(driver(2), at(10)),
        RepositionStatus::Open
    );
}

#[test]
fn a_driver_without_a_reply_may_be_assumed_to_follow() {
    let mut registry = SuggestionRegistry::new(rules());
    registry.add(Suggestion {
        assumed: true,
        ..suggestion(1, at(0))
    });
    assert_eq!(
        registry.reposition_status(driver(1), at(1)),
        RepositionStatus::AssumedBound(7)
    );
    assert!(!registry.add(suggestion(2, at(1))));
}

#[test]
fn a_better_suggestion_replaces_a_followed_one() {
    let mut registry = registry();
    registry
        .answer(id(1), driver(1), request(1), true, at(5))
        .unwrap();
    assert_eq!(
        registry.reposition_status(driver(1), at(6)),
        RepositionStatus::Bound(7)
    );
    assert!(registry.add(suggestion(2, at(60))));
    assert_eq!(
        outcome(&registry, 1),
        Some((SuggestionOutcome::Replaced, true))
    );
    assert_eq!(
        registry.last_of(driver(1)).map(|it| it.made.id),
        Some(id(2))
    );
}

#[test]
fn a_driver_who_dismissed_a_suggestion_gets_none_for_a_while() {
    let mut registry = registry();
    registry
        .answer(id(1), driver(1), request(1), false, at(5))
        .unwrap();
    assert_eq!(
        outcome(&registry, 1),
        Some((SuggestionOutcome::Dismissed, false))
    );
    assert!(!registry.add(suggestion(2, at(904))));
    assert!(registry.add(suggestion(2, at(905))));
}

#[test]
fn a_driver_seen_on_the_way_follows_the_suggestion() {
    let mut registry = registry();
    registry.update_positions(at(60), |_| Some(place(4.0)));
    assert_eq!(
        registry.reposition_status(driver(1), at(60)),
        RepositionStatus::Stays,
        "the distance is too short to be sure"
    );
    registry.update_positions(at(90), |_| Some(place(6.0)));
    assert_eq!(
        registry.reposition_status(driver(1), at(90)),
        RepositionStatus::Bound(7)
    );
    registry.update_positions(at(130), |_| Some(place(10.0)));
    assert_eq!(
        outcome(&registry, 1),
        None,
        "a followed suggestion does not expire"
    );
    registry.update_positions(at(300), |_| Some(place(19.0)));
    assert_eq!(
        outcome(&registry, 1),
        Some((SuggestionOutcome::Arrived, true))
    );
}

#[test]
fn a_suggestion_without_a_reply_expires() {
    let mut registry = registry();
    registry.update_positions(at(119), |_| Some(place(0.0)));
    assert_eq!(outcome(&registry, 1), None);
    registry.update_positions(at(120), |_| Some(place(0.0)));
    assert_eq!(
        outcome(&registry, 1),
        Some((SuggestionOutcome::Expired, false))
    );
    assert_eq!(
        registry.reposition_status(driver(1), at(121)),
        RepositionStatus::Open,
        "the driver can get a new suggestion"
    );
}

#[test]
fn a_driver_who_does_not_arrive_in_time_gave_up() {
    let mut registry = registry();
    registry
        .answer(id(1), driver(1), request(1), true, at(5))
        .unwrap();
    registry.update_positions(at(5 + 719), |_| Some(place(0.0)));
    assert_eq!(outcome(&registry, 1), None);
    registry.update_positions(at(5 + 720), |_| Some(place(0.0)));
    assert_eq!(
        outcome(&registry, 1),
        Some((SuggestionOutcome::GivenUp, true))
    );
}

#[test]
fn an_offer_or_going_offline_ends_a_suggestion() {
    let mut first = registry();
    first.driver_engaged(driver(1), at(9));
    assert_eq!(
        outcome(&first, 1),
        Some((SuggestionOutcome::Offered, false))
    );
    let mut second = registry();
    second.update_positions(at(9), |_| None);
    assert_eq!(
        outcome(&second, 1),
        Some((SuggestionOutcome::WentOffline, false))
    );
    second.driver_engaged(driver(1), at(10));
    assert_eq!(
        outcome(&second, 1),
        Some((SuggestionOutcome::WentOffline, false)),
        "an ended suggestion does not change"
    );
}

#[test]
fn a_reply_counts_once_for_the_right_driver_and_an_open_suggestion() {
    let mut registry = registry();
    let answer = |registry: &mut SuggestionRegistry, suggestion, who, said, now| {
        let (request, follow) = said;
        registry.answer(id(suggestion), driver(who), request, follow, at(now))
    };
    let yes = (request(1), true);
    assert_eq!(
        answer(&mut registry, 9, 1, yes, 1),
        Err(AnswerRefusal::Unknown)
    );
    assert_eq!(
        answer(&mut registry, 1, 2, yes, 1),
        Err(AnswerRefusal::NotYours)
    );
    assert_eq!(answer(&mut registry, 1, 1, yes, 1), Ok(()));
    assert_eq!(
        answer(&mut registry, 1, 1, yes, 2),
        Ok(()),
        "a repeated request gets the same result"
    );
    assert_eq!(
        answer(&mut registry, 1, 1, (request(1), false), 2),
        Err(AnswerRefusal::Reused)
    );
    assert_eq!(
        answer(&mut registry, 1, 1, (request(2), false), 3),
        Ok(()),
        "the driver may change the reply"
    );
    assert_eq!(
        answer(&mut registry, 1, 1, yes, 4),
        Ok(()),
        "a repeated request gets the same result after the end, too"
    );
    assert_eq!(
        answer(&mut registry, 1, 1, (request(3), true), 4),
        Err(AnswerRefusal::Over(SuggestionOutcome::Dismissed))
    );
}

#[test]
fn a_late_reply_is_refused_and_the_suggestion_expires() {
    let mut registry = registry();
    let late = registry.answer(id(1), driver(1), request(1), true, at(120));
    assert_eq!(late, Err(AnswerRefusal::Over(SuggestionOutcome::Expired)));
    assert_eq!(
        outcome(&registry, 1),
        Some((SuggestionOutcome::Expired, false))
    );
}

#[test]
fn the_configured_follow_rate_applies_until_there_are_enough_samples() {
    let mut registry = SuggestionRegistry::new(rules());
    assert_eq!(registry.assumed_share(), 0.6);
    for (n, follows) in [(1, true), (2, false), (3, true), (4, true)] {
        assert_eq!(registry.assumed_share(), 0.6, "{n}");
        registry.add(suggestion(n, at(0)));
        if follows {
            registry.update_positions(at(100), |_| Some(place(20.0)));
        } else {
            registry.update_positions(at(120), |_| Some(place(0.0)));
        }
    }
    assert_eq!(registry.assumed_share(), 0.75);
    registry.add(suggestion(5, at(0)));
    registry.driver_engaged(driver(1), at(1));
    assert_eq!(
        registry.share().total,
        4.0,
        "the offer came before the driver could move, so it does not count"
    );
}

#[test]
fn changes_are_published_once_and_in_order() {
    let mut registry = registry();
    registry
        .answer(id(1), driver(1), request(1), false, at(5))
        .unwrap();
    let told: Vec<_> = registry
        .take_events()
        .iter()
        .map(|news| matches!(news, SuggestionEvent::Made(_)))
        .collect();
    assert_eq!(told, [true, false]);
    assert!(registry.take_events().is_empty());
}

#[test]
fn giving_up_a_city_removes_open_suggestions_and_keeps_ended_ones() {
    let mut registry = registry();
    registry.driver_engaged(driver(1), at(1));
    registry.add(suggestion(2, at(2)));
    registry.clear();
    assert_eq!(
        (registry.open(), registry.record(id(2)).is_none()),
        (0, true)
    );
    assert!(registry.record(id(1)).is_some());
}
