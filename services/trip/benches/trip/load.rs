//! Measures the service: 32 clients execute whole trips over gRPC, and the latency of every call is
//! recorded.

use std::time::{Duration, Instant};

use anyhow::Context as _;
use futures::future::try_join_all;
use hdrhistogram::Histogram;
use hexcab_chassis::client::Channel;
use hexcab_proto::trip::v1::{
    AcceptOfferRequest, ArriveTripRequest, CompleteTripRequest, OfferTripRequest, StartTripRequest,
    trip_service_client::TripServiceClient,
};
use uuid::Uuid;

use super::{
    CLIENTS, STEPS,
    report::Cpu,
    stack::Stack,
    trips::{PreparedTrip, pickup},
};

pub struct ServiceResult {
    /// Transitions per second.
    pub per_second: f64,
    pub p50: Duration,
    pub p95: Duration,
    pub p99: Duration,
    /// The number of rolled back transactions. They were retried, or refused.
    pub rolled_back: i64,
    /// The processor time per transition.
    pub cpu: Cpu,
}

/// Executes these trips. Each client has an equal part.
pub async fn run_trips(stack: &Stack, trips: &[PreparedTrip]) -> anyhow::Result<ServiceResult> {
    let clients = stack.clients()?;
    // Open the connections before the measurement starts.
    for client in &clients {
        let request = hexcab_proto::trip::v1::GetTripRequest {
            name: trips[0].trip.clone(),
        };
        client.clone().get_trip(request).await?;
    }
    let rolled_back = rollbacks(stack).await?;
    let cpu = Cpu::now(stack);
    let started = Instant::now();
    let each = trips.len() / CLIENTS;
    let service = clients
        .into_iter()
        .zip(trips.chunks(each))
        .map(|(client, trips)| {
            // Each client is a task, so that all threads of the runtime are used.
            let trips = trips.to_vec();
            spawn(run_share(client, trips))
        });
    let latencies = try_join_all(service).await?;
    let took = started.elapsed();
    let transitions = (trips.len() * STEPS) as f64;
    let cpu = cpu.until_now(stack).of_each(transitions);

    let mut all = Histogram::<u64>::new(3)?;
    for latencies in latencies {
        all.add(latencies?)?;
    }
    let quantile = |q| Duration::from_micros(all.value_at_quantile(q));
    Ok(ServiceResult {
        per_second: transitions / took.as_secs_f64(),
        p50: quantile(0.50),
        p95: quantile(0.95),
        p99: quantile(0.99),
        rolled_back: rollbacks(stack).await? - rolled_back,
        cpu,
    })
}

#[expect(
    clippy::disallowed_methods,
    reason = "a bench has no service whose shutdown waits for it"
)]
fn spawn<T: Send + 'static>(
    work: impl Future<Output = T> + Send + 'static,
) -> tokio::task::JoinHandle<T> {
    tokio::spawn(work)
}

async fn run_share(
    mut client: TripServiceClient<Channel>,
    trips: Vec<PreparedTrip>,
) -> anyhow::Result<Histogram<u64>> {
    let mut latencies = Histogram::new(3)?;
    for trip_ids in &trips {
        run_trip(&mut client, trip_ids, &mut latencies).await?;
    }
    Ok(latencies)
}

/// Executes the five transitions of a trip.
pub async fn run_trip(
    client: &mut TripServiceClient<Channel>,
    trip_ids: &PreparedTrip,
    latencies: &mut Histogram<u64>,
) -> anyhow::Result<()> {
    let name = || trip_ids.trip.clone();
    let driver = || trip_ids.driver.name();
    macro_rules! call {
        ($method:ident, $request:expr) => {{
            let started = Instant::now();
            client
                .$method($request)
                .await
                .context(stringify!($method))?;
            latencies.record(u64::try_from(started.elapsed().as_micros())?)?;
        }};
    }
    call!(
        offer_trip,
        OfferTripRequest {
            name: name(),
            request_id: id(),
            driver: driver(),
            version: 1,
            decision: format!("decisions/{}", Uuid::new_v4()),
            pickup_eta_s: 240,
            pickup_distance_m: 900,
        }
    );
    call!(
        accept_offer,
        AcceptOfferRequest {
            name: name(),
            request_id: id(),
            driver: driver(),
            epoch: 1,
        }
    );
    call!(
        arrive_trip,
        ArriveTripRequest {
            name: name(),
            request_id: id(),
            driver: driver(),
            position: Some(pickup().into()),
            accuracy_m: 0,
            tap_time: None,
        }
    );
    call!(
        start_trip,
        StartTripRequest {
            name: name(),
            request_id: id(),
            driver: driver(),
            start_code: trip_ids.start_code.clone(),
            evidence: None,
            tap_time: None,
        }
    );
    call!(
        complete_trip,
        CompleteTripRequest {
            name: name(),
            request_id: id(),
            driver: driver(),
            position: Some(pickup().into()),
            metered: None,
            extras: Vec::new(),
            paid_with: 0,
            metered_tax_bp: None,
            evidence: None,
            tap_time: None,
            is_unpaid: false,
        }
    );
    Ok(())
}

fn id() -> String {
    Uuid::new_v4().to_string()
}

async fn rollbacks(stack: &Stack) -> anyhow::Result<i64> {
    // Postgres sessions report their statistics at most once per second.
    tokio::time::sleep(Duration::from_millis(1_100)).await;
    let mut connection = stack.connect().await?;
    let count = sqlx::query_scalar(
        "SELECT xact_rollback FROM pg_stat_database WHERE datname = current_database()",
    )
    .fetch_one(&mut connection)
    .await?;
    Ok(count)
}
