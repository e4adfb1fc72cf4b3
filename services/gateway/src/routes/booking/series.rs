//! The routes for rides that are booked together: a series on some days of the week, or a ride and
//! its way back.
//!
//! There are two steps, as for a single ride. The first gives a signed price for each ride at its
//! own time. [`order`] is the second.

mod order;

use axum::extract::State;
use chrono::{NaiveDate, NaiveTime, Weekday};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use hexcab_types::{RequestId, RiderId, Timestamp};
use http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{
    api::{billing::BillingBody, problem::Problem, text::Label},
    callers::{
        access::{Access, Scope},
        request_ids,
    },
    gateway::Gateway,
    lookups::city::shown_city,
    rest::{
        Shared,
        errors::NOT_CONFIGURED,
        input::{Body, IdempotencyKey, LoggedIn, Operator, Rider},
        output::Created,
        route::{Route, post},
    },
    views::{
        MoneyView, PointView,
        quote::{QuoteView, QuotedStop},
    },
    workflows::{
        on_account::{DESTINATION_REQUIRED, IN_OTHER_CITY, OrderedBy, payer_of_quotes},
        phone_rider::{caller_phone, rider_to_quote},
        quote_request::{PriceBasis, QuoteRequest, create_quote},
        series::{
            AT_ONCE,
            plan::{PlannedRide, SeriesPlan},
        },
    },
};

const CITY_UNKNOWN: (StatusCode, &str) = (StatusCode::BAD_REQUEST, "CITY_UNKNOWN");
const QUOTE_ERRORS: &[(StatusCode, &str)] = &[CITY_UNKNOWN, NOT_CONFIGURED[0], IN_OTHER_CITY];
const RIDER_BOOKING_ERRORS: &[(StatusCode, &str)] = &[
    (StatusCode::BAD_REQUEST, "PHONE_INVALID"),
    crate::workflows::trip_payment::CARDS_NOT_TAKEN,
    DESTINATION_REQUIRED,
    NOT_CONFIGURED[0],
];
const CALLER_BOOKING_ERRORS: &[(StatusCode, &str)] = &[
    NOT_CONFIGURED[0],
    crate::workflows::trip_payment::CARDS_NOT_TAKEN,
    DESTINATION_REQUIRED,
];

pub fn routes() -> Vec<Route> {
    const WRITE: Access = Access::Operator(Scope::TripsWrite);
    const PRICES: &str = "Each ride has the price of its own time, for some minutes. At most 200 rides. The time of day is that of the city, \
         also after the clocks change.";
    const BOOK: &str = "The rides become trips that share a series. `failed` has those that could not be booked, with the reason. The \
         others stay booked. A credit limit or a voucher that does not cover all rides refuses the whole series. A repeated request books nothing twice, and a request whose client leaves is completed.";
    vec![
        post(
            "/v1/series/quotes",
            Access::Rider,
            quote,
            "Get the prices of a series of rides",
        )
        .details(PRICES)
        .calls(&["CustomerService/FindPayer", "PricingService/CreateQuote"])
        .fails(QUOTE_ERRORS),
        post(
            "/v1/series",
            Access::Rider,
            order::book,
            "Book a series of rides",
        )
        .details(BOOK)
        .calls(&[
            "BookingService/BookTrips",
            "PaymentMethodService/CheckTripPayment",
            "CustomerService/FindPayer",
            "CustomerService/AuthorizeOrder",
            "CreditService/ReserveCredit",
        ])
        .fails(RIDER_BOOKING_ERRORS),
        post(
            "/v1/operator/series/quotes",
            WRITE,
            quote_for_caller,
            "Get the prices of a series for a caller",
        )
        .details(PRICES)
        .calls(&[
            "RiderService/FindRider",
            "CustomerService/FindPayer",
            "PricingService/CreateQuote",
        ])
        .fails(QUOTE_ERRORS),
        post(
            "/v1/operator/series",
            WRITE,
            order::book_for_caller,
            "Book a series of rides for a caller",
        )
        .details(BOOK)
        .calls(&[
            "RiderService/AddRider",
            "BookingService/BookTrips",
            "PaymentMethodService/CheckTripPayment",
            "CustomerService/FindPayer",
            "CustomerService/AuthorizeOrder",
            "CreditService/ReserveCredit",
        ])
        .fails(CALLER_BOOKING_ERRORS),
    ]
}

/// A day of the week.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
enum Day {
    Mon,
    Tue,
    Wed,
    Thu,
    Fri,
    Sat,
    Sun,
}

impl From<Day> for Weekday {
    fn from(day: Day) -> Self {
        match day {
            Day::Mon => Self::Mon,
            Day::Tue => Self::Tue,
            Day::Wed => Self::Wed,
            Day::Thu => Self::Thu,
            Day::Fri => Self::Fri,
            Day::Sat => Self::Sat,
            Day::Sun => Self::Sun,
        }
    }
}

/// Which rides, and when.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SeriesRequest {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
    /// The product. The default is standard.
    #[serde(default)]
    product: Option<Label>,
    /// What the vehicle must offer, such as wheelchair.
    #[serde(default)]
    #[schemars(example = [&"wheelchair"])]
    needs: Vec<Label>,
    /// Where the ride begins. The return trip ends there.
    pickup: PointView,
    /// Where the ride ends. The return trip begins there. Without it, the orders are open, and
    /// there is no return trip.
    #[serde(default)]
    #[schemars(example = json!({"lat": 37.7955, "lon": -122.3937}))]
    dropoff: Option<PointView>,
    /// The stops between the pickup and the destination, in order. At most 4. The return trip has
    /// them in reverse order.
    #[serde(default)]
    stops: Vec<QuotedStop>,
    /// The number of passengers, at most the `seats` of the product.
    #[serde(default)]
    #[schemars(example = 2)]
    passengers: Option<u8>,
    /// The number of pieces of luggage, at most 20.
    #[serde(default)]
    #[schemars(example = 1)]
    luggage: Option<u8>,
    /// The first possible date.
    #[schemars(example = &"2030-01-07")]
    from: NaiveDate,
    /// The last possible date.
    #[schemars(example = &"2030-01-18")]
    until: NaiveDate,
    /// The days of the week: MON, TUE, WED, THU, FRI, SAT, SUN. Without them, every day.
    #[serde(default)]
    #[schemars(example = [&"TUE", &"FRI"])]
    days: Vec<Day>,
    /// The pickup time, by the clocks of the city.
    #[schemars(example = &"07:30")]
    time: Label,
    /// The pickup time of the return trip. If it is not later than `time`, it is on the next day.
    /// Without it, there is no return trip.
    #[serde(default)]
    #[schemars(example = &"12:15")]
    back: Option<Label>,
    /// Whether to leave out the holidays of the city.
    #[serde(default)]
    skip_holidays: bool,
    /// Other dates to leave out.
    #[serde(default)]
    except: Vec<NaiveDate>,
    /// The customer who pays by invoice, at its own prices. Without it, the rider pays.
    #[serde(default)]
    billing: Option<BillingBody>,
}

/// A ride of a series with its price.
#[derive(Serialize, JsonSchema)]
pub struct PricedRide {
    /// The pickup time.
    pickup_at: Timestamp,
    /// Whether this is the return trip.
    is_back: bool,
    /// The signed price.
    quote: QuoteView,
}

/// The prices of a series.
#[derive(Serialize, JsonSchema)]
pub struct PricedSeries {
    /// The rides in their order.
    rides: Vec<PricedRide>,
    /// The price of all rides.
    total: MoneyView,
}

/// `POST /v1/series/quotes`
pub async fn quote(
    State(gateway): Shared,
    Rider(rider): Rider,
    key: IdempotencyKey,
    Body(body): Body<SeriesRequest>,
) -> Result<Created<PricedSeries>, Problem> {
    priced(
        &gateway,
        rider,
        OrderedBy::Rider(rider),
        key.or_generate(),
        body,
    )
    .await
    .map(Created)
}

/// A series for a caller.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PhoneSeriesRequest {
    /// The caller's phone number, in national or international form.
    #[schemars(example = &"+14155550100")]
    phone: Label,
    /// The rides.
    series: SeriesRequest,
}

/// `POST /v1/operator/series/quotes`
pub async fn quote_for_caller(
    State(gateway): Shared,
    Operator(_): Operator,
    LoggedIn(login): LoggedIn,
    key: IdempotencyKey,
    Body(body): Body<PhoneSeriesRequest>,
) -> Result<Created<PricedSeries>, Problem> {
    let id = key.or_generate();
    let phone = caller_phone(&gateway, &body.phone, Some(body.series.city.as_str()))?;
    let rider = rider_to_quote(&gateway, phone).await?;
    priced(&gateway, rider, OrderedBy::office(&login), id, body.series)
        .await
        .map(Created)
}

async fn priced(
    gateway: &Gateway,
    rider: RiderId,
    by: OrderedBy<'_>,
    id: RequestId,
    body: SeriesRequest,
) -> Result<PricedSeries, Problem> {
    let city = shown_city(gateway, body.city.as_str())?.rules();
    if body.back.is_some() && body.dropoff.is_none() {
        return Err(Problem::field("dropoff", "is required for a return trip"));
    }
    let plan = SeriesPlan {
        from: body.from,
        until: body.until,
        days: body.days.iter().copied().map(Into::into).collect(),
        skip_holidays: body.skip_holidays,
        except: body.except.into_iter().collect(),
        time: time_of_day(&body.time, "time")?,
        back: body
            .back
            .as_ref()
            .map(|time| time_of_day(time, "back"))
            .transpose()?,
    };
    let planned = plan
        .rides(&city, gateway.clock.now())
        .map_err(|error| Problem::field("until", error.to_string()))?;
    let found = payer_of_quotes(&gateway.peers, by, body.billing).await?;
    let payer = found.as_ref();
    let request = |ride: PlannedRide| {
        let mut request = QuoteRequest {
            city: body.city.clone(),
            product: body.product.clone(),
            pickup: body.pickup,
            dropoff: body.dropoff,
            stops: body.stops.clone(),
            passengers: body.passengers,
            luggage: body.luggage,
            needs: body.needs.clone(),
            pickup_at: Some(ride.pickup_at),
            billing: None,
        };
        if let Some(dropoff) = request.dropoff.as_mut().filter(|_| ride.is_back) {
            std::mem::swap(&mut request.pickup, dropoff);
            request.stops.reverse();
        }
        request
    };
    let rides = planned.into_iter().enumerate();
    let rides: Vec<PricedRide> = stream::iter(rides)
        .map(|(number, ride)| {
            let request = request(ride);
            async move {
                let id = request_ids::part(id, number);
                Ok::<_, Problem>(PricedRide {
                    pickup_at: ride.pickup_at,
                    is_back: ride.is_back,
                    quote: create_quote(
                        gateway,
                        rider,
                        id,
                        request,
                        None,
                        payer,
                        PriceBasis::Tariff,
                    )
                    .await?,
                })
            }
        })
        .buffered(AT_ONCE)
        .try_collect()
        .await?;
    let prices = rides.iter().filter_map(|ride| ride.quote.price.as_ref());
    Ok(PricedSeries {
        total: MoneyView {
            amount_minor: prices.map(|price| price.amount_minor).sum(),
            currency: city.currency.to_string(),
        },
        rides,
    })
}

/// Parses a time such as 07:30.
fn time_of_day(text: &Label, field: &str) -> Result<NaiveTime, Problem> {
    NaiveTime::parse_from_str(text.as_str(), "%H:%M")
        .map_err(|_| Problem::field(field, "is not a time of day, such as 07:30"))
}
