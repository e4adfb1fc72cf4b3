//! How important each request is. While the platform has too much work, the least important
//! requests are refused first.

use hexcab_chassis::Priority;
use http::Method;

/// Routes that help somebody in a ride, or a driver who works: also those without which their app
/// cannot start again. Routes under these paths belong to them.
const RIDE: [&str; 12] = [
    "/v1/cities",
    "/v1/sessions/current",
    "/v1/sessions/refresh",
    "/v1/sos",
    "/v1/trips/{id}",
    "/v1/operator/alerts",
    "/v1/operator/trips/{id}",
    "/v1/driver",
    "/v1/rider/ws",
    "/v1/links/{key}",
    "/v1/messages",
    "/v1/traccar/{key}",
];
const OFFER: [&str; 4] = [
    "/v1/trips/{id}/accept",
    "/v1/trips/{id}/decline",
    "/v1/offer-links/{key}",
    "/v1/driver/promises",
];
/// Routes that look like orders, because their method is POST, and only compute something.
const INFORMATION: [&str; 9] = [
    "/v1/quotes",
    "/v1/desks/{key}/quotes",
    "/v1/desks/{key}/places",
    "/v1/series/quotes",
    "/v1/operator/quotes",
    "/v1/operator/series/quotes",
    "/v1/bookings/move/prices",
    "/v1/operator/bookings/move/prices",
    "/v1/operator/dry-run",
];
/// Routes below those of a ride that no ride needs. They move much data.
const PHOTOS: [&str; 1] = ["/v1/driver/photos"];
/// Lists without which operators cannot work.
const LISTS: [&str; 2] = ["/v1/operator/trips", "/v1/operator/status"];

pub fn find(method: &Method, route: &str) -> Priority {
    let is_among = |routes: &[&str]| {
        routes.iter().any(|parent| {
            let rest = route.strip_prefix(parent);
            rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        })
    };
    // A rider's app finds the ride in progress in this list.
    let lists_own_trips = method.is_safe() && route == "/v1/trips";
    if is_among(&OFFER) {
        Priority::Offer
    } else if is_among(&PHOTOS) {
        Priority::Information
    } else if lists_own_trips || is_among(&RIDE) {
        Priority::Ride
    } else if is_among(&INFORMATION) {
        Priority::Information
    } else if !method.is_safe() || LISTS.contains(&route) {
        Priority::Order
    } else {
        Priority::Information
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rides_come_before_offers_orders_and_information() {
        for (method, route, expected) in [
            (Method::POST, "/v1/sos", Priority::Ride),
            (Method::GET, "/v1/trips/{id}", Priority::Ride),
            (Method::POST, "/v1/trips/{id}/complete", Priority::Ride),
            (Method::POST, "/v1/trips/{id}/accept", Priority::Offer),
            (Method::POST, "/v1/trips", Priority::Order),
            (Method::POST, "/v1/sign-in", Priority::Order),
            (Method::GET, "/v1/operator/trips", Priority::Order),
            (Method::POST, "/v1/quotes", Priority::Information),
            (Method::GET, "/v1/nearby", Priority::Information),
            (Method::GET, "/v1/trips", Priority::Ride),
            (Method::GET, "/v1/driver/profile", Priority::Ride),
            (Method::POST, "/v1/driver/photos", Priority::Information),
            (Method::POST, "/v1/traccar/{key}", Priority::Ride),
            (Method::GET, "/v1/operator/live", Priority::Information),
        ] {
            assert_eq!(find(&method, route), expected, "{method} {route}");
        }
    }
}
