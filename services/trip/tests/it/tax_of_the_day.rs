//! A ride has the tax rate of the day on which it starts.

use hexcab_types::BasisPoints;

use crate::fixture::*;

#[tokio::test]
async fn a_ride_on_a_later_day_keeps_its_price_and_gets_that_days_rate() {
    let store = Store::new().await;
    let mut new = new_trip(rider(1));
    new.quote.tax = usd(120);
    let ordered = store.trips.create(key(), new).await.unwrap();
    store
        .execute_all(ordered.id, [offer_to(driver(1)), accept(driver(1), 1)])
        .await;
    store.advance(86_400);
    for step in [start_ride, complete_ride] {
        store.execute(ordered.id, step(driver(1))).await.unwrap();
    }
    let trip = store.trips.get(ordered.id).await.unwrap();
    assert_eq!(trip.charge(), Some(ordered.order.fare));
    assert_eq!(trip.driver_due(), Some(ordered.order.driver_pay));
    assert_eq!(trip.order.tax_rate, Some(BasisPoints(325)));
    assert_eq!(trip.tax(), usd(58));
}

#[tokio::test]
async fn the_fee_of_a_no_show_on_a_later_day_gets_that_days_rate() {
    let store = Store::new().await;
    let mut new = new_trip(rider(1));
    new.quote.tax = usd(120);
    let ordered = store.trips.create(key(), new).await.unwrap();
    let steps = [offer_to(driver(1)), accept(driver(1), 1), arrive(driver(1))];
    store.execute_all(ordered.id, steps).await;
    store.advance(86_400);
    store.execute(ordered.id, no_show(driver(1))).await.unwrap();
    let trip = store.trips.get(ordered.id).await.unwrap();
    assert_eq!(trip.order.tax_rate, Some(BasisPoints(325)));
    // Payment takes the same share of the fee.
    assert_eq!((trip.order.fare, trip.tax()), (ordered.order.fare, usd(58)));
}
