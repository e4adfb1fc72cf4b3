//! Simulations of one driver and a few riders, at a thousand times real speed.
//!
//! The gateway and the simulator share one thread. A whole ride takes less than a second, so a
//! second thread that stands still could hold back a response or a cancellation for that long.

use std::{collections::BTreeSet, future::pending};

use clap::Parser as _;
use futures::future::join_all;
use hexcab_chassis::ClockConfig;
use hexcab_simulator::{App, Report, config::Flags};

use crate::gateway::{Failure, Gateway, POLL_INTERVAL};

const SPEED: f64 = 1_000.0;

/// Simulates five minutes with one driver, a number of riders that depends on `scale`, and these
/// failures.
async fn simulate(scale: f64, failures: &[Failure], more: &[&str]) -> (Report, Gateway) {
    let from = "2008-05-31T00:00:00Z".parse().unwrap();
    let clock = ClockConfig::starting_now(from, SPEED).unwrap();
    let (gateway, addr) = Gateway::serve(clock.clock(), failures).await;
    let url = format!("http://{addr}");
    let scale = scale.to_string();
    let clock = clock.to_string();
    let mut args = vec![
        "sim",
        "--clock",
        &clock,
        "--gateway",
        &url,
        "--sign-in",
        &url,
        "--demand-scale",
        &scale,
    ];
    args.extend([
        "--for=5m",
        "--drivers=1",
        "--drain=168h",
        "--follow-rate=1",
        "--cancel-rate=0",
    ]);
    args.extend(["--accept-rate=1", "--decline-rate=0", "--ignore-rate=0"]);
    args.extend(more);
    let flags = Flags::try_parse_from(args).unwrap();
    let app = App::build(&flags.checked().unwrap()).unwrap();
    app.import_drivers().await.unwrap();
    let report = app.run(pending()).await;
    (report, gateway)
}

const STEPS: [&str; 4] = ["accept", "arrive", "start", "complete"];
/// Gives about three riders in five minutes.
const FEW: f64 = 0.03;

#[track_caller]
fn all_completed(report: &Report, gateway: &Gateway) {
    assert!(report.requests > 0, "{report:#?}");
    assert_eq!(
        report.completed,
        report.requests,
        "{report:#?}\n{:#?}",
        gateway.commands()
    );
    assert_eq!((report.in_progress, report.offered), (0, report.requests));
    assert_eq!(
        (report.accepted, report.picked_up),
        (report.requests, report.requests)
    );
    assert_eq!(
        gateway.trips() as u64,
        report.requests,
        "each rider gets exactly one trip"
    );
}

#[tokio::test]
async fn rides_are_completed_and_pings_report_the_status() {
    let (report, gateway) = simulate(FEW, &[], &[]).await;
    all_completed(&report, &gateway);
    assert_eq!(report.errors, [].into());
    let pings = gateway.pings();
    for status in ["available", "en_route", "on_trip"] {
        assert!(pings.iter().any(|(s, _)| s == status), "{status}");
    }
    gateway.wait_for_offline(1).await;
    assert!(pings.windows(2).all(|w| w[0].1 <= w[1].1));
    assert!(report.match_seconds.p50.is_some() && report.pickup_seconds.p95.is_some());
}

#[tokio::test]
async fn a_command_is_repeated_with_the_same_key_when_its_result_is_lost() {
    let lose = async |verb| (verb, simulate(FEW, &[Failure::LoseResult(verb)], &[]).await);
    for (verb, (report, gateway)) in join_all(STEPS.map(lose)).await {
        all_completed(&report, &gateway);
        assert_eq!(report.reconnects, 1, "{verb}");
        let keys: BTreeSet<_> = gateway.keys_of(verb).into_iter().collect();
        assert_eq!(
            keys.len() as u64,
            report.requests,
            "each {verb} must keep its key: {keys:?}"
        );
    }
}

#[tokio::test]
async fn an_unavailable_service_only_delays_a_ride() {
    let away = async |verb| {
        (
            verb,
            simulate(FEW, &[Failure::Unavailable(verb)], &[]).await,
        )
    };
    for (verb, (report, gateway)) in join_all(STEPS.map(away)).await {
        all_completed(&report, &gateway);
        let keys = gateway.keys_of(verb);
        assert_eq!(
            keys[0], keys[1],
            "{verb} must be repeated with the same key"
        );
        assert_eq!(report.errors[&format!("driver.{verb}: UNAVAILABLE")], 1);
    }
}

#[tokio::test]
async fn a_trip_request_with_a_lost_response_creates_one_trip() {
    let (report, gateway) = simulate(FEW, &[Failure::LoseRequest], &[]).await;
    all_completed(&report, &gateway);
    assert_eq!(report.errors["rider.request: UNAVAILABLE"], 1);
}

#[tokio::test]
async fn after_a_cancelled_offer_the_driver_serves_the_next_rider() {
    let (report, gateway) = simulate(FEW, &[Failure::CancelOffer], &[]).await;
    assert_eq!(
        (report.cancelled["system"], report.in_progress),
        (1, 0),
        "{report:#?}"
    );
    assert_eq!(
        report.completed + 1,
        report.requests,
        "{:#?}",
        gateway.commands()
    );
}

#[tokio::test]
async fn a_disconnected_rider_reconnects() {
    let (report, gateway) = simulate(FEW, &[Failure::DisconnectRiders], &[]).await;
    all_completed(&report, &gateway);
    assert!(report.reconnects >= 1);
}

#[tokio::test]
async fn a_rider_without_a_websocket_polls_the_end_of_the_ride() {
    let (report, gateway) = simulate(FEW, &[], &["--follow-rate=0"]).await;
    all_completed(&report, &gateway);
}

#[tokio::test]
async fn cancelling_riders_are_counted_and_drivers_continue() {
    let changes = ["--cancel-rate=1", "--accept-rate=0.5", "--decline-rate=0.5"];
    let (report, gateway) = simulate(FEW, &[], &changes).await;
    let cancelled = report.cancelled.get("rider").copied().unwrap_or(0);
    assert_eq!(
        cancelled + report.completed,
        report.requests,
        "{report:#?}\n{:#?}",
        gateway.commands()
    );
    assert!(cancelled > 0);
}

#[tokio::test]
async fn people_with_accounts_sign_in_by_phone_once_and_refresh_their_tokens() {
    let (report, gateway) = simulate(FEW, &[], &["--accounts"]).await;
    all_completed(&report, &gateway);
    let sessions = gateway.accounts().sessions();
    let users: BTreeSet<&str> = sessions.iter().map(|(user, _)| user.as_str()).collect();
    assert_eq!(users.len() as u64, report.requests + 1, "{sessions:?}");
    let imported = gateway.accounts().imported();
    assert_eq!(imported.len(), 1);
    assert!(users.contains(&format!("driver {}", imported[0])[..]));
    // One rider was signed out.
    assert_eq!(sessions.len(), users.len() + 1, "{sessions:?}");
    assert!(sessions.iter().any(|(_, refreshed)| *refreshed > 1));
}

#[tokio::test]
async fn a_stopped_simulation_still_returns_a_report() {
    let from = "2008-05-31T00:00:00Z".parse().unwrap();
    let clock = ClockConfig::starting_now(from, SPEED).unwrap();
    let (gateway, addr) = Gateway::serve(clock.clock(), &[]).await;
    let url = format!("http://{addr}");
    let flags = Flags::try_parse_from([
        "sim",
        "--clock",
        &clock.to_string(),
        "--gateway",
        &url,
        "--sign-in",
        &url,
        "--for=24h",
        "--demand-scale=0.01",
        "--drivers=3",
    ])
    .unwrap();
    let app = App::build(&flags).unwrap();
    let three_online = async {
        while gateway.drivers_connected() < 3 {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    let report = app.run(three_online).await;
    assert!(report.ended_early);
    assert_eq!(report.drivers_peak, 3);
    gateway.wait_for_offline(3).await;
}

#[tokio::test]
async fn the_steps_of_a_ride_in_a_dead_spot_arrive_afterwards() {
    let flags = ["--dead-spot-rate=1", "--dead-spot-length=1h"];
    let (report, gateway) = simulate(FEW, &[], &flags).await;
    all_completed(&report, &gateway);
    let longest_silence_ms = gateway
        .pings()
        .windows(2)
        .map(|pair| pair[1].1 - pair[0].1)
        .max();
    assert!(longest_silence_ms >= Some(3_600_000), "{report:#?}");
}
