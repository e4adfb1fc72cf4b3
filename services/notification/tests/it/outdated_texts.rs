//! A newer message about a trip replaces the text messages that wait, but only those to the same
//! user.

use hexcab_chassis::Clock;
use hexcab_notification::{
    domain::channel::Channel,
    events::TripNews,
    store::{Store, record::EventNews, schema},
};
use hexcab_proto::{
    convert::to_timestamp,
    trip::v1::{OfferAccepted, ReleaseReason, TripEvent, TripReleased, trip_event::Event},
};
use hexcab_testkit::TestDb;
use hexcab_types::DriverId;
use uuid::Uuid;

use crate::test_service::Ride;

fn news(ride: &Ride, event: Event) -> EventNews<'static> {
    let event = TripEvent {
        trip: ride.trip.clone(),
        occur_time: Some(to_timestamp(Clock::system().now())),
        after: Some(ride.accepted()),
        event: Some(event),
        ..TripEvent::default()
    };
    EventNews {
        event_id: Uuid::now_v7(),
        kind: "",
        subject: "",
        news: TripNews::read(&event).unwrap().unwrap(),
    }
}

#[tokio::test]
async fn a_driver_without_the_app_learns_that_they_lost_the_trip_although_another_one_has_it() {
    let pg = TestDb::create("notification").await.connect().await;
    schema::migrate(&pg).await.unwrap();
    let store = Store::new(pg.clone(), vec![Channel::Sms]);
    let clock = Clock::system();
    for at_once in [false, true] {
        let ride = Ride::new();
        let former = DriverId::from(Uuid::now_v7());
        store.text_drivers().set([former]);
        let released = TripReleased {
            driver: former.name(),
            reason: ReleaseReason::Reassigned.into(),
            ..TripReleased::default()
        };
        let events = [
            news(&ride, Event::Released(released)),
            news(&ride, Event::OfferAccepted(OfferAccepted::default())),
        ];
        for together in events.chunks(if at_once { 2 } else { 1 }) {
            let recorded = store.record(together, &clock, clock.now()).await;
            recorded.unwrap();
        }
        let waiting: Vec<(String, String)> = sqlx::query_as(
            "SELECT user_name, kind FROM notices WHERE user_name IN ($1, $2) ORDER BY kind",
        )
        .bind(&ride.rider)
        .bind(former.name())
        .fetch_all(pg.pool())
        .await
        .unwrap();
        let expected = [
            (ride.rider.clone(), "DRIVER_FOUND".to_owned()),
            (former.name(), "TRIP_TAKEN".to_owned()),
        ];
        assert_eq!(waiting, expected, "at once: {at_once}");
    }
}
