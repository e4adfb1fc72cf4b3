//! Wrong start codes are counted, and too many lock the trip.

use hexcab_trip::domain::StartCode;

use super::*;

#[tokio::test]
async fn ten_wrong_codes_lock_a_trip() {
    let store = Store::new().await;
    let trip = store.arrived(1).await.id;
    let wrong = || Command::Start {
        driver: driver(1),
        code: Some(StartCode::from_number(1)),
    };
    let send = async |command: Command| state_or_reason(&store.execute(trip, command).await);
    let retried = key();
    for _ in 0..3 {
        let result = store.trips.execute(retried, trip, wrong()).await;
        assert_eq!(
            state_or_reason(&result),
            "WRONG_START_CODE",
            "the same request counts once"
        );
    }
    for _ in 2..=10 {
        assert_eq!(send(wrong()).await, "WRONG_START_CODE");
    }
    assert_eq!(send(wrong()).await, "START_CODE_LOCKED");
    assert_eq!(
        send(start_ride(driver(1))).await,
        "START_CODE_LOCKED",
        "even the right one"
    );
    let ended = store.execute(trip, cancel(rider(1))).await.unwrap();
    assert_eq!(ended.version, 5, "a wrong code is no event");
}

#[tokio::test]
async fn the_right_code_works_after_nine_wrong_ones() {
    let store = Store::new().await;
    let trip = store.arrived(1).await.id;
    for n in 0..9 {
        let wrong = Command::Start {
            driver: driver(1),
            code: Some(StartCode::from_number(n)),
        };
        assert_eq!(
            state_or_reason(&store.execute(trip, wrong).await),
            "WRONG_START_CODE"
        );
    }
    let started = store.execute(trip, start_ride(driver(1))).await.unwrap();
    assert_eq!(started, store.trips.get(trip).await.unwrap());
}
