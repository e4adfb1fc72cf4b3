//! Requests that are sent again with the same key (I6).

use super::*;

#[tokio::test]
async fn the_same_key_always_gets_the_same_answer() {
    let store = Store::new().await;
    let create = key();
    let offer_key = key();
    let arrive_key = key();
    let new = new_trip(rider(1));
    let trip = store.trips.create(create, new.clone()).await.unwrap();
    let offer = || store.trips.execute(offer_key, trip.id, offer_to(driver(1)));
    let too_early = || store.trips.execute(arrive_key, trip.id, arrive(driver(1)));
    let offered = offer().await.unwrap();
    let refused = state_or_reason(&too_early().await);
    store.execute_all(trip.id, [accept(driver(1), 1)]).await;
    store.advance(100_000);
    assert_eq!(store.trips.create(create, new).await.unwrap(), trip);
    assert_eq!(offer().await.unwrap(), offered);
    // The driver could arrive now, but this request was already refused.
    assert_eq!(refused, "OFFER_NOT_ACCEPTED");
    assert_eq!(state_or_reason(&too_early().await), refused);
    assert_eq!(events_of(&store, trip.id).await.len(), 3);
}

#[tokio::test]
async fn the_same_key_with_another_body_is_refused() {
    let store = Store::new().await;
    let trip = store.request(1).await;
    let first = key();
    let offer = |key, n| store.trips.execute(key, trip.id, offer_to(driver(n)));
    offer(first, 1).await.unwrap();
    let other = RequestKey {
        body_hash: [8; 32],
        ..first
    };
    let refused = offer(other, 2).await;
    assert!(
        matches!(refused, Err(ExecuteError::Pg(PgError::RequestIdReused))),
        "{refused:?}"
    );
}

#[tokio::test]
async fn a_refusal_by_a_constraint_is_stored_for_repeated_requests() {
    let store = Store::new().await;
    let busy = store.offered(1).await;
    let other = store.request(2).await;
    let offer = |key| store.trips.execute(key, other.id, offer_to(driver(1)));
    let first = key();
    assert_eq!(state_or_reason(&offer(first).await), "DRIVER_BUSY");
    store.execute_all(busy.id, [decline(driver(1), 1)]).await;
    assert_eq!(state_or_reason(&offer(first).await), "DRIVER_BUSY");
    assert_eq!(state_or_reason(&offer(key()).await), "OFFERED");
}

#[tokio::test]
async fn a_command_that_came_too_early_can_be_retried_with_the_same_key() {
    let store = Store::new().await;
    let trip = store.offered(1).await;
    let commands = [accept(driver(1), 1), arrive(driver(1))];
    store.execute_all(trip.id, commands).await;
    let same = key();
    let report = async || store.trips.execute(same, trip.id, no_show(driver(1))).await;
    let early = tonic::Status::from(report().await.unwrap_err());
    let reason = hexcab_chassis::status::reason(&early);
    assert_eq!(reason.as_deref(), Some("NO_SHOW_TOO_EARLY"));
    assert!(hexcab_chassis::status::retry_after(&early).is_some());
    store.advance(300);
    assert_eq!(state_or_reason(&report().await), "CANCELLED");
}

#[tokio::test]
async fn errors_are_not_stored_as_results() {
    let store = Store::new().await;
    let nowhere = TripId::from(Uuid::new_v4());
    let first = key();
    let missing = store.trips.execute(first, nowhere, cancel(rider(1))).await;
    assert!(
        matches!(missing, Err(ExecuteError::NoSuchTrip)),
        "{missing:?}"
    );
    // The same key can be used again for an existing trip.
    let trip = store.request(1).await;
    let stale = NewOffer {
        driver: driver(1),
        version: Some(9),
        decision: None,
        pickup_eta_s: 1,
        pickup_distance_m: 1,
    };
    let send = async |command: Command| {
        state_or_reason(&store.trips.execute(first, trip.id, command).await)
    };
    assert_eq!(send(Command::Offer(stale)).await, "TRIP_CHANGED");
    assert_eq!(send(cancel(rider(1))).await, "CANCELLED");
}
