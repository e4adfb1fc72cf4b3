//! Links to a trip for people without an app. With one kind, riders and their friends follow the
//! car. With the other, a driver answers an offer and drives the trip ([`offer`]). Whoever has a
//! link can use it, so it shows only what that needs.

mod offer;

use axum::{Json, extract::State, response::NoContent};
use hexcab_places::Places;
use hexcab_proto::{
    common::v1::LatLng,
    convert::EnumText as _,
    trip::v1::{
        CreateFollowLinkRequest, EndFollowLinkRequest, FindLinkRequest, Link, Place,
        State as TripState, Trip as TripProto,
    },
};
use hexcab_types::{DriverId, Point, TripId};
use http::StatusCode;
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    api::{problem::Problem, text::EnumName},
    call,
    callers::{
        access::{Access, Scope},
        fleet_access::FleetRule,
    },
    gateway::Gateway,
    lookups::{places::with_places, ways::line_through},
    pages::{
        language::Language,
        link_page::{self, PageKind},
    },
    rest::{
        Shared,
        input::{IdempotencyKey, Operator, Rider, Trip},
        output::Created,
        route::{Route, delete, get, post, put},
        secret_page::{PageKey, SecretPage},
    },
    sessions::{
        arrival::{NextStop, points_ahead},
        trip_state::is_driven,
    },
    views::{
        PointView,
        driver::DriverProfileView,
        instant,
        place::{destination, place_label},
        trip::{DriverPositionView, has_car_changed},
    },
};

pub fn routes() -> Vec<Route> {
    const WRITE: Access = Access::Operator(Scope::TripsWrite);
    vec![
        post("/v1/trips/{id}/link", Access::Rider, of_rider, "Get the tracking link of your trip")
            .details("Everybody who has the link can follow the trip until half an hour after its end.")
            .calls(&["TripService/GetTrip", "LinkService/CreateFollowLink"]),
        post("/v1/operator/trips/{id}/link", WRITE, of_trip, "Get the link to a trip")
            .for_fleets(FleetRule::Trip)
            .details("It is the same link that the rider has, and that the SMS to them contains.")
            .calls(&["LinkService/CreateFollowLink"]),
        delete("/v1/operator/trips/{id}/link", WRITE, end, "End the link to a trip")
            .for_fleets(FleetRule::OwnTrip)
            .details("Nobody can follow the trip with it any more. The next link is another one.")
            .calls(&["LinkService/EndFollowLink"]),
        get(
            "/v1/operator/drivers/{id}/text-offers",
            Access::Operator(Scope::DriversRead),
            offer::text_offers,
            "See whether a driver gets offers by SMS",
        )
        .for_fleets(FleetRule::Driver)
        .calls(&["DriverService/GetDriver", "LinkService/ListTextOfferDrivers"]),
        put(
            "/v1/operator/drivers/{id}/text-offers",
            Access::Operator(Scope::DriversWrite),
            offer::set_text_offers,
            "Send a driver their offers by SMS",
        )
        .for_fleets(FleetRule::Driver)
        .details(
            "For drivers who do not use the app. They answer with the link in the message, and have more time for it. It applies to \
             offers from a few seconds later on.",
        )
        .calls(&["DriverService/GetDriver", "LinkService/SetTextOffers"]),
        get("/f/{key}", Access::Everybody, follow_page, "Follow a trip")
            .details("A page in English or German, as the browser prefers or `?lang=de` says."),
        get("/v1/links/{key}", Access::Everybody, follow, "Read what a link to a trip shows")
            .calls(&["LinkService/FindLink"]),
        get("/o/{key}", Access::Everybody, offer::page, "Answer an offer and drive the trip")
            .details("A page in English or German, as the browser prefers or `?lang=de` says."),
        get("/v1/offer-links/{key}", Access::Everybody, offer::show, "Read an offer by its link")
            .calls(&["LinkService/FindLink"]),
        post("/v1/offer-links/{key}", Access::Everybody, offer::step, "Answer an offer or drive its trip by its link")
            .details("For a driver without the app. The steps are those of the driver's app.")
            .calls(&[
                "LinkService/FindLink",
                "TripService/AcceptOffer",
                "TripService/DeclineOffer",
                "TripService/ArriveTrip",
                "TripService/StartTrip",
                "TripService/CompleteTrip",
                "TripService/ReleaseTrip",
                "TripService/ReportNoShow",
            ])
            .fails(&[(http::StatusCode::FORBIDDEN, "MAY_NOT_DRIVE")]),
    ]
}

/// The link to a trip.
#[derive(Serialize, JsonSchema)]
pub struct LinkView {
    /// The path of the page on this gateway.
    #[schemars(example = &"/f/q83vEjRWeJCrze8SNFZ4kA")]
    path: String,
}

async fn create(
    gateway: &Gateway,
    trip: TripId,
    key: IdempotencyKey,
) -> Result<Created<LinkView>, Problem> {
    let request = CreateFollowLinkRequest {
        request_id: key.or_generate().to_string(),
        trip: trip.name(),
    };
    let link = call!(gateway.peers.links, create_follow_link(request))
        .await?
        .link;
    let key = link.ok_or_else(Problem::internal)?.key;
    Ok(Created(LinkView {
        path: format!("/f/{key}"),
    }))
}

/// `POST /v1/trips/{id}/link`
pub async fn of_rider(
    State(gateway): Shared,
    Rider(rider): Rider,
    Trip(id): Trip,
    key: IdempotencyKey,
) -> Result<Created<LinkView>, Problem> {
    if gateway.peers.get_trip(id).await?.rider != rider.name() {
        // Not 403, which would tell a stranger that the trip exists.
        return Err(Problem::no_such_trip());
    }
    create(&gateway, id, key).await
}

/// `POST /v1/operator/trips/{id}/link`
pub async fn of_trip(
    State(gateway): Shared,
    Operator(_): Operator,
    Trip(id): Trip,
    key: IdempotencyKey,
) -> Result<Created<LinkView>, Problem> {
    create(&gateway, id, key).await
}

/// `DELETE /v1/operator/trips/{id}/link`
pub async fn end(
    State(gateway): Shared,
    Operator(_): Operator,
    Trip(id): Trip,
    key: IdempotencyKey,
) -> Result<NoContent, Problem> {
    let request = EndFollowLinkRequest {
        request_id: key.or_generate().to_string(),
        trip: id.name(),
    };
    let links = &gateway.peers.links;
    call!(links, end_follow_link(request)).await?;
    Ok(NoContent)
}

async fn find(gateway: &Gateway, key: String) -> Result<(Link, TripProto), Problem> {
    let request = FindLinkRequest { key };
    let links = &gateway.peers.links;
    let found = call!(links, find_link(request)).await?;
    found.link.zip(found.trip).ok_or_else(Problem::internal)
}

/// The error if a link of one kind is used for the other: one with an offer for a driver, or one to
/// follow a trip.
fn other_kind() -> Problem {
    let detail = "the link is wrong or has ended; ask for a new one";
    Problem::new(StatusCode::NOT_FOUND, "LINK_NOT_FOUND", detail)
}

/// The chosen places of the pickup and the destination, or else their nearest addresses. A city
/// without places has no such addresses.
async fn addresses(gateway: &Gateway, trip: &TripProto) -> [Option<String>; 2] {
    let pickup = trip.pickup.map(Into::into);
    let (pickup, dropoff) = tokio::join!(
        address(gateway, &trip.city, pickup, trip.pickup_place.as_ref()),
        address(
            gateway,
            &trip.city,
            destination(trip),
            trip.dropoff_place.as_ref()
        ),
    );
    [pickup, dropoff]
}

async fn address(
    gateway: &Gateway,
    city: &str,
    at: Option<PointView>,
    chosen: Option<&Place>,
) -> Option<String> {
    let at = at?.point("").ok()?;
    if let Some(label) = place_label(chosen) {
        return Some(label);
    }
    let find = move |places: &Places| Some(places.nearest(at)?.name);
    with_places(gateway, city, find).await.unwrap_or_default()
}

/// An intermediate stop of a followed trip.
#[derive(Debug, Serialize, JsonSchema)]
struct FollowedStop {
    /// Where it is.
    at: Option<PointView>,
    /// Its address.
    #[schemars(example = &"Mission Pharmacy")]
    address: Option<String>,
}

async fn stops(gateway: &Gateway, trip: &TripProto) -> Vec<FollowedStop> {
    let mut stops = Vec::new();
    for stop in &trip.stops {
        let at = stop.point.map(Into::into);
        let address = address(gateway, &trip.city, at, stop.place.as_ref()).await;
        stops.push(FollowedStop { at, address });
    }
    stops
}

/// A trip as everybody sees it who has its link.
#[derive(Debug, Serialize, JsonSchema)]
pub struct FollowedTripView {
    /// The state of the trip.
    #[schemars(with = "EnumName<TripState>")]
    state: &'static str,
    /// The driver's first name and vehicle, from the acceptance to the end of the ride.
    driver: Option<DriverProfileView>,
    /// Where the car is, with the time until the pickup, or until the destination during the ride.
    position: Option<DriverPositionView>,
    /// Where the trip begins.
    pickup: Option<PointView>,
    /// Its address.
    #[schemars(example = &"1 Market Street")]
    pickup_address: Option<String>,
    /// The intermediate stops, in order.
    stops: Vec<FollowedStop>,
    /// Where the trip ends; null for an open order.
    dropoff: Option<PointView>,
    /// Its address.
    #[schemars(example = &"Ferry Building")]
    dropoff_address: Option<String>,
    /// The route along the streets: from the car to where it goes next, or else that of the ride.
    /// It can be empty.
    route: Vec<PointView>,
    /// The time of a pre-booked pickup.
    pickup_at: Option<hexcab_types::Timestamp>,
    /// Whether the search for a driver begins only when the passenger is ready.
    waits_for_call: bool,
    /// Whether a swap has given the trip another car.
    car_changed: bool,
    /// The time zone of the city, for times on the page.
    #[schemars(example = &"America/Los_Angeles")]
    time_zone: Option<String>,
}

async fn followed(gateway: &Gateway, key: String) -> Result<FollowedTripView, Problem> {
    let (link, trip) = find(gateway, key).await?;
    if !link.driver.is_empty() {
        return Err(other_kind());
    }
    let next_stop = NextStop::from_trip(&trip);
    let position = async {
        let driver = DriverId::from_name(&trip.driver).ok()?;
        // After the ride the link must not show where the driver goes next.
        let driver = is_driven(trip.state()).then_some(driver)?;
        gateway
            .position_feed
            .position_of_driver(driver, next_stop.as_ref())
            .await
    };
    let (position, addresses, ()) = tokio::join!(
        position,
        addresses(gateway, &trip),
        gateway.profiles.load_driver_of(&trip)
    );
    let [pickup_address, dropoff_address] = addresses;
    let car = position
        .as_ref()
        .and_then(|car| Point::from_degrees(car.lat, car.lon).ok());
    Ok(FollowedTripView {
        route: route(gateway, &trip, car).await,
        state: trip.state().text(),
        driver: gateway.profiles.seen_driver(&trip),
        position,
        pickup: trip.pickup.map(Into::into),
        pickup_address,
        stops: stops(gateway, &trip).await,
        dropoff: destination(&trip),
        dropoff_address,
        pickup_at: instant(trip.pickup_time),
        waits_for_call: trip.waits_for_call,
        car_changed: has_car_changed(&trip),
        time_zone: time_zone(gateway, &trip.city),
    })
}

async fn route(gateway: &Gateway, trip: &TripProto, car: Option<Point>) -> Vec<PointView> {
    let points: Vec<LatLng> = match car {
        Some(car) if trip.state() == TripState::InProgress => {
            let ahead = points_ahead(trip, &gateway.shown_cities, car, gateway.clock.now());
            std::iter::once(car).chain(ahead).map(Into::into).collect()
        }
        Some(car) => std::iter::once(car.into()).chain(trip.pickup).collect(),
        None => {
            let stops = trip.stops.iter().filter_map(|stop| stop.point);
            let dropoff = trip.dropoff.filter(|_| !trip.has_no_destination);
            trip.pickup
                .into_iter()
                .chain(stops)
                .chain(dropoff)
                .collect()
        }
    };
    let line = line_through(gateway, &trip.city, &points).await;
    line.into_iter().map(Into::into).collect()
}

fn time_zone(gateway: &Gateway, city: &str) -> Option<String> {
    let city = gateway.shown_cities.get(city)?;
    Some(city.rules().time_zone.name().to_owned())
}

/// `GET /v1/links/{key}`
pub async fn follow(
    State(gateway): Shared,
    PageKey(key): PageKey,
) -> Result<Json<FollowedTripView>, Problem> {
    followed(&gateway, key).await.map(Json)
}

/// A page with the first answer, so that it is complete after one request.
fn render_page<T: Serialize>(
    kind: PageKind,
    language: Language,
    answer: Result<T, Problem>,
) -> SecretPage {
    let status = answer
        .as_ref()
        .map_or_else(SecretPage::status_of, |_| StatusCode::OK);
    let data = answer
        .ok()
        .and_then(|data| serde_json::to_string(&data).ok());
    SecretPage {
        status,
        policy: link_page::policy(),
        html: link_page::render(kind, language, data.as_deref()),
    }
}

/// `GET /f/{key}`
pub async fn follow_page(
    State(gateway): Shared,
    PageKey(key): PageKey,
    language: Language,
) -> SecretPage {
    render_page(PageKind::Follow, language, followed(&gateway, key).await)
}
