//! Creates trips through the service, for the measurements.

use anyhow::Context as _;
use futures::future::try_join_all;
use hexcab_chassis::Clock;
use hexcab_proto::trip::v1::CreateTripRequest;
use hexcab_types::{
    CityId, Currency, DriverId, FeatureSet, Journey, Money, Point, ProductId, QUOTE_TOKEN_TYPE,
    QuoteClaims, QuoteId, RiderId,
};
use uuid::Uuid;

use super::{CLIENTS, stack::Stack};

/// A requested trip, and the driver who will accept it.
#[derive(Debug, Clone)]
pub struct PreparedTrip {
    pub trip: String,
    pub start_code: String,
    pub driver: DriverId,
}

pub fn pickup() -> Point {
    Point::from_degrees(37.7749, -122.4194).unwrap()
}

/// Creates trips. The number is rounded up to a multiple of the clients.
pub async fn prepare(stack: &Stack, trips: usize) -> anyhow::Result<Vec<PreparedTrip>> {
    let each = trips.div_ceil(CLIENTS);
    let clients = stack.clients()?;
    let requested = clients.into_iter().map(|mut client| async move {
        let mut trips = Vec::with_capacity(each);
        for _ in 0..each {
            let made = client.create_trip(request(stack)?).await?.into_inner();
            let trip = made.trip.context("a trip")?;
            trips.push(PreparedTrip {
                trip: trip.name,
                start_code: trip.start_code,
                driver: Uuid::new_v4().into(),
            });
        }
        anyhow::Ok(trips)
    });
    Ok(try_join_all(requested).await?.concat())
}

fn request(stack: &Stack) -> anyhow::Result<CreateTripRequest> {
    let rider = RiderId::from(Uuid::new_v4());
    let usd = |minor| Money::new(minor, Currency::Usd);
    let quote = QuoteClaims {
        quote: QuoteId::from(Uuid::new_v4()),
        rider,
        city: CityId::new("sf")?,
        product: ProductId::new("standard")?,
        pickup: pickup(),
        dropoff: Point::from_degrees(37.7955, -122.3937)?,
        price: usd(1840),
        driver_pay: usd(1120),
        tax: usd(58),
        cancellation_fee: usd(500),
        duration_s: 720,
        distance_m: 4100,
        expires_at: Clock::system().now() + chrono::TimeDelta::seconds(120),
        traceparent: None,
        debts_first: false,
        needs: FeatureSet::EMPTY,
        pickup_at: None,
        waiting_free_s: None,
        waiting: None,
        meter: None,
        journey: Journey::default(),
        replaces: None,
        customer: None,
        tax_rate: None,
        taxed_fees: None,
        is_price_agreed: false,
        approach_s: None,
        former: None,
        changes_agreed_price: false,
    };
    Ok(CreateTripRequest {
        request_id: Uuid::new_v4().to_string(),
        rider: rider.name(),
        quote_token: stack.pricing.sign(QUOTE_TOKEN_TYPE, &quote)?,
        ..CreateTripRequest::default()
    })
}
