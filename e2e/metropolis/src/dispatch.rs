//! The time to an offer among 45,000 open trips, and the time of a takeover. Orders and offers go
//! through the real trip, pricing and location services, which share the machine.

use std::{collections::HashSet, path::Path, time::Duration};

use anyhow::{Context as _, bail, ensure};
use futures::{StreamExt as _, TryStreamExt as _, future::try_join_all, stream};
use hexcab_chassis::client::Channel;
use hexcab_proto::{
    dispatch::v1::{GetCityStatusRequest, dispatch_service_client::DispatchServiceClient},
    location::v1::DriverStatus,
    pricing::v1::{CreateQuoteRequest, pricing_service_client::PricingServiceClient},
    trip::v1::{
        AcceptOfferRequest, CreateTripRequest, StartStreetRideRequest,
        trip_service_client::TripServiceClient,
    },
};
use hexcab_types::{DriverId, RiderId, Timestamp, TripId};
use parking_lot::Mutex;
use sqlx::{AssertSqlSafe, PgConnection};
use tokio::time::{interval, sleep};
use uuid::Uuid;

use crate::{
    Figure,
    city::{City, Process, WARM_UP, free_address},
    fleet::{Fleet, place},
    percentile,
};

const OPEN_TRIPS: u32 = 45_000;
/// Five minutes of orders, which is about the time that a car waits for its next ride.
const FREE_CARS: usize = 10_000;
const ORDERS_PER_S: u32 = 30;
const ORDERS_AT_ONCE: usize = 300;
/// It includes three of dispatch's comparisons with the trip service.
const MEASURED: Duration = Duration::from_secs(90);
/// Time for the last orders to get their offers, and for a takeover.
const DRAIN: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// The first offer of a trip, by the city's clock.
struct FirstOffer {
    ordered_at: Timestamp,
    offered_at: Timestamp,
}

struct Market<'a> {
    city: &'a City,
    pricing: PricingServiceClient<Channel>,
    trips: TripServiceClient<Channel>,
    assigned: Mutex<HashSet<DriverId>>,
    ordered_at: Mutex<Vec<Timestamp>>,
    offers: Mutex<Vec<FirstOffer>>,
}

pub(crate) async fn measure(hexcab: &Path) -> anyhow::Result<Figure> {
    let city = City::start(hexcab, &[]).await?;
    let _peers = [
        city.run("trip", &[]).await?,
        city.run("pricing", &[]).await?,
        city.run("location", &[("STORE__LAYOUT", "log")]).await?,
    ];
    let market = Market {
        pricing: PricingServiceClient::new(city.channel(city.url("pricing"))?),
        trips: TripServiceClient::new(city.channel(city.url("trip"))?),
        assigned: Mutex::default(),
        ordered_at: Mutex::default(),
        offers: Mutex::default(),
        city: &city,
    };
    market.start_rides().await?;
    let replicas = vec![Replica::start(&city).await?, Replica::start(&city).await?];
    let fleet = Fleet::new(
        FREE_CARS,
        city.channel(city.url("location"))?,
        city.clock.clone(),
    );
    let load = async {
        sleep(WARM_UP).await;
        tokio::try_join!(market.order(), market.accept_offers())
    };
    let result = tokio::select! {
        failed = fleet.drive(u32::MAX, |driver| market.status(driver)) => bail!("the cars have stopped: {failed:?}"),
        failed = load => bail!("the orders have stopped: {failed:?}"),
        result = market.observe(replicas) => result?,
    };
    Ok(Figure {
        load: format!(
            "{ORDERS_PER_S} orders a second, with {OPEN_TRIPS} open trips and {FREE_CARS} free cars"
        ),
        result,
    })
}

impl Market<'_> {
    async fn observe(&self, mut replicas: Vec<Replica>) -> anyhow::Result<String> {
        let clock = &self.city.clock;
        sleep(2 * WARM_UP).await;
        let began = clock.now();
        sleep(MEASURED).await;
        let period = began..clock.now();
        sleep(WARM_UP).await;
        let mut seconds: Vec<f64> = self
            .offers
            .lock()
            .iter()
            .filter(|offer| period.contains(&offer.ordered_at))
            .map(|offer| (offer.offered_at - offer.ordered_at).as_seconds_f64())
            .collect();
        let orders = self
            .ordered_at
            .lock()
            .iter()
            .filter(|at| period.contains(at))
            .count();
        ensure!(
            seconds.len() == orders,
            "{} of {orders} orders have got an offer",
            seconds.len()
        );

        let owner = Replica::owner(&mut replicas).await?;
        drop(replicas.remove(owner));
        let killed_at = clock.now();
        sleep(DRAIN).await;
        let takeover = self
            .offers
            .lock()
            .iter()
            .filter(|offer| offer.ordered_at > killed_at)
            .map(|offer| offer.offered_at - killed_at)
            .min()
            .with_context(|| format!("there is no offer {DRAIN:?} after the kill"))?;
        Ok(format!(
            "an offer after {:.2} s at p50 and {:.2} s at p99, with a window of 2 s; a takeover in {:.1} s",
            percentile(&mut seconds, 0.5),
            percentile(&mut seconds, 0.99),
            takeover.as_seconds_f64()
        ))
    }

    fn status(&self, driver: DriverId) -> DriverStatus {
        if self.assigned.lock().contains(&driver) {
            DriverStatus::EnRoute
        } else {
            DriverStatus::Available
        }
    }

    async fn quote(&self, rider: RiderId, number: usize) -> anyhow::Result<String> {
        let request = CreateQuoteRequest {
            request_id: Uuid::now_v7().to_string(),
            rider: rider.name(),
            city: "sf".to_owned(),
            pickup: Some(place(number).into()),
            dropoff: Some(place(number + 1).into()),
            ..CreateQuoteRequest::default()
        };
        let quote = self
            .pricing
            .clone()
            .create_quote(request)
            .await?
            .into_inner()
            .quote;
        Ok(quote.context("pricing has sent no quote")?.token)
    }

    /// Starts one ride, and copies its row. Starting all of them would take minutes.
    async fn start_rides(&self) -> anyhow::Result<()> {
        let request = StartStreetRideRequest {
            request_id: Uuid::now_v7().to_string(),
            driver: DriverId::from(Uuid::now_v7()).name(),
            quote_token: self.quote(Uuid::now_v7().into(), 0).await?,
            ..StartStreetRideRequest::default()
        };
        self.trips.clone().start_street_ride(request).await?;
        copy_trip(&mut self.city.database("trip").await?).await
    }

    async fn order(&self) -> anyhow::Result<()> {
        let due = interval(Duration::from_secs(1) / ORDERS_PER_S);
        let ticks = stream::unfold(due, async |mut due| Some((due.tick().await, due)));
        // The pickups are between the places of the cars.
        let orders = ticks
            .enumerate()
            .map(|(number, _)| self.order_one(FREE_CARS + number));
        orders.buffer_unordered(ORDERS_AT_ONCE).try_collect().await
    }

    async fn order_one(&self, number: usize) -> anyhow::Result<()> {
        let rider = RiderId::from(Uuid::now_v7());
        let request = CreateTripRequest {
            request_id: Uuid::now_v7().to_string(),
            rider: rider.name(),
            quote_token: self.quote(rider, number).await?,
            ..CreateTripRequest::default()
        };
        let trip = self
            .trips
            .clone()
            .create_trip(request)
            .await?
            .into_inner()
            .trip;
        let created_at = hexcab_proto::convert::timestamp(
            trip.and_then(|trip| trip.create_time),
            "create_time",
        )?;
        self.ordered_at.lock().push(created_at);
        Ok(())
    }

    async fn accept_offers(&self) -> anyhow::Result<()> {
        let mut database = self.city.database("trip").await?;
        loop {
            sleep(POLL_INTERVAL).await;
            let offers: Vec<(Uuid, Uuid, i32, Timestamp, Timestamp)> = sqlx::query_as(
                "SELECT id, offer_driver, epoch, created_at, updated_at FROM ONLY trips WHERE city = 'sf' AND state = 'OFFERED'",
            )
            .fetch_all(&mut database)
            .await?;
            let accepting =
                offers
                    .into_iter()
                    .map(async |(trip, driver, epoch, ordered_at, offered_at)| {
                        self.offers.lock().push(FirstOffer {
                            ordered_at,
                            offered_at,
                        });
                        self.assigned.lock().insert(driver.into());
                        let request = AcceptOfferRequest {
                            name: TripId::from(trip).name(),
                            request_id: Uuid::now_v7().to_string(),
                            driver: DriverId::from(driver).name(),
                            epoch,
                        };
                        self.trips.clone().accept_offer(request).await
                    });
            try_join_all(accepting).await?;
        }
    }
}

/// The copies have no events, so the triggers that ask for them are off.
async fn copy_trip(database: &mut PgConnection) -> anyhow::Result<()> {
    let columns: String = sqlx::query_scalar(
        "SELECT string_agg(quote_ident(attname), ', ') FROM pg_attribute
         WHERE attrelid = 'trips'::regclass AND attnum > 0 AND NOT attisdropped AND attgenerated = ''",
    )
    .fetch_one(&mut *database)
    .await?;
    let copy = format!(
        "SET session_replication_role = replica;
         INSERT INTO trips ({columns}) SELECT {columns} FROM (
             SELECT copy.* FROM ONLY trips t, generate_series(2, {OPEN_TRIPS}) n, jsonb_populate_record(t, jsonb_build_object(
                 'id', gen_random_uuid(), 'rider', gen_random_uuid(), 'driver', gen_random_uuid(), 'quote', gen_random_uuid(),
                 'created_at', t.created_at - n * interval '30 milliseconds')) copy
             ORDER BY n DESC) copies;
         ANALYZE trips"
    );
    sqlx::raw_sql(AssertSqlSafe(copy)).execute(database).await?;
    Ok(())
}

struct Replica {
    client: DispatchServiceClient<Channel>,
    _process: Process,
}

impl Replica {
    async fn start(city: &City) -> anyhow::Result<Self> {
        let address = free_address()?;
        Ok(Self {
            _process: city
                .run(
                    "dispatch",
                    &[("SERVER__LISTEN", &address), ("PEERS__DISPATCH", "")],
                )
                .await?,
            client: DispatchServiceClient::new(city.channel(&format!("http://{address}"))?),
        })
    }

    async fn owner(replicas: &mut [Self]) -> anyhow::Result<usize> {
        for (number, replica) in replicas.iter_mut().enumerate() {
            let request = GetCityStatusRequest {
                city: "sf".to_owned(),
            };
            if replica.client.get_city_status(request).await.is_ok() {
                return Ok(number);
            }
        }
        bail!("no replica of dispatch owns the city")
    }
}
