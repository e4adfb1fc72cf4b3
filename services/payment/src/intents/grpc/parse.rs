//! Converts requests to the domain's types. The errors name the invalid field.

use hexcab_proto::{
    convert::{self, FieldError, enum_text, name, request_key},
    payment::v1::{
        IntentState, ListIntentsRequest, RefundDebtPaymentRequest, RefundTripRequest,
        TipTripRequest, refund_trip_request::Earlier,
    },
};
use hexcab_types::{DebtPaymentId, Money, Page, RequestKey, RiderId, TripId};

use crate::{
    intents::domain::refund::{EarlierRefunds, RefundTerms},
    wire::fields::{positive, text},
};

pub fn list_intents(request: &ListIntentsRequest) -> Result<(Vec<&'static str>, Page), FieldError> {
    let states = request
        .states
        .iter()
        .map(|state| enum_text::<IntentState>(*state, "states"))
        .collect::<Result<_, _>>();
    let page = convert::page(request.page_size, &request.page_token)?;
    Ok((states?, page))
}

/// Returns the request key, the trip and the refund's terms.
pub fn refund_trip(
    request: RefundTripRequest,
) -> Result<(RequestKey, TripId, RefundTerms), FieldError> {
    let key = request_key("RefundTrip", &request.request_id, &request)?;
    let terms = refund_terms(request.amount, request.reason, &request.operator)?;
    let terms = RefundTerms {
        clawback: request.clawback,
        earlier: match request.earlier {
            None => EarlierRefunds::Added,
            Some(Earlier::IncludedSinceTime(since)) => EarlierRefunds::Included {
                since: convert::timestamp(Some(since), "included_since_time")?,
            },
            Some(Earlier::Seen(seen)) => EarlierRefunds::Seen(convert::money(Some(seen), "seen")?),
        },
        ..terms
    };
    Ok((key, name(&request.trip, "trip")?, terms))
}

/// Returns the request key, the debt payment and the refund's terms.
pub fn refund_debt_payment(
    request: RefundDebtPaymentRequest,
) -> Result<(RequestKey, DebtPaymentId, RefundTerms), FieldError> {
    let key = request_key("RefundDebtPayment", &request.request_id, &request)?;
    let terms = RefundTerms {
        earlier: match request.seen {
            None => EarlierRefunds::Added,
            Some(seen) => EarlierRefunds::Seen(convert::money(Some(seen), "seen")?),
        },
        ..refund_terms(request.amount, request.reason, &request.operator)?
    };
    Ok((key, name(&request.name, "name")?, terms))
}

fn refund_terms(
    amount: Option<hexcab_proto::common::v1::Money>,
    reason: String,
    operator: &str,
) -> Result<RefundTerms, FieldError> {
    let amount = amount.map(|amount| positive(Some(amount), "amount"));
    Ok(RefundTerms {
        amount: amount.transpose()?,
        clawback: false,
        earlier: EarlierRefunds::Added,
        reason: text(reason, "reason")?,
        operator: name(operator, "operator")?,
    })
}

/// Returns the request key, the trip, the rider and the amount.
pub fn tip_trip(
    request: TipTripRequest,
) -> Result<(RequestKey, TripId, RiderId, Money), FieldError> {
    let key = request_key("TipTrip", &request.request_id, &request)?;
    Ok((
        key,
        name(&request.trip, "trip")?,
        name(&request.rider, "rider")?,
        positive(request.amount, "amount")?,
    ))
}
