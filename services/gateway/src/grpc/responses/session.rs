//! Converts the messages to a driver's session.

use hexcab_proto::{
    convert::EnumText as _,
    gateway::v1::{
        CommandResult, DriverOffer, DriverOrder, DriverShift, DriverSuggestion, DriverTrip,
        OpenSessionResponse, PingInterval, SessionError, SuggestionOver, Trip,
        open_session_response::Message as Down,
    },
    notification::v1::{Message, MessageKind},
    trip::v1::PaymentMethod,
};
use hexcab_types::{SuggestionId, TripId};

use super::{IntoProto as _, number};
use crate::views::{
    message::{DriverMessage, OfferView, ResultView},
    notification::MessageView,
    place::OrderView,
    suggestion::SuggestionView,
};

pub(crate) fn message_to_proto(message: DriverMessage) -> OpenSessionResponse {
    let message = match message {
        DriverMessage::Offer(offer) => Down::Offer(offer_to_proto(*offer)),
        DriverMessage::Trip { trip, yours } => {
            Down::Trip(trip_to_proto((*trip).into_proto(), yours))
        }
        DriverMessage::Suggestion(suggestion) => Down::Suggestion(suggestion_to_proto(*suggestion)),
        DriverMessage::SuggestionOver(over) => Down::SuggestionOver(SuggestionOver {
            suggestion: format!("{}/{}", SuggestionId::COLLECTION, over.suggestion),
            outcome: over.outcome.to_owned(),
        }),
        DriverMessage::Shift(shift) => Down::Shift(DriverShift {
            limit: shift.limit.to_owned(),
            left_s: i32::try_from(shift.left_s).unwrap_or(i32::MAX),
            continue_time: shift.continue_at.into_proto(),
        }),
        DriverMessage::PingInterval(ping) => Down::PingInterval(PingInterval {
            interval_s: ping.interval_s,
        }),
        DriverMessage::Notification(message) => Down::Notification(notification_to_proto(message)),
        DriverMessage::Result(result) => Down::Result(result_to_proto(result)),
        DriverMessage::Error(error) => Down::Error(SessionError {
            reason: error.reason,
            detail: error.detail,
        }),
    };
    OpenSessionResponse {
        message: Some(message),
    }
}

pub(crate) fn offer_to_proto(offer: OfferView) -> DriverOffer {
    DriverOffer {
        trip: format!("{}/{}", TripId::COLLECTION, offer.trip),
        epoch: offer.epoch,
        expire_time: offer.expires_at.into_proto(),
        pickup: offer.pickup.into_proto(),
        dropoff: offer.dropoff.into_proto(),
        pickup_eta_s: offer.pickup_eta_s,
        trip_duration_s: offer.duration_s,
        trip_distance_m: offer.distance_m,
        driver_pay: offer.driver_pay.into_proto(),
        traceparent: offer.traceparent,
        needs: offer.needs,
        note: offer.note_to_driver.unwrap_or_default(),
        order: Some(order_to_proto(offer.order)),
        is_estimate: offer.is_estimate,
        is_swap: offer.is_swap,
        pickup_time: offer.pickup_at.into_proto(),
        payment_method: number::<PaymentMethod>(offer.payment_method),
    }
}

fn order_to_proto(order: OrderView) -> DriverOrder {
    DriverOrder {
        pickup_place: order.pickup_place.map(Into::into),
        dropoff_place: order.dropoff_place.map(Into::into),
        stops: order.stops.into_proto(),
        passenger_count: order.passengers.unwrap_or_default(),
        luggage_count: order.luggage,
    }
}

fn suggestion_to_proto(suggestion: SuggestionView) -> DriverSuggestion {
    DriverSuggestion {
        suggestion: format!("{}/{}", SuggestionId::COLLECTION, suggestion.suggestion),
        expire_time: suggestion.expires_at.into_proto(),
        destination: Some(suggestion.destination.into_proto()),
        cell: suggestion.cell,
        reason: suggestion.reason.to_owned(),
        text: suggestion.text,
        drive_s: suggestion.drive_s,
    }
}

/// Every field but `yours` repeats a part of `details`.
fn trip_to_proto(details: Trip, yours: bool) -> DriverTrip {
    DriverTrip {
        trip: details.name.clone(),
        version: details.version,
        state: details.state().text().to_owned(),
        yours,
        pickup: details.pickup,
        dropoff: details.dropoff,
        needs: details.needs.clone(),
        note: details.note_to_driver.clone(),
        order: Some(DriverOrder {
            pickup_place: details.pickup_place.clone(),
            dropoff_place: details.dropoff_place.clone(),
            stops: details.stops.clone(),
            passenger_count: details.passenger_count.unwrap_or_default(),
            luggage_count: details.luggage_count,
        }),
        passenger_name: details.passenger_name.clone(),
        starts_without_code: !details.needs_code,
        payment_method: details.payment_method,
        needs_metered: details.meter.as_ref().is_some_and(|meter| !meter.is_by_way),
        details: Some(details),
    }
}

fn result_to_proto(result: ResultView) -> CommandResult {
    CommandResult {
        request_id: result.request_id,
        reason: result.reason.unwrap_or_default(),
        detail: result.detail.unwrap_or_default(),
        state: result
            .trip
            .as_ref()
            .map(|trip| trip.state.to_owned())
            .unwrap_or_default(),
        trip: result.trip.map(|trip| (*trip).into_proto()),
    }
}

fn notification_to_proto(message: MessageView) -> Message {
    let kind = MessageKind::from_text(message.kind).unwrap_or_default();
    Message {
        seq: message.seq,
        kind: kind.into(),
        trip: message
            .trip
            .map(|trip| format!("{}/{trip}", TripId::COLLECTION))
            .unwrap_or_default(),
        epoch: message.epoch.unwrap_or_default(),
        reason: message.reason.unwrap_or_default(),
        edited_parts: message.edited_parts,
        text: message.text.unwrap_or_default(),
        fleet_title: message.fleet_name.unwrap_or_default(),
        amount: message.amount.into_proto(),
        create_time: message.at.into_proto(),
        expire_time: message.expires_at.into_proto(),
    }
}
