//! The views of a trip for its rider, its driver and operators.

use hexcab_proto::{
    convert::EnumText as _,
    location::v1::GetDriverPositionResponse,
    trip::v1::{
        CancelReason, Cancellation, CancelledBy, ExclusionReason, Offer, PaymentMethod, Promise,
        State, Trip,
    },
};
use hexcab_types::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use super::{
    MoneyView, PointView,
    billing::BillingView,
    cost::ExtraView,
    driver::DriverProfileView,
    evidence::EvidenceView,
    instant, optional_resource_id,
    place::{OrderView, PassengerView, destination},
    resource_id,
    taximeter::{metered_bound, plausible_minor},
};
use crate::{
    api::text::{EnumName, non_empty},
    callers::auth::Login,
};

/// A trip.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct TripView {
    /// The id of the trip.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// The id of the city.
    #[schemars(example = &"sf")]
    pub city: String,
    /// The product, such as standard.
    #[schemars(example = &"standard")]
    pub product: String,
    /// The state.
    #[schemars(with = "EnumName<State>")]
    pub state: &'static str,
    /// The number of the last event.
    #[schemars(example = 4)]
    pub version: i64,
    /// The number of the last offer.
    #[schemars(example = 1)]
    pub epoch: i32,
    /// The pickup point.
    pub pickup: Option<PointView>,
    /// The dropoff point; null for an open order.
    pub dropoff: Option<PointView>,
    /// The places, stops and counts.
    #[serde(flatten)]
    pub order: OrderView,
    /// Who rides; null if the rider does, and for drivers who do not have the trip.
    pub passenger: Option<PassengerView>,
    /// Whom the driver asks for, once they have accepted the trip: the passenger, or else the
    /// caller of an order by phone, or the first name of a rider with the app.
    #[schemars(example = &"Maria Gruber")]
    pub passenger_name: Option<String>,
    /// Whether the driver needs the rider's code to start the ride.
    pub needs_code: bool,
    /// Whether the driver began the ride at the kerb or a rank. Its rider has no account.
    pub is_street_ride: bool,
    /// Whether the search for a driver begins only when the passenger is ready. `pickup_at` is then
    /// an estimate.
    pub waits_for_call: bool,
    /// Whether a swap or an operator has given the trip another car.
    pub car_changed: bool,
    /// What the driver earns. Only a driver's lists of booked rides have it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub driver_earns: Option<MoneyView>,
    /// The time of a pre-booked pickup, or null for a pickup as soon as possible.
    pub pickup_at: Option<Timestamp>,
    /// How the rider pays.
    #[schemars(with = "EnumName<PaymentMethod>")]
    pub payment_method: &'static str,
    /// To whom a trip on account is billed. Drivers and partner fleets do not get it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub billing: Option<BillingView>,
    /// The price in the quote.
    pub fare: Option<MoneyView>,
    /// Set if the taximeter decides the price. `fare` is then an estimate.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub meter: Option<MeterView>,
    /// The fee for waiting at the pickup beyond the free time. It is set when the ride starts.
    pub waiting_fee: Option<MoneyView>,
    /// Tolls and other costs that the driver entered. `charge` includes them.
    pub extras: Vec<ExtraView>,
    /// What rounding to the smallest coin added to `charge`. It can be negative.
    pub rounding: Option<MoneyView>,
    /// The final amount that the rider pays.
    pub charge: Option<MoneyView>,
    /// What the driver should know, such as where the rider waits.
    #[schemars(example = &"rings at the back door")]
    pub note_to_driver: Option<String>,
    /// What the vehicle must offer, such as wheelchair. The city's `needs` have the names.
    #[schemars(example = [&"wheelchair"])]
    pub needs: Vec<String>,
    /// The driver who accepted the pre-booking.
    pub promise: Option<PromiseView>,
    /// The id of the series, if the trip was booked together with others.
    #[schemars(with = "Option<Uuid>")]
    pub series: Option<String>,
    /// The driver who accepted the trip.
    #[schemars(with = "Option<Uuid>")]
    pub driver: Option<String>,
    /// The driver's position. Only `GET /v1/trips/{id}` sets it, and only for the rider.
    pub driver_position: Option<DriverPositionView>,
    /// The driver's first name and vehicle. `GET /v1/trips/{id}` and the rider's WebSocket set it,
    /// from the acceptance to the end of the ride; for a pre-booking, from the moment a driver
    /// accepts it. It is null for drivers without an account.
    pub driver_profile: Option<DriverProfileView>,
    /// The id of the card that the rider chose for the trip. Without one, their default card pays.
    /// Only the rider sees it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<Uuid>")]
    pub card: Option<String>,
    /// Four digits that the rider tells the driver. Only the rider sees them. If an operator booked
    /// the trip, operators see them, too, and tell them to the caller.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(example = &"4711")]
    pub start_code: Option<String>,
    /// Who cancelled the trip, and why.
    pub cancellation: Option<CancellationView>,
    /// What the driver's positions showed when a fee or the price was decided.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub evidence: Option<EvidenceView>,
    /// Whether the ride is booked, and its rider has not confirmed the payment for their bank in time.
    /// An operator can then have it paid in the car.
    pub is_payment_unconfirmed: bool,
    /// Whether the trip comes from a backup, and nobody has confirmed it since. Until then it costs no fee.
    pub is_in_doubt: bool,
    /// When the trip was requested.
    pub created_at: Option<Timestamp>,
    /// When the trip last changed.
    pub updated_at: Option<Timestamp>,
    /// When a driver accepted the trip.
    pub accepted_at: Option<Timestamp>,
    /// When the driver arrived at the pickup.
    pub arrived_at: Option<Timestamp>,
    /// When the ride started.
    pub started_at: Option<Timestamp>,
    /// When the trip was completed, cancelled or expired.
    pub ended_at: Option<Timestamp>,
    /// When the search for a driver ends.
    pub request_expires_at: Option<Timestamp>,
    /// From when the driver may report that the rider did not come. It is set once the driver is at
    /// the pickup.
    pub no_show_at: Option<Timestamp>,
    /// While the driver waits at the pickup or at a stop: from when that costs `waiting_per_minute`.
    pub paid_waiting_at: Option<Timestamp>,
    /// The price of waiting beyond the free time. It is absent if waiting costs nothing, or if a
    /// meter counts it.
    pub waiting_per_minute: Option<MoneyView>,
    /// How many of the stops the car has reached.
    #[schemars(example = 0)]
    pub reached_stops: u32,
    /// Whether the car is at the last of these.
    pub is_at_stop: bool,
    /// A taximeter amount below this one needs a confirmation.
    pub metered_min: Option<MoneyView>,
    /// A taximeter amount above this one needs a confirmation.
    pub metered_max: Option<MoneyView>,
    /// The part of `charge` that the passenger did not pay in the car.
    pub unpaid: Option<MoneyView>,
    /// The id of the ride's trace.
    #[schemars(example = &"0af7651916cd43dd8448eb211c80319c")]
    pub trace_id: Option<String>,
}

/// The terms of a trip whose price the taximeter decides.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct MeterView {
    /// The highest amount that the driver can enter. An operator can enter more.
    pub limit: Option<MoneyView>,
    /// Whether the price is that of the distance driven, because the car has no taximeter.
    pub is_by_way: bool,
}

/// A driver's acceptance of a pre-booking.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct PromiseView {
    /// The driver.
    #[schemars(with = "Uuid")]
    pub driver: String,
    /// Whether the driver has confirmed it after the reminder.
    pub confirmed: bool,
    /// The driver loses the pre-booking unless they confirm it by then; null once it is confirmed.
    pub confirm_until: Option<Timestamp>,
}

/// Who cancelled a trip, and why.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct CancellationView {
    /// Who cancelled it.
    #[schemars(with = "EnumName<CancelledBy>")]
    pub by: &'static str,
    /// Why.
    #[schemars(with = "EnumName<CancelReason>")]
    pub reason: &'static str,
    /// The fee that the rider pays for the cancellation.
    pub fee: Option<MoneyView>,
}

/// The position of a driver.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct DriverPositionView {
    /// Latitude in degrees.
    #[schemars(example = 37.7793)]
    pub lat: f64,
    /// Longitude in degrees.
    #[schemars(example = -122.4193)]
    pub lon: f64,
    /// Degrees clockwise from north.
    #[schemars(example = 90)]
    pub heading_deg: u32,
    /// The age of the position, milliseconds by the city's clock.
    #[schemars(example = 1_200)]
    pub age_ms: i32,
    /// The estimated drive to the pickup, and during the ride to the destination, seconds. It is
    /// absent at the pickup.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(example = 240)]
    pub eta_s: Option<i32>,
}

/// A trip as operators see it.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct OperatorTripView {
    /// The fields that the driver sees, too.
    #[serde(flatten)]
    pub trip: TripView,
    /// The id of the rider.
    #[schemars(with = "Uuid")]
    pub rider: String,
    /// The rider's name, if an operator has entered it. Lists of trips and
    /// `GET /v1/operator/trips/{id}` have it, but not for API keys.
    #[schemars(example = &"Ana Silva")]
    pub rider_name: Option<String>,
    /// The open offer.
    pub offer: Option<OpenOfferView>,
    /// Drivers who declined the trip, missed its offer or gave it back.
    #[schemars(with = "Vec<Uuid>")]
    pub excluded_drivers: Vec<String>,
    /// The quote that the trip was requested with.
    #[schemars(with = "Option<Uuid>")]
    pub quote: Option<String>,
    /// The driver's pay in the quote, and the extras that they entered.
    pub driver_pay: Option<MoneyView>,
    /// The final amount that the driver earns from the charge.
    pub driver_due: Option<MoneyView>,
    /// The tax included in the fare.
    pub tax: Option<MoneyView>,
    /// The operator who booked the trip for the rider; null if the rider did.
    #[schemars(with = "Option<Uuid>")]
    pub booked_by: Option<String>,
    /// The operator who completed the trip for the driver.
    #[schemars(with = "Option<Uuid>")]
    pub completed_by: Option<String>,
    /// The operator's note on the cancellation or completion.
    #[schemars(example = &"the car broke down")]
    pub note: Option<String>,
    /// W3C trace context of the ride.
    #[schemars(example = &"00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01")]
    pub traceparent: Option<String>,
}

/// The open offer of a trip.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct OpenOfferView {
    /// The driver who got the offer.
    #[schemars(with = "Uuid")]
    pub driver: String,
    /// The number of the offer in its trip.
    #[schemars(example = 1)]
    pub epoch: i32,
    /// When the offer expires, by the city's clock.
    pub expires_at: Option<Timestamp>,
    /// The dispatch decision that led to the offer.
    #[schemars(with = "Option<Uuid>")]
    pub decision: Option<String>,
    /// Estimated drive to the pickup, seconds.
    #[schemars(example = 180)]
    pub pickup_eta_s: i32,
    /// Straight-line distance to the pickup, metres.
    #[schemars(example = 900)]
    pub pickup_distance_m: i32,
}

impl TripView {
    pub fn for_rider(trip: &Trip) -> Self {
        Self {
            start_code: non_empty(trip.start_code.clone()),
            card: optional_resource_id(&trip.card),
            billing: trip.billing.as_ref().map(Into::into),
            passenger: trip.passenger.as_ref().map(PassengerView::with_phone),
            ..Self::with_order(trip)
        }
    }

    /// The trip for the driver who has it, has promised it or is asked to take it.
    pub fn for_driver(trip: &Trip) -> Self {
        if trip.driver.is_empty() && trip.promise.is_none() {
            Self::for_other_driver(trip)
        } else {
            Self::with_order(trip)
        }
    }

    /// The trip with its passenger's name and the notes of its places.
    fn with_order(trip: &Trip) -> Self {
        let passenger = trip.passenger.as_ref();
        Self {
            order: OrderView::with_notes(trip),
            passenger: passenger.map(PassengerView::without_phone),
            passenger_name: passenger.and_then(|passenger| non_empty(passenger.name.clone())),
            ..Self::for_other_driver(trip)
        }
    }

    /// The trip for a driver who does not have it, whether or not another one does.
    pub fn for_other_driver(trip: &Trip) -> Self {
        Self {
            id: resource_id(&trip.name),
            city: trip.city.clone(),
            product: trip.product.clone(),
            state: trip.state().text(),
            version: trip.version,
            epoch: trip.epoch,
            pickup: trip.pickup.map(Into::into),
            dropoff: destination(trip),
            order: OrderView::for_offer(trip),
            passenger: None,
            passenger_name: None,
            needs_code: !trip.starts_without_code,
            is_street_ride: trip.is_street_ride,
            waits_for_call: trip.waits_for_call,
            car_changed: has_car_changed(trip),
            driver_earns: None,
            pickup_at: instant(trip.pickup_time),
            payment_method: trip.payment_method().text(),
            billing: None,
            fare: trip.fare.clone().map(Into::into),
            meter: trip.meter.clone().map(|terms| MeterView {
                limit: terms.limit.map(Into::into),
                is_by_way: terms.is_by_way,
            }),
            evidence: trip.evidence.as_ref().map(Into::into),
            is_payment_unconfirmed: trip.is_payment_unconfirmed,
            is_in_doubt: trip.is_in_doubt,
            waiting_fee: trip.waiting_fee.clone().map(Into::into),
            extras: trip.extras.iter().map(Into::into).collect(),
            rounding: trip.rounding.clone().map(Into::into),
            charge: trip.charge.clone().map(Into::into),
            note_to_driver: note_to_driver(trip),
            needs: chosen_needs(trip),
            promise: trip.promise.as_ref().map(Into::into),
            series: optional_resource_id(&trip.series),
            driver: optional_resource_id(&trip.driver),
            driver_position: None,
            driver_profile: None,
            card: None,
            start_code: None,
            cancellation: trip.cancellation.as_ref().map(Into::into),
            created_at: instant(trip.create_time),
            updated_at: instant(trip.update_time),
            accepted_at: instant(trip.accept_time),
            arrived_at: instant(trip.arrive_time),
            started_at: instant(trip.start_time),
            ended_at: instant(trip.end_time),
            request_expires_at: instant(trip.request_expire_time),
            no_show_at: instant(trip.no_show_time),
            paid_waiting_at: instant(trip.paid_waiting_time),
            waiting_per_minute: trip.waiting_per_minute.clone().map(Into::into),
            reached_stops: trip
                .stops
                .iter()
                .map(|stop| u32::from(stop.arrive_time.is_some()))
                .sum(),
            is_at_stop: trip.end_time.is_none()
                && trip
                    .stops
                    .iter()
                    .any(|stop| stop.arrive_time.is_some() && stop.leave_time.is_none()),
            metered_min: metered_bound(trip, *plausible_minor(trip).start()),
            metered_max: metered_bound(trip, *plausible_minor(trip).end()),
            unpaid: trip.unpaid.clone().map(Into::into),
            trace_id: hexcab_telemetry::trace_id(&trip.traceparent).map(str::to_owned),
        }
    }
}

/// Whether the rider was told about another car before, which an exchange or an operator replaced.
pub fn has_car_changed(trip: &Trip) -> bool {
    let last = trip.exclusions.last();
    let was_exchanged = last.is_some_and(|lost| lost.reason() == ExclusionReason::Exchanged);
    let was_reassigned = trip
        .exclusions
        .iter()
        .any(|lost| lost.reason() == ExclusionReason::Reassigned);
    !trip.driver.is_empty() && (was_exchanged || was_reassigned)
}

fn pay_with_extras(trip: &Trip) -> Option<MoneyView> {
    let mut pay = MoneyView::from(trip.driver_pay.clone()?);
    let amounts = trip.extras.iter().filter_map(|extra| extra.amount.as_ref());
    pay.amount_minor += amounts.map(|amount| amount.amount_minor).sum::<i64>();
    Some(pay)
}

/// The needs that the rider has chosen, without those that services add, such as `fleet:acme`.
pub fn chosen_needs(trip: &Trip) -> Vec<String> {
    trip.needs
        .iter()
        .filter(|need| !need.contains(':'))
        .cloned()
        .collect()
}

/// What the rider, or the operator who booked the trip, wrote for the driver.
pub fn note_to_driver(trip: &Trip) -> Option<String> {
    non_empty(trip.note.clone())
}

impl From<&Promise> for PromiseView {
    fn from(promise: &Promise) -> Self {
        Self {
            driver: resource_id(&promise.driver),
            confirmed: promise.confirmed,
            confirm_until: instant(promise.confirm_until_time),
        }
    }
}

impl From<&Cancellation> for CancellationView {
    fn from(cancellation: &Cancellation) -> Self {
        Self {
            by: cancellation.by().text(),
            reason: cancellation.reason().text(),
            fee: cancellation.fee.clone().map(Into::into),
        }
    }
}

impl DriverPositionView {
    /// Converts the response of location; `None` when it has no position.
    pub fn from_response(answer: &GetDriverPositionResponse) -> Option<Self> {
        let at = PointView::from(answer.position?);
        Some(Self {
            lat: at.lat,
            lon: at.lon,
            heading_deg: answer.heading_deg,
            age_ms: answer.age_ms,
            eta_s: None,
        })
    }
}

impl OperatorTripView {
    /// The trip with its passenger's phone number and its customer, for an operator who may see them.
    pub fn with_phone(trip: &Trip) -> Self {
        let mut view = Self::with_billing(trip);
        view.trip.passenger = trip.passenger.as_ref().map(PassengerView::with_phone);
        view
    }

    fn with_billing(trip: &Trip) -> Self {
        let mut view = Self::from(trip);
        view.trip.billing = trip.billing.as_ref().map(Into::into);
        view
    }

    /// The trip for this caller. Partner fleets and API keys get no phone number, and partner fleets
    /// no customer. Operators without `trips:write` get neither the number nor the customer's fields.
    pub fn for_caller(trip: &Trip, caller: &Login) -> Self {
        if caller.fleet.is_some() {
            Self::from(trip)
        } else if caller.scopes.is_some() {
            Self::with_billing(trip)
        } else if caller.may_read_rider_details() {
            Self::with_phone(trip)
        } else {
            let mut view = Self::with_billing(trip);
            if let Some(billing) = &mut view.trip.billing {
                billing.fields.clear();
            }
            view
        }
    }
}

impl From<&Trip> for OperatorTripView {
    fn from(trip: &Trip) -> Self {
        let start_code = (!trip.booked_by.is_empty()).then_some(&trip.start_code);
        Self {
            trip: TripView {
                start_code: start_code.cloned(),
                ..TripView::with_order(trip)
            },
            rider: resource_id(&trip.rider),
            rider_name: None,
            offer: trip.offer.as_ref().map(Into::into),
            excluded_drivers: trip
                .excluded_drivers
                .iter()
                .map(|driver| resource_id(driver))
                .collect(),
            quote: optional_resource_id(&trip.quote),
            driver_pay: pay_with_extras(trip),
            driver_due: trip.driver_due.clone().map(Into::into),
            tax: trip.tax.clone().map(Into::into),
            booked_by: optional_resource_id(&trip.booked_by),
            completed_by: trip
                .completion
                .as_ref()
                .and_then(|completion| optional_resource_id(&completion.operator)),
            note: trip
                .cancellation
                .as_ref()
                .map(|cancellation| cancellation.note.clone())
                .or_else(|| Some(trip.completion.as_ref()?.note.clone()))
                .filter(|note| !note.is_empty()),
            traceparent: non_empty(trip.traceparent.clone()),
        }
    }
}

impl From<&Offer> for OpenOfferView {
    fn from(offer: &Offer) -> Self {
        Self {
            driver: resource_id(&offer.driver),
            epoch: offer.epoch,
            expires_at: instant(offer.expire_time),
            decision: optional_resource_id(&offer.decision),
            pickup_eta_s: offer.pickup_eta_s,
            pickup_distance_m: offer.pickup_distance_m,
        }
    }
}

#[cfg(test)]
mod tests;
