//! What the orders of riders, operators and series share: who rides, the chosen places, how a
//! caller pays, and the calls that create trips.
//!
//! Invariant: only this module and its children send orders and their changes to the trip service,
//! so no route can leave out [`check_order`]. A test reads the source for other calls.

pub mod bookings;
mod call_price;
pub mod change;
pub mod change_quote;
pub mod edit;
pub mod edit_request;
pub mod pickup;
pub mod replace;

use hexcab_cities::TripRules;
use hexcab_proto::trip::v1::{
    BookTripsRequest, BookedTrip, CreateTripRequest, ListTripsRequest, PaymentMethod, Trip,
};
use hexcab_types::TripId;

use super::on_account::{
    AccountOrder, addresses,
    check::{check_order, check_rider},
    credit::{self, Reservation},
    ordered_ride::OrderedRide,
};
use crate::{
    api::{
        order::{PassengerBody, PlaceBody, chosen_place},
        problem::Problem,
    },
    call,
    callers::quote_token::VerifiedQuote,
    cities::ShownCities,
    gateway::Gateway,
    peers::required_trip,
    views::instant,
};

/// How many of the rider's newest trips are searched for an order that is repeated. A series has up
/// to 200.
const TRIPS_SEARCHED: i32 = 300;

/// The fields of an order that say in words what its quote says in points. The bodies of the routes
/// repeat them, because serde cannot refuse unknown fields beside a flattened struct.
pub struct OrderDetails {
    pub passenger: Option<PassengerBody>,
    pub pickup_place: Option<PlaceBody>,
    pub dropoff_place: Option<PlaceBody>,
    pub stop_places: Vec<Option<PlaceBody>>,
}

impl OrderDetails {
    /// A request with only these fields.
    ///
    /// # Errors
    /// 400 for a passenger without a name, or with an invalid phone number.
    pub fn request(
        self,
        cities: &ShownCities,
        quote: &VerifiedQuote,
    ) -> Result<CreateTripRequest, Problem> {
        let country = cities.country(Some(quote.claims().city.as_str()));
        Ok(CreateTripRequest {
            passenger: self
                .passenger
                .map(|passenger| passenger.passenger(country.as_deref()))
                .transpose()?,
            pickup_place: chosen_place(self.pickup_place),
            dropoff_place: chosen_place(self.dropoff_place),
            stop_places: self
                .stop_places
                .into_iter()
                .map(|place| place.unwrap_or_default().into())
                .collect(),
            ..CreateTripRequest::default()
        })
    }
}

/// Creates a trip. One on account is first checked against the customer's rules and limits.
///
/// # Errors
/// The error of a service.
pub async fn create_trip(
    gateway: &Gateway,
    request: CreateTripRequest,
    account: Option<&AccountOrder>,
) -> Result<Trip, Problem> {
    let (mut rides, reservation) = bill(gateway, vec![request], account).await?;
    let request = rides.pop().ok_or_else(Problem::internal)??;
    let created = call!(gateway.peers.trip, create_trip(request)).await;
    // Without an answer the trip may exist, so its price stays reserved.
    if created.as_ref().is_err_and(credit::has_no_trip) {
        reservation.release(&gateway.peers).await;
    }
    let trip = required_trip(created?.trip)?;
    observe(gateway, &trip);
    Ok(trip)
}

/// Creates the trips of one rider in one transaction, except for those that the trip service or
/// the customer's rules refuse. Returns a result for each request, in their order.
///
/// # Errors
/// The first refusal if the customer pays for no ride, or the error of a service.
pub async fn book_trips(
    gateway: &Gateway,
    requests: Vec<CreateTripRequest>,
    account: Option<&AccountOrder>,
) -> Result<Vec<BookedTrip>, Problem> {
    let peers = &gateway.peers;
    let (rides, mut reservation) = bill(gateway, requests, account).await?;
    if let Some(Err(first)) = rides.first()
        && rides.iter().all(Result::is_err)
    {
        return Err(first.clone());
    }
    let request = BookTripsRequest {
        trips: rides.iter().flatten().cloned().collect(),
    };
    let booked = match call!(peers.bookings, book_trips(request)).await {
        Ok(booked) => booked.trips,
        Err(problem) => {
            if credit::has_no_trip(&problem) {
                reservation.release(peers).await;
            }
            return Err(problem);
        }
    };
    for trip in booked.iter().filter_map(|ride| ride.trip.as_ref()) {
        observe(gateway, trip);
        reservation.keep(&trip.quote);
    }
    if booked
        .iter()
        .all(|ride| ride.reason != credit::REQUEST_ID_REUSED)
    {
        reservation.release(peers).await;
    }
    let mut booked = booked.into_iter();
    rides
        .into_iter()
        .map(|ride| match ride {
            Ok(_) => booked.next().ok_or_else(Problem::internal),
            Err(problem) => Ok(BookedTrip {
                trip: None,
                reason: problem.reason,
                detail: problem.detail,
            }),
        })
        .collect()
}

fn observe(gateway: &Gateway, trip: &Trip) {
    if let Ok(id) = TripId::from_name(&trip.name) {
        gateway.trip_cache.observe(id, trip);
    }
}

/// Checks the rides of one rider that are on account. Returns each request with its `billing`, or
/// why the customer does not pay for it.
async fn bill(
    gateway: &Gateway,
    mut requests: Vec<CreateTripRequest>,
    account: Option<&AccountOrder>,
) -> Result<(Vec<Result<CreateTripRequest, Problem>>, Reservation), Problem> {
    let Some(account) = account else {
        return Ok((
            requests.into_iter().map(Ok).collect(),
            Reservation::default(),
        ));
    };
    let mut quotes = Vec::new();
    let mut rides = Vec::new();
    for request in &mut requests {
        let token = request.quote_token.clone();
        let quote = gateway.quote_verifier.verify(&token).await?;
        check_rider(&quote, &request.rider)?;
        addresses::add_to_order(gateway, request, quote.claims()).await;
        let pickup_at = instant(request.pickup_time)
            .or(quote.claims().pickup_at)
            .unwrap_or_else(|| gateway.clock.now());
        rides.push(OrderedRide::new(
            &quote,
            pickup_at,
            request.passenger.is_some(),
        ));
        quotes.push(quote.claims().quote.name());
    }
    let first = requests.first().ok_or_else(Problem::internal)?;
    let mut checked = check_order(gateway, account, &first.request_id, &rides).await?;
    // A repeated order must get its trip, even if the voucher or the customer's hours have ended
    // since. A quote begins no second trip.
    if checked.rides.iter().any(Result::is_err) {
        let trips = newest_trips(gateway, first.rider.clone()).await?;
        for (result, quote) in checked.rides.iter_mut().zip(&quotes) {
            if result.is_err()
                && let Some(trip) = trips.iter().find(|trip| trip.quote == *quote)
                && let Some(billing) = &trip.billing
            {
                *result = Ok(billing.clone());
            }
        }
    }
    let billed = requests
        .into_iter()
        .zip(checked.rides)
        .map(|(request, billing)| {
            billing.map(|billing| CreateTripRequest {
                billing: Some(billing),
                ..request
            })
        });
    Ok((billed.collect(), checked.reservation))
}

async fn newest_trips(gateway: &Gateway, rider: String) -> Result<Vec<Trip>, Problem> {
    let request = ListTripsRequest {
        rider,
        page_size: TRIPS_SEARCHED,
        ..ListTripsRequest::default()
    };
    Ok(gateway.peers.list_trips(request).await?.trips)
}

/// The first of cash and terminal that the city of a quote takes.
pub fn payment_in_car(cities: &ShownCities, quote: &VerifiedQuote) -> Option<PaymentMethod> {
    let city = cities.get(quote.claims().city.as_str())?.rules();
    first_in_car(&city.trip)
}

const fn first_in_car(rules: &TripRules) -> Option<PaymentMethod> {
    if rules.cash {
        Some(PaymentMethod::Cash)
    } else if rules.terminal {
        Some(PaymentMethod::Terminal)
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use hexcab_cities::City;

    use super::*;

    #[test]
    fn a_caller_pays_in_cash_or_else_at_the_terminal() {
        for (cash, terminal, expected) in [
            (true, true, Some(PaymentMethod::Cash)),
            (false, true, Some(PaymentMethod::Terminal)),
            (false, false, None),
        ] {
            let rules = TripRules {
                cash,
                terminal,
                ..City::built_in("sf").unwrap().trip
            };
            assert_eq!(first_in_car(&rules), expected);
        }
    }
}
