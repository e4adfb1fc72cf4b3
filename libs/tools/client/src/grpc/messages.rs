//! Converts between the protos of a driver's session and the messages in [`crate::wire`].

use hexcab_proto::{
    common::v1::{LatLng, Money},
    convert::{EnumText as _, point, timestamp},
    gateway::v1::{
        self as pb, open_session_request::Message as Sent,
        open_session_response::Message as Received, trip_action::Step,
    },
    location::v1::DriverStatus,
    trip::v1::PaymentMethod,
};
use uuid::Uuid;

use crate::wire::{
    Amount, AppMessage, Cancellation, Command, LatLon, Meter, Offer, Ping, ServerMessage, Status,
    Suggestion, TripView,
};

/// The speed of a phone that does not know it.
const UNKNOWN_SPEED: u32 = u32::MAX;

impl From<AppMessage> for pb::OpenSessionRequest {
    fn from(message: AppMessage) -> Self {
        let message = match message {
            AppMessage::Ping(ping) => Sent::Ping(ping.into()),
            AppMessage::Renew { request_id, token } => Sent::Renew(pb::Renew { request_id, token }),
            AppMessage::Command {
                request_id,
                command,
                recorded_at_ms,
            } => write_command(&request_id, command, recorded_at_ms),
        };
        Self {
            message: Some(message),
        }
    }
}

impl From<Ping> for pb::DriverPing {
    fn from(ping: Ping) -> Self {
        let status = match ping.status {
            Status::Available => DriverStatus::Available,
            Status::EnRoute => DriverStatus::EnRoute,
            Status::OnTrip => DriverStatus::OnTrip,
            Status::Offline => DriverStatus::Offline,
        };
        Self {
            position: Some(position(ping.at)),
            record_time_ms: ping.recorded_at_ms,
            status: status.into(),
            heading_deg: ping.heading_deg.unwrap_or_default().into(),
            speed_cm_s: ping.speed_cm_s.unwrap_or(UNKNOWN_SPEED),
            accuracy_m: ping.accuracy_m.unwrap_or_default(),
            ..Self::default()
        }
    }
}

fn position(at: LatLon) -> LatLng {
    at.point().map(LatLng::from).unwrap_or_default()
}

fn write_command(request_id: &str, command: Command, recorded_at_ms: Option<i64>) -> Sent {
    let answer = |trip: Uuid, epoch, accept| {
        Sent::Answer(pb::OfferAnswer {
            request_id: request_id.to_owned(),
            trip: format!("trips/{trip}"),
            epoch,
            accept,
        })
    };
    let action = |trip: Uuid, step| pb::TripAction {
        request_id: request_id.to_owned(),
        trip: format!("trips/{trip}"),
        step: Some(step),
        record_time_ms: recorded_at_ms.unwrap_or_default(),
        ..pb::TripAction::default()
    };
    let reply = |suggestion: Uuid, follow| {
        Sent::SuggestionAnswer(pb::SuggestionAnswer {
            request_id: request_id.to_owned(),
            suggestion: format!("suggestions/{suggestion}"),
            follow,
        })
    };
    match command {
        Command::Accept { trip, epoch } => answer(trip, epoch, true),
        Command::Decline { trip, epoch } => answer(trip, epoch, false),
        Command::Arrive { trip, at } => Sent::Action(action(trip, Step::Arrive(position(at)))),
        Command::Start { trip, code } => Sent::Action(action(trip, Step::Start(code))),
        Command::Complete {
            trip,
            at,
            metered,
            paid_with,
        } => Sent::Action(pb::TripAction {
            metered: metered.map(|amount| Money {
                amount_minor: amount.amount_minor,
                currency_code: amount.currency,
            }),
            paid_with: paid_with
                .and_then(PaymentMethod::from_text)
                .unwrap_or_default()
                .into(),
            ..action(trip, Step::Complete(position(at)))
        }),
        Command::Release { trip } => Sent::Action(action(trip, Step::GiveBack(pb::GiveBack {}))),
        Command::NoShow { trip } => Sent::Action(action(trip, Step::NoShow(pb::NoShow {}))),
        Command::Follow { suggestion } => reply(suggestion, true),
        Command::Dismiss { suggestion } => reply(suggestion, false),
    }
}

pub(super) fn read(message: Received) -> Option<ServerMessage> {
    Some(match message {
        Received::Offer(offer) => ServerMessage::Offer(Box::new(read_offer(offer)?)),
        Received::Trip(trip) => ServerMessage::Trip {
            yours: trip.yours,
            trip: Box::new(read_trip(trip.details?)?),
        },
        Received::Result(result) => ServerMessage::Result {
            request_id: result.request_id.parse().ok()?,
            ok: result.reason.is_empty(),
            reason: Some(result.reason),
            trip: result.trip.and_then(read_trip).map(Box::new),
        },
        Received::Error(error) => ServerMessage::Error {
            reason: error.reason,
        },
        Received::Suggestion(suggested) => ServerMessage::Suggestion(Suggestion {
            suggestion: read_id(&suggested.suggestion)?,
            expires_at: timestamp(suggested.expire_time, "").ok()?,
            destination: read_place(suggested.destination)?,
        }),
        Received::PingInterval(pb::PingInterval { interval_s }) => {
            ServerMessage::PingInterval { interval_s }
        }
        Received::SuggestionOver(_) | Received::Notification(_) | Received::Shift(_) => {
            ServerMessage::Other
        }
    })
}

pub(super) fn read_offer(offer: pb::DriverOffer) -> Option<Offer> {
    Some(Offer {
        trip: read_id(&offer.trip)?,
        epoch: offer.epoch,
        expires_at: timestamp(offer.expire_time, "").ok()?,
        pickup: read_place(offer.pickup)?,
        dropoff: read_place(offer.dropoff),
        duration_s: offer.trip_duration_s.into(),
    })
}

pub(super) fn read_trip(trip: pb::Trip) -> Option<TripView> {
    Some(TripView {
        id: read_id(&trip.name)?,
        state: serde_json::from_value(trip.state().text().into()).ok()?,
        version: trip.version,
        epoch: trip.epoch,
        pickup: read_place(trip.pickup)?,
        dropoff: read_place(trip.dropoff),
        payment_method: trip.payment_method().text().to_owned(),
        start_code: None,
        cancellation: trip.cancellation.map(|it| Cancellation {
            by: it.by().text().to_owned(),
            reason: it.reason().text().to_owned(),
        }),
        fare: trip.fare.map(read_amount),
        // Without a taximeter, the driver enters no amount.
        meter: trip
            .meter
            .filter(|meter| !meter.is_by_way)
            .map(|meter| Meter {
                limit: meter.limit.map(read_amount),
            }),
        charge: trip.charge.map(read_amount),
        created_at: timestamp(trip.create_time, "").ok(),
        accepted_at: timestamp(trip.accept_time, "").ok(),
        arrived_at: timestamp(trip.arrive_time, "").ok(),
        no_show_at: timestamp(trip.no_show_time, "").ok(),
    })
}

fn read_id(name: &str) -> Option<Uuid> {
    name.split_once('/')?.1.parse().ok()
}

fn read_place(position: Option<LatLng>) -> Option<LatLon> {
    point(position, "").ok().map(LatLon::from)
}

fn read_amount(money: Money) -> Amount {
    Amount {
        amount_minor: money.amount_minor,
        currency: money.currency_code,
    }
}
