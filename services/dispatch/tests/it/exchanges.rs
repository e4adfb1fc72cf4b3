//! Tests of exchanges between drivers who are on the way.

use std::collections::BTreeSet;

use hexcab_proto::{
    dispatch::v1::{AnswerSwapRequest, SwapOffered},
    trip::v1::State,
};
use hexcab_testkit::eventually;
use hexcab_types::{DriverId, TripId};
use uuid::Uuid;

use crate::{Harness, TICK, experiments::city_with, place};

fn answer(swap: &SwapOffered, accept: bool) -> AnswerSwapRequest {
    AnswerSwapRequest {
        exchange: swap.exchange.clone(),
        request_id: Uuid::now_v7().to_string(),
        driver: swap.driver.clone(),
        city: swap.city.clone(),
        accept,
    }
}

impl Harness {
    pub fn accept_all_swaps(&self) {
        let published = self.listen();
        let mut client = self.dispatch.client.clone();
        let shutdown = self.tasks.shutdown();
        self.tasks.spawn("drivers", async move {
            let mut answered = 0;
            while !shutdown.is_cancelled() {
                for swap in &published.swaps()[answered..] {
                    client.answer_swap(answer(swap, true)).await?;
                    answered += 1;
                }
                tokio::time::sleep(TICK.0).await;
            }
            Ok(())
        });
    }

    /// Creates a trip at `to` whose only possible driver accepts it and is on the way from `from`.
    async fn on_the_way(&self, from: i32, to: i32) -> (TripId, DriverId) {
        let driver = self.location.driver_at(place(from));
        let trip = self.trip.request(place(to)).await;
        assert_eq!(self.until_offered(trip, 1).await, driver.name());
        self.trip.accept(trip).await;
        (trip, driver)
    }

    /// Requests a trip in another place with a driver right there, so that a window closes.
    async fn elsewhere(&self) {
        self.location.driver_at(place(-31));
        let trip = self.trip.request(place(-31)).await;
        self.until_offered(trip, 1).await;
    }

    async fn until_driven_by(&self, trips: &[TripId], drivers: &[DriverId]) {
        eventually(|| async {
            self.elsewhere().await;
            let has = |(trip, driver): (&TripId, &DriverId)| {
                self.trip.trip(*trip).driver == driver.name()
            };
            trips.iter().zip(drivers).all(has).then_some(())
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_closer_driver_takes_over_a_trip_with_an_explanation() {
    let harness = Harness::with_policy("swaps").await;
    harness.accept_all_swaps();
    let (trip, far) = harness.on_the_way(25, 0).await;
    let near = harness.location.driver_at(place(6));
    harness.until_driven_by(&[trip], &[near]).await;
    let exchange = &harness.trip.exchanges()[0];
    let [leg] = exchange.legs.as_slice() else {
        panic!("{exchange:?}");
    };
    assert_eq!(
        (leg.held_driver.clone(), leg.driver.clone(), leg.version),
        (far.name(), near.name(), 3)
    );
    assert!(leg.held_eta_s > leg.pickup_eta_s, "{leg:?}");
    let explanation = harness.words(trip).await;
    let from = format!("Trip {trip} went from driver {far} (");
    assert!(explanation.starts_with(&from), "{explanation}");
    // The saving is calculated from unrounded seconds, so it may differ by one.
    let saved_s = leg.held_eta_s - leg.pickup_eta_s;
    let about = |s: i32| explanation.contains(&format!("the swap saved {s} s in all"));
    assert!((saved_s - 1..=saved_s + 1).any(about), "{explanation}");
}

#[tokio::test(flavor = "multi_thread")]
async fn two_drivers_swap_trips_if_both_get_closer() {
    let harness = Harness::with_policy("swaps").await;
    harness.accept_all_swaps();
    let northern = harness.trip.request(place(26)).await;
    let southern = harness.trip.request(place(-3)).await;
    // If dispatch knew only one trip, it would take the driver of the other one for a free driver.
    harness.until_open(&[northern, southern]).await;
    let [south, north] = [0, 1].map(|_| DriverId::from(Uuid::now_v7()));
    harness.trip.give(northern, south).await;
    harness.trip.give(southern, north).await;
    harness.location.put(south, place(-6));
    harness.location.put(north, place(33));
    harness
        .until_driven_by(&[northern, southern], &[north, south])
        .await;
    // A first exchange may be planned before dispatch knows that both drivers are on the way. It is
    // refused and planned again.
    let made = harness.trip.exchanges().pop().unwrap();
    let held: BTreeSet<String> = made
        .legs
        .iter()
        .map(|leg| leg.held_driver.clone())
        .collect();
    assert_eq!(
        held,
        [north.name(), south.name()].into(),
        "one exchange includes both trips"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_rider_gets_a_close_driver_whose_trip_another_driver_takes_over() {
    let harness = Harness::with_policy("swaps").await;
    harness.accept_all_swaps();
    let (far, driver) = harness.on_the_way(-6, 26).await;
    let free = harness.location.driver_at(place(33));
    let near = harness.trip.request(place(-5)).await;
    eventually(|| async {
        let drivers = [far, near].map(|trip| harness.trip.trip(trip).driver);
        (drivers == [free.name(), driver.name()]).then_some(())
    })
    .await;
    assert_eq!(
        harness.trip.offers_of(near),
        [],
        "the trip service sees only the accepted swap"
    );
    let explanation = harness.words(near).await;
    assert!(
        explanation.contains("whose own trip another took over"),
        "{explanation}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refused_exchange_is_planned_again() {
    let harness = Harness::with_policy("swaps").await;
    harness.accept_all_swaps();
    let (trip, _) = harness.on_the_way(25, 0).await;
    harness.trip.refuse_next_exchange();
    let near = harness.location.driver_at(place(6));
    harness.until_driven_by(&[trip], &[near]).await;
    let exchanges = harness.trip.exchanges();
    assert_ne!(exchanges[0].exchange, exchanges[1].exchange);
}

#[tokio::test(flavor = "multi_thread")]
async fn after_a_refused_exchange_the_rider_gets_an_ordinary_offer() {
    let harness = Harness::with_policy("swaps").await;
    harness.accept_all_swaps();
    let (far, driver) = harness.on_the_way(-6, 26).await;
    harness.trip.refuse_exchanges();
    let free = harness.location.driver_at(place(33));
    let near = harness.trip.request(place(-5)).await;
    assert_eq!(harness.until_offered(near, 1).await, free.name());
    let exchanges = harness.trip.exchanges();
    let asked: BTreeSet<String> = exchanges[0]
        .legs
        .iter()
        .map(|leg| leg.trip.clone())
        .collect();
    assert_eq!(
        asked,
        [far.name(), near.name()].into(),
        "the exchange with both trips was tried first"
    );
    assert_eq!(harness.trip.trip(far).driver, driver.name());
}

#[tokio::test(flavor = "multi_thread")]
async fn without_a_swapping_policy_every_driver_keeps_their_trip() {
    let harness = Harness::with_policy("batched").await;
    let (trip, far) = harness.on_the_way(25, 0).await;
    harness.location.driver_at(place(6));
    harness.elsewhere().await;
    assert_eq!(harness.trip.exchanges(), []);
    let now = harness.trip.trip(trip);
    assert_eq!((now.state(), now.driver), (State::EnRoute, far.name()));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_ride_at_a_rank_stays_with_its_driver_when_a_closer_one_becomes_free() {
    let folder = city_with(
        "
[[queues]]
id = \"station\"
name = \"Station\"
waiting = { lat = 37.7879, lon = -122.4075, radius_m = 250 }
",
    );
    let mut harness = Harness::without_dispatch().await;
    harness.cities = vec![folder.path().display().to_string()];
    harness.policy = Some("swaps".to_owned());
    harness.start().await;
    harness.accept_all_swaps();
    let (at_rank, first) = harness.on_the_way(25, 0).await;
    let (elsewhere, _) = harness.on_the_way(-40, -15).await;
    harness.location.driver_at(place(6));
    let near = harness.location.driver_at(place(-17));
    harness.until_driven_by(&[elsewhere], &[near]).await;
    harness.elsewhere().await;
    assert_eq!(harness.trip.trip(at_rank).driver, first.name());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_crowd_of_drivers_on_their_way_does_not_hide_a_free_one() {
    let harness = Harness::with_policy("swaps").await;
    harness.accept_all_swaps();
    // With a trip that can be exchanged, a search also returns drivers who are on their way.
    harness.on_the_way(-30, -20).await;
    for _ in 0..60 {
        harness.location.driver_en_route_at(place(11));
    }
    let free = harness.location.driver_at(place(16));
    let trip = harness.trip.request(place(10)).await;
    assert_eq!(harness.until_offered(trip, 1).await, free.name());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_swap_changes_nothing_unless_every_driver_accepts() {
    let harness = Harness::with_policy("swaps").await;
    let published = harness.listen();
    let (far, driver) = harness.on_the_way(-6, 26).await;
    let free = harness.location.driver_at(place(33));
    let near = harness.trip.request(place(-5)).await;
    let swaps = eventually(async || Some(published.swaps()).filter(|swaps| swaps.len() == 2)).await;
    let mut client = harness.dispatch.client.clone();
    for (who, accept, is_pending) in [
        (driver, true, true),
        (driver, true, true),
        (free, false, false),
        (free, true, false),
    ] {
        let swap = swaps.iter().find(|swap| swap.driver == who.name()).unwrap();
        let answered = client.answer_swap(answer(swap, accept)).await.unwrap();
        assert_eq!(answered.into_inner().is_pending, is_pending);
    }
    assert_eq!(harness.until_offered(near, 1).await, free.name());
    assert_eq!(harness.trip.exchanges(), []);
    assert_eq!(harness.trip.trip(far).driver, driver.name());
}
