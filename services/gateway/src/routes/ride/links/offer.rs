//! Offers for drivers without the app: who gets them as text messages, and the page behind the link
//! in such a message, with which the driver answers the offer and drives the trip.

use axum::{Json, extract::State};
use hexcab_proto::{
    convert::{EnumText as _, timestamp},
    trip::v1::{
        Link, ListTextOfferDriversRequest, PaymentMethod, SetTextOffersRequest, State as TripState,
        Trip as TripProto,
    },
};
use hexcab_types::{DriverId, TripId};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{addresses, find, other_kind, render_page, time_zone};
use crate::{
    api::{problem::Problem, text::EnumName},
    call,
    callers::{auth::User, request_ids::scoped_request_id},
    cities::ShownCity,
    gateway::Gateway,
    lookups::{driver::get_driver, served_cities::ServedNeed},
    pages::{language::Language, link_page::PageKind},
    rest::{
        Shared,
        input::{Body, DriverInPath, IdempotencyKey, Operator, SignInRequestId},
        secret_page::{PageKey, SecretPage},
    },
    sessions::driver::{
        command::{self, Command, Completion, Step},
        driven,
        message::{PaidWith, round_to_u32},
    },
    views::{
        MoneyView, PointView,
        cost::{CostParam, extras},
        instant,
        money::AmountParam,
        place::{OrderView, PlaceView, destination, place_label},
        trip::{chosen_needs, note_to_driver},
    },
};

/// Whether a driver gets offers by SMS.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TextOffers {
    /// Whether they do.
    enabled: bool,
}

/// `GET /v1/operator/drivers/{id}/text-offers`
pub async fn text_offers(
    State(gateway): Shared,
    Operator(_): Operator,
    DriverInPath(driver): DriverInPath,
) -> Result<Json<TextOffers>, Problem> {
    // Trip does not know which drivers exist, so identity is asked for the 404.
    get_driver(&gateway, driver).await?;
    let links = &gateway.peers.links;
    let listed = call!(
        links,
        list_text_offer_drivers(ListTextOfferDriversRequest {})
    )
    .await?;
    Ok(Json(TextOffers {
        enabled: listed.drivers.contains(&driver.name()),
    }))
}

/// `PUT /v1/operator/drivers/{id}/text-offers`
pub async fn set_text_offers(
    State(gateway): Shared,
    Operator(_): Operator,
    DriverInPath(driver): DriverInPath,
    key: IdempotencyKey,
    Body(body): Body<TextOffers>,
) -> Result<Json<TextOffers>, Problem> {
    get_driver(&gateway, driver).await?;
    let request = SetTextOffersRequest {
        request_id: key.or_generate().to_string(),
        driver: driver.name(),
        enabled: body.enabled,
    };
    let links = &gateway.peers.links;
    call!(links, set_text_offers(request)).await?;
    Ok(Json(body))
}

/// An offer, and then the trip, as a driver without the app sees it.
#[derive(Debug, Serialize, JsonSchema)]
pub struct OfferLinkView {
    /// The state of the trip. REQUESTED after the driver has declined the offer or given the trip
    /// back.
    #[schemars(with = "EnumName<TripState>")]
    state: &'static str,
    /// How long the driver can still answer, seconds.
    #[schemars(example = 75)]
    answer_within_s: Option<i64>,
    /// Where the rider waits.
    pickup: Option<PointView>,
    /// Its address.
    #[schemars(example = &"1 Market Street")]
    pickup_address: Option<String>,
    /// Where the ride goes; null for an open order.
    dropoff: Option<PointView>,
    /// Its address.
    #[schemars(example = &"Ferry Building")]
    dropoff_address: Option<String>,
    /// The places, stops and counts. Their notes are set once the driver has accepted the trip.
    #[serde(flatten)]
    order: OrderView,
    /// Whom the driver asks for, once they have accepted the trip.
    #[schemars(example = &"Maria Gruber")]
    passenger_name: Option<String>,
    /// Whether the driver needs the rider's code to start the ride.
    needs_code: bool,
    /// The route of the ride along the streets. It can be empty.
    route: Vec<PointView>,
    /// The time of a pre-booked pickup.
    pickup_at: Option<hexcab_types::Timestamp>,
    /// The time zone of the city, for times on the page.
    #[schemars(example = &"America/Los_Angeles")]
    time_zone: Option<String>,
    /// The estimated drive to the pickup when the offer was made, seconds.
    #[schemars(example = 240)]
    pickup_eta_s: Option<i32>,
    /// What the driver earns. After the ride, with the fee for waiting.
    pay: Option<MoneyView>,
    /// Whether a customer pays by invoice. The driver collects nothing.
    is_on_account: bool,
    /// What the rider pays the driver in cash; null if they pay in another way.
    cash: Option<MoneyView>,
    /// What the rider pays by card in the car; null if they pay in another way.
    terminal: Option<MoneyView>,
    /// Whether the taximeter decides the price. The driver enters it at the end.
    meter: bool,
    /// Whether the distance driven decides the price.
    is_by_way: bool,
    /// The price of the distance driven so far, during a ride with `is_by_way`.
    driven_price: Option<MoneyView>,
    /// The costs that the driver can enter at the end.
    cost_kinds: Vec<CostKind>,
    /// What the vehicle must offer.
    needs: Vec<ServedNeed>,
    /// What the rider has written for the driver.
    #[schemars(example = &"rings at the back door")]
    note: Option<String>,
    /// In how many seconds the driver can report that the rider did not come. It is set at the
    /// pickup.
    #[schemars(example = 180)]
    no_show_in_s: Option<i64>,
}

/// A kind of cost that a driver can add to a ride.
#[derive(Debug, Serialize, JsonSchema)]
struct CostKind {
    /// The `kind` in `costs`.
    #[schemars(example = &"toll")]
    id: String,
    /// Its name.
    #[schemars(example = &"Toll")]
    name: String,
}

async fn offered(gateway: &Gateway, trip: &TripProto) -> OfferLinkView {
    let [near_pickup, near_dropoff] = addresses(gateway, trip).await;
    let dropoff = destination(trip);
    let seen = gateway.push.rider_names.view_for_driver(trip).await;
    let is_by_way = driven::is_by_way(trip);
    let left_s = |until| {
        let until = timestamp(until, "").ok()?;
        let left = (until - gateway.clock.now()).to_std().unwrap_or_default();
        // The page counts down in real seconds, also if the city's clock runs faster.
        i64::try_from(gateway.clock.to_real(left).as_secs()).ok()
    };
    let offer = trip.offer.as_ref();
    let charge = trip.charge.clone().or_else(|| trip.fare.clone());
    let paid_by = |method| charge.clone().filter(|_| trip.payment_method() == method);
    let no_show = trip
        .no_show_time
        .filter(|_| trip.state() == TripState::Arrived);
    OfferLinkView {
        state: trip.state().text(),
        answer_within_s: offer.and_then(|offer| left_s(offer.expire_time)),
        pickup: trip.pickup.map(Into::into),
        pickup_address: label(seen.order.pickup_place.as_ref()).or(near_pickup),
        dropoff,
        dropoff_address: dropoff.and(label(seen.order.dropoff_place.as_ref()).or(near_dropoff)),
        order: seen.order,
        passenger_name: seen.passenger_name,
        needs_code: seen.needs_code,
        route: super::route(gateway, trip, None).await,
        pickup_at: instant(trip.pickup_time),
        time_zone: time_zone(gateway, &trip.city),
        pickup_eta_s: offer.map(|offer| offer.pickup_eta_s),
        pay: trip
            .driver_due
            .clone()
            .or_else(|| trip.driver_pay.clone())
            .map(Into::into),
        is_on_account: trip.payment_method() == PaymentMethod::Account,
        cash: paid_by(PaymentMethod::Cash).map(Into::into),
        terminal: paid_by(PaymentMethod::Terminal).map(Into::into),
        meter: trip.meter.is_some() && !is_by_way,
        is_by_way,
        driven_price: driven_price(gateway, trip).await,
        cost_kinds: cost_kinds(gateway, trip),
        needs: needs(gateway, trip),
        note: note_to_driver(trip),
        no_show_in_s: no_show.and_then(|at| left_s(Some(at))),
    }
}

/// The label has only what the driver may see of the place.
fn label(place: Option<&PlaceView>) -> Option<String> {
    place_label(Some(&place?.clone().into()))
}

/// The page is useful without the price, too.
async fn driven_price(gateway: &Gateway, trip: &TripProto) -> Option<MoneyView> {
    let amount = driven::amount(&gateway.peers, trip, None, gateway.clock.now()).await;
    Some(amount.ok()??.into())
}

fn cost_kinds(gateway: &Gateway, trip: &TripProto) -> Vec<CostKind> {
    let rules = gateway.shown_cities.get(&trip.city).map(ShownCity::rules);
    let kinds = rules.iter().flat_map(|rules| &rules.extras);
    kinds
        .map(|extra| CostKind {
            id: extra.id.clone(),
            name: extra.name.clone(),
        })
        .collect()
}

/// What the rider has chosen. A need that the city's rules do not have any more has no name.
fn needs(gateway: &Gateway, trip: &TripProto) -> Vec<ServedNeed> {
    let city = gateway.shown_cities.get(&trip.city);
    let rules = city.map(ShownCity::rules);
    let known = rules.as_ref().map_or(&[][..], |rules| &rules.needs);
    let need = |id: String| {
        let known = known.iter().find(|need| need.id.as_str() == id);
        known.map_or_else(|| ServedNeed::unknown(id), Into::into)
    };
    chosen_needs(trip).into_iter().map(need).collect()
}

async fn find_offer(
    gateway: &Gateway,
    key: String,
) -> Result<(Link, DriverId, TripProto), Problem> {
    let (link, trip) = find(gateway, key).await?;
    let driver = DriverId::from_name(&link.driver).map_err(|_| other_kind())?;
    Ok((link, driver, trip))
}

/// `GET /v1/offer-links/{key}`
pub async fn show(
    State(gateway): Shared,
    PageKey(key): PageKey,
) -> Result<Json<OfferLinkView>, Problem> {
    let (_, _, trip) = find_offer(&gateway, key).await?;
    Ok(Json(offered(&gateway, &trip).await))
}

/// `GET /o/{key}`
pub async fn page(State(gateway): Shared, PageKey(key): PageKey, language: Language) -> SecretPage {
    let answer = match find_offer(&gateway, key).await {
        Ok((_, _, trip)) => Ok(offered(&gateway, &trip).await),
        Err(problem) => Err(problem),
    };
    render_page(PageKind::Offer, language, answer)
}

/// A step of a driver without the app.
#[derive(Debug, Clone, Copy, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
enum LinkStep {
    Accept,
    Decline,
    Arrive,
    Start,
    Complete,
    Release,
    NoShow,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StepBody {
    /// What the driver does.
    step: LinkStep,
    /// ARRIVE and COMPLETE: the driver's position. Without it, the last one that another app has
    /// reported counts.
    #[serde(default)]
    position: Option<PointView>,
    /// ARRIVE: the accuracy that the phone reports, metres.
    #[serde(default)]
    #[schemars(example = 12.5)]
    accuracy_m: Option<f64>,
    /// START: the four digits that the rider tells the driver.
    #[serde(default)]
    #[schemars(example = &"4711")]
    code: Option<String>,
    /// COMPLETE: what the taximeter shows, if it decides the price.
    #[serde(default)]
    metered: Option<AmountParam>,
    /// COMPLETE: the toll that the driver has paid.
    #[serde(default)]
    toll: Option<AmountParam>,
    /// COMPLETE: other costs that the driver has paid.
    #[serde(default)]
    costs: Vec<CostParam>,
    /// COMPLETE: how the passenger has paid in the car. Required if the ride has `terminal`.
    #[serde(default)]
    paid_with: Option<PaidWith>,
}

/// `POST /v1/offer-links/{key}`
pub async fn step(
    State(gateway): Shared,
    PageKey(key): PageKey,
    SignInRequestId(request): SignInRequestId,
    Body(body): Body<StepBody>,
) -> Result<Json<OfferLinkView>, Problem> {
    let (link, driver, trip) = find_offer(&gateway, key).await?;
    let epoch = link.epoch;
    let step = match body.step {
        LinkStep::Accept => Step::Accept { epoch },
        LinkStep::Decline => Step::Decline { epoch },
        LinkStep::Arrive => {
            let position = match body.position {
                Some(at) => at,
                None => last_position(&gateway, driver).await?,
            };
            Step::Arrive {
                position: position.point("position")?,
                accuracy_m: round_to_u32(body.accuracy_m),
            }
        }
        LinkStep::Start => Step::Start {
            code: body.code.unwrap_or_default(),
        },
        LinkStep::Complete => Step::Complete(Completion {
            position: body.position.map(|at| at.point("position")).transpose()?,
            metered: body.metered.map(Into::into),
            extras: extras(body.toll, body.costs),
            paid_with: PaidWith::method(body.paid_with),
            ..Completion::default()
        }),
        LinkStep::Release => Step::Release,
        LinkStep::NoShow => Step::NoShow,
    };
    let trip = TripId::from_name(&trip.name).map_err(|_| Problem::internal())?;
    let command = Command {
        // The caller has no token. The driver of the link keeps their keys apart from those of
        // others.
        request: scoped_request_id(User::Driver(driver), request),
        trip,
        step,
        recorded_ms: None,
    };
    let trip = command::execute(&gateway.driver_context, driver, command, None).await?;
    Ok(Json(offered(&gateway, &trip).await))
}

/// The position that Traccar Client or another app has reported for the driver.
async fn last_position(gateway: &Gateway, driver: DriverId) -> Result<PointView, Problem> {
    let found = gateway
        .position_feed
        .driver_position(driver)
        .await
        .map(|at| PointView {
            lat: at.lat,
            lon: at.lon,
        });
    found.ok_or_else(|| {
        let problem = "is required, because no other app reports where the driver is";
        Problem::field("position", problem)
    })
}
