//! The RPC `CorrectTrip`, and what corrections change in the view of an intent.

use hexcab_chassis::status;
use hexcab_proto::{
    convert::{self, FieldError},
    payment::v1::{self as proto, CorrectTripRequest, CorrectTripResponse, PaymentMethod},
    trip::v1::TripEvent,
};
use hexcab_types::{Currency, DriverId, Money, OperatorId, TripId};
use tonic::{Code, Request, Response, Status};
use uuid::Uuid;

use super::view;
use crate::{
    intents::{
        domain::{
            Charge, DriverPay, Intent, Method,
            correction::{Correction, Entered, EntryError, History},
            settlement::{TripNotice, TripProgress},
        },
        events::{self, outgoing::correction_name},
        store::{
            IntentDetails, IntentStore,
            corrections::{CorrectionError, CorrectionRequest},
        },
    },
    on_account::hooks::{read_account_ride, read_customer},
    wire::{
        fields::{WireMoney, or_zero, some, text},
        status::DOMAIN,
    },
};

/// It keeps all sums within 64 bits.
const AMOUNT_MAX_MINOR: i64 = 10_000_000_000;

pub(crate) async fn correct_trip(
    store: &IntentStore,
    request: Request<CorrectTripRequest>,
) -> Result<Response<CorrectTripResponse>, Status> {
    let request = parse(request.into_inner())?;
    let correction = store.correct(&request).await?;
    Ok(Response::new(CorrectTripResponse {
        correction: Some(correction_view(&correction, request.quoted.amount.currency)),
    }))
}

/// A clawback debits the driver of the intent, who has no share once another one is entered.
pub(super) async fn ensure_same_driver(store: &IntentStore, trip: TripId) -> Result<(), Status> {
    let corrections = store
        .intent_with_details(trip)
        .await?
        .map(|(_, all)| all)
        .unwrap_or_default();
    if corrections
        .iter()
        .all(|it| it.settled.driver == it.former.driver)
    {
        return Ok(());
    }
    let message = "the trip was corrected to another driver; refund without a clawback, or settle it with a lower fare";
    Err(status::error(
        Code::FailedPrecondition,
        "DRIVER_CORRECTED",
        DOMAIN,
        message,
    ))
}

fn parse(request: CorrectTripRequest) -> Result<CorrectionRequest, FieldError> {
    let key = convert::request_key("CorrectTrip", &request.request_id, &request)?;
    let paid_with = match request.paid_with() {
        PaymentMethod::Unspecified => None,
        PaymentMethod::Cash => Some(Method::Cash),
        PaymentMethod::Terminal => Some(Method::Terminal),
        PaymentMethod::Card | PaymentMethod::Account => {
            return Err(FieldError::new("paid_with", "must be CASH or TERMINAL"));
        }
    };
    let trip = convert::required(request.trip, "trip")?;
    let fare = convert::money(trip.fare.clone(), "trip.fare")?;
    let entered = Entered {
        driver: convert::optional_name(&request.driver, "driver")?,
        fare: amount(request.fare, fare.currency, "fare")?,
        collected: amount(request.collected, fare.currency, "collected")?,
        paid_with,
    };
    let driver_pay = or_zero(trip.driver_pay.clone(), fare, "trip.driver_pay")?;
    let driver = entered
        .driver
        .or(convert::optional_name(&trip.driver, "trip.driver")?);
    let event = TripEvent {
        after: Some(trip.clone()),
        ..TripEvent::default()
    };
    Ok(CorrectionRequest {
        key,
        account_ride: read_account_ride(&event)?,
        ordered: TripNotice {
            trip: convert::name(&trip.name, "trip.name")?,
            rider: convert::name(&trip.rider, "trip.rider")?,
            method: events::method(&trip)?,
            card: convert::optional_name(&trip.card, "trip.card")?,
            customer: read_customer(&trip)?,
            is_rider_absent: true,
            fare,
            progress: TripProgress::Begun,
            event: Uuid::nil().into(),
        },
        quoted: Charge {
            driver: driver.map(|driver| DriverPay {
                driver,
                amount: driver_pay,
            }),
            tax: or_zero(trip.tax.clone(), fare, "trip.tax")?,
            ..Charge::new(fare)
        },
        city: trip.city,
        entered,
        operator: convert::name(&request.operator, "operator")?,
        note: text(request.note, "note")?,
    })
}

fn amount(given: WireMoney, currency: Currency, field: &str) -> Result<Option<Money>, FieldError> {
    let Some(amount) = given
        .map(|given| convert::money(Some(given), field))
        .transpose()?
    else {
        return Ok(None);
    };
    if amount.currency != currency
        || !(0..=AMOUNT_MAX_MINOR).contains(&amount.minor)
        || amount.payable() != Ok(amount)
    {
        let problem = format!(
            "must be an amount in {} that can be paid, or zero",
            currency.code()
        );
        return Err(FieldError::new(field, problem));
    }
    Ok(Some(amount))
}

impl From<CorrectionError> for Status {
    fn from(error: CorrectionError) -> Self {
        let (field, problem) = match error {
            CorrectionError::Request(error) => return error.into(),
            CorrectionError::Entry(EntryError::NoDriver) => {
                ("driver", "is required, because the trip has none")
            }
            CorrectionError::Entry(EntryError::CollectedTooMuch) => (
                "collected",
                "is more than the fare and the extras; leave out a tip",
            ),
            CorrectionError::Entry(EntryError::CollectedOnAccount) => (
                "collected",
                "must be zero, because a customer pays this trip by invoice",
            ),
            CorrectionError::Entry(EntryError::OutOfRange) => ("fare", "is out of range"),
        };
        FieldError::new(field, problem).into()
    }
}

pub(super) fn intent_view(
    intent: Intent,
    details: &IntentDetails,
    corrections: &[Correction],
) -> proto::Intent {
    let mut view = view::whole(intent.clone(), details);
    if corrections.is_empty() {
        return view;
    }
    let currency = intent.amount.currency;
    let history = History {
        intent: &intent,
        refunds: &details.refunds,
        corrections,
    };
    // What was paid both by card and in the car, and went back to the card, is no second charge.
    let paid_twice_minor: i64 = corrections
        .iter()
        .map(|it| (it.settled.charge - it.former.charge).clamp(0, it.refunded_minor))
        .sum();
    view.charge = some(Money::new(
        history.before_refunds().charge - paid_twice_minor,
        currency,
    ));
    if intent.state.is_terminal() {
        view.owed = some(Money::new(
            history.unpaid_minor(&history.settled()).max(0),
            currency,
        ));
    }
    view.corrections = corrections
        .iter()
        .map(|it| correction_view(it, currency))
        .collect();
    view
}

fn correction_view(correction: &Correction, currency: Currency) -> proto::Correction {
    let Correction {
        former, settled, ..
    } = correction;
    let money = |minor| some(Money::new(minor, currency));
    proto::Correction {
        name: correction_name(correction),
        charge: money(settled.charge),
        former_charge: money(former.charge),
        driver: settled.driver.map(DriverId::name).unwrap_or_default(),
        former_driver: former.driver.map(DriverId::name).unwrap_or_default(),
        driver_due: money(settled.due),
        collected: money(settled.collected()),
        refunded: money(correction.refunded_minor),
        operator: correction
            .operator
            .map(OperatorId::name)
            .unwrap_or_default(),
        note: correction.note.clone(),
        create_time: Some(convert::to_timestamp(correction.created_at)),
    }
}
