//! Partner fleets see their own trips, and hand trips to each other.

use hexcab_pg::PgError;
use hexcab_trip::{
    domain::{Command, Commission, NewPromise, NewTrip, Refusal, Trip},
    store::{
        ExecuteError, TripFilter,
        handovers::{
            Fleets, Handover, HandoverFilter, HandoverRefusal, HandoverState, NewHandover,
        },
    },
};
use hexcab_types::{
    BasisPoints, FeatureSet, Page, QuoteClaims, TripId,
    id::{FleetId, HandoverId},
};
use uuid::Uuid;

use crate::fixture::*;

fn fleet(name: &str) -> FleetId {
    FleetId::new(name).unwrap()
}

fn one(name: &str) -> Fleets {
    Fleets::One(fleet(name))
}

/// A trip of rider n for the cars of this fleet.
async fn request_for(store: &Store, n: u128, name: &str) -> Trip {
    let needs = [format!("fleet:{name}"), "pets".to_owned()];
    let new = NewTrip {
        quote: QuoteClaims {
            needs: FeatureSet::parse(needs).unwrap(),
            ..quote(rider(n))
        },
        ..new_trip(rider(n))
    };
    store.trips.create(key(), new).await.unwrap()
}

async fn sees(store: &Store, name: &str, trip: TripId) -> bool {
    let filter = TripFilter {
        fleet: Some(fleet(name)),
        trip: Some(trip),
        page: Page::first(10),
        ..TripFilter::default()
    };
    let (trips, _) = store.trips.list(&filter).await.unwrap();
    !trips.is_empty()
}

fn new_offer(trip: &Trip, to: Fleets) -> NewHandover {
    NewHandover {
        id: HandoverId::from(Uuid::new_v4()),
        trip: trip.id,
        to,
        commission: BasisPoints(1_000),
    }
}

async fn listed(store: &Store, fleets: Fleets) -> Vec<(HandoverId, HandoverState)> {
    listed_for(store, fleets, None).await
}

async fn listed_for(
    store: &Store,
    fleets: Fleets,
    trip: Option<TripId>,
) -> Vec<(HandoverId, HandoverState)> {
    let filter = HandoverFilter {
        fleets,
        trip,
        states: Vec::new(),
        from: Some(start()),
        until: None,
        page: Page::first(10),
    };
    let (handovers, _) = store.trips.handovers(&filter).await.unwrap();
    handovers
        .iter()
        .map(|it: &Handover| (it.id, it.state))
        .collect()
}

#[tokio::test]
async fn a_fleet_sees_trips_for_its_cars_and_those_of_its_drivers() {
    let store = Store::new().await;
    let own = request_for(&store, 1, "acme").await;
    assert_eq!(own.fleet, Some(fleet("acme")));
    assert_eq!(own.needs().names(), ["fleet:acme", "pets"]);
    assert!(sees(&store, "acme", own.id).await);
    assert!(!sees(&store, "other", own.id).await);

    // A trip for all cars, with a driver of a fleet.
    store
        .trips
        .move_driver(driver(2), Some(&fleet("acme")))
        .await
        .unwrap();
    let trip = store.offered(2).await;
    assert!(
        !sees(&store, "acme", trip.id).await,
        "there is only an offer"
    );
    store.execute(trip.id, accept(driver(2), 1)).await.unwrap();
    assert!(sees(&store, "acme", trip.id).await);
    let carrier = async || store.trips.carrier(trip.id).await.unwrap();
    assert_eq!(carrier().await, Some(fleet("acme")));
    // The driver's earlier trips stay with the former fleet.
    store
        .trips
        .move_driver(driver(2), Some(&fleet("other")))
        .await
        .unwrap();
    assert!(sees(&store, "acme", trip.id).await);
    assert!(!sees(&store, "other", trip.id).await);
    assert_eq!(carrier().await, Some(fleet("acme")));
    let give_back = Command::Release { driver: driver(2) };
    store.execute(trip.id, give_back).await.unwrap();
    assert!(!sees(&store, "acme", trip.id).await);
    assert_eq!(carrier().await, None);
    store.trips.move_driver(driver(2), None).await.unwrap();
}

#[tokio::test]
async fn the_first_fleet_that_accepts_a_trip_gets_it_for_its_cars() {
    let store = Store::new().await;
    let trip = request_for(&store, 1, "acme").await;
    let new = new_offer(&trip, Fleets::All);
    let offered = store.trips.offer_handover(&new).await.unwrap();
    assert_eq!(
        (offered.from, offered.state),
        (Some(fleet("acme")), HandoverState::Open)
    );
    assert_eq!(store.trips.offer_handover(&new).await.unwrap().id, new.id);
    assert_eq!(
        listed(&store, one("other")).await,
        [(new.id, HandoverState::Open)]
    );

    let accept = async |name: &str| {
        let fleet = fleet(name);
        store
            .trips
            .accept_handover(new.id, Some(&fleet))
            .await
            .unwrap()
    };
    assert_eq!(accept("acme").await.unwrap_err(), HandoverRefusal::Unknown);
    store.advance(60);
    let accepted = accept("other").await.unwrap();
    assert_eq!(accepted.state, HandoverState::Accepted);
    assert_eq!(accepted.trip.needs().names(), ["fleet:other", "pets"]);
    let owed = Commission {
        handover: new.id,
        debtor: Some(fleet("other")),
        creditor: Some(fleet("acme")),
        rate: BasisPoints(1_000),
    };
    assert_eq!(accepted.trip.commissions, std::slice::from_ref(&owed));
    // The search has its full time again.
    assert!(accepted.trip.request_expires_at > trip.request_expires_at);
    assert_eq!(
        accept("other").await.unwrap().trip.version,
        accepted.trip.version
    );
    assert_eq!(accept("third").await.unwrap_err(), HandoverRefusal::Unknown);
    let withdrawn = store.trips.end_handover(new.id, &one("acme")).await;
    assert_eq!(withdrawn.unwrap(), Err(HandoverRefusal::Accepted));
    assert!(sees(&store, "acme", trip.id).await && sees(&store, "other", trip.id).await);
    assert_eq!(listed(&store, one("third")).await, []);
    assert_eq!(
        listed(&store, Fleets::All).await,
        [(new.id, HandoverState::Accepted)]
    );
    // The commission stays with the trip until its end, when payment posts it.
    let offered = store.execute(trip.id, offer_to(driver(1))).await.unwrap();
    assert_eq!(offered.commissions, [owed]);
}

#[tokio::test]
async fn an_offer_ends_when_the_trip_gets_a_driver_or_another_offer() {
    let store = Store::new().await;
    let trip = store.request(1).await;
    let [first, second] = [one("acme"), one("other")].map(|to| new_offer(&trip, to));
    for new in [&first, &second] {
        store.trips.offer_handover(new).await.unwrap();
        store.advance(1);
    }
    let states = [
        (second.id, HandoverState::Open),
        (first.id, HandoverState::Ended),
    ];
    assert_eq!(listed(&store, Fleets::House).await, states);
    // The page of each trip shows its own offers.
    let other = store.request(2).await.id;
    for (trip, shown) in [(trip.id, &states[..]), (other, &[])] {
        let found = listed_for(&store, Fleets::House, Some(trip)).await;
        assert_eq!(found, shown);
    }
    let accept_second = async || {
        let other = fleet("other");
        store.trips.accept_handover(second.id, Some(&other)).await
    };
    store.execute(trip.id, offer_to(driver(1))).await.unwrap();
    let pending = accept_second().await.unwrap_err();
    assert!(
        matches!(pending, ExecuteError::Refused(Refusal::OfferPending)),
        "{pending:?}"
    );
    store.execute(trip.id, accept(driver(1), 1)).await.unwrap();
    assert_eq!(
        accept_second().await.unwrap().unwrap_err(),
        HandoverRefusal::Ended
    );
    let taken = store
        .trips
        .offer_handover(&new_offer(&trip, Fleets::All))
        .await;
    assert!(
        matches!(taken, Err(ExecuteError::Refused(Refusal::TripTaken))),
        "{taken:?}"
    );
}

#[tokio::test]
async fn other_fleets_cannot_accept_a_booked_trip_that_a_driver_has_promised() {
    let store = Store::new().await;
    let trip = store.book(1, 7200).await;
    let new = new_offer(&trip, one("acme"));
    store.trips.offer_handover(&new).await.unwrap();
    let promise = NewPromise {
        driver: driver(1),
        given_by: None,
    };
    let promised = store.trips.promise(key(), trip.id, promise).await;
    assert_eq!(state_or_reason(&promised), "SCHEDULED");
    let ended = [(new.id, HandoverState::Ended)];
    assert_eq!(listed(&store, one("acme")).await, ended);
    let acme = fleet("acme");
    let accepted = store.trips.accept_handover(new.id, Some(&acme)).await;
    assert_eq!(accepted.unwrap().unwrap_err(), HandoverRefusal::Ended);
}

#[tokio::test]
async fn the_id_of_an_offer_cannot_be_used_for_another_one() {
    let store = Store::new().await;
    let trip = store.request(1).await;
    let other = store.request(2).await;
    let new = new_offer(&trip, Fleets::All);
    store.trips.offer_handover(&new).await.unwrap();
    let reused = [
        NewHandover {
            trip: other.id,
            ..new.clone()
        },
        NewHandover {
            to: one("acme"),
            ..new.clone()
        },
        NewHandover {
            commission: BasisPoints(500),
            ..new.clone()
        },
    ];
    for reused in reused {
        let refused = store.trips.offer_handover(&reused).await;
        assert!(
            matches!(refused, Err(ExecuteError::Pg(PgError::RequestIdReused))),
            "{refused:?}"
        );
    }
    let acme = fleet("acme");
    let accepted = store.trips.accept_handover(new.id, Some(&acme)).await;
    accepted.unwrap().unwrap();
    // The answer to the first request was lost.
    let repeated = store.trips.offer_handover(&new).await.unwrap();
    assert_eq!(repeated.state, HandoverState::Accepted);
}

#[tokio::test]
async fn an_offer_is_withdrawn_by_its_fleet_or_declined_by_the_one_that_got_it() {
    let store = Store::new().await;
    let trip = request_for(&store, 1, "acme").await;
    let same = store
        .trips
        .offer_handover(&new_offer(&trip, one("acme")))
        .await;
    assert!(
        matches!(same, Err(ExecuteError::Refused(Refusal::SameFleet))),
        "{same:?}"
    );
    for (to, by, refusal) in [
        (Fleets::All, one("other"), Some(HandoverRefusal::ToAll)),
        (one("other"), one("third"), Some(HandoverRefusal::Unknown)),
        (one("other"), one("other"), None),
        (Fleets::House, Fleets::House, None),
        (Fleets::All, one("acme"), None),
        (one("other"), Fleets::All, None),
    ] {
        let new = new_offer(&trip, to);
        store.trips.offer_handover(&new).await.unwrap();
        let ended = store.trips.end_handover(new.id, &by).await.unwrap();
        assert_eq!(ended.err(), refusal, "{new:?} by {by:?}");
    }
}

#[tokio::test]
async fn the_database_refuses_invalid_hand_overs() {
    let store = Store::new().await;
    let trip = request_for(&store, 1, "acme").await;
    let new = new_offer(&trip, Fleets::All);
    store.trips.offer_handover(&new).await.unwrap();
    for (sql, guard) in [
        (
            "UPDATE handovers SET commission_bp = 10001",
            "handovers_commission_is_a_part",
        ),
        (
            "UPDATE handovers SET state = 'LOST'",
            "handovers_state_is_known",
        ),
        (
            "UPDATE handovers SET handed_at = now()",
            "handovers_accepted_at_a_time",
        ),
        (
            "UPDATE handovers SET state = 'ACCEPTED', handed_at = now()",
            "handovers_accepted_by_one",
        ),
        (
            "INSERT INTO handovers SELECT gen_random_uuid(), trip, from_fleet, to_all, to_fleet, commission_bp, state, offered_at \
             FROM handovers",
            "handovers_one_open_per_trip",
        ),
        (
            "UPDATE trips SET version = version + 1, last_event = 'TripHandedOver'",
            "trips_fleet_changes_by_handover",
        ),
        (
            "UPDATE trips SET version = version + 1, last_event = 'TripExpired', state = 'EXPIRED', commissions = '[]'",
            "trips_commissions_change_by_handover",
        ),
    ] {
        let refused = sqlx::query(sql)
            .execute(store.pg.pool())
            .await
            .map_err(PgError::from)
            .expect_err(sql);
        assert_eq!(refused.constraint(), Some(guard), "{refused:?}");
    }
}
