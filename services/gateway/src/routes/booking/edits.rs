//! The routes with which the office corrects a booking, or the rides of a series.

use axum::{Json, extract::State};
use hexcab_proto::convert;
use hexcab_types::TripId;
use http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::{
    api::problem::Problem,
    callers::{
        access::{Access, Scope},
        audit::ActionDetails,
    },
    rest::{
        Shared,
        errors::NO_IDENTITY,
        input::{Body, IdempotencyKey, Operator, Trip},
        output::Created,
        route::{Route, post},
    },
    views::{quote::QuoteView, trip::OperatorTripView},
    workflows::{
        on_account,
        order::{
            change::{ChangedBy, change_trip, change_trips},
            change_quote::quote_change,
            edit::read_edit,
            edit_request::{EditBody, RideChanges},
            replace::NOT_EDITABLE,
        },
        series::plan::RIDES_MAX,
        trip_payment::CARDS_NOT_TAKEN,
    },
};

const CALLS: &[&str] = &[
    "TripService/GetTrip",
    "PaymentMethodService/CheckTripPayment",
    "CustomerService/AuthorizeOrder",
    "CreditService/ReserveCredit",
    "BookingService/EditTrips",
];
const FAILURES: &[(StatusCode, &str)] = &[
    NOT_EDITABLE,
    CARDS_NOT_TAKEN,
    NO_IDENTITY,
    on_account::DESTINATION_REQUIRED,
];

pub fn routes() -> Vec<Route> {
    const WRITE: Access = Access::Operator(Scope::TripsWrite);
    vec![
        post("/v1/operator/trips/{id}/edit/quote", WRITE, quote, "Get the price of an edited booking")
            .details("Send only what changes. The trip stays as it is until the quote is saved with `…/edit`.")
            .calls(&["TripService/GetTrip", "CustomerService/FindPayer", "PricingService/CreateQuote"])
            .fails(&[NO_IDENTITY, on_account::IN_OTHER_CITY]),
        post("/v1/operator/trips/{id}/edit", WRITE, edit_booking, "Edit a booking")
            .details(
                "Until the ride starts. The trip keeps its id, and everything that the body leaves out. Without a quote it keeps its \
                 price. After `TRIP_CHANGED`, read the trip again.",
            )
            .calls(CALLS)
            .fails(FAILURES),
        post("/v1/operator/trips/{id}/series/edit", WRITE, edit_series, "Edit rides of a trip's series")
            .details("All of them change in one transaction, or none does. The rider gets one message.")
            .calls(CALLS)
            .fails(FAILURES),
    ]
}

/// `POST /v1/operator/trips/{id}/edit/quote`
pub async fn quote(
    State(gateway): Shared,
    Operator(_): Operator,
    Trip(id): Trip,
    key: IdempotencyKey,
    details: ActionDetails,
    Body(changes): Body<RideChanges>,
) -> Result<Created<QuoteView>, Problem> {
    let trip = gateway.peers.get_trip(id).await?;
    if let Ok(price) = convert::money(changes.agreed_price.clone().flatten().map(Into::into), "") {
        details.set_agreed_price(price);
    }
    Ok(Created(
        quote_change(&gateway, &trip, key.or_generate(), changes).await?,
    ))
}

/// `POST /v1/operator/trips/{id}/edit`
pub async fn edit_booking(
    State(gateway): Shared,
    Operator(operator): Operator,
    Trip(id): Trip,
    key: IdempotencyKey,
    Body(body): Body<EditBody>,
) -> Result<Json<OperatorTripView>, Problem> {
    let trip = gateway.peers.get_trip(id).await?;
    let change = read_edit(&gateway, &trip, body).await?;
    let edited = change_trip(
        &gateway,
        trip,
        ChangedBy::Office(operator),
        key.or_generate(),
        change,
    )
    .await?;
    Ok(Json(OperatorTripView::with_phone(&edited)))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct SeriesEdit {
    /// The rides that change, at most 200.
    rides: Vec<RideEdit>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RideEdit {
    /// The id of a trip of the series.
    #[schemars(with = "Uuid")]
    id: TripId,
    /// Its changes. Each ride has its own version and quote.
    edit: EditBody,
}

#[derive(Serialize, JsonSchema)]
struct EditedSeries {
    /// The trips, in the order of the request.
    trips: Vec<OperatorTripView>,
}

/// `POST /v1/operator/trips/{id}/series/edit`
async fn edit_series(
    State(gateway): Shared,
    Operator(operator): Operator,
    Trip(id): Trip,
    key: IdempotencyKey,
    Body(body): Body<SeriesEdit>,
) -> Result<Json<EditedSeries>, Problem> {
    if !(1..=RIDES_MAX).contains(&body.rides.len()) {
        return Err(Problem::field(
            "rides",
            format!("must have 1 to {RIDES_MAX} entries"),
        ));
    }
    let series = gateway.peers.get_trip(id).await?.series;
    let mut edits = Vec::new();
    for ride in body.rides {
        let trip = gateway.peers.get_trip(ride.id).await?;
        if series.is_empty() || trip.series != series {
            return Err(Problem::field(
                "rides",
                format!("has the trip {}, which is not in this series", ride.id),
            ));
        }
        let change = read_edit(&gateway, &trip, ride.edit).await?;
        edits.push((trip, change));
    }
    let trips = change_trips(
        &gateway,
        edits,
        ChangedBy::Office(operator),
        key.or_generate(),
    )
    .await?;
    Ok(Json(EditedSeries {
        trips: trips.iter().map(OperatorTripView::from).collect(),
    }))
}
