//! What the orders of riders, operators and series share: who rides, the chosen places, how a
//! caller pays, and the call that creates the trip.

use hexcab_cities::TripRules;
use hexcab_proto::trip::v1::{CreateTripRequest, PaymentMethod, Trip};
use hexcab_types::TripId;

use super::on_account::{
    AccountOrder,
    credit::{self, Reservation},
};
use crate::{
    api::{
        order::{PassengerBody, PlaceBody, chosen_place},
        problem::Problem,
        quote_token::QuoteToken,
    },
    call,
    cities::ShownCities,
    gateway::Gateway,
    peers::required_trip,
};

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
        quote: &QuoteToken,
    ) -> Result<CreateTripRequest, Problem> {
        let country = cities.country(quote.claims.city.as_deref());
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
    mut request: CreateTripRequest,
    account: Option<&AccountOrder>,
) -> Result<Trip, Problem> {
    let mut reservation = Reservation::default();
    if let Some(account) = account {
        let mut checked = credit::reserve(gateway, account, std::slice::from_ref(&request)).await?;
        request.billing = checked.rides.pop().transpose()?;
        reservation = checked.reservation;
    }
    let created = call!(gateway.peers.trip, create_trip(request)).await;
    // Without an answer the trip may exist, so its price stays reserved.
    if created.as_ref().is_err_and(credit::has_no_trip) {
        reservation.release(&gateway.peers).await;
    }
    let trip = required_trip(created?.trip)?;
    if let Ok(id) = TripId::from_name(&trip.name) {
        gateway.trip_cache.observe(id, &trip);
    }
    Ok(trip)
}

/// The first of cash and terminal that the city of a quote takes.
pub fn payment_in_car(cities: &ShownCities, quote: &QuoteToken) -> Option<PaymentMethod> {
    let city = cities.get(quote.claims.city.as_deref()?)?.rules();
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
