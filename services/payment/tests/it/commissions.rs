//! What fleets owe each other for trips that they handed over, and the limit of what a driver gets
//! from the platform.

use hexcab_bus::Incoming;
use hexcab_ledger::Period;
use hexcab_payment::{
    commissions::store::{PostedCommission, StatementOf},
    payouts::grpc::compensations::Compensations,
};
use hexcab_proto::{
    payment::v1::{CompensateDriverRequest, compensation_service_server::CompensationService as _},
    trip::v1 as trip,
};
use hexcab_types::{
    Timestamp,
    id::{FleetId, HandoverId},
};
use tonic::Request;
use uuid::Uuid;

use crate::rig::{Ride, Rig, incoming, usd};

/// The house handed the trip to acme, and acme to blue_cabs.
fn handed_over(completed: trip::Trip) -> Incoming {
    let commission = |debtor: &str, creditor: &str, rate_bp| trip::Commission {
        handover: HandoverId::from(Uuid::now_v7()).name(),
        debtor: debtor.to_owned(),
        creditor: creditor.to_owned(),
        rate_bp,
    };
    let after = trip::Trip {
        commissions: vec![
            commission("fleets/acme", "", 1_000),
            commission("fleets/blue_cabs", "fleets/acme", 500),
        ],
        ..completed
    };
    let event = trip::trip_event::Event::Completed(trip::TripCompleted::default());
    incoming(after, event)
}

/// Who owes whom how much.
async fn statement(rig: &Rig, of: StatementOf) -> Vec<(String, String, i64)> {
    let period = Period {
        from: Timestamp::UNIX_EPOCH,
        to: rig.db.now() + chrono::TimeDelta::days(1),
    };
    let posted = rig
        .commissions
        .commissions(&of, period)
        .await
        .unwrap()
        .unwrap();
    let shown = |one: PostedCommission| {
        assert_eq!(one.charge.minor, 2_000);
        let debtor = one.debtor.to_string();
        let creditor = one.creditor.to_string();
        (debtor, creditor, one.amount.minor)
    };
    posted.into_iter().map(shown).collect()
}

#[tokio::test]
async fn fleets_owe_the_commission_when_a_trip_ends_with_a_charge() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    let free = Ride::new();
    // Neither the toll nor the rounding counts.
    let ended = handed_over(ride.with_toll(877, 23));
    for event in [
        ride.requested(),
        ended.clone(),
        ended,
        handed_over(free.driven()),
    ] {
        rig.deliver(&event).await;
    }
    rig.run_due_steps().await;
    rig.assert_settled().await;
    let owed =
        |debtor: &str, creditor: &str, minor| (debtor.to_owned(), creditor.to_owned(), minor);
    let house = owed("fleets/acme", "platform:commissions", 200);
    let acme = owed("fleets/blue_cabs", "fleets/acme", 100);
    let fleet = |id: &str| StatementOf::Fleet(Some(FleetId::new(id).unwrap()));
    for (of, expected) in [
        (StatementOf::All, vec![house.clone(), acme.clone()]),
        (fleet("acme"), vec![house.clone(), acme.clone()]),
        (fleet("blue_cabs"), vec![acme]),
        (fleet("bluexcabs"), vec![]),
        (StatementOf::Fleet(None), vec![house]),
    ] {
        let mut found = statement(&rig, of.clone()).await;
        found.sort();
        assert_eq!(found, expected, "{of:?}");
    }
}

#[tokio::test]
async fn an_operator_cannot_give_a_driver_more_than_the_limit() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    let compensations = Compensations::new(rig.db.clone(), 50_000);
    for (minor, is_accepted) in [(0, false), (50_001, false), (50_000, true)] {
        let request = CompensateDriverRequest {
            request_id: Uuid::new_v4().to_string(),
            trip: ride.trip.name(),
            driver: ride.driver.name(),
            amount: usd(minor),
        };
        let answer = compensations.compensate_driver(Request::new(request)).await;
        assert_eq!(answer.is_ok(), is_accepted, "{minor}: {answer:?}");
        if let Err(refused) = answer {
            assert!(refused.message().contains("500.00 USD"), "{refused}");
        }
    }
    assert_eq!(rig.balances(&ride).await["driver"], (50_000, 0));
}
