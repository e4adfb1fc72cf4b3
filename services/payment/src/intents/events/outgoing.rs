//! Creates the messages about an intent for the outbox. Their key is the trip.

use hexcab_bus::Outgoing;
use hexcab_proto::{
    convert,
    payment::v1::{self as proto, payment_event::Event as Body},
};
use hexcab_types::{DriverId, Money, Timestamp};

use crate::{
    intents::domain::{
        AdditionalCharge, AdditionalChargeKind, Charge, DriverPay, Intent, Method, Refund,
        correction::Correction,
        decide::Event,
        dispute::{Dispute, DisputeState},
    },
    wire::{
        envelope::{event_id, outgoing},
        fields::{WireMoney, some},
    },
};

/// The decline codes of a hold whose rider has not answered their bank, or has failed to.
const UNCONFIRMED_CODES: [&str; 3] = [
    crate::intents::worker::NOT_CONFIRMED,
    hexcab_stripe::card::AUTHENTICATION_REQUIRED,
    "payment_intent_authentication_failure",
];

/// Creates the message for an event of an intent. `after` is the intent after the event. Returns
/// `None` for events that are not published.
pub fn of_intent(after: &Intent, event: &Event, now: Timestamp) -> Option<Outgoing> {
    let (name, body) = body(after, event)?;
    let message = proto::PaymentEvent {
        intent: after.id.name(),
        trip: after.trip.name(),
        rider: after.rider.name(),
        version: after.version,
        occur_time: Some(convert::to_timestamp(now)),
        payout: String::new(),
        trip_event: event_id(after.trip_event),
        event: Some(body),
    };
    let key = after.trip.to_string();
    let subject = after.id.name();
    Some(outgoing(&message, name, key, subject, now))
}

pub(crate) fn correction_name(correction: &Correction) -> String {
    format!("corrections/{}", correction.id)
}

pub(crate) fn of_correction(
    intent: &Intent,
    correction: &Correction,
    city: &str,
    owed_minor: i64,
) -> Outgoing {
    let Correction {
        former,
        settled,
        created_at,
        ..
    } = correction;
    let money = |minor| some(Money::new(minor, intent.amount.currency));
    let name = |driver: Option<DriverId>| driver.map(DriverId::name).unwrap_or_default();
    let corrected = proto::TripCorrected {
        charge: money(settled.charge - correction.refunded_minor),
        owed: money(owed_minor),
        driver: name(settled.driver),
        driver_pay: money(settled.due),
        former_driver: name(former.driver.filter(|_| former.driver != settled.driver)),
        city: city.to_owned(),
    };
    let message = proto::PaymentEvent {
        intent: intent.id.name(),
        trip: intent.trip.name(),
        rider: intent.rider.name(),
        version: 1,
        occur_time: Some(convert::to_timestamp(*created_at)),
        payout: String::new(),
        trip_event: event_id(intent.trip_event),
        event: Some(Body::TripCorrected(corrected)),
    };
    outgoing(
        &message,
        "TripCorrected",
        intent.trip.to_string(),
        correction_name(correction),
        *created_at,
    )
}

fn body(after: &Intent, event: &Event) -> Option<(&'static str, Body)> {
    let charge = after.ending.as_ref().map(|ending| &ending.charge);
    let (driver, driver_pay) = pay(charge, after.amount);
    Some(match event {
        Event::HoldPlaced { hold } => {
            let amount = some(hold.amount);
            ("HoldPlaced", Body::HoldPlaced(proto::HoldPlaced { amount }))
        }
        Event::HoldDeclined { code } => {
            let declined = proto::HoldDeclined {
                code: code.clone(),
                is_unconfirmed: UNCONFIRMED_CODES.contains(&code.as_str()),
                is_obsolete: charge.is_some_and(|charge| charge.amount.minor == 0),
            };
            ("HoldDeclined", Body::HoldDeclined(declined))
        }
        Event::ConfirmationRequired { url, until } => {
            let required = proto::ConfirmationRequired {
                url: url.clone(),
                expire_time: Some(convert::to_timestamp(*until)),
            };
            ("ConfirmationRequired", Body::ConfirmationRequired(required))
        }
        Event::AuthorizationIncremented { to } => {
            let amount = some(*to);
            ("HoldRaised", Body::HoldRaised(proto::HoldRaised { amount }))
        }
        Event::IncrementDeclined { code, held } => {
            let declined = proto::RaiseDeclined {
                code: code.clone(),
                amount: some(*held),
            };
            ("RaiseDeclined", Body::RaiseDeclined(declined))
        }
        Event::Captured { amount, remainder } => {
            let captured = proto::Captured {
                amount: some(*amount),
                driver_pay,
                driver,
                rest: some(*remainder),
            };
            ("Captured", Body::Captured(captured))
        }
        Event::CaptureFailed { code, owed } => {
            let failed = proto::CaptureFailed {
                code: code.clone(),
                owed: some(*owed),
                driver_pay,
                driver,
            };
            ("CaptureFailed", Body::CaptureFailed(failed))
        }
        Event::Voided => ("Voided", Body::Voided(proto::Voided {})),
        Event::AnswerLost(_) => return None,
        Event::PaidInCar { amount } if after.method == Method::Terminal => {
            let collected = proto::TerminalCollected {
                amount: some(*amount),
                driver_pay,
                driver,
            };
            ("TerminalCollected", Body::TerminalCollected(collected))
        }
        Event::PaidInCar { amount } => {
            let collected = proto::CashCollected {
                amount: some(*amount),
                driver_pay,
                driver,
            };
            ("CashCollected", Body::CashCollected(collected))
        }
        Event::Billed { customer, amount } => {
            let billed = proto::Billed {
                amount: some(*amount),
                driver_pay,
                driver,
                customer: customer.name(),
            };
            ("Billed", Body::Billed(billed))
        }
        Event::DebtIncurred { owed } => {
            let incurred = proto::DebtIncurred {
                owed: some(*owed),
                driver_pay,
                driver,
            };
            ("DebtIncurred", Body::DebtIncurred(incurred))
        }
        Event::RemainderCharged { amount } => {
            let amount = some(*amount);
            let charged = proto::RestCharged { amount };
            ("RestCharged", Body::RestCharged(charged))
        }
        Event::RemainderDeclined { code, owed } => {
            let declined = proto::RestDeclined {
                code: code.clone(),
                owed: some(*owed),
            };
            ("RestDeclined", Body::RestDeclined(declined))
        }
        Event::Refunded(refund) => ("Refunded", Body::Refunded(refunded(refund, charge))),
        Event::RefundFailed(refund, code) => {
            let failed = proto::RefundFailed {
                refund: refund.id.name(),
                code: code.clone(),
            };
            ("RefundFailed", Body::RefundFailed(failed))
        }
        Event::RefundReturned(refund, code) => {
            let refunded = refunded(refund, charge);
            let returned = proto::RefundReturned {
                refund: refunded.refund,
                amount: refunded.amount,
                driver_part: refunded.driver_part,
                driver: refunded.driver,
                code: code.clone(),
            };
            ("RefundReturned", Body::RefundReturned(returned))
        }
        Event::TipCharged(tip) => ("TipCharged", Body::TipCharged(tipped(tip))),
        Event::TipDeclined(tip, code) => {
            let declined = proto::TipDeclined {
                charge: tip.id.name(),
                code: code.clone(),
            };
            ("TipDeclined", Body::TipDeclined(declined))
        }
        Event::ChargebackOpened(dispute) => {
            let opened = proto::ChargebackOpened {
                dispute: dispute.id.clone(),
                amount: some(dispute.amount),
                reason: dispute.reason.clone(),
                respond_time: dispute.respond_by.map(convert::to_timestamp),
            };
            ("ChargebackOpened", Body::ChargebackOpened(opened))
        }
        Event::ChargebackClosed(dispute) => {
            ("ChargebackClosed", Body::ChargebackClosed(closed(dispute)))
        }
    })
}

/// The driver's name and earnings; an empty name and zero if no driver is owed anything.
fn pay(charge: Option<&Charge>, like: Money) -> (String, WireMoney) {
    let owed = charge
        .and_then(|charge| charge.driver)
        .filter(|pay| pay.amount.minor > 0);
    owed.map_or_else(
        || (String::new(), some(Money::zero(like.currency))),
        |DriverPay { driver, amount }| (driver.name(), some(amount)),
    )
}

fn refunded(refund: &Refund, charge: Option<&Charge>) -> proto::Refunded {
    let driver = charge
        .and_then(|charge| charge.driver)
        .filter(|_| refund.driver_part.minor > 0);
    proto::Refunded {
        refund: refund.id.name(),
        amount: some(refund.amount),
        driver_part: some(refund.driver_part),
        driver: driver.map(|pay| pay.driver.name()).unwrap_or_default(),
    }
}

fn tipped(tip: &AdditionalCharge) -> proto::TipCharged {
    let driver = match tip.kind {
        AdditionalChargeKind::Remainder => String::new(),
        AdditionalChargeKind::Tip { driver } => driver.name(),
    };
    proto::TipCharged {
        charge: tip.id.name(),
        amount: some(tip.amount),
        driver,
    }
}

fn closed(dispute: &Dispute) -> proto::ChargebackClosed {
    proto::ChargebackClosed {
        dispute: dispute.id.clone(),
        amount: some(dispute.amount),
        won: dispute.state == DisputeState::Won,
    }
}
