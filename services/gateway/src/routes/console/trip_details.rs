//! What operators see about one trip in addition to its events: the driven way, why it has this
//! price, and its trace.

use axum::{Json, extract::State};
use hexcab_proto::{
    common::v1::Money,
    convert,
    pricing::v1::GetQuoteRequest,
    trip::v1::{self as trips, Trip as TripState},
};
use hexcab_types::Timestamp;
use http::StatusCode;
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    api::problem::Problem,
    call,
    callers::{
        access::{Access, Scope},
        fleet_access::FleetRule,
    },
    console::traces::TraceView,
    gateway::Gateway,
    lookups::driven_way::{Leg, driven_legs},
    rest::{
        Shared,
        input::{Operator, Trip},
        route::{Route, get},
    },
    views::{MoneyView, instant, quote::LineView},
};

pub fn routes() -> Vec<Route> {
    const READ: Access = Access::Operator(Scope::TripsRead);
    vec![
        get("/v1/operator/trips/{id}/route", READ, route, "Get the route driven on a trip")
            .for_fleets(FleetRule::Trip)
            .details("From the recording of the live map after the driver has taken another trip. It is empty if there is none.")
            .calls(&["TripService/GetTrip", "LocationService/GetDriverTrack"]),
        get("/v1/operator/trips/{id}/price", READ, price, "Explain the price of a trip")
            .for_fleets(FleetRule::Trip)
            .details("The lines of the quote, surge, the waiting time, and who gets which part.")
            .calls(&["TripService/GetTrip", "PricingService/GetQuote"]),
        get("/v1/operator/trips/{id}/trace", READ, trace, "Get the trace of a trip")
            .details("What each service did for the trip, from the quote to the ledger.")
            .calls(&["TripService/GetTrip"])
            .fails(&[
                (StatusCode::NOT_FOUND, "TRACES_OFF"),
                (StatusCode::NOT_FOUND, "TRACE_NOT_FOUND"),
            ]),
    ]
}

/// The route of a trip's driver.
#[derive(Serialize, JsonSchema)]
pub struct DrivenRoute {
    /// The parts of the route, in order.
    legs: Vec<Leg>,
}

/// `GET /v1/operator/trips/{id}/route`
pub async fn route(
    State(gateway): Shared,
    Operator(_): Operator,
    Trip(id): Trip,
) -> Result<Json<DrivenRoute>, Problem> {
    let trip = gateway.peers.get_trip(id).await?;
    let legs = driven_legs(&gateway, id, &trip).await;
    Ok(Json(DrivenRoute { legs }))
}

/// Why a trip has its price.
#[derive(Serialize, JsonSchema)]
pub struct PriceView {
    /// The lines of the quote. They add up to the quoted price. They are missing if the quote was
    /// deleted.
    lines: Vec<LineView>,
    /// The quoted distance, metres.
    #[schemars(example = 5_200)]
    distance_m: i32,
    /// The quoted duration, seconds.
    #[schemars(example = 840)]
    duration_s: i32,
    /// When the price was quoted, by the city's clock.
    quoted_at: Option<Timestamp>,
    /// The surge multiplier of the pickup's cell in basis points; 10000 means no surge.
    #[schemars(example = 12_000)]
    surge_bp: Option<i32>,
    /// How long the driver waited at the pickup.
    waiting: Option<WaitingView>,
    /// Who gets which part of the charge, or of the quoted price until the trip has ended.
    shares: SharesView,
}

/// The driver's waiting time at the pickup.
#[derive(Serialize, JsonSchema)]
struct WaitingView {
    /// From the driver's arrival, or from the booked pickup time if that is later, until the ride
    /// began, in seconds.
    #[schemars(example = 190)]
    waited_s: i64,
    /// The part of it that costs nothing, in seconds.
    #[schemars(example = 120)]
    free_s: Option<u32>,
    /// The price of each further minute.
    per_minute: Option<MoneyView>,
    /// The fee.
    fee: Option<MoneyView>,
}

/// The parts of an amount that a rider pays.
#[derive(Serialize, JsonSchema)]
struct SharesView {
    /// The amount.
    total: Option<MoneyView>,
    /// The driver's part.
    driver: Option<MoneyView>,
    /// The tax.
    tax: Option<MoneyView>,
    /// What the platform keeps. It is negative if the driver earns more than the rider pays.
    platform: Option<MoneyView>,
}

/// `GET /v1/operator/trips/{id}/price`
pub async fn price(
    State(gateway): Shared,
    Operator(_): Operator,
    Trip(id): Trip,
) -> Result<Json<PriceView>, Problem> {
    let trip = gateway.peers.get_trip(id).await?;
    let request = GetQuoteRequest {
        name: trip.quote.clone(),
    };
    let quote = if trip.quote.is_empty() {
        None
    } else {
        match call!(gateway.peers.pricing, get_quote(request)).await {
            Ok(answer) => answer.quote,
            // Quotes are deleted after some time, and with the account of their rider.
            Err(problem) if problem.status == StatusCode::NOT_FOUND => None,
            Err(problem) => return Err(problem),
        }
    };
    let lines = quote.iter().flat_map(|quote| &quote.lines);
    Ok(Json(PriceView {
        lines: lines
            .map(|line| LineView {
                label: line.label.clone(),
                amount: line.amount.clone().map(Into::into),
            })
            .collect(),
        distance_m: trip.trip_distance_m,
        duration_s: trip.trip_duration_s,
        quoted_at: quote.as_ref().and_then(|quote| instant(quote.create_time)),
        surge_bp: quote.as_ref().map(|quote| quote.surge_bp),
        waiting: waiting(&gateway, &trip),
        shares: SharesView::new(&gateway, &trip),
    }))
}

fn waiting(gateway: &Gateway, trip: &TripState) -> Option<WaitingView> {
    let from = instant(trip.arrive_time)?.max(instant(trip.pickup_time).unwrap_or_default());
    let until = instant(trip.start_time)
        .or_else(|| instant(trip.end_time))
        .unwrap_or_else(|| gateway.clock.now());
    let city = gateway.shown_cities.get(&trip.city);
    let product = city.and_then(|city| {
        let rules = city.rules();
        let product = rules
            .products
            .iter()
            .find(|product| product.id.to_string() == trip.product)?;
        let mut fare = product.fare_on(rules.local_time(from).date);
        let pickup = convert::point(trip.pickup, "pickup").ok();
        if let Some(free_s) = pickup.and_then(|pickup| rules.zone_waiting_free_s(pickup)) {
            fare.waiting_free_s = free_s;
        }
        Some((rules.currency, fare))
    });
    Some(WaitingView {
        waited_s: (until - from).num_seconds().max(0),
        free_s: product.as_ref().map(|(_, fare)| fare.waiting_free_s),
        per_minute: product.map(|(currency, fare)| MoneyView {
            amount_minor: fare.waiting_per_minute_minor,
            currency: currency.to_string(),
        }),
        fee: trip.waiting_fee.clone().map(Into::into),
    })
}

/// The tax in the fee of a trip that was not driven, if its quote or else the city has such a tax.
fn tax_in_fee(gateway: &Gateway, trip: &TripState) -> Option<Money> {
    let is_taxed = trip.taxed_fees.or_else(|| {
        let city = gateway.shown_cities.get(&trip.city)?;
        Some(city.rules().company().taxed_fees)
    })?;
    if !is_taxed {
        return None;
    }
    let money = |amount: &Option<Money>| convert::money(amount.clone(), "amount").ok();
    let fee = money(&trip.charge)?;
    let tax = money(&trip.tax)?;
    let fare = money(&trip.fare)?;
    let included = fee.per(tax.minor, fare.minor).and_then(|tax| tax.payable());
    Some(included.ok()?.into())
}

impl SharesView {
    fn new(gateway: &Gateway, trip: &TripState) -> Self {
        let total = trip.charge.as_ref().or(trip.fare.as_ref());
        let driver = trip.driver_due.as_ref().or(trip.driver_pay.as_ref());
        let tax = if trip.charge.is_none() || trip.state() == trips::State::Completed {
            trip.tax.clone()
        } else {
            tax_in_fee(gateway, trip)
        };

        let minor = |part: Option<&Money>| part.map_or(0, |part| part.amount_minor);
        let platform = total.map(|total| MoneyView {
            amount_minor: total.amount_minor - minor(driver) - minor(tax.as_ref()),
            currency: total.currency_code.clone(),
        });
        let view = |part: Option<&Money>| part.cloned().map(Into::into);
        Self {
            total: view(total),
            driver: view(driver),
            tax: view(tax.as_ref()),
            platform,
        }
    }
}

/// `GET /v1/operator/trips/{id}/trace`
pub async fn trace(
    State(gateway): Shared,
    Operator(_): Operator,
    Trip(id): Trip,
) -> Result<Json<TraceView>, Problem> {
    let trip = gateway.peers.get_trip(id).await?;
    let trace_id = hexcab_telemetry::trace_id(&trip.traceparent).unwrap_or_default();
    Ok(Json(gateway.traces.get(trace_id).await?))
}
