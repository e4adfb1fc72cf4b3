//! The fake of pricing, with fixed prices.

use hexcab_chassis::token::keys::KeyPair;
use hexcab_proto::{
    common::v1::LatLng,
    convert::{point, timestamp},
    pricing::v1::{self as pricing, pricing_service_server::PricingService},
};
use hexcab_types::{QUOTE_TOKEN_TYPE, QuoteClaims};
use serde_json::{Value, json};
use tonic::{Request, Response, Status};
use uuid::Uuid;

use super::{FakeServer, GrpcResult, record_only};
use crate::harness::{PICKUP, evening, id};

/// What the fake answers when it is asked for its key.
#[derive(Debug, Clone, Copy, Default)]
pub enum QuoteKey {
    #[default]
    First,
    Second,
    Unavailable,
}

impl QuoteKey {
    fn pair(self) -> KeyPair {
        KeyPair::from_secret(&[self as u8; 32]).unwrap()
    }
}

/// The token of a quote for 5.00 USD in San Francisco. `claims` replace the defaults.
pub fn signed_quote(claims: &Value) -> String {
    signed_quote_with(QuoteKey::First, claims)
}

pub fn signed_quote_with(key: QuoteKey, claims: &Value) -> String {
    let usd = |minor: i64| json!({"minor": minor, "currency": "USD"});
    let place = point(Some(PICKUP), "pickup").unwrap();
    let mut all = json!({
        "quote": Uuid::new_v4(), "rider": Uuid::new_v4(), "city": "sf", "product": "standard",
        "pickup": place, "dropoff": place, "duration_s": 600, "distance_m": 3_000,
        "price": usd(500), "driver_pay": usd(400), "tax": usd(0), "cancellation_fee": usd(0),
        "expires_at": evening() + chrono::TimeDelta::minutes(2),
    });
    for (name, value) in claims.as_object().unwrap() {
        all[name] = value.clone();
    }
    let all: QuoteClaims = serde_json::from_value(all).unwrap();
    key.pair().signer.sign(QUOTE_TOKEN_TYPE, &all).unwrap()
}

fn sign(quote: &pricing::Quote, replaces: &str) -> String {
    let place = |place: Option<LatLng>| point(place.or(Some(PICKUP)), "place").unwrap();
    let optional_id = |name: &str| name.split_once('/').map(|(_, id)| id.to_owned());
    let stops: Vec<Value> = quote
        .stops
        .iter()
        .map(|stop| json!({"point": place(stop.point), "wait_s": stop.wait_s}))
        .collect();
    signed_quote(&json!({
        "quote": id(&quote.name), "rider": id(&quote.rider), "city": quote.city,
        "pickup": place(quote.pickup), "dropoff": place(quote.dropoff), "stops": stops,
        "has_no_destination": quote.has_no_destination, "needs": quote.needs,
        "pickup_at": timestamp(quote.pickup_time, "pickup_time").ok(),
        "customer": optional_id(&quote.customer), "replaces": optional_id(replaces),
    }))
}

#[tonic::async_trait]
impl PricingService for FakeServer {
    record_only! {
        list_quotes(pricing::ListQuotesRequest) -> pricing::ListQuotesResponse;
    }

    async fn get_surge_report(
        &self,
        request: Request<pricing::GetSurgeReportRequest>,
    ) -> GrpcResult<pricing::GetSurgeReportResponse> {
        let request = self.0.record("get_surge_report", request)?;
        let mut levels = self.0.surge_levels.lock().clone();
        levels.retain(|_| timestamp(request.end_time, "").unwrap() > evening());
        let surge_bp = levels.first().map_or(0, |level| level.surge_bp);
        Ok(Response::new(pricing::GetSurgeReportResponse {
            quote_surge_bp: vec![surge_bp; request.quotes.len()],
            levels,
        }))
    }

    async fn create_quote(
        &self,
        request: Request<pricing::CreateQuoteRequest>,
    ) -> GrpcResult<pricing::CreateQuoteResponse> {
        let request = self.0.record("create_quote", request)?;
        let mut quote = pricing::Quote {
            name: "quotes/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f".to_owned(),
            rider: request.rider,
            city: request.city,
            product: "standard".to_owned(),
            pickup: request.pickup,
            dropoff: request.dropoff.or(request.pickup),
            has_no_destination: request.has_no_destination,
            stops: request.stops,
            passenger_count: request.passenger_count,
            luggage_count: request.luggage_count,
            surge_bp: 10_000,
            needs: request.needs,
            pickup_time: request.pickup_time,
            customer: request.customer,
            lines: vec![pricing::FareLine {
                label: "base".to_owned(),
                amount: Some(crate::harness::usd(500)),
            }],
            price: Some(crate::harness::usd(500)),
            ..pricing::Quote::default()
        };
        let is_on_account = !quote.customer.is_empty();
        if is_on_account {
            quote.name = format!("quotes/{}", Uuid::new_v4());
        }
        quote.token = sign(&quote, &request.replaces);
        if is_on_account {
            self.0
                .quotes
                .lock()
                .insert(quote.name.clone(), quote.clone());
        }
        Ok(Response::new(pricing::CreateQuoteResponse {
            quote: Some(quote),
        }))
    }

    async fn get_quote(
        &self,
        request: Request<pricing::GetQuoteRequest>,
    ) -> GrpcResult<pricing::GetQuoteResponse> {
        let request = self.0.record("get_quote", request)?;
        let quote = self.0.quotes.lock().get(&request.name).cloned();
        if quote.is_some() {
            return Ok(Response::new(pricing::GetQuoteResponse { quote }));
        }
        let line = |label: &str, minor| pricing::FareLine {
            label: label.to_owned(),
            amount: Some(crate::harness::usd(minor)),
        };
        let quote = pricing::Quote {
            name: request.name,
            pickup: Some(crate::harness::PICKUP),
            surge_bp: 12_000,
            lines: vec![line("base", 1_250), line("surge", 250)],
            ..pricing::Quote::default()
        };
        Ok(Response::new(pricing::GetQuoteResponse {
            quote: Some(quote),
        }))
    }

    async fn get_driven_price(
        &self,
        request: Request<pricing::GetDrivenPriceRequest>,
    ) -> GrpcResult<pricing::GetDrivenPriceResponse> {
        let request = self.0.record("get_driven_price", request)?;
        let cents = 300 + request.distance_m / 10 + request.duration_s;
        Ok(Response::new(pricing::GetDrivenPriceResponse {
            price: Some(crate::harness::usd(cents.into())),
            ..pricing::GetDrivenPriceResponse::default()
        }))
    }

    async fn get_route(
        &self,
        request: Request<pricing::GetRouteRequest>,
    ) -> GrpcResult<pricing::GetRouteResponse> {
        let request = self.0.record("get_route", request)?;
        let line = request.start.into_iter().chain(request.end).collect();
        let turn = |kind: &str, modifier: &str, exit| hexcab_proto::common::v1::Turn {
            kind: kind.to_owned(),
            modifier: modifier.to_owned(),
            street: "Main".to_owned(),
            exit,
            distance_m: 40,
            line_index: 0,
        };
        let turns = if request.with_turns {
            vec![turn("depart", "", 0), turn("roundabout", "right", 2)]
        } else {
            Vec::new()
        };
        Ok(Response::new(pricing::GetRouteResponse { line, turns }))
    }

    async fn get_price_at(
        &self,
        request: Request<pricing::GetPriceAtRequest>,
    ) -> GrpcResult<pricing::GetPriceAtResponse> {
        let request = self.0.record("get_price_at", request)?;
        // The night tariff begins at 22:00 UTC.
        let is_night = request.pickup_time.unwrap().seconds % 86_400 >= 22 * 3_600;
        Ok(Response::new(pricing::GetPriceAtResponse {
            price: Some(crate::harness::usd(if is_night { 650 } else { 500 })),
        }))
    }

    // The gateway asks in the background, so this call is not recorded.
    async fn get_quote_key(
        &self,
        _: Request<pricing::GetQuoteKeyRequest>,
    ) -> GrpcResult<pricing::GetQuoteKeyResponse> {
        let key = *self.0.quote_key.lock();
        match key {
            QuoteKey::First | QuoteKey::Second => Ok(Response::new(pricing::GetQuoteKeyResponse {
                public_key: key.pair().public_key.to_vec(),
            })),
            QuoteKey::Unavailable => Err(Status::unavailable("away")),
        }
    }

    async fn get_surge(
        &self,
        request: Request<pricing::GetSurgeRequest>,
    ) -> GrpcResult<pricing::GetSurgeResponse> {
        self.0.record("get_surge", request)?;
        let cell = pricing::SurgeCell {
            cell: 0x0882_8308_28df_ffff,
            surge_bp: 15_000,
            demand: 3,
            supply: 1,
        };
        Ok(Response::new(pricing::GetSurgeResponse {
            cells: vec![cell],
            ..pricing::GetSurgeResponse::default()
        }))
    }
}
