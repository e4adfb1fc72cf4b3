//! The fake of pricing, with fixed prices.

use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use hexcab_proto::pricing::v1::{self as pricing, pricing_service_server::PricingService};
use serde_json::json;
use tonic::{Request, Response};
use uuid::Uuid;

use super::{FakeServer, GrpcResult};

#[tonic::async_trait]
impl PricingService for FakeServer {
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
            token: "signed".to_owned(),
            lines: vec![pricing::FareLine {
                label: "base".to_owned(),
                amount: Some(crate::harness::usd(500)),
            }],
            price: Some(crate::harness::usd(500)),
            ..pricing::Quote::default()
        };
        // The gateway reads the quote of an order on account again.
        if !request.customer.is_empty() {
            let id = Uuid::new_v4();
            let rider = crate::harness::id(&quote.rider);
            let claims = json!({"quote": id, "rider": rider, "city": quote.city}).to_string();
            quote.name = format!("quotes/{id}");
            quote.token = format!("e30.{}.e30", URL_SAFE_NO_PAD.encode(claims));
            quote.customer = request.customer;
            quote.pickup_time = request.pickup_time;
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
        Ok(Response::new(pricing::GetRouteResponse { line }))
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

    async fn list_quotes(
        &self,
        request: Request<pricing::ListQuotesRequest>,
    ) -> GrpcResult<pricing::ListQuotesResponse> {
        self.0.record("list_quotes", request)?;
        Ok(Response::new(pricing::ListQuotesResponse::default()))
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
