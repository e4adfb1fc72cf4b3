//! The routes that book a series, for a rider or for a caller.

use axum::extract::State;
use hexcab_proto::trip::v1::CreateTripRequest;
use hexcab_types::SeriesId;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::{
    api::{
        problem::Problem,
        text::{FreeText, Label},
    },
    callers::audit::ActionDetails,
    rest::{
        Shared,
        input::{Body, LoggedIn, Operator, RequiredKey, Rider},
        output::Created,
    },
    views::trip::{OperatorTripView, TripView},
    workflows::{
        on_account::OrderedBy,
        phone_rider::{PhoneRider, caller_phone, for_operator, require_payment, rider_of},
        series::booking::{BookedSeries, SeriesOrder, booked, first_quote, verified_quotes},
        trip_payment,
    },
};

/// `POST /v1/series`
pub async fn book(
    State(gateway): Shared,
    Rider(rider): Rider,
    key: RequiredKey,
    Body(body): Body<SeriesOrder>,
) -> Result<Created<BookedSeries<TripView>>, Problem> {
    let quotes = verified_quotes(&gateway, &body).await?;
    let first = first_quote(&quotes)?;
    let method = body.payment_method()?;
    let there = CreateTripRequest {
        rider: rider.name(),
        ..body.way_there(&gateway, first, method)?
    };
    trip_payment::check(&gateway, rider, method, body.card, first).await?;
    let booked = booked(
        &gateway,
        key.id()?,
        OrderedBy::Rider(rider),
        body,
        &quotes,
        there,
    )
    .await?;
    Ok(Created(booked.with(TripView::for_rider)))
}

/// A series that a caller orders.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PhoneSeriesOrder {
    /// The caller's phone number, in national or international form.
    #[schemars(example = &"+14155550100")]
    phone: Label,
    /// The caller's name, at most 100 characters. It replaces the one that is known.
    #[serde(default)]
    #[schemars(example = &"Ana Silva")]
    name: FreeText,
    /// The rides.
    series: SeriesOrder,
}

/// `POST /v1/operator/series`
pub async fn book_for_caller(
    State(gateway): Shared,
    Operator(operator): Operator,
    LoggedIn(login): LoggedIn,
    key: RequiredKey,
    details: ActionDetails,
    Body(body): Body<PhoneSeriesOrder>,
) -> Result<Created<BookedSeries<OperatorTripView>>, Problem> {
    require_payment(&login, body.series.names_payment(), "series.payment_method")?;
    let quotes = verified_quotes(&gateway, &body.series).await?;
    let first = first_quote(&quotes)?;
    let id = key.id()?;
    let caller = PhoneRider {
        phone: caller_phone(&gateway, &body.phone, Some(first.claims().city.as_str()))?,
        name: body.name,
    };
    let card = body.series.card;
    let method = body.series.payment_method()?;
    let mut there = body.series.way_there(&gateway, first, method)?;
    let rider = rider_of(&gateway, &caller, first, &login, &id.to_string()).await?;
    there.rider = rider.name();
    there.booked_by = operator.name();
    let checked = trip_payment::check(&gateway, rider, method, card, first).await;
    checked.map_err(for_operator)?;
    let booked = booked(
        &gateway,
        id,
        OrderedBy::office(&login),
        body.series,
        &quotes,
        there,
    )
    .await?;
    details.set_object(SeriesId::from(id.uuid()).name());
    Ok(Created(booked.with(OperatorTripView::with_phone)))
}
