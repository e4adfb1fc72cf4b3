//! What a driver's positions change of a fee, and the saved positions of metered rides.

use hexcab_track::{Fix, Quality};
use hexcab_trip::domain::{Command, Evidence, Finding, Trip};

use crate::fixture::*;

/// The stored trip after this command, which follows ten minutes at the pickup.
async fn after_waiting(store: &Store, command: Command) -> Trip {
    let trip = store.en_route(1).await;
    store.execute(trip.id, arrive(driver(1))).await.unwrap();
    store.advance(600);
    let after = store.execute(trip.id, command).await.unwrap();
    assert_eq!(store.trips.get(trip.id).await.unwrap(), after);
    after
}

#[tokio::test]
async fn a_no_show_costs_the_fee_only_with_a_finding_or_an_operator() {
    for (finding, operator, charge, waived) in [
        (Finding::Waited, None, 500, None),
        (Finding::DidNotWait, None, 0, Some(usd(500))),
        (Finding::NoPositions, None, 0, Some(usd(500))),
        (Finding::NoPositions, Some(operator()), 500, None),
    ] {
        let store = Store::new().await;
        let evidence = Evidence {
            finding,
            operator,
            ..Evidence::default()
        };
        let ended = after_waiting(&store, with_evidence(no_show(driver(1)), evidence)).await;
        assert_eq!(ended.charge(), Some(usd(charge)), "{evidence:?}");
        assert_eq!(
            ended.driver_due(),
            Some(usd(charge * 3 / 4)),
            "{evidence:?}"
        );
        assert_eq!(ended.evidence, Some(Evidence { waived, ..evidence }));
    }
}

#[tokio::test]
async fn the_time_in_which_the_car_was_elsewhere_is_no_waiting() {
    // Two of the ten minutes are free, and each other one costs 0.45.
    for (away_s, fee, waived) in [(0, 360, None), (180, 225, Some(135)), (900, 0, Some(360))] {
        let store = Store::new().await;
        let evidence = Evidence {
            finding: Finding::DidNotWait,
            away_s,
            ..Evidence::default()
        };
        let ride = after_waiting(&store, with_evidence(start_ride(driver(1)), evidence)).await;
        let complete = with_finding(complete_ride(driver(1)), Finding::Measured);
        let ended = store.execute(ride.id, complete).await.unwrap();
        assert_eq!(ended.charge(), Some(usd(1_840 + fee)), "{away_s} s");
        let kept = ended.evidence.unwrap();
        assert_eq!(
            (kept.finding, kept.waived),
            (Finding::Measured, waived.map(usd))
        );
    }
}

#[tokio::test]
async fn a_position_is_saved_once_and_until_its_track_is_a_day_old() {
    let store = Store::new().await;
    let old = store.en_route(1).await.id;
    let continued = store.en_route(2).await.id;
    let fix = |second: i64, speed_cm_s| Fix {
        quality: Quality::new(12, speed_cm_s, second == 8),
        ..Fix::new(pickup(), second * 1_000)
    };
    let track = [fix(0, u32::MAX), fix(4, 0), fix(8, 950)];
    let first = [(old, track[2]), (old, track[0]), (continued, track[0])];
    store.trips.save_positions(&first).await.unwrap();
    store
        .trips
        .save_positions(&track.map(|fix| (old, fix)))
        .await
        .unwrap();
    assert_eq!(store.trips.saved_positions(old).await.unwrap(), track);

    sqlx::query("UPDATE track_positions SET saved_at = now() - interval '25 hours'")
        .execute(store.pg.pool())
        .await
        .unwrap();
    store
        .trips
        .save_positions(&[(continued, track[1])])
        .await
        .unwrap();
    store.trips.delete_old_tracks().await.unwrap();
    assert_eq!(store.trips.saved_positions(old).await.unwrap(), []);
    assert_eq!(
        store.trips.saved_positions(continued).await.unwrap(),
        track[..2]
    );
}
