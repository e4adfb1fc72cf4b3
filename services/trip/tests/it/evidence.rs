//! What a driver's positions change of a fee.

use hexcab_trip::domain::{Evidence, Finding, Submission, Trip};

use crate::fixture::*;

/// The stored trip after this command, which follows ten minutes at the pickup.
async fn after_waiting(store: &Store, submission: Submission) -> Trip {
    let trip = store.en_route(1).await;
    store.execute(trip.id, arrive(driver(1))).await.unwrap();
    store.advance(600);
    let after = store.execute(trip.id, submission).await.unwrap();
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
