//! Riders and drivers object to what a trip cost or paid, and operators decide once.

use hexcab_trip::{
    domain::{
        Trip,
        records::objection::{Claim, ObjectionRefusal, Objector, disputed_amount},
    },
    store::{Decided, Decision, Objected, Objection, ObjectionFilter, ObjectionState},
};
use hexcab_types::{Money, ObjectionId, Page, RequestId};
use uuid::Uuid;

use crate::fixture::*;

#[test]
fn only_people_of_an_ended_trip_object_to_an_amount() {
    use ObjectionRefusal::{Closed, NotTheirTrip, NothingCharged};
    let done = trip_in("COMPLETED");
    let cancelled = trip_in("CANCELLED");
    let later = start() + chrono::TimeDelta::days(31);
    for (trip, who, at, expected) in [
        (&done, Objector::Rider(rider(1)), start(), Ok(usd(1840))),
        (&done, Objector::Driver(driver(1)), start(), Ok(usd(1120))),
        (&done, Objector::Rider(rider(2)), start(), Err(NotTheirTrip)),
        (
            &done,
            Objector::Driver(driver(2)),
            start(),
            Err(NotTheirTrip),
        ),
        (&done, Objector::Rider(rider(1)), later, Err(Closed)),
        (
            &trip_in("ARRIVED"),
            Objector::Rider(rider(1)),
            start(),
            Err(Closed),
        ),
        (
            &cancelled,
            Objector::Rider(rider(1)),
            start(),
            Err(NothingCharged),
        ),
    ] {
        assert_eq!(disputed_amount(trip, who, at), expected, "{who:?}");
    }
}

/// A completed ride of rider 1.
async fn completed(store: &Store) -> Trip {
    let trip = store.en_route(1).await;
    let ride = [start_ride(driver(1)), complete_ride(driver(1))];
    store.execute_all(trip.id, ride).await
}

fn objection(trip: &Trip, text: &str) -> Objection {
    Objection {
        id: ObjectionId::from(Uuid::new_v4()),
        trip: trip.id,
        city: trip.order.city.clone(),
        by: Objector::Rider(rider(1)),
        text: text.to_owned(),
        charge: usd(1840),
        created_at: start(),
        decision: None,
        claim: None,
    }
}

fn decision(amount: Option<Money>) -> Decision {
    Decision {
        operator: operator(),
        answer: "You are right.".to_owned(),
        amount,
        at: start(),
    }
}

fn claim(amount: Money) -> Claim {
    Claim {
        id: RequestId::from(Uuid::new_v4()),
        operator: operator(),
        answer: "You are right.".to_owned(),
        amount,
        payment: amount,
        clawback: false,
        at: start(),
    }
}

#[tokio::test]
async fn of_two_operators_who_decide_at_the_same_moment_one_moves_money() {
    let store = Store::new().await;
    let objected = objection(&completed(&store).await, "a detour");
    store.trips.object(&objected).await.unwrap();
    let id = objected.id;

    // Each of them wants another amount, so the money of at most one may move.
    let claims: Vec<Claim> = (1..=8).map(|n| claim(usd(n * 100))).collect();
    let all = claims
        .iter()
        .map(|one| store.trips.claim_objection(id, one));
    let results = futures::future::join_all(all).await;
    let won = results
        .into_iter()
        .filter_map(|result| match result.unwrap() {
            Decided::Saved(saved) => saved.claim.map(|claim| *claim),
            Decided::Claimed => None,
            other @ (Decided::Otherwise | Decided::Unknown) => panic!("{other:?}"),
        });
    let won: Vec<Claim> = won.collect();
    let [held] = won.as_slice() else {
        panic!("{won:?}");
    };

    // While the refund is on its way, another operator rejects the objection.
    let decide = async |decision| store.trips.decide_objection(id, &decision).await.unwrap();
    assert_eq!(decide(decision(None)).await, Decided::Claimed);
    // After a crash, the same decision finds the first claim, so payment knows its refund.
    let again = store.trips.claim_objection(id, &claim(held.amount)).await;
    let Ok(Decided::Saved(found)) = again else {
        panic!("{again:?}");
    };
    assert_eq!(found.claim.as_deref(), Some(held));

    // Payment refuses the refund. The objection is open again, but only if the claim is still this
    // one.
    store.trips.release_objection(id, held.id).await.unwrap();
    let second = claim(usd(300));
    store.trips.claim_objection(id, &second).await.unwrap();
    store.trips.release_objection(id, held.id).await.unwrap();
    assert_eq!(decide(decision(None)).await, Decided::Claimed);
    let Decided::Saved(accepted) = decide(decision(Some(usd(300)))).await else {
        panic!("not saved");
    };
    assert_eq!(
        (accepted.claim, decide(decision(None)).await),
        (None, Decided::Otherwise)
    );
    let repeated = store.trips.claim_objection(id, &second).await.unwrap();
    assert!(matches!(repeated, Decided::Saved(saved) if saved.decision.is_some()));
}

#[tokio::test]
async fn an_objection_is_made_once_and_decided_once() {
    let store = Store::new().await;
    let trip = completed(&store).await;
    let new = |text: &str| objection(&trip, text);
    let first = new("a detour");
    for _ in 0..2 {
        let saved = store.trips.object(&first).await.unwrap();
        assert_eq!(
            saved,
            Objected::Saved(Box::new(first.clone())),
            "also when repeated"
        );
    }
    let second = store.trips.object(&new("once more")).await.unwrap();
    assert_eq!(second, Objected::Before);

    let listed = async |state| {
        let filter = ObjectionFilter {
            state: Some(state),
            page: Page::first(10),
            ..ObjectionFilter::default()
        };
        store.trips.objections(&filter).await.unwrap().0.len()
    };
    assert_eq!(listed(ObjectionState::Open).await, 1);
    let accepted = decision(Some(usd(400)));
    for _ in 0..2 {
        let decided = store.trips.decide_objection(first.id, &accepted).await;
        let Decided::Saved(saved) = decided.unwrap() else {
            panic!("not saved")
        };
        assert_eq!(saved.decision, Some(accepted.clone()));
    }
    let rejected = store
        .trips
        .decide_objection(first.id, &decision(None))
        .await;
    assert_eq!(rejected.unwrap(), Decided::Otherwise);
    assert_eq!(listed(ObjectionState::Open).await, 0);
    assert_eq!(listed(ObjectionState::Accepted).await, 1);

    let erased = hexcab_proto::erased::ErasedPerson::Rider(rider(1));
    store.trips.erase_objections(erased).await.unwrap();
    let left = store.trips.objection(first.id).await.unwrap().unwrap();
    assert_eq!((left.text.as_str(), left.charge), ("", usd(1840)));
}
