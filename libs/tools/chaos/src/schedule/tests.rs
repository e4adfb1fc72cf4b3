//! Tests that schedules are repeatable, stay within their limits, and contain every kind of fault.

use std::collections::BTreeSet;

use super::*;
use crate::points::Prerequisite;

fn targets() -> Targets {
    let services = Service::ALL.map(Node::Service);
    let point = |service, name| CrashPoint {
        service,
        name,
        proves: "nothing",
        rare: false,
        needs: Prerequisite::Requests,
    };
    Targets {
        nodes: services.into_iter().chain([Node::Postgres]).collect(),
        links: vec![
            Link::new(
                Node::Service(Service::Dispatch),
                Node::Service(Service::Trip),
            ),
            Link::new(Node::Service(Service::Trip), Node::Postgres),
        ],
        clocks: vec![Service::Trip, Service::Gateway],
        processor: vec!["decline", "timeout_after"],
        points: vec![
            point(Service::Trip, "trip.one"),
            point(Service::Trip, "relay.sent"),
            point(Service::Payment, "payment.one"),
            point(Service::Payment, "relay.sent"),
        ],
    }
}

const RUN: Duration = Duration::from_secs(180);

#[test]
fn a_schedule_depends_on_its_seed() {
    for seed in 0..50 {
        let one = Schedule::new(seed, RUN, &targets());
        assert_eq!(one, Schedule::new(seed, RUN, &targets()));
        assert_ne!(one.faults, Schedule::new(seed + 1, RUN, &targets()).faults);
    }
}

#[test]
fn new_crash_points_do_not_change_the_other_faults() {
    let rest = |targets: &Targets| {
        let mut faults = Schedule::new(7, RUN, targets).faults;
        faults.retain(|planned| !matches!(planned.fault, Fault::CrashPoint { .. }));
        faults
    };
    let mut more = targets();
    more.points.push(CrashPoint {
        name: "trip.two",
        ..more.points[0]
    });
    assert_eq!(rest(&targets()), rest(&more));
}

#[test]
fn faults_stay_between_the_start_and_the_retry_time() {
    for (seed, length_s) in (0..50).flat_map(|seed| [20, 45, 90, 600].map(|s| (seed, s))) {
        let length = Duration::from_secs(length_s);
        let schedule = Schedule::new(seed, length, &targets());
        assert!(!schedule.faults.is_empty(), "seed {seed}, {length_s} s");
        for planned in &schedule.faults {
            assert!(
                planned.at >= LEAD && planned.until() <= length - retry_time(length),
                "seed {seed}, {length_s} s: {planned:?}"
            );
        }
        assert!(schedule.faults.is_sorted_by_key(|planned| planned.at));
    }
}

#[test]
fn a_long_run_hits_every_target_and_every_crash_point() {
    for seed in 0..20 {
        let schedule = Schedule::new(seed, Duration::from_secs(600), &targets());
        let count = |wanted: &dyn Fn(&Fault) -> bool| {
            schedule.faults.iter().filter(|p| wanted(&p.fault)).count()
        };
        for node in targets().nodes {
            assert!(
                count(&|fault| *fault == Fault::Kill { node }) > 0,
                "{seed}: kill {node}"
            );
            assert!(
                count(&|fault| *fault == Fault::Pause { node }) > 0,
                "{seed}: pause {node}"
            );
        }
        for link in targets().links {
            assert!(
                count(&|fault| *fault == Fault::Cut { link }) > 0,
                "{seed}: cut {link}"
            );
        }
        for wanted in targets().points {
            let hits = count(&|fault| {
                matches!(fault, Fault::CrashPoint { service, point, .. }
                    if *service == wanted.service && point == wanted.name)
            });
            assert_eq!(hits, 1, "{seed}: {wanted:?}");
        }
        assert!(schedule.left_out.is_empty());
    }
}

#[test]
fn a_short_run_has_faults_of_every_kind_and_lists_missing_points() {
    let length = Duration::from_secs(25);
    let short = Schedule::new(3, length, &targets());
    assert_eq!(
        short.left_out.len(),
        2,
        "there is time for one crash point per service: {short:?}"
    );
    let kinds: BTreeSet<&str> = Schedule::new(3, Duration::from_secs(90), &targets())
        .faults
        .iter()
        .map(|planned| planned.fault.kind())
        .collect();
    assert_eq!(kinds.len(), 11, "{kinds:?}");
}

#[test]
fn consecutive_seeds_cover_every_crash_point() {
    let many = |number: u8| CrashPoint {
        service: Service::Payment,
        name: Box::leak(format!("payment.{number}").into_boxed_str()),
        proves: "nothing",
        rare: false,
        needs: Prerequisite::Requests,
    };
    let targets = Targets {
        points: (0..33).map(many).collect(),
        ..Targets::default()
    };
    for first in [0, 1, 7, 1_000] {
        let mut had = BTreeSet::new();
        for seed in first..first + 5 {
            let schedule = Schedule::new(seed, RUN, &targets);
            let points = schedule
                .faults
                .iter()
                .filter_map(|planned| planned.fault.point());
            had.extend(points.map(str::to_owned));
        }
        assert_eq!(had.len(), 33, "seeds from {first}");
    }
}

#[test]
fn crash_points_after_a_ride_are_planned_after_the_first_rides() {
    let mut targets = targets();
    for point in &mut targets.points {
        point.needs = Prerequisite::Rides;
    }
    for (seed, length_s) in (0..20).flat_map(|seed| [30, 60, 90, 180, 600].map(|s| (seed, s))) {
        let length = Duration::from_secs(length_s);
        let schedule = Schedule::new(seed, length, &targets);
        let mut points = schedule.faults.iter().filter(|p| p.fault.point().is_some());
        assert!(
            points.all(|planned| planned.at >= FIRST_RIDES),
            "seed {seed}"
        );
        let planned = schedule
            .faults
            .iter()
            .filter_map(|planned| planned.fault.point());
        assert_eq!(planned.count() + schedule.left_out.len(), 4, "seed {seed}");
    }
}

#[test]
fn a_service_has_one_crash_point_at_a_time() {
    for seed in 0..20 {
        let schedule = Schedule::new(seed, RUN, &targets());
        for service in Service::ALL {
            let is_own = |planned: &&PlannedFault| matches!(&planned.fault, Fault::CrashPoint { service: own, .. } if *own == service);
            let mut free = Duration::ZERO;
            for planned in schedule.faults.iter().filter(is_own) {
                assert!(planned.at >= free, "seed {seed}: {planned:?}");
                free = planned.until();
            }
        }
    }
}

#[test]
fn a_schedule_is_the_same_after_writing_and_reading() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let schedule = Schedule::new(11, RUN, &targets());
    schedule.write(file.path()).unwrap();
    assert_eq!(Schedule::read(file.path()).unwrap(), schedule);
}

#[test]
fn an_invalid_schedule_is_refused() {
    let written = |faults: &str| {
        let file = tempfile::NamedTempFile::new().unwrap();
        let text = format!(r#"{{"seed":1,"for_s":60,"left_out":[],"faults":[{faults}]}}"#);
        std::fs::write(file.path(), text).unwrap();
        Schedule::read(file.path()).map_err(|error| format!("{error:#}"))
    };
    let kill = r#"{"at_s":5.5,"lasts_s":0,"fault":"kill","node":"trip"}"#;
    assert_eq!(written(kill).unwrap().faults.len(), 1);
    for (faults, problem) in [
        (
            r#"{"at_s":55,"lasts_s":9,"fault":"pause","node":"trip"}"#,
            "ends after the run",
        ),
        (
            r#"{"at_s":5,"lasts_s":0,"fault":"kill","node":"tripp"}"#,
            "tripp",
        ),
        (r#"{"at_s":5,"lasts_s":0,"fault":"explode"}"#, "explode"),
        (
            r#"{"at_s":-5,"lasts_s":0,"fault":"kill","node":"trip"}"#,
            "negative",
        ),
    ] {
        let error = written(faults).unwrap_err();
        assert!(error.contains(problem), "{error}");
    }
}
