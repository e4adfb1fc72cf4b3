//! The gRPC API of pricing. It converts requests and responses; [`QuoteService`] does the work.

use std::time::Duration;

use hexcab_chassis::status::internal;
use hexcab_cities::fare::Line;
use hexcab_proto::{
    common::v1 as common,
    convert::{
        FieldError, name, optional_name, page, parsed, point, report_period, timestamp,
        to_timestamp,
    },
    pricing::v1::{self as pb, pricing_service_server::PricingService},
};
use hexcab_road::{
    guidance::{Directions, Modifier, Turn},
    learned::USUAL_PROMISE_FACTOR,
};
use hexcab_types::{CityId, QuoteId};
use tonic::{Request, Response, Status};

use crate::{
    city_state::CityState,
    domain::{
        change::{AgreedPrice, Change},
        quote::{Driven, Refusal},
    },
    events::surging_cells,
    quote_service::{QuoteError, QuoteService, SignedQuote},
    status::{DOMAIN, refused},
    store::SurgeLevel,
};

mod requests;

use requests::{new_destination, not_negative, origin, quote_request, stops};

/// The first request for a route reads the map, which takes seconds. A call that fails or waits so
/// long would look like overload, and prices would be refused.
const ROUTE_PATIENCE: Duration = Duration::from_millis(300);
const REPORTED_QUOTES_MAX: usize = 10_000;

/// Implements the gRPC service `PricingService`.
#[derive(Clone)]
pub struct PricingApi {
    quote_service: QuoteService,
}

impl PricingApi {
    pub fn new(quote_service: QuoteService) -> Self {
        Self { quote_service }
    }

    async fn quote(&self, sent: pb::CreateQuoteRequest) -> Result<SignedQuote, Status> {
        let service = &self.quote_service;
        let agreed_price = self.agreed_price(&sent)?;
        if !sent.replaces.is_empty() {
            let new = new_destination(&sent)?;
            let mut change = Change {
                agreed_price,
                ..service.destination_change(&new).await?
            };
            if let Some(passed) = sent.passed_stop_count {
                change.ride.journey.stops = stops(&sent)?;
                change.passed_stops =
                    Some(not_negative(passed, "passed_stop_count")?.unsigned_abs() as usize);
            }
            return Ok(service.quote_change(new.replaces, change).await?);
        }
        let Some(former) = optional_name(&sent.earlier_quote, "earlier_quote")? else {
            return Ok(service.quote(quote_request(sent)?).await?);
        };
        let change = Change {
            keeps_time: sent.keeps_pickup_time,
            ride: quote_request(sent)?,
            agreed_price,
            car: None,
            passed_stops: None,
        };
        Ok(service.quote_change(former, change).await?)
    }

    fn agreed_price(&self, sent: &pb::CreateQuoteRequest) -> Result<AgreedPrice, Status> {
        let Some(price) = requests::agreed_price(sent)? else {
            return Ok(if sent.ends_agreed_price {
                AgreedPrice::Ended
            } else {
                AgreedPrice::AsBefore
            });
        };
        let currency = self.city_state(&sent.city)?.rules().city.currency;
        if price.currency != currency {
            return Err(
                FieldError::new("agreed_price", format!("must be in {}", currency.code())).into(),
            );
        }
        Ok(AgreedPrice::Set(price))
    }

    fn city_state(&self, city: &str) -> Result<&CityState, Status> {
        let city: CityId = parsed(city, "city")?;
        let found = self.quote_service.cities.get(city.as_str());
        found.ok_or_else(|| refused(&Refusal::CityUnknown(city)))
    }

    /// Adds the fields that are not stored, because no price depends on them.
    fn quote_message(&self, signed: SignedQuote) -> pb::Quote {
        let request = &signed.quote.request;
        let city = self.quote_service.cities.get(request.city.as_str());
        let factor = city.map_or(USUAL_PROMISE_FACTOR, |city| city.roads.promise_factor());
        let waiting_s: i32 = request.journey.stops.iter().map(|stop| stop.wait_s).sum();
        let driving_s = f64::from(signed.quote.duration_s - waiting_s);
        pb::Quote {
            promised_duration_s: (driving_s * factor).round() as i32 + waiting_s,
            surge_amount: self
                .quote_service
                .surge_amount(&signed.quote)
                .map(Into::into),
            ..signed.into()
        }
    }
}

#[tonic::async_trait]
impl PricingService for PricingApi {
    async fn create_quote(
        &self,
        request: Request<pb::CreateQuoteRequest>,
    ) -> Result<Response<pb::CreateQuoteResponse>, Status> {
        let signed = self.quote(request.into_inner()).await?;
        Ok(Response::new(pb::CreateQuoteResponse {
            quote: Some(self.quote_message(signed)),
        }))
    }

    async fn get_quote(
        &self,
        request: Request<pb::GetQuoteRequest>,
    ) -> Result<Response<pb::GetQuoteResponse>, Status> {
        let id = name(&request.get_ref().name, "name")?;
        let signed = self.quote_service.existing_quote(id).await?;
        let tax_rate = self.quote_service.tax_rate(&signed.quote).await?;
        let quote = pb::Quote {
            tax_bp: tax_rate.0.cast_signed(),
            ..self.quote_message(signed)
        };
        Ok(Response::new(pb::GetQuoteResponse { quote: Some(quote) }))
    }

    async fn list_quotes(
        &self,
        request: Request<pb::ListQuotesRequest>,
    ) -> Result<Response<pb::ListQuotesResponse>, Status> {
        let request = request.get_ref();
        let rider = name(&request.rider, "rider")?;
        let page = page(request.page_size, &request.page_token)?;
        let (quotes, next) = self.quote_service.quotes_of_rider(rider, page).await?;
        let without_token = |quote| {
            let token = String::new();
            SignedQuote { quote, token }.into()
        };
        Ok(Response::new(pb::ListQuotesResponse {
            quotes: quotes.into_iter().map(without_token).collect(),
            next_page_token: next.map(|next| next.to_string()).unwrap_or_default(),
        }))
    }

    async fn get_price_at(
        &self,
        request: Request<pb::GetPriceAtRequest>,
    ) -> Result<Response<pb::GetPriceAtResponse>, Status> {
        let request = request.into_inner();
        let quote = name(&request.quote, "quote")?;
        let pickup_at = timestamp(request.pickup_time, "pickup_time")?;
        let price = self.quote_service.price_at(quote, pickup_at).await?;
        Ok(Response::new(pb::GetPriceAtResponse {
            price: Some(price.into()),
        }))
    }

    async fn get_driven_price(
        &self,
        request: Request<pb::GetDrivenPriceRequest>,
    ) -> Result<Response<pb::GetDrivenPriceResponse>, Status> {
        let request = request.into_inner();
        let quote = name(&request.quote, "quote")?;
        let driven = Driven {
            distance_m: not_negative(request.distance_m, "distance_m")?,
            duration_s: not_negative(request.duration_s, "duration_s")?,
        };
        let (fare, tax_rate) = self.quote_service.driven_fare(quote, driven).await?;
        Ok(Response::new(pb::GetDrivenPriceResponse {
            price: Some(fare.price.into()),
            lines: fare.lines.into_iter().map(fare_line).collect(),
            tax_bp: tax_rate.0.cast_signed(),
        }))
    }

    async fn get_route(
        &self,
        request: Request<pb::GetRouteRequest>,
    ) -> Result<Response<pb::GetRouteResponse>, Status> {
        let request = request.into_inner();
        let from = origin(&request)?;
        let to = point(request.end, "end")?;
        let city_state = self.city_state(&request.city)?;
        let streets = city_state.streets.clone();
        let area = city_state.rules().city.area;
        let search = tokio::task::spawn_blocking(move || {
            if request.with_turns {
                streets.directions(from, to, area)
            } else {
                streets
                    .line(from.at, to, area)
                    .map(Directions::without_turns)
            }
        });
        let Ok(found) = tokio::time::timeout(ROUTE_PATIENCE, search).await else {
            return Ok(Response::new(pb::GetRouteResponse::default()));
        };
        let route = found
            .map_err(|error| {
                tracing::error!(%error, "the search for a route failed");
                internal(DOMAIN)
            })?
            .ok_or_else(|| refused(&Refusal::NoRoute))?;
        Ok(Response::new(pb::GetRouteResponse {
            line: route.line.into_iter().map(Into::into).collect(),
            turns: route.turns.into_iter().map(turn).collect(),
        }))
    }

    async fn get_quote_key(
        &self,
        _: Request<pb::GetQuoteKeyRequest>,
    ) -> Result<Response<pb::GetQuoteKeyResponse>, Status> {
        let public_key = self.quote_service.public_key.to_vec();
        Ok(Response::new(pb::GetQuoteKeyResponse { public_key }))
    }

    async fn get_surge(
        &self,
        request: Request<pb::GetSurgeRequest>,
    ) -> Result<Response<pb::GetSurgeResponse>, Status> {
        let city_state = self.city_state(&request.get_ref().city)?;
        let Some(snapshot) = city_state.snapshot() else {
            return Ok(Response::new(pb::GetSurgeResponse::default()));
        };
        Ok(Response::new(pb::GetSurgeResponse {
            snapshot: snapshot.id.name(),
            create_time: Some(to_timestamp(snapshot.created_at)),
            cells: surging_cells(&snapshot),
        }))
    }

    async fn get_surge_report(
        &self,
        request: Request<pb::GetSurgeReportRequest>,
    ) -> Result<Response<pb::GetSurgeReportResponse>, Status> {
        let request = request.into_inner();
        let city = &self.city_state(&request.city)?.id;
        let period = report_period(request.start_time, request.end_time)?;
        if request.quotes.len() > REPORTED_QUOTES_MAX {
            let problem = format!("must have at most {REPORTED_QUOTES_MAX} entries");
            return Err(FieldError::new("quotes", problem).into());
        }
        let quotes: Vec<QuoteId> = request
            .quotes
            .iter()
            .map(|quote| name(quote, "quotes"))
            .collect::<Result<_, _>>()?;
        let store = &self.quote_service.store;
        let levels = store
            .surge_levels(city, period)
            .await
            .map_err(QuoteError::from)?;
        let level = |level: SurgeLevel| pb::SurgeLevel {
            surge_bp: level.surge_bp,
            quotes: level.quotes,
            orders: level.orders,
        };
        Ok(Response::new(pb::GetSurgeReportResponse {
            levels: levels.into_iter().map(level).collect(),
            quote_surge_bp: store.multipliers(&quotes).await.map_err(QuoteError::from)?,
        }))
    }
}

fn turn(turn: Turn) -> common::Turn {
    common::Turn {
        kind: turn.kind.as_str().to_owned(),
        modifier: turn.modifier.map_or("", Modifier::as_str).to_owned(),
        street: turn.street,
        exit: turn.exit.unwrap_or_default(),
        distance_m: turn.distance_m.round() as u32,
        line_index: turn.line_index as u32,
    }
}

fn fare_line(line: Line) -> pb::FareLine {
    pb::FareLine {
        label: line.label,
        amount: Some(line.amount.into()),
    }
}

impl From<SignedQuote> for pb::Quote {
    fn from(SignedQuote { quote, token }: SignedQuote) -> Self {
        let journey = &quote.request.journey;
        let stops = journey.stops.iter().map(|stop| pb::Stop {
            point: Some(stop.point.into()),
            wait_s: stop.wait_s,
        });
        Self {
            name: quote.id.name(),
            is_price_agreed: quote.request.price_terms.agreed_price.is_some(),
            rider: quote.request.rider.name(),
            city: quote.request.city.to_string(),
            product: quote.request.product.to_string(),
            pickup: Some(quote.request.pickup.into()),
            dropoff: Some(quote.request.dropoff.into()),
            trip_duration_s: quote.duration_s,
            trip_distance_m: quote.distance_m,
            price: Some(quote.fare.price.into()),
            driver_pay: Some(quote.fare.driver_pay.into()),
            tax: Some(quote.fare.tax.into()),
            surge_bp: quote.surge.0.cast_signed(),
            surge_snapshot: quote
                .snapshot
                .map(|snapshot| snapshot.name())
                .unwrap_or_default(),
            fare_version: quote.fare_version,
            create_time: Some(to_timestamp(quote.created_at)),
            expire_time: Some(to_timestamp(quote.expires_at)),
            token,
            lines: quote.fare.lines.into_iter().map(fare_line).collect(),
            tax_bp: 0,
            promised_duration_s: 0,
            surge_amount: None,
            needs: quote.request.needs.names(),
            pickup_time: quote.request.pickup_at.map(to_timestamp),
            meter: quote.meter.map(|terms| pb::Meter {
                hold: Some(terms.hold.into()),
                limit: Some(terms.limit.into()),
                tax_bp: terms.tax.0.cast_signed(),
                is_by_way: terms.is_by_way,
            }),
            has_no_destination: journey.has_no_destination,
            stops: stops.collect(),
            passenger_count: journey.passenger_count.into(),
            luggage_count: journey.luggage_count.into(),
            customer: quote
                .request
                .customer
                .map(|id| id.name())
                .unwrap_or_default(),
        }
    }
}
