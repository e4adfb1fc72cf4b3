//! Tests the simulation of days in a small town.

use chrono::{NaiveTime, TimeDelta};
use hexcab_cities::{City, Tz, forecast::day_time, replay::LastPositions};
use hexcab_evaluate::{
    EvaluateError, Evaluation, Part, Report, ReportLine,
    scenario::{RoadNetwork, Scenario},
    sim::Rules,
};
use hexcab_road::RoadGraph;

use crate::town::{BLOCK_S, Town, date, evaluation};

const HOUR: i64 = 3_600;

fn run(town: &Town, policies: &[&str]) -> Report {
    town.evaluator()
        .run(&evaluation(28, policies), &mut |_| {})
        .unwrap()
}

fn only(report: &Report) -> &ReportLine {
    let [line] = &report.lines[..] else {
        panic!("{} lines", report.lines.len())
    };
    line
}

/// Whether two times differ by less than a second, which allows for rounded coordinates.
fn about(seconds: f64, expected: i64) -> bool {
    (seconds - expected as f64).abs() < 1.0
}

#[test]
fn the_waiting_time_is_the_driving_time_of_the_nearest_cab() {
    let mut town = Town::default();
    town.cab(28, 0, HOUR, (0, 0)).cab(28, 0, HOUR, (9, 5));
    town.ride(28, 100, (5, 5), (5, 9), 160);
    let report = run(&town, &["nearest"]);
    let it = &only(&report).figures;
    assert_eq!((it.requests, it.served_share), (1, 1.0));
    assert!(about(it.wait_mean_s, 4 * BLOCK_S), "{it:?}");
    assert!(
        (it.empty_m_a_ride - 800.0).abs() < 10.0 && (it.occupied_distance_share - 0.5).abs() < 0.01,
        "{it:?}"
    );
}

#[test]
fn a_rider_who_cannot_be_reached_in_eight_minutes_is_not_served() {
    let mut town = Town::default();
    // Twenty blocks take more than eight minutes, and nineteen take less.
    town.cab(28, 0, HOUR, (0, 0));
    town.ride(28, 100, (10, 10), (5, 5), 300);
    assert_eq!(only(&run(&town, &["swaps"])).figures.served_share, 0.0);
    town.ride(28, 200, (10, 9), (5, 5), 300);
    assert_eq!(only(&run(&town, &["swaps"])).figures.served_share, 0.5);
}

#[test]
fn a_cab_has_no_rides_outside_its_shift() {
    let mut town = Town::default();
    town.cab(28, 1_000, 2_000, (5, 5));
    for at_s in [100, 1_500, 2_100] {
        town.ride(28, at_s, (5, 5), (5, 6), 100);
    }
    let share = only(&run(&town, &["batched"])).figures.served_share;
    assert!((share - 1.0 / 3.0).abs() < 1e-9, "{share}");
}

#[test]
fn with_exchanges_a_nearer_cab_that_becomes_free_takes_over() {
    let mut town = Town::default();
    // A cab drives to the rider from twelve blocks away. Two minutes later another cab ends its
    // ride next to the pickup, much earlier than expected.
    town.cab(28, 0, HOUR, (0, 6)).cab(28, 0, HOUR, (0, 0));
    town.ride(28, 60, (0, 0), (12, 7), 200)
        .ride(28, 120, (12, 6), (0, 0), 600);
    let report = run(&town, &["batched", "swaps"]);
    let [batched, swaps] = &report.lines[..] else {
        panic!()
    };
    assert!(
        about(batched.figures.wait_mean_s * 2.0, 12 * BLOCK_S),
        "{batched:?}"
    );
    // The other cab becomes free after 260 s and is 25 s away.
    assert!(
        about(swaps.figures.wait_mean_s * 2.0, 140 + BLOCK_S),
        "{swaps:?}"
    );
    assert!((swaps.figures.swaps_a_ride - 0.5).abs() < 1e-9);
    let compensations =
        [batched, swaps].map(|line| line.figures.compensations_minor.round() as i64);
    assert_eq!(compensations, [0, 250], "one driver is left without a trip");
    assert!(about(
        swaps.gain.unwrap().wait_both_s.mean * 2.0,
        140 + BLOCK_S - 12 * BLOCK_S
    ));
}

#[test]
fn batched_waits_for_a_ride_only_if_free_cabs_are_far_and_chained_always() {
    for (blocks, batched_wait_s) in [(8, 30), (4, 4 * BLOCK_S)] {
        let mut town = Town::default();
        town.cab(28, 0, HOUR, (8, 8))
            .cab(28, 0, HOUR, (8 - blocks, 12));
        // The first ride is expected to take four blocks and a minute. The next rider requests a
        // trip at its destination, half a minute before it ends.
        town.ride(28, 60, (8, 8), (8, 12), 160)
            .ride(28, 190, (8, 12), (8, 8), 160);
        let report = run(&town, &["batched", "chained"]);
        let [batched, chained] = &report.lines[..] else {
            panic!()
        };
        assert!(
            about(batched.figures.wait_mean_s * 2.0, batched_wait_s),
            "{batched:?}"
        );
        assert!(about(chained.figures.wait_mean_s * 2.0, 30), "{chained:?}");
    }
}

/// A town with three equal days. Riders request trips at one end of the town and go to the other,
/// where cabs begin and there are hardly any requests.
fn uneven_town() -> Town {
    let mut town = Town::default();
    for day in [26, 27, 28] {
        for cab in 0..6 {
            town.cab(day, cab, 12 * HOUR, (0, 0));
        }
        for ride in 0..60 {
            town.ride(day, HOUR + ride * 600, (9, 9), (0, 0), 510);
        }
        town.ride(day, 11 * HOUR + 300, (0, 0), (1, 1), 110);
    }
    town
}

#[test]
fn idle_cabs_go_where_requests_are_expected() {
    let report = run(&uneven_town(), &["swaps", "swaps+flow"]);
    let [swaps, flow] = &report.lines[..] else {
        panic!()
    };
    assert!(flow.figures.served_share >= swaps.figures.served_share);
    assert!(
        flow.figures.wait_mean_s < swaps.figures.wait_mean_s / 2.0,
        "{flow:?} {swaps:?}"
    );
    assert!(flow.figures.moves_m_a_ride > 0.0 && swaps.figures.moves_m_a_ride == 0.0);
    assert_eq!(report.forecast_from, Some((date(26), date(27), 2)));
}

#[test]
fn drivers_who_ignore_suggestions_stay_where_they_are() {
    let mut evaluation = evaluation(28, &["swaps+flow"]);
    evaluation.rules.follow = 0.0;
    let report = uneven_town()
        .evaluator()
        .run(&evaluation, &mut |_| {})
        .unwrap();
    assert_eq!(only(&report).figures.moves_m_a_ride, 0.0);
}

#[test]
fn a_forecast_that_uses_the_same_or_a_later_day_is_refused() {
    let evaluator = uneven_town().evaluator();
    let mut evaluation = evaluation(27, &["swaps+flow"]);
    for ahead in [27, 28] {
        evaluation.forecast_from = Some(vec![date(26), date(ahead)]);
        let error = evaluator.run(&evaluation, &mut |_| {}).unwrap_err();
        assert!(matches!(error, EvaluateError::Forecast(_)), "{error}");
        assert!(
            error.to_string().contains(&format!("2008-05-{ahead}")),
            "{error}"
        );
    }
    evaluation.forecast_from = Some(vec![date(26)]);
    evaluator.run(&evaluation, &mut |_| {}).unwrap();
}

#[test]
fn later_days_do_not_change_the_result_of_a_day() {
    let mut town = uneven_town();
    let before = town
        .evaluator()
        .run(&evaluation(27, &["swaps+flow"]), &mut |_| {})
        .unwrap();
    for ride in 0..200 {
        town.ride(28, ride * 60, (0, 15), (1, 15), 200);
    }
    let after = town
        .evaluator()
        .run(&evaluation(27, &["swaps+flow"]), &mut |_| {})
        .unwrap();
    assert_eq!(without_timings(before), without_timings(after));
}

#[test]
fn the_first_recorded_day_has_no_forecast() {
    let error = uneven_town()
        .evaluator()
        .run(&evaluation(26, &["swaps+flow"]), &mut |_| {})
        .unwrap_err();
    assert_eq!(
        error.to_string(),
        "there are no recorded rides before 2008-05-26, so no forecast is possible; choose a later day"
    );
}

#[test]
fn the_error_for_a_day_without_rides_names_the_recorded_days() {
    let error = uneven_town()
        .evaluator()
        .run(&evaluation(20, &["swaps"]), &mut |_| {})
        .unwrap_err();
    assert_eq!(
        error.to_string(),
        "there are no recorded rides on 2008-05-20; choose a day from 2008-05-26 to 2008-05-28"
    );
}

#[test]
fn the_same_seed_gives_the_same_result() {
    let evaluator = uneven_town().evaluator();
    let mut evaluation = evaluation(28, &["nearest", "chained+flow"]);
    evaluation.fleets = vec![0.5];
    evaluation.seeds = 2;
    evaluation.demand = 2.5;
    evaluation.rules = Rules {
        refusals: 0.15,
        eta_error: 0.2,
        follow: 0.7,
        unassigned_ms: Some(180_000),
        ..Rules::default()
    };
    let ask = || without_timings(evaluator.run(&evaluation, &mut |_| {}).unwrap());
    let first = ask();
    assert_eq!(first, ask());
    let at_once = Evaluation {
        threads: 4,
        ..evaluation.clone()
    };
    assert_eq!(
        first,
        without_timings(evaluator.run(&at_once, &mut |_| {}).unwrap())
    );
    assert_eq!(first.lines[0].days.len(), 2);
    assert!((first.lines[0].days[0].figures.requests as f64 / 61.0 - 2.5).abs() < 0.5);
}

#[test]
fn a_driver_who_declined_does_not_get_the_trip_again() {
    let mut town = Town::default();
    town.cab(28, 0, HOUR, (5, 5));
    town.ride(28, 100, (5, 6), (5, 9), 160);
    let mut evaluation = evaluation(28, &["nearest"]);
    evaluation.rules.refusals = 1.0;
    let report = town.evaluator().run(&evaluation, &mut |_| {}).unwrap();
    assert_eq!(
        only(&report).figures.served_share,
        0.0,
        "the only driver has declined"
    );
}

#[test]
fn taking_the_short_ride_first_serves_both_riders() {
    let mut town = Town::default();
    town.cab(28, 0, HOUR, (5, 5));
    // The first rider is nearer but has a long ride. If the cab takes it, the second rider gives
    // up.
    town.ride(28, 100, (5, 5), (9, 9), 600)
        .ride(28, 100, (5, 6), (5, 7), 60);
    let evaluator = town.evaluator();
    let served = |ride_weight| {
        let mut evaluation = evaluation(28, &["batched"]);
        evaluation.options.ride_weight = ride_weight;
        only(&evaluator.run(&evaluation, &mut |_| {}).unwrap())
            .figures
            .served_share
    };
    assert_eq!((served(0.0), served(1.0)), (0.5, 1.0));
}

#[test]
fn riders_without_a_driver_give_up_after_their_limit() {
    let mut town = Town::default();
    town.cab(28, 0, HOUR, (5, 5));
    town.ride(28, 60, (5, 5), (5, 9), 300)
        .ride(28, 80, (5, 9), (5, 5), 100);
    let mut evaluation = evaluation(28, &["swaps"]);
    let evaluator = town.evaluator();
    assert_eq!(
        only(&evaluator.run(&evaluation, &mut |_| {}).unwrap())
            .figures
            .served_share,
        1.0
    );
    evaluation.rules.unassigned_ms = Some(180_000);
    assert_eq!(
        only(&evaluator.run(&evaluation, &mut |_| {}).unwrap())
            .figures
            .served_share,
        0.5
    );
}

#[test]
fn no_policy_serves_more_than_perfect_knowledge() {
    let mut evaluation = evaluation(
        28,
        &["nearest", "batched", "swaps", "chained", "swaps+flow"],
    );
    evaluation.fleets = vec![0.2, 0.5];
    evaluation.demand = 4.0;
    evaluation.bound = true;
    let report = uneven_town()
        .evaluator()
        .run(&evaluation, &mut |_| {})
        .unwrap();
    for line in &report.lines {
        let perfect = report
            .perfect
            .iter()
            .find(|it| it.fleet == line.fleet)
            .unwrap();
        assert!(
            line.figures.served_share <= perfect.at_most_share + 1e-9,
            "{line:?} {perfect:?}"
        );
    }
    let [few, more] = &report.perfect[..] else {
        panic!()
    };
    assert!(few.on_time_share < more.on_time_share && few.on_time_share <= few.at_most_share);
}

#[test]
fn perfect_knowledge_does_not_change_the_shifts() {
    let mut town = Town::default();
    // There are two shifts of one hour, and a ride every four minutes for ten hours. A cab can
    // serve at most fifteen riders per hour.
    town.cab(28, 0, HOUR, (5, 5))
        .cab(28, 5 * HOUR, 6 * HOUR, (5, 5));
    for ride in 0..150 {
        town.ride(28, ride * 240, (5, 5), (5, 6), 180);
    }
    let mut evaluation = evaluation(28, &["nearest"]);
    evaluation.bound = true;
    let report = town.evaluator().run(&evaluation, &mut |_| {}).unwrap();
    let perfect = report.perfect[0];
    assert!(perfect.on_time_share < 33.0 / 150.0, "{perfect:?}");
    assert!(perfect.at_most_share <= 40.0 / 150.0, "{perfect:?}");
}

/// The report without the values that depend on the speed of the machine.
fn without_timings(mut report: Report) -> Report {
    for line in &mut report.lines {
        line.rides_a_second = 0.0;
        line.figures.window_p99_ms = 0.0;
        for day in &mut line.days {
            day.figures.window_p99_ms = 0.0;
        }
    }
    report
}

/// Live dispatch uses the default options of the library.
#[test]
fn the_default_weights_are_those_of_live_dispatch() {
    let evaluation = Evaluation::default();
    let live = hexcab_matching::Options::default();
    assert_eq!(
        evaluation.flow,
        hexcab_matching::reposition::FlowOptions::default()
    );
    assert_eq!(
        (
            evaluation.options.end_weight,
            evaluation.options.here_weight
        ),
        (live.end_weight, live.here_weight)
    );
}

#[test]
fn the_time_to_answer_an_offer_is_part_of_the_waiting_time() {
    let mut town = Town::default();
    town.cab(28, 0, HOUR, (5, 5));
    town.ride(28, 100, (5, 9), (5, 5), 160);
    let mut evaluation = evaluation(28, &["batched"]);
    let evaluator = town.evaluator();
    evaluation.rules.answer_ms = (5_000, 5_000);
    let report = evaluator.run(&evaluation, &mut |_| {}).unwrap();
    let it = &only(&report).figures;
    assert!(about(it.wait_mean_s, 4 * BLOCK_S + 5), "{it:?}");
    evaluation.rules.unassigned_ms = Some(4_000);
    let report = evaluator.run(&evaluation, &mut |_| {}).unwrap();
    assert_eq!(only(&report).figures.served_share, 0.0);
}

#[test]
fn a_part_of_a_day_starts_cabs_at_their_last_position() {
    let mut town = Town::default();
    // The part begins at 05:00. The cab's last drop-off was eight blocks from the start of its
    // shift and two blocks from the next request.
    town.cab(28, 0, 4 * HOUR, (0, 0));
    town.ride(28, 1_800, (0, 0), (4, 4), 300)
        .ride(28, HOUR + 60, (4, 6), (4, 4), 200)
        .ride(28, 2 * HOUR + 60, (4, 4), (0, 0), 300);
    let mut evaluation = evaluation(28, &["batched"]);
    let part = |hour: u32, hours| Part {
        from: NaiveTime::from_hms_opt(hour, 0, 0).unwrap(),
        length: TimeDelta::hours(hours),
    };
    evaluation.part = Some(part(5, 1));
    let evaluator = town.evaluator();
    let report = evaluator.run(&evaluation, &mut |_| {}).unwrap();
    let it = &only(&report).figures;
    assert_eq!((it.requests, it.served_share), (1, 1.0));
    assert!(about(it.wait_mean_s, 2 * BLOCK_S), "{it:?}");
    evaluation.part = Some(part(3, 2));
    let error = evaluator.run(&evaluation, &mut |_| {}).unwrap_err();
    assert!(matches!(error, EvaluateError::NotWithin { .. }), "{error}");
}

/// The time in India differs from UTC by a fraction of an hour.
#[test]
fn traffic_factors_follow_the_local_hour_in_every_time_zone() {
    let dir = tempfile::tempdir().unwrap();
    Town::default().write(dir.path());
    let factors: String = (0..168)
        .map(|hour| format!("{hour},{}\n", 1.0 + f64::from(hour % 24) / 10.0))
        .collect();
    let speeds = format!("hour_of_week,time_factor\n{factors}");
    std::fs::write(dir.path().join("speed-profile.csv"), speeds).unwrap();
    let network = RoadNetwork::new(RoadGraph::read(dir.path()).unwrap());
    for zone in [
        Tz::named("Asia/Kolkata"),
        Tz::named("Asia/Kathmandu"),
        Tz::named("Europe/Berlin"),
    ] {
        let city = City {
            time_zone: zone,
            ..City::built_in("sf").unwrap()
        };
        let time = day_time(&city, date(28)).unwrap();
        let scenario = Scenario::new(&network, &city, &time, &[], &[], &LastPositions::default());
        for (minute, hour) in [(0, 4), (40, 4), (59, 4), (60, 5), (23 * 60 + 59, 3)] {
            let factor = scenario.factor(minute * 60_000);
            let expected = 1.0 + f64::from(hour) / 10.0;
            assert!(
                (factor - expected).abs() < 1e-9,
                "{zone}, minute {minute}: {factor}"
            );
        }
    }
}

#[test]
fn changed_settings_are_used_and_reported() {
    let mut evaluation = evaluation(28, &["swaps+flow"]);
    let moves = |evaluation: &Evaluation| {
        let report = uneven_town()
            .evaluator()
            .run(evaluation, &mut |_| {})
            .unwrap();
        (only(&report).figures.moves_m_a_ride, report.set)
    };
    let (moved_m, set) = moves(&evaluation);
    assert!(moved_m > 0.0 && set.is_empty());
    // With this value, even a drive of one second costs more than a rider is worth.
    evaluation.set("rider_worth_s=1".parse().unwrap()).unwrap();
    assert_eq!(moves(&evaluation), (0.0, evaluation.set.clone()));
    assert_eq!(evaluation.set[0].to_string(), "rider_worth_s=1");
}
