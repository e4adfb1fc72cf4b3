//! The report counts each ended trip once, in the period of its end.

use chrono::TimeDelta;
use hexcab_proto::{
    convert::to_timestamp,
    trip::v1::{GetTripReportRequest, report_service_server::ReportService as _},
};
use hexcab_trip::{
    domain::{Canceller, Command, NewTrip, RiderReason, Trip},
    grpc::report::ReportApi,
    store::{Figures, ReportFilter},
};
use hexcab_types::{CityId, Currency, FeatureSet, Page, QuoteClaims, id::FleetId};
use tonic::{Code, Request};

use crate::fixture::*;

/// Periods between these seconds after [`start`].
fn periods(seconds: &[i64]) -> ReportFilter {
    let at = |seconds: &i64| start() + TimeDelta::seconds(*seconds);
    ReportFilter {
        city: CityId::new("sf").unwrap(),
        currency: Currency::Usd,
        boundaries: seconds.iter().map(at).collect(),
        fleet: None,
    }
}

async fn first_period(store: &Store, filter: ReportFilter) -> Figures {
    store.trips.report(&filter).await.unwrap()[0]
}

async fn finish(store: &Store, trip: &Trip) {
    let driver = trip.driver().unwrap();
    let ride = [arrive(driver), start_ride(driver), complete_ride(driver)];
    store.execute_all(trip.id, ride).await;
}

fn waited_too_long(n: u128) -> Command {
    Command::Cancel(Canceller::Rider {
        rider: rider(n),
        reason: RiderReason::WaitedTooLong,
    })
}

#[tokio::test]
async fn a_ride_counts_in_the_period_in_which_it_ended() {
    let store = Store::new().await;
    let trip = store.en_route(1).await;
    store.en_route(2).await;
    store.advance(100);
    finish(&store, &trip).await;

    let ride = Figures {
        rides: 1,
        ordered_rides: 1,
        wait_s: 100,
        revenue_minor: 1_840,
        ..Figures::default()
    };
    let none = Figures::default();
    let report = store.trips.report(&periods(&[0, 100, 101, 200])).await;
    assert_eq!(report.unwrap(), [none, ride, none]);
    assert_eq!(first_period(&store, periods(&[0, 100])).await, none);
    let elsewhere = ReportFilter {
        city: CityId::new("porto").unwrap(),
        ..periods(&[0, 200])
    };
    assert_eq!(first_period(&store, elsewhere).await, none);
    let in_euros = ReportFilter {
        currency: Currency::Eur,
        ..periods(&[0, 200])
    };
    assert_eq!(first_period(&store, in_euros).await.revenue_minor, 0);
}

#[tokio::test]
async fn riders_who_give_up_got_no_car_and_others_have_cancelled() {
    let store = Store::new().await;
    let at_once = store.request(1).await;
    let later = store.request(2).await;
    let caller = store.request(3).await;
    let slow_car = store.en_route(4).await;
    let with_driver = store.en_route(5).await;
    let booked = store.book(6, 7_200).await;
    store.execute_all(at_once.id, [cancel(rider(1))]).await;
    store.advance(120);
    store.execute_all(later.id, [cancel(rider(2))]).await;
    store.execute_all(caller.id, [force_end()]).await;
    store.execute_all(slow_car.id, [waited_too_long(4)]).await;
    store.advance(1);
    store.execute_all(with_driver.id, [cancel(rider(5))]).await;
    store.execute_all(booked.id, [waited_too_long(6)]).await;

    let report = store.trips.report(&periods(&[0, 120, 121, 122])).await;
    let ends = |figures: &Figures| (figures.unserved, figures.cancelled);
    let ends = Vec::from_iter(report.unwrap().iter().map(ends));
    assert_eq!(ends, [(0, 1), (3, 0), (0, 2)]);
}

#[tokio::test]
async fn a_fleet_has_the_rides_of_its_drivers_and_its_orders_without_one() {
    let store = Store::new().await;
    let acme = FleetId::new("acme").unwrap();
    let moved = store.trips.move_driver(driver(1), Some(&acme)).await;
    moved.unwrap();
    for n in [1, 2] {
        let trip = store.en_route(n).await;
        finish(&store, &trip).await;
    }
    let for_acme = NewTrip {
        quote: QuoteClaims {
            needs: FeatureSet::parse(["fleet:acme".to_owned()]).unwrap(),
            ..quote(rider(3))
        },
        ..new_trip(rider(3))
    };
    let order = store.trips.create(key(), for_acme).await.unwrap();
    store.execute_all(order.id, [waited_too_long(3)]).await;
    let for_all = store.request(4).await;
    store.execute_all(for_all.id, [waited_too_long(4)]).await;

    for (fleet, expected) in [(None, 2), (Some("acme"), 1), (Some("other"), 0)] {
        let filter = ReportFilter {
            fleet: fleet.map(|name| FleetId::new(name).unwrap()),
            ..periods(&[0, 1])
        };
        let figures = first_period(&store, filter).await;
        assert_eq!(
            [figures.rides, figures.unserved],
            [expected; 2],
            "{fleet:?}"
        );
        assert_eq!(figures.revenue_minor, expected * 1_840);
    }
}

#[tokio::test]
async fn boundaries_rise_and_are_limited() {
    let store = Store::new().await;
    let api = ReportApi::new(store.trips.0.clone());
    let ask = async |hours: &[i64]| {
        let at = |hour: &i64| to_timestamp(start() + TimeDelta::hours(*hour));
        let request = GetTripReportRequest {
            city: "sf".to_owned(),
            currency_code: "USD".to_owned(),
            boundary_times: hours.iter().map(at).collect(),
            fleet: String::new(),
        };
        api.get_trip_report(Request::new(request)).await
    };
    assert_eq!(ask(&[0, 1, 192]).await.unwrap().get_ref().periods.len(), 2);
    let many = Vec::from_iter(0..101);
    let refused: [&[i64]; 6] = [&[], &[0], &[1, 1], &[0, 2, 1], &[0, 193], &many];
    for hours in refused {
        let status = ask(hours).await.unwrap_err();
        assert_eq!(status.code(), Code::InvalidArgument, "{hours:?}");
    }
}

#[tokio::test]
async fn a_city_learns_from_its_rides_and_unserved_requests() {
    let store = Store::new().await;
    let ride = store.en_route(1).await;
    let unserved = store.request(2).await;
    let cancelled = store.request(3).await;
    store.en_route(4).await;
    store.execute_all(cancelled.id, [cancel(rider(3))]).await;
    store.advance(100);
    finish(&store, &ride).await;
    store.advance(3_600);
    store.execute_all(unserved.id, [waited_too_long(2)]).await;

    let city = CityId::new("sf").unwrap();
    let trips = &store.trips.0;
    let first_page = trips.trip_records(&city, start(), Page::first(1)).await;
    let (newest, after) = first_page.unwrap();
    assert_eq!((newest[0].id, newest[0].driver), (unserved.id.uuid(), None));
    let second = Page {
        after,
        ..Page::first(10)
    };
    let (older, after) = trips.trip_records(&city, start(), second).await.unwrap();
    assert_eq!((older.len(), after), (1, None));
    assert_eq!((older[0].id, older[0].is_direct), (ride.id.uuid(), true));

    let hours = |count| start()..start() + TimeDelta::hours(count);
    let sample = async |count| trips.sample_trip_records(&city, hours(count)).await;
    assert_eq!(sample(1).await.unwrap(), older);
    assert_eq!(sample(2).await.unwrap(), [older, newest].concat());
}
