//! Converts trip events to a [`TripUpdate`]. [`outgoing`] has the events of intents.

use hexcab_bus::{Failure, Incoming};
use hexcab_proto::{
    convert::{self, FieldError},
    trip::v1::{self as trip, trip_event},
};
use hexcab_types::{BasisPoints, EventId, Money, Timestamp, TripId};

use super::domain::{
    Charge, DriverPay, Ending, Method,
    settlement::{EndingKind, TripNotice, TripProgress},
};
use crate::{
    commissions::hooks::Commission,
    on_account::hooks::{AccountRide, read_account_ride, read_customer},
    payouts::hooks::Compensation,
    wire::fields::or_zero,
};

pub mod outgoing;

/// The content of a trip event that matters for payments.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TripUpdate {
    /// Something that affects the trip's payment, and at the end of a trip what fleets owe each
    /// other for it. A trip on account has the third part.
    Payment(TripNotice, Vec<Commission>, Option<Box<AccountRide>>),
    /// A trip on account was booked ahead, or moved to another time.
    Booked(Box<AccountRide>),
    /// The trip was given to another driver. The former driver, if there was one, may receive a
    /// compensation.
    Exchanged(Option<Compensation>),
    /// An operator has corrected the order, which can change its price and its payer.
    Edited(Box<EditedTrip>),
    /// The ride is completed, and the passenger has not paid all of it in the car.
    Unpaid(Box<UnpaidTrip>),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EditedTrip {
    pub(crate) notice: TripNotice,
    pub(crate) version: i64,
    /// The hold of a scheduled trip is placed when its search begins.
    pub(crate) is_scheduled: bool,
    /// Whether the edit names another method, card or payer.
    pub(crate) has_other_payment: bool,
    pub(crate) account_ride: Option<Box<AccountRide>>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnpaidTrip {
    pub(crate) notice: TripNotice,
    pub(crate) commissions: Vec<Commission>,
    pub(crate) city: String,
    pub(crate) collected: Money,
}

/// Decodes a trip event. Returns `None` if the event does not matter for payments. `has_taxed_fees`
/// says of a city's id whether fees without a ride include tax, for trips that do not say.
///
/// # Errors
/// Returns [`Failure::Poison`] if the event is invalid.
pub fn read(
    incoming: &Incoming,
    has_taxed_fees: impl Fn(&str) -> bool,
) -> Result<Option<TripUpdate>, Failure> {
    let event: trip::TripEvent = incoming.decode()?;
    let said = match &event.event {
        Some(trip_event::Event::Exchanged(by)) => {
            compensation(&event.trip, by).map(|owed| Some(TripUpdate::Exchanged(owed)))
        }
        Some(trip_event::Event::Scheduled(_) | trip_event::Event::Moved(_)) => {
            read_account_ride(&event).map(|ride| ride.map(TripUpdate::Booked))
        }
        Some(trip_event::Event::Edited(_)) => edited(event, incoming.id, has_taxed_fees),
        Some(_) | None => payment(event, incoming.id, has_taxed_fees),
    };
    said.map_err(|error| Failure::Poison(error.to_string()))
}

/// The trip of an event, if it is paid by card and a driver is on the way.
pub(crate) fn assigned_card_trip(incoming: &Incoming) -> Option<TripId> {
    let trip = incoming.decode::<trip::TripEvent>().ok()?.after?;
    let is_assigned = trip.state() == trip::State::EnRoute;
    let is_by_card = trip.payment_method() == trip::PaymentMethod::Card;
    TripId::from_name(&trip.name)
        .ok()
        .filter(|_| is_assigned && is_by_card)
}

fn edited(
    event: trip::TripEvent,
    id: EventId,
    has_taxed_fees: impl Fn(&str) -> bool,
) -> Result<Option<TripUpdate>, FieldError> {
    let edited = EditedTrip {
        has_other_payment: matches!(
            &event.event,
            Some(trip_event::Event::Edited(edit)) if edit.parts().any(|part| part == trip::EditedPart::Payment)
        ),
        version: event.version,
        is_scheduled: event.after.as_ref().map(trip::Trip::state) == Some(trip::State::Scheduled),
        account_ride: read_account_ride(&event)?,
        notice: convert::required(notice(event, id, has_taxed_fees)?, "edited")?,
    };
    Ok(Some(TripUpdate::Edited(Box::new(edited))))
}

fn payment(
    event: trip::TripEvent,
    id: EventId,
    has_taxed_fees: impl Fn(&str) -> bool,
) -> Result<Option<TripUpdate>, FieldError> {
    let commissions = event.after.as_ref().map(|after| after.commissions.clone());
    let account_ride = read_account_ride(&event);
    let unpaid = event
        .after
        .as_ref()
        .and_then(|after| Some((after.unpaid.clone()?, after.city.clone())));
    let Some(notice) = notice(event, id, has_taxed_fees)? else {
        return Ok(None);
    };
    let owed = commissions.into_iter().flatten().map(|owed| {
        let rate = u32::try_from(owed.rate_bp)
            .map(BasisPoints)
            .ok()
            .filter(|rate| *rate <= BasisPoints::ONE);
        Ok::<_, FieldError>(Commission {
            handover: convert::name(&owed.handover, "commissions.handover")?,
            debtor: convert::optional_name(&owed.debtor, "commissions.debtor")?,
            creditor: convert::optional_name(&owed.creditor, "commissions.creditor")?,
            rate: rate
                .ok_or_else(|| FieldError::new("commissions.rate_bp", "must be 0 to 10000"))?,
        })
    });
    let commissions = owed.collect::<Result<_, _>>()?;
    let (Some((unpaid, city)), TripProgress::Ended(ending)) = (unpaid, notice.progress) else {
        return Ok(Some(TripUpdate::Payment(
            notice,
            commissions,
            account_ride?,
        )));
    };
    let collected = ending
        .charge
        .amount
        .minus(convert::money(Some(unpaid), "after.unpaid")?)
        .ok()
        .filter(|collected| collected.minor >= 0)
        .ok_or_else(|| FieldError::new("after.unpaid", "must be a part of the charge"))?;
    Ok(Some(TripUpdate::Unpaid(Box::new(UnpaidTrip {
        notice,
        commissions,
        city,
        collected,
    }))))
}

fn compensation(trip: &str, by: &trip::TripExchanged) -> Result<Option<Compensation>, FieldError> {
    let Some(driver) = convert::optional_name(&by.former_driver, "exchanged.former_driver")? else {
        return Ok(None);
    };
    let amount = convert::money(by.compensation.clone(), "exchanged.compensation")?;
    if amount.minor < 0 {
        return Err(FieldError::new("exchanged.compensation", "is below zero"));
    }
    Ok(Some(Compensation {
        trip: convert::name(trip, "trip")?,
        driver,
        epoch: by.former_epoch,
        amount,
    }))
}

/// The kinds of trip event that matter for payments.
enum TripPhase {
    Begun,
    Waited,
    Requoted,
    Ended { is_completed: bool },
}

fn notice(
    event: trip::TripEvent,
    id: EventId,
    has_taxed_fees: impl Fn(&str) -> bool,
) -> Result<Option<TripNotice>, FieldError> {
    let phase = match phase(convert::required(event.event, "event")?) {
        Some(phase) => phase,
        None => return Ok(None),
    };
    let after = convert::required(event.after, "after")?;
    let method = method(&after)?;
    let hold = match method {
        // The taximeter can show more than the estimate.
        Method::Card => after.meter.as_ref().and_then(|meter| meter.hold.clone()),
        Method::Cash | Method::Terminal | Method::Account => None,
    };
    let fare = convert::money(hold.or(after.fare.clone()), "after.fare")?;
    let progress = match phase {
        TripPhase::Begun => TripProgress::Begun,
        TripPhase::Waited => {
            let fee = or_zero(after.waiting_fee.clone(), fare, "after.waiting_fee")?;
            if fee.minor == 0 {
                return Ok(None);
            }
            TripProgress::Repriced { fee }
        }
        TripPhase::Requoted => TripProgress::Repriced {
            fee: or_zero(after.waiting_fee.clone(), fare, "after.waiting_fee")?,
        },
        TripPhase::Ended { is_completed } => {
            let at = convert::timestamp(event.occur_time, "occur_time")?;
            let mut ending = ending(&after, fare, is_completed, at)?;
            let is_fee_taxed = after
                .taxed_fees
                .unwrap_or_else(|| has_taxed_fees(&after.city));
            if !is_completed && is_fee_taxed {
                ending.charge.tax = tax_in_fee(&after, ending.charge.amount)?;
            }
            TripProgress::Ended(ending)
        }
    };
    Ok(Some(TripNotice {
        trip: convert::name(&after.name, "after.name")?,
        rider: convert::name(&after.rider, "after.rider")?,
        method,
        card: convert::optional_name(&after.card, "after.card")?,
        customer: read_customer(&after)?,
        is_rider_absent: after.activate_time.is_some() || !after.booked_by.is_empty(),
        fare,
        progress,
        event: id,
    }))
}

fn phase(event: trip_event::Event) -> Option<TripPhase> {
    use trip_event::Event as E;
    match event {
        E::Requested(_) | E::Activated(_) => Some(TripPhase::Begun),
        E::Started(_) | E::StopLeft(_) => Some(TripPhase::Waited),
        E::DestinationChanged(_) | E::Edited(_) => Some(TripPhase::Requoted),
        E::Completed(_) => Some(TripPhase::Ended { is_completed: true }),
        E::Cancelled(_) | E::Expired(_) => Some(TripPhase::Ended {
            is_completed: false,
        }),
        // The hold of a scheduled trip is placed when the search for a driver begins.
        E::Scheduled(_)
        | E::Promised(_)
        | E::PromiseConfirmed(_)
        | E::PromiseEnded(_)
        | E::PickupReminded(_)
        | E::HandedOver(_)
        | E::Moved(_)
        | E::Overdue(_)
        | E::Doubted(_)
        | E::DriverKept(_)
        | E::StopReached(_)
        | E::PaymentUnconfirmed(_)
        | E::PaymentMethodChanged(_)
        | E::OfferMade(_)
        | E::OfferAccepted(_)
        | E::OfferDeclined(_)
        | E::OfferExpired(_)
        | E::DriverArrived(_)
        | E::Exchanged(_)
        | E::Released(_) => None,
    }
}

pub(super) fn method(after: &trip::Trip) -> Result<Method, FieldError> {
    match after.payment_method() {
        trip::PaymentMethod::Card => Ok(Method::Card),
        trip::PaymentMethod::Cash => Ok(Method::Cash),
        trip::PaymentMethod::Terminal => Ok(Method::Terminal),
        trip::PaymentMethod::Account => Ok(Method::Account),
        trip::PaymentMethod::Unspecified => {
            Err(FieldError::new("after.payment_method", "is required"))
        }
    }
}

fn ending(
    after: &trip::Trip,
    fare: Money,
    is_completed: bool,
    at: Timestamp,
) -> Result<Ending, FieldError> {
    let charge = Charge {
        extras: extras(after, fare)?,
        rounding: or_zero(after.rounding.clone(), fare, "after.rounding")?,
        ..Charge::new(or_zero(after.charge.clone(), fare, "after.charge")?)
    };
    let due = or_zero(after.driver_due.clone(), fare, "after.driver_due")?;
    let (kind, tax) = if is_completed {
        let tax = or_zero(after.tax.clone(), fare, "after.tax")?;
        // If the fare was waived, no tax is due.
        let minor = tax.minor.min(charge.price().minor).min(charge.amount.minor);
        (EndingKind::Driven, Money { minor, ..tax })
    } else {
        (cancellation_kind(after), Money::zero(fare.currency))
    };
    // A completed trip, or one that the driver earned money with, must have a driver. For others
    // the driver is optional.
    let driver = if is_completed || due.minor > 0 {
        Some(convert::name(&after.driver, "after.driver")?)
    } else {
        convert::optional_name(&after.driver, "after.driver")?
    };
    Ok(Ending {
        charge: Charge {
            driver: driver.map(|driver| DriverPay {
                driver,
                amount: due,
            }),
            tax,
            ..charge
        },
        kind,
        at,
    })
}

/// The sum of the costs that the driver entered.
fn extras(after: &trip::Trip, fare: Money) -> Result<Money, FieldError> {
    const FIELD: &str = "after.extras.amount";
    let zero = Money::zero(fare.currency);
    after.extras.iter().try_fold(zero, |sum, extra| {
        sum.plus(convert::money(extra.amount.clone(), FIELD)?)
            .map_err(|_| FieldError::new(FIELD, "has another currency or is out of range"))
    })
}

/// The tax in a fee without a ride. It has the same rate as the quoted fare, so the tax is the same
/// share of it.
fn tax_in_fee(after: &trip::Trip, fee: Money) -> Result<Money, FieldError> {
    let fare = convert::money(after.fare.clone(), "after.fare")?;
    let tax = or_zero(after.tax.clone(), fare, "after.tax")?;
    if fare.minor <= 0 {
        return Ok(Money::zero(fee.currency));
    }
    let included = fee.per(tax.minor, fare.minor).and_then(Money::payable);
    included.map_err(|_| FieldError::new("after.tax", "is out of range"))
}

fn cancellation_kind(after: &trip::Trip) -> EndingKind {
    let reason = after.cancellation.as_ref().map(trip::Cancellation::reason);
    match reason {
        Some(trip::CancelReason::NoShow) => EndingKind::NoShow,
        Some(
            trip::CancelReason::Unspecified
            | trip::CancelReason::ChangedMind
            | trip::CancelReason::WaitedTooLong
            | trip::CancelReason::PaymentDeclined
            | trip::CancelReason::Operator
            | trip::CancelReason::RiderBusy
            | trip::CancelReason::NotCalled
            | trip::CancelReason::Unconfirmed,
        )
        | None => EndingKind::Cancelled,
    }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;
    use crate::intents::domain::samples::usd;

    #[test]
    fn a_fee_is_taxed_as_its_trip_says_or_else_as_the_city_says() {
        for (taxed_fees, is_taxed_in_city, expected_minor) in [
            (Some(true), false, 50),
            (Some(false), true, 0),
            (None, true, 50),
            (None, false, 0),
        ] {
            let id = Uuid::from_u128(1);
            let event = trip::TripEvent {
                occur_time: Some(convert::to_timestamp(Timestamp::UNIX_EPOCH)),
                after: Some(trip::Trip {
                    name: format!("trips/{id}"),
                    rider: format!("riders/{id}"),
                    payment_method: trip::PaymentMethod::Card.into(),
                    fare: Some(usd(2_000).into()),
                    tax: Some(usd(200).into()),
                    charge: Some(usd(500).into()),
                    taxed_fees,
                    ..trip::Trip::default()
                }),
                event: Some(trip_event::Event::Cancelled(trip::TripCancelled::default())),
                ..trip::TripEvent::default()
            };
            let notice = notice(event, id.into(), |_| is_taxed_in_city);
            let TripProgress::Ended(ending) = notice.unwrap().unwrap().progress else {
                panic!("a cancellation ends the trip");
            };
            assert_eq!(ending.charge.tax, usd(expected_minor), "{taxed_fees:?}");
        }
    }
}
