//! The gRPC service `hexcab.trip.v1.TripSearchService`: how operators find trips.

use hexcab_proto::{
    common::v1::Money,
    convert::{self, EnumText as _, FieldError, enum_text, name, optional_name, parsed, timestamp},
    trip::v1::{self as proto, trip_search_service_server::TripSearchService},
};
use hexcab_types::{CityId, Named, Timestamp};
use tonic::{Request, Response, Status};

use crate::{
    domain::records::search_text::SearchText,
    store::{TripQuery, TripStore, TripTotal},
};

/// How many trips one call reads at most, so that it ends within the time limit of a statement.
const SCAN_MAX: u32 = 50_000;
const TEXT_MAX_CHARS: usize = 100;
const PEOPLE_MAX: usize = 20;

pub struct TripSearchApi {
    trips: TripStore,
}

impl TripSearchApi {
    pub const fn new(trips: TripStore) -> Self {
        Self { trips }
    }
}

#[tonic::async_trait]
impl TripSearchService for TripSearchApi {
    async fn search_trips(
        &self,
        request: Request<proto::SearchTripsRequest>,
    ) -> Result<Response<proto::SearchTripsResponse>, Status> {
        let request = request.into_inner();
        let query = query(&request.query.unwrap_or_default())?;
        let page = convert::page(request.page_size, &request.page_token)?;
        let (trips, next) = self.trips.search(&query, page, SCAN_MAX).await?;
        Ok(Response::new(proto::SearchTripsResponse {
            trips: trips.iter().map(proto::Trip::from).collect(),
            next_page_token: next.map(|next| next.to_string()).unwrap_or_default(),
        }))
    }

    async fn sum_trips(
        &self,
        request: Request<proto::SumTripsRequest>,
    ) -> Result<Response<proto::SumTripsResponse>, Status> {
        let request = request.into_inner();
        let query = query(&request.query.unwrap_or_default())?;
        let after = convert::page(0, &request.page_token)?.after;
        let (totals, next) = self.trips.sum(&query, after, SCAN_MAX).await?;
        Ok(Response::new(proto::SumTripsResponse {
            totals: totals.into_iter().map(total).collect(),
            next_page_token: next.map(|next| next.to_string()).unwrap_or_default(),
        }))
    }
}

fn total(total: TripTotal) -> proto::TripTotal {
    let state = proto::State::from_text(&total.state).unwrap_or_default();
    proto::TripTotal {
        state: state.into(),
        count: total.count,
        charge: Some(Money {
            amount_minor: total.charge_minor,
            currency_code: total.currency,
        }),
    }
}

fn query(query: &proto::TripQuery) -> Result<TripQuery, FieldError> {
    if query.text.chars().count() > TEXT_MAX_CHARS {
        let problem = format!("must be at most {TEXT_MAX_CHARS} characters");
        return Err(FieldError::new("query.text", problem));
    }
    let city = (!query.city.is_empty()).then(|| parsed::<CityId>(&query.city, "query.city"));
    // No trip is older than 1970, and Postgres cannot store every earlier time.
    let limit = |time: Option<_>, field: &str| {
        time.map(|time| timestamp(Some(time), field).map(|time| time.max(Timestamp::UNIX_EPOCH)))
            .transpose()
    };
    Ok(TripQuery {
        city: city.transpose()?,
        fleet: optional_name(&query.fleet, "query.fleet")?,
        states: query
            .states
            .iter()
            .map(|state| enum_text::<proto::State>(*state, "query.states"))
            .collect::<Result<_, _>>()?,
        has_ended: query.has_ended,
        from: limit(query.from_time, "query.from_time")?,
        to: limit(query.to_time, "query.to_time")?,
        text: SearchText::new(&query.text),
        text_riders: people(&query.text_riders, "query.text_riders")?,
        text_drivers: people(&query.text_drivers, "query.text_drivers")?,
    })
}

fn people<T: Named>(names: &[String], field: &str) -> Result<Vec<T>, FieldError> {
    if names.len() > PEOPLE_MAX {
        let problem = format!("must have at most {PEOPLE_MAX} names");
        return Err(FieldError::new(field, problem));
    }
    names.iter().map(|text| name(text, field)).collect()
}
