//! The REST routes for drivers, and the WebSocket for their session.

mod positions;

use std::sync::Arc;

use axum::{
    Json,
    extract::{State, WebSocketUpgrade, ws::rejection::WebSocketUpgradeRejection},
};
use futures::StreamExt as _;
use hexcab_proto::trip::v1::{ListTripsRequest, Trip as TripProto};
use hexcab_types::TripId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use self::positions::{PingsResponse, pings};
pub(crate) use self::positions::{RejectedPing, report_pings};
use crate::{
    api::{
        operation::{Describe, Operation},
        problem::Problem,
    },
    callers::access::Access,
    gateway::Gateway,
    peers::DRIVER_STATES,
    rest::{
        Shared,
        input::{Body, Driver, IdempotencyKey, LoggedIn, Query, Trip},
        output::Upgraded,
        route::{Route, get, post},
        websocket::{serve, sized},
    },
    sessions::driver::swap,
    sessions::{
        driver::{
            DriverSession,
            command::{Command, Completion, Step},
            message::{DriverInput, Received, TapTime, invalid, round_to_u32},
            tapped,
        },
        ws::Frame,
    },
    views::{
        PointView,
        cost::{CostParam, extras},
        message::OfferView,
        money::AmountParam,
        trip::TripView,
    },
};
use hexcab_proto::trip::v1::PaymentMethod;

pub fn routes() -> Vec<Route> {
    const DRIVER: Access = Access::Driver;
    vec![
        get("/v1/driver/current", DRIVER, current, "Get the open offer and the current trip")
            .calls(&["TripService/ListTrips"]),
        post("/v1/trips/{id}/accept", DRIVER, accept, "Accept an offer")
            .details("If a swap needs another driver's answer, too, the response is `SWAP_PENDING`. The trip then arrives as a message.")
            .calls(&["TripService/AcceptOffer"])
            .fails(&[(http::StatusCode::CONFLICT, "SWAP_PENDING"), (http::StatusCode::FORBIDDEN, "MAY_NOT_DRIVE")]),
        post("/v1/trips/{id}/decline", DRIVER, decline, "Decline an offer")
            .calls(&["TripService/DeclineOffer"]),
        post("/v1/trips/{id}/arrive", DRIVER, arrive, "Report the arrival at the pickup")
            .calls(&["TripService/ArriveTrip"]),
        post("/v1/trips/{id}/start", DRIVER, start, "Start the ride")
            .details("The rider tells the driver the code. It can be tried ten times. Without `needs_code`, a driver who has arrived needs none.")
            .calls(&["TripService/StartTrip"]),
        post("/v1/trips/{id}/complete", DRIVER, complete, "Complete the ride")
            .details("With `meter.is_by_way`, the rider pays the price of the distance driven up to `position`.")
            .calls(&["TripService/GetTrip", "PricingService/GetDrivenPrice", "TripService/CompleteTrip"]),
        post("/v1/trips/{id}/release", DRIVER, release, "Give the trip back before the ride starts")
            .calls(&["TripService/ReleaseTrip"]),
        post("/v1/trips/{id}/no-show", DRIVER, no_show, "Report that the rider did not come")
            .details("This is possible from `no_show_at` of the trip. The rider pays a fee if the driver's positions show that they waited.")
            .calls(&["TripService/ReportNoShow"]),
        post("/v1/driver/pings", DRIVER, pings, "Send up to 1,000 positions")
            .details("An invalid position is rejected with its `index`, and the others are accepted.")
            .calls(&["LocationService/ReportPings"]),
        get("/v1/driver/ws", DRIVER, ws, "Open the driver's WebSocket")
            .details("The gateway sends offers, trip changes and suggestions. The app sends positions and commands.")
            .calls(&["TripService/ListTrips"]),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OfferReply {
    /// The number of the offer.
    #[schemars(example = 1)]
    epoch: i32,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ArriveRequest {
    /// The driver's position.
    position: PointView,
    /// The accuracy that the phone reports, metres.
    #[serde(default)]
    #[schemars(example = 12.5)]
    accuracy_m: Option<f64>,
    /// When the driver tapped: milliseconds since 1970, by the same clock as the phone's positions.
    /// Without it, the step counts from its arrival.
    #[serde(default)]
    #[schemars(example = 1_780_160_400_000i64)]
    recorded_at_ms: Option<TapTime>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CompleteRequest {
    /// The driver's position.
    #[serde(default)]
    position: Option<PointView>,
    /// What the taximeter shows. It is required if the trip has `meter`, and not allowed otherwise.
    /// With `meter.is_by_way` it is optional: a `driven-price` that the passenger was shown in the
    /// last five minutes at this place. Another amount is ignored.
    #[serde(default)]
    metered: Option<AmountParam>,
    /// The toll that the driver has paid, at most the `max` of the city's extra `toll`. The rider
    /// pays it, and the driver gets all of it.
    #[serde(default)]
    toll: Option<AmountParam>,
    /// Other costs of the kinds in the city's `extras`, each kind once.
    #[serde(default)]
    costs: Vec<CostParam>,
    /// How the passenger has paid in the car, whichever of the two was ordered. It is required if
    /// the trip's method is TERMINAL, and not allowed if it is CARD.
    #[serde(default)]
    paid_with: Option<Paid>,
    /// With `false`, an amount outside of the trip's `metered_min` and `metered_max` is refused.
    /// Without this field, it is accepted, and the office gets an alert.
    #[serde(default)]
    is_amount_confirmed: Option<bool>,
    /// When the driver tapped: milliseconds since 1970, by the same clock as the phone's positions.
    /// Without it, the step counts from its arrival.
    #[serde(default)]
    #[schemars(example = 1_780_160_400_000i64)]
    recorded_at_ms: Option<TapTime>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StartRequest {
    /// The four digits that the rider tells the driver. Not needed without `needs_code`.
    #[serde(default)]
    #[schemars(example = &"4711")]
    code: String,
    /// When the driver tapped: milliseconds since 1970, by the same clock as the phone's positions.
    /// Without it, the step counts from its arrival.
    #[serde(default)]
    #[schemars(example = 1_780_160_400_000i64)]
    recorded_at_ms: Option<TapTime>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct EmptyBody {}

type StepResponse = Result<Json<TripView>, Problem>;

/// The parts that the requests for all steps have in common.
pub struct StepRequest {
    driver: Driver,
    trip: Trip,
    key: IdempotencyKey,
    recorded_ms: Option<i64>,
}

/// How the passenger has paid in the car. With UNPAID, the charge becomes the rider's debt.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
enum Paid {
    #[serde(alias = "cash")]
    Cash,
    #[serde(alias = "terminal")]
    Terminal,
    #[serde(alias = "unpaid")]
    Unpaid,
}

impl Paid {
    const fn method(self) -> PaymentMethod {
        match self {
            Self::Cash => PaymentMethod::Cash,
            Self::Terminal => PaymentMethod::Terminal,
            Self::Unpaid => PaymentMethod::Unspecified,
        }
    }
}

impl axum::extract::FromRequestParts<Arc<Gateway>> for StepRequest {
    type Rejection = Problem;
    async fn from_request_parts(
        parts: &mut http::request::Parts,
        gateway: &Arc<Gateway>,
    ) -> Result<Self, Problem> {
        let driver = Driver::from_request_parts(parts, gateway).await?;
        let trip = Trip::from_request_parts(parts, gateway).await?;
        let key = IdempotencyKey::from_request_parts(parts, gateway).await?;
        Ok(Self {
            driver,
            trip,
            key,
            recorded_ms: None,
        })
    }
}

impl Describe for StepRequest {
    fn describe(operation: &mut Operation<'_>) {
        Trip::describe(operation);
        IdempotencyKey::describe(operation);
    }
}

impl StepRequest {
    pub(crate) fn tapped(self, at: Option<impl Into<i64>>) -> Self {
        let recorded_ms = at.map(Into::into);
        Self {
            recorded_ms,
            ..self
        }
    }

    pub(crate) async fn execute(self, gateway: &Gateway, step: Step) -> StepResponse {
        let command = Command {
            request: self.key.or_generate(),
            trip: self.trip.0,
            step,
            recorded_ms: self.recorded_ms,
        };
        let trip = tapped::execute(&gateway.driver_context, self.driver.0, command).await?;
        Ok(Json(gateway.push.rider_names.view_for_driver(&trip).await))
    }
}

/// `POST /v1/trips/{id}/accept`
pub async fn accept(
    State(gateway): Shared,
    by: StepRequest,
    Body(body): Body<OfferReply>,
) -> StepResponse {
    by.execute(&gateway, Step::Accept { epoch: body.epoch })
        .await
}

/// `POST /v1/trips/{id}/decline`
pub async fn decline(
    State(gateway): Shared,
    by: StepRequest,
    Body(body): Body<OfferReply>,
) -> StepResponse {
    by.execute(&gateway, Step::Decline { epoch: body.epoch })
        .await
}

/// `POST /v1/trips/{id}/arrive`
pub async fn arrive(
    State(gateway): Shared,
    by: StepRequest,
    Body(body): Body<ArriveRequest>,
) -> StepResponse {
    by.tapped(body.recorded_at_ms)
        .execute(
            &gateway,
            Step::Arrive {
                position: body.position.point("position")?,
                accuracy_m: round_to_u32(body.accuracy_m),
            },
        )
        .await
}

/// `POST /v1/trips/{id}/start`
pub async fn start(
    State(gateway): Shared,
    by: StepRequest,
    Body(body): Body<StartRequest>,
) -> StepResponse {
    by.tapped(body.recorded_at_ms)
        .execute(&gateway, Step::Start { code: body.code })
        .await
}

/// `POST /v1/trips/{id}/complete`
pub async fn complete(
    State(gateway): Shared,
    by: StepRequest,
    Body(body): Body<CompleteRequest>,
) -> StepResponse {
    let completion = Completion {
        position: body.position.map(|at| at.point("position")).transpose()?,
        metered: body.metered.map(Into::into),
        extras: extras(body.toll, body.costs),
        paid_with: body
            .paid_with
            .map_or(PaymentMethod::Unspecified, Paid::method),
        is_unpaid: body.paid_with == Some(Paid::Unpaid),
        is_amount_confirmed: body.is_amount_confirmed,
    };
    by.tapped(body.recorded_at_ms)
        .execute(&gateway, Step::Complete(completion))
        .await
}

/// `POST /v1/trips/{id}/release`
pub async fn release(
    State(gateway): Shared,
    by: StepRequest,
    Body(EmptyBody {}): Body<EmptyBody>,
) -> StepResponse {
    by.execute(&gateway, Step::Release).await
}

/// `POST /v1/trips/{id}/no-show`
pub async fn no_show(
    State(gateway): Shared,
    by: StepRequest,
    Body(EmptyBody {}): Body<EmptyBody>,
) -> StepResponse {
    by.execute(&gateway, Step::NoShow).await
}

#[derive(Serialize, JsonSchema)]
pub struct Current {
    /// The open offer.
    pub(crate) offer: Option<OfferView>,
    /// The current trip.
    pub(crate) trip: Option<TripView>,
}

/// `GET /v1/driver/current`
pub async fn current(
    State(gateway): Shared,
    Driver(driver): Driver,
) -> Result<Json<Current>, Problem> {
    let states = DRIVER_STATES
        .iter()
        .map(|state| i32::from(*state))
        .collect();
    let request = ListTripsRequest {
        driver: driver.name(),
        states,
        ..ListTripsRequest::default()
    };
    let trips = gateway.peers.list_trips(request).await?.trips;
    for trip in &trips {
        if let Ok(id) = TripId::from_name(&trip.name) {
            gateway.trip_cache.observe(id, trip);
        }
    }
    let mine = |trip: &&TripProto| trip.driver == driver.name();
    let offered = trips.iter().find_map(|trip| {
        let offer = trip
            .offer
            .as_ref()
            .filter(|offer| offer.driver == driver.name())?;
        Some(OfferView::new(trip, offer))
    });
    let trip = match trips.iter().find(mine) {
        Some(trip) => Some(gateway.push.rider_names.view_for_driver(trip).await),
        None => None,
    };
    Ok(Json(Current {
        offer: offered.or(swap::open_offer(&gateway.driver_context, driver).await),
        trip,
    }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SessionQuery {
    /// The id of the city in which the driver works.
    #[schemars(example = &"sf")]
    city: String,
    /// The middleware reads the token. The field is listed here so that it is not an unknown one.
    #[serde(default, rename = "access_token")]
    #[schemars(skip)]
    _access_token: Option<String>,
}

/// `GET /v1/driver/ws`
pub async fn ws(
    State(gateway): Shared,
    Driver(driver): Driver,
    LoggedIn(login): LoggedIn,
    Query(query): Query<SessionQuery>,
    upgrade: Result<WebSocketUpgrade, WebSocketUpgradeRejection>,
) -> Result<Upgraded, Problem> {
    let upgrade = sized(upgrade, &gateway)?;
    let (session, messages) = DriverSession::open(
        gateway.driver_context.clone(),
        driver,
        login.until,
        &query.city,
    )
    .await?;
    let close_signal = session.close_signal();
    Ok(serve(
        upgrade,
        gateway,
        login,
        messages,
        close_signal,
        |frames| session.handle_messages(frames.map(parse_frame)),
    ))
}

fn parse_frame(frame: Frame) -> Received {
    match frame {
        Frame::Text(text) => Received::parse(&text),
        Frame::Bytes => DriverInput::Invalid(invalid(
            "binary messages are not supported; send JSON as text",
        ))
        .into(),
    }
}
