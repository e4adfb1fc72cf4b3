//! The request for the price of a ride, which riders, operators and series share.

use chrono::TimeDelta;
use hexcab_proto::{
    common::v1::Money,
    convert::to_timestamp,
    identity::v1::Payer,
    pricing::v1::{CreateQuoteRequest, Stop},
};
use hexcab_types::{RequestId, RiderId, Timestamp, id::FleetId};
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::json;

use super::{on_account::IN_OTHER_CITY, suitable};
use crate::{
    api::{billing::BillingBody, problem::Problem, text::Label},
    call,
    callers::fleet_access,
    gateway::Gateway,
    views::{
        PointView,
        quote::{QuoteView, QuotedStop},
    },
};

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct QuoteRequest {
    /// The id of the city.
    #[schemars(example = &"sf")]
    pub city: Label,
    /// The product. The default is standard.
    #[serde(default)]
    pub product: Option<Label>,
    /// Where the ride begins.
    pub pickup: PointView,
    /// Where the ride ends. Without it, the order is open: the taximeter or the distance driven
    /// decides the price.
    #[serde(default)]
    #[schemars(example = json!({"lat": 37.7955, "lon": -122.3937}))]
    pub dropoff: Option<PointView>,
    /// The stops between the pickup and the destination, in order. At most 4.
    #[serde(default)]
    pub stops: Vec<QuotedStop>,
    /// The number of passengers, at most the `seats` of the product.
    #[serde(default)]
    #[schemars(example = 2)]
    pub passengers: Option<u8>,
    /// The number of pieces of luggage, at most 20.
    #[serde(default)]
    #[schemars(example = 1)]
    pub luggage: Option<u8>,
    /// What the vehicle must offer, such as wheelchair or pets.
    #[serde(default)]
    #[schemars(example = ["child_seat"])]
    pub needs: Vec<Label>,
    /// When a pre-booked ride begins. The price is valid for this time only. Without it, the pickup
    /// is as soon as possible.
    #[serde(default)]
    pub pickup_at: Option<Timestamp>,
    /// The customer who pays by invoice, at its own prices. Without it, the rider pays.
    #[serde(default)]
    pub billing: Option<BillingBody>,
}

pub(crate) enum PriceBasis {
    Tariff,
    Agreed(Money),
    /// The change of a trip that has this quote.
    Former {
        quote: String,
        keeps_time: bool,
        /// `Some(None)` ends an agreed price.
        agreed_price: Option<Option<Money>>,
    },
}

/// Gets the price of a ride for a rider. With a fleet, only its cars serve the ride. The
/// caller finds the `payer` of the request's `billing`, once for all rides of a series.
///
/// # Errors
/// 400 FIELD_INVALID for a need that nobody can choose, or the error of the pricing service.
pub(crate) async fn create_quote(
    gateway: &Gateway,
    rider: RiderId,
    request_id: RequestId,
    ride: QuoteRequest,
    fleet: Option<&FleetId>,
    payer: Option<&Payer>,
    basis: PriceBasis,
) -> Result<QuoteView, Problem> {
    let mut needs: Vec<String> = ride.needs.into_iter().map(Into::into).collect();
    if let Some(derived) = needs.iter().find(|need| need.contains(':')) {
        let problem =
            format!("{derived:?} cannot be chosen; GET /v1/cities lists the needs of the city");
        return Err(Problem::field("needs", problem));
    }
    needs.extend(fleet_access::needs(fleet));
    let city = String::from(ride.city);
    // The agreed prices are in the currency of the customer's city.
    if let Some(payer) = payer.filter(|payer| payer.city != city) {
        let (status, reason) = IN_OTHER_CITY;
        let detail = format!(
            "this account pays only for rides in the city {:?}; pay in another way",
            payer.city
        );
        return Err(Problem::new(status, reason, detail));
    }
    let pickup = ride.pickup.point("pickup")?;
    let dropoff = ride.dropoff.map(|at| at.point("dropoff")).transpose()?;
    if dropoff.is_none() && !ride.stops.is_empty() {
        return Err(Problem::field(
            "dropoff",
            "is required for a ride with stops",
        ));
    }
    let mut request = CreateQuoteRequest {
        request_id: request_id.to_string(),
        rider: rider.name(),
        city: city.clone(),
        product: ride.product.unwrap_or_default().into(),
        pickup: Some(pickup.into()),
        dropoff: dropoff.map(Into::into),
        has_no_destination: dropoff.is_none(),
        stops: stops(&ride.stops)?,
        passenger_count: ride.passengers.unwrap_or_default().into(),
        luggage_count: ride.luggage.unwrap_or_default().into(),
        needs: needs.clone(),
        pickup_time: ride.pickup_at.map(to_timestamp),
        customer: payer
            .map(|payer| payer.customer.clone())
            .unwrap_or_default(),
        price_terms: payer.and_then(|payer| payer.price_terms.clone()),
        ..CreateQuoteRequest::default()
    };
    match basis {
        PriceBasis::Tariff => {}
        PriceBasis::Agreed(price) => request.agreed_price = Some(price),
        PriceBasis::Former {
            quote,
            keeps_time,
            agreed_price,
        } => {
            request.earlier_quote = quote;
            request.keeps_pickup_time = keeps_time;
            request.ends_agreed_price = agreed_price == Some(None);
            request.agreed_price = agreed_price.flatten();
        }
    }
    let product = request.product.clone();
    let cars = async {
        // Who is online now says nothing about a ride that is booked ahead.
        if ride.pickup_at.is_some() {
            return None;
        }
        suitable::find_cars(
            &gateway.peers,
            &gateway.shown_cities,
            &city,
            pickup,
            &product,
            &needs,
        )
        .await
    };
    let quote = call!(gateway.peers.pricing, create_quote(request));
    let (quote, cars) = tokio::join!(quote, cars);
    let quote = QuoteView::from(quote?.quote.ok_or_else(Problem::internal)?);
    let duration = TimeDelta::seconds(quote.duration_s.into());
    Ok(QuoteView {
        is_suitable_online: cars.map(|cars| cars.can_drive(duration, gateway.clock.now())),
        ..quote
    })
}

pub(crate) fn stops(stops: &[QuotedStop]) -> Result<Vec<Stop>, Problem> {
    stops
        .iter()
        .enumerate()
        .map(|(number, &QuotedStop { lat, lon, wait_s })| {
            let point = PointView { lat, lon }.point(&format!("stops[{number}]"))?;
            Ok(Stop {
                point: Some(point.into()),
                wait_s,
            })
        })
        .collect()
}
