//! The gRPC service `hexcab.trip.v1.BookingService`: trips that are booked ahead, and the promises
//! of drivers.

use std::mem;

use hexcab_chassis::{status, token::Verifier};
use hexcab_proto::{
    convert::{self, FieldError, name, optional_name, parsed, request_key, timestamp},
    trip::v1::{self as proto, booking_service_server::BookingService},
};
use hexcab_types::{CityId, QuoteId, RequestKey};
use tonic::{Request, Response, Status};

use super::{
    answer, log_operator,
    parse::{self, booking_change::booking_change},
    trip_limit,
};
use crate::{
    domain::{
        Actor, Command, Intervention, NewPromise, NewTime, NewTrip, PaymentMethod, PromiseEnd,
    },
    store::{BookingFilter, ExecuteError, TripStore},
};

/// The maximum number of trips that are booked together: every day for three months, there and
/// back.
const TRIPS_MAX: usize = 200;

pub struct BookingApi {
    trips: TripStore,
    quotes: Verifier,
}

impl BookingApi {
    /// Creates the service. `quotes` verifies the signatures of quotes.
    pub const fn new(trips: TripStore, quotes: Verifier) -> Self {
        Self { trips, quotes }
    }

    fn new_trips(
        &self,
        requests: Vec<proto::CreateTripRequest>,
    ) -> Result<Vec<(RequestKey, NewTrip)>, Status> {
        if requests.is_empty() {
            return Err(FieldError::new("trips", "is required").into());
        }
        if requests.len() > TRIPS_MAX {
            let problem = format!("has more than {TRIPS_MAX} entries; book them in two calls");
            return Err(FieldError::new("trips", problem).into());
        }
        let new = requests
            .into_iter()
            .map(|request| parse::create_trip(request, &self.quotes))
            .collect::<Result<Vec<_>, _>>()?;
        let rider = |(_, trip): &(RequestKey, NewTrip)| trip.rider;
        if new.iter().any(|trip| rider(trip) != rider(&new[0])) {
            return Err(FieldError::new("trips", "must have the same rider").into());
        }
        Ok(new)
    }
}

#[tonic::async_trait]
impl BookingService for BookingApi {
    async fn book_trips(
        &self,
        request: Request<proto::BookTripsRequest>,
    ) -> Result<Response<proto::BookTripsResponse>, Status> {
        let new = self.new_trips(request.into_inner().trips)?;
        let results = self.trips.book_trips(&new).await?;
        let limits = new.first().and_then(|(_, trip)| {
            self.trips
                .trip_limits(&trip.quote.city, &trip.quote.product)
        });
        if let Some(Err(first)) = results.first()
            && results.iter().all(Result::is_err)
        {
            return Err(trip_limit::order_error((*first).into(), limits));
        }
        let trips = results.iter().map(|result| {
            Ok(match result {
                Ok(created) => proto::BookedTrip {
                    trip: answer(created)?,
                    ..proto::BookedTrip::default()
                },
                Err(refusal) => proto::BookedTrip {
                    trip: None,
                    reason: refusal.reason().to_owned(),
                    detail: trip_limit::message(*refusal, limits),
                },
            })
        });
        let trips: Result<_, ExecuteError> = trips.collect();
        Ok(Response::new(proto::BookTripsResponse { trips: trips? }))
    }

    async fn list_bookings(
        &self,
        request: Request<proto::ListBookingsRequest>,
    ) -> Result<Response<proto::ListBookingsResponse>, Status> {
        let (trips, next) = self.trips.bookings(&filter(&request.into_inner())?).await?;
        Ok(Response::new(proto::ListBookingsResponse {
            trips: trips.iter().map(proto::Trip::from).collect(),
            next_page_token: next.map(|next| next.to_string()).unwrap_or_default(),
        }))
    }

    async fn move_trip(
        &self,
        request: Request<proto::MoveTripRequest>,
    ) -> Result<Response<proto::MoveTripResponse>, Status> {
        let mut request = request.into_inner();
        let checked_quote = take_checked_quote(&mut request.checked_quote)?;
        let key = request_key("MoveTrip", &request.request_id, &request)?;
        let new = NewTime {
            quote: parse::quote(&request.quote_token, &self.quotes)?,
            operator: optional_name(&request.operator, "operator")?,
        };
        let trip = parse::trip(&request.name)?;
        let answered = match self.trips.move_to(key, trip, new, checked_quote).await {
            Ok(answered) => answered,
            Err(error) => return Err(trip_limit::change_error(error, &self.trips, trip).await),
        };
        Ok(Response::new(proto::MoveTripResponse {
            trip: answer(&answered)?,
        }))
    }

    async fn edit_trips(
        &self,
        request: Request<proto::EditTripsRequest>,
    ) -> Result<Response<proto::EditTripsResponse>, Status> {
        let request = request.into_inner();
        if !(1..=TRIPS_MAX).contains(&request.edits.len()) {
            let problem = format!("must have 1 to {TRIPS_MAX} entries");
            return Err(FieldError::new("edits", problem).into());
        }
        let (key, edits) = parse::edits(request, &self.quotes)?;
        let mut trips = Vec::new();
        for result in self.trips.edit(key, &edits).await? {
            trips.extend(answer(&result)?);
        }
        Ok(Response::new(proto::EditTripsResponse { trips }))
    }

    async fn change_bookings(
        &self,
        request: Request<proto::ChangeBookingsRequest>,
    ) -> Result<Response<proto::ChangeBookingsResponse>, Status> {
        let sent = request.into_inner().changes;
        if !(1..=TRIPS_MAX).contains(&sent.len()) {
            let problem = format!("must have 1 to {TRIPS_MAX} entries");
            return Err(FieldError::new("changes", problem).into());
        }
        let changes = sent
            .into_iter()
            .map(|change| booking_change(change, &self.quotes))
            .collect::<Result<Vec<_>, _>>()?;
        let results = self.trips.change_bookings(&changes).await?;
        let mut trips = Vec::new();
        for (change, result) in changes.iter().zip(results) {
            let mut booked = proto::BookedTrip::default();
            match result {
                Ok(changed) => booked.trip = answer(&changed)?,
                Err(error) => {
                    let refusal = trip_limit::change_error(error, &self.trips, change.trip).await;
                    booked.reason = status::reason(&refusal).unwrap_or_default();
                    booked.detail = refusal.message().to_owned();
                }
            }
            trips.push(booked);
        }
        Ok(Response::new(proto::ChangeBookingsResponse { trips }))
    }

    async fn replace_trip(
        &self,
        request: Request<proto::ReplaceTripRequest>,
    ) -> Result<Response<proto::ReplaceTripResponse>, Status> {
        let request = request.into_inner();
        let key = request_key("ReplaceTrip", &request.request_id, &request)?;
        let old = parse::trip(&request.name)?;
        let replacement = proto::CreateTripRequest {
            request_id: request.request_id,
            ..convert::required(request.replacement, "replacement")?
        };
        let (_, new) = parse::create_trip(replacement, &self.quotes)?;
        let operator = convert::required(new.booked_by, "replacement.booked_by")?;
        let limits = self.trips.trip_limits(&new.quote.city, &new.quote.product);
        let replaced = self.trips.replace(key, old, &new, operator).await;
        let answered = replaced.map_err(|error| trip_limit::order_error(error, limits))?;
        Ok(Response::new(proto::ReplaceTripResponse {
            trip: answer(&answered)?,
        }))
    }

    async fn call_trip(
        &self,
        request: Request<proto::CallTripRequest>,
    ) -> Result<Response<proto::CallTripResponse>, Status> {
        let mut request = request.into_inner();
        let checked_quote = take_checked_quote(&mut request.checked_quote)?;
        let key = request_key("CallTrip", &request.request_id, &request)?;
        let trip = parse::trip(&request.name)?;
        let by = parse::actor(&request.by)?;
        if let Actor::Driver(_) = by {
            return Err(FieldError::new("by", "must be a rider or an operator").into());
        }
        let answered = match self.trips.call(key, trip, by, checked_quote).await {
            Ok(answered) => answered,
            Err(error) => return Err(trip_limit::change_error(error, &self.trips, trip).await),
        };
        Ok(Response::new(proto::CallTripResponse {
            trip: answer(&answered)?,
        }))
    }

    async fn pay_in_car(
        &self,
        request: Request<proto::PayInCarRequest>,
    ) -> Result<Response<proto::PayInCarResponse>, Status> {
        let request = request.into_inner();
        let key = request_key("PayInCar", &request.request_id, &request)?;
        let method =
            convert::enum_text::<proto::PaymentMethod>(request.payment_method, "payment_method")?;
        let command = Command::PayInCar {
            operator: name(&request.operator, "operator")?,
            method: PaymentMethod::parse(method)
                .filter(|method| method.is_in_car())
                .ok_or_else(|| FieldError::new("payment_method", "must be CASH or TERMINAL"))?,
        };
        let answered = self
            .trips
            .execute(key, parse::trip(&request.name)?, command)
            .await?;
        Ok(Response::new(proto::PayInCarResponse {
            trip: answer(&answered)?,
        }))
    }

    async fn promise_trip(
        &self,
        request: Request<proto::PromiseTripRequest>,
    ) -> Result<Response<proto::PromiseTripResponse>, Status> {
        let request = request.into_inner();
        let key = request_key("PromiseTrip", &request.request_id, &request)?;
        let trip = parse::trip(&request.name)?;
        let promise = NewPromise {
            driver: name(&request.driver, "driver")?,
            given_by: intervention(&request.operator, &request.note)?,
        };
        log_operator(trip, &Command::Promise(promise.clone()));
        let answered = self.trips.promise(key, trip, promise).await?;
        Ok(Response::new(proto::PromiseTripResponse {
            trip: answer(&answered)?,
        }))
    }

    async fn confirm_promise(
        &self,
        request: Request<proto::ConfirmPromiseRequest>,
    ) -> Result<Response<proto::ConfirmPromiseResponse>, Status> {
        let request = request.into_inner();
        let key = request_key("ConfirmPromise", &request.request_id, &request)?;
        let driver = name(&request.driver, "driver")?;
        let command = Command::ConfirmPromise { driver };
        let trip = parse::trip(&request.name)?;
        let answered = self.trips.execute(key, trip, command).await?;
        Ok(Response::new(proto::ConfirmPromiseResponse {
            trip: answer(&answered)?,
        }))
    }

    async fn end_promise(
        &self,
        request: Request<proto::EndPromiseRequest>,
    ) -> Result<Response<proto::EndPromiseResponse>, Status> {
        let request = request.into_inner();
        let key = request_key("EndPromise", &request.request_id, &request)?;
        let operator = intervention(&request.operator, &request.note)?;
        let command = Command::EndPromise {
            driver: name(&request.driver, "driver")?,
            by: operator.map_or(PromiseEnd::Withdrawn, PromiseEnd::Operator),
        };
        let trip = parse::trip(&request.name)?;
        log_operator(trip, &command);
        let answered = self.trips.execute(key, trip, command).await?;
        Ok(Response::new(proto::EndPromiseResponse {
            trip: answer(&answered)?,
        }))
    }
}

/// Removes the field from the request before its body is hashed. A retry after a successful move
/// names the new quote, and must get the first result.
fn take_checked_quote(field: &mut String) -> Result<Option<QuoteId>, FieldError> {
    optional_name(&mem::take(field), "checked_quote")
}

/// The operator and their reason, if an operator sends the request.
fn intervention(operator: &str, note: &str) -> Result<Option<Intervention>, FieldError> {
    optional_name(operator, "operator")?
        .map(|operator| {
            let note = parse::note(note)?;
            Ok(Intervention { operator, note })
        })
        .transpose()
}

fn filter(request: &proto::ListBookingsRequest) -> Result<BookingFilter, FieldError> {
    let city = Some(&request.city).filter(|city| !city.is_empty());
    Ok(BookingFilter {
        city: city
            .map(|city| parsed::<CityId>(city, "city"))
            .transpose()?,
        rider: optional_name(&request.rider, "rider")?,
        driver: optional_name(&request.driver, "driver")?,
        series: optional_name(&request.series, "series")?,
        without_promise: request.without_promise,
        from: request
            .from_time
            .map(|from| timestamp(Some(from), "from_time"))
            .transpose()?,
        until: request
            .until_time
            .map(|until| timestamp(Some(until), "until_time"))
            .transpose()?,
        page: convert::page(request.page_size, &request.page_token)?,
    })
}
